import type { OutgoingReply } from '@smalti/client/internal';
import { Observers } from '@smalti/collections/internal/backend';
import { type Clock, type Cursor, type Random, SmaltiError } from '@smalti/core';
import { GuardedQuery, type ServiceHooks, serviceOf } from '@smalti/core-internal';
import { type Access, type NodeService, TypedCalls, usesKeyspace } from '@smalti/node/internal';
import type { Group } from '@smalti/raft';
import type { GroupInternals } from '@smalti/raft/internal';
import { ReplyBudget } from '../shares/reply-budget.ts';
import type { Shares } from '../shares/shares.ts';
import { InputChecker } from './input-checker.ts';
import type { PostponedReplies } from './postponed-replies.ts';
import { QueryLimiter, type QueryLimiterDeps } from './query-limiter.ts';

/** The query of a read barrier on a custom machine. */
export const BARRIER_QUERY = new GuardedQuery(() => null);

/** The parts of a node that all its client connections share. */
export interface ClientContext {
  readonly service: NodeService;
  readonly group: Group<unknown, unknown, unknown> & GroupInternals;
  /** Sends the lease renewals of all clients but those with a limited ticket. */
  readonly renewals: TypedCalls<unknown, unknown, unknown>;
  /** Sends the lease renewals of those, so that no other renewal waits behind them. */
  readonly limitedRenewals: TypedCalls<unknown, unknown, unknown>;
  readonly access: Access;
  readonly clock: Pick<Clock, 'now' | 'wallNow' | 'setTimer'>;
  /** The source of session secrets and of jitter. */
  readonly random: Random;
  readonly maxCommandBytes: number;
  readonly shares: Shares;
  readonly replyBudget: ReplyBudget;
  /** Null for the keyspace, whose codecs check every call. */
  readonly inputChecker: InputChecker | null;
  /** Null unless the machine comes from `defineService`. */
  readonly serviceHooks: ServiceHooks | null;
  /** Null for the keyspace, and for a service, which runs its queries itself. */
  readonly queryLimiter: QueryLimiter | null;
  /** Null unless the machine is the keyspace. */
  readonly observers: Observers | null;
  /** The connections that have been welcomed, and have not ended. */
  readonly openConnections: Set<Outbox>;
}

/** Creates the context of a node's client endpoint. */
export function createClientContext(
  deps: Omit<
    ClientContext,
    | 'renewals'
    | 'limitedRenewals'
    | 'inputChecker'
    | 'serviceHooks'
    | 'queryLimiter'
    | 'observers'
    | 'replyBudget'
    | 'openConnections'
  > &
    Partial<Pick<ClientContext, 'replyBudget'>> &
    QueryLimiterDeps,
): ClientContext {
  const newQueue = () => new TypedCalls(deps.group, deps.service.gateway, deps.clock);
  const serviceHooks = serviceOf(deps.service.checkedMachine.inner) ?? null;
  const openConnections = new Set<Outbox>();
  // The stream throws when the group fails, which the endpoint learns from `renewals.ended`.
  if (serviceHooks !== null) announceTerms(deps.group, openConnections).catch(() => {});
  return {
    ...deps,
    openConnections,
    replyBudget: deps.replyBudget ?? new ReplyBudget({ ...deps, gateway: deps.service.gateway }),
    renewals: newQueue(),
    limitedRenewals: newQueue(),
    inputChecker: usesKeyspace(deps.service) ? null : new InputChecker(deps.service, deps.logger),
    serviceHooks,
    observers: usesKeyspace(deps.service)
      ? new Observers({
          machine: deps.service.machine,
          clock: deps.clock,
          random: deps.random,
          time: () => deps.group.time,
        })
      : null,
    queryLimiter: serviceHooks === null && !usesKeyspace(deps.service) ? new QueryLimiter(deps) : null,
  };
}

/**
 * Sends each client a frame when the node has applied an entry of a new term. The leader of a service counts
 * the terms since the last frame before a resent command, and would otherwise blame the command for elections
 * that an idle client has missed.
 */
async function announceTerms(group: ClientContext['group'], connections: ReadonlySet<Outbox>): Promise<void> {
  let announced = group.status().applied.term;
  for await (const { term } of group.when.advances('applied')) {
    if (term <= announced) continue;
    announced = term;
    for (const connection of connections) connection.wake();
  }
}

/**
 * Returns the error that sends a client to another node, because this node is stopping or its group has
 * ended. It names only the kind of cause, because the client may not have authenticated.
 */
export function dismissalError({ renewals, group }: ClientContext): SmaltiError {
  const { reason } = renewals.ended;
  const code = reason instanceof SmaltiError ? reason.code : 'GROUP_CLOSED';
  const because = (text: string) => new SmaltiError('OFFLINE', text);
  if (code === 'MACHINE_FAILED') return because('the state machine has failed on the node: see its log');
  if (group.status().removed) return because('the node was removed from its cluster: use other addresses');
  if (code === 'GROUP_CLOSED') return because('the node is stopping');
  return because(`the node has stopped after a fatal error (${code}): see its log`);
}

/** The sending side of one connection. */
export interface Outbox {
  /** The opposite of {@link allowsReply} for a reply of unknown size. */
  readonly isCongested: boolean;
  /** The gate for the queries of a service: see `Asker.hasRoom`. */
  readonly hasRoom: (resume: () => void) => boolean;
  readonly postponed: PostponedReplies;
  /**
   * Returns true if the node's budget allows a reply of this size now. After a refusal, the connection polls
   * its calls and subscriptions as soon as the budget has room.
   */
  allowsReply(bytes: number): boolean;
  /**
   * Adds a reply to the next frame.
   * @param bytes the size of its payload.
   */
  send(reply: OutgoingReply, bytes?: number): void;
  /** Sends an encoded result of a call, in a form that this client reads. The bytes may be shared. */
  sendResult(id: number, bytes: Uint8Array, at: Cursor): void;
  /** @param isOpen true if the subscription continues after this error. */
  fail(id: number, error: SmaltiError, isOpen?: true): void;
  /** Schedules a frame, even without replies. */
  wake(): void;
  /**
   * Sends an empty frame at once if the client has waited for long. It is called while a query blocks the
   * event loop.
   */
  keepAlive(now: number): void;
  /** Ends the connection. The client resends its unanswered calls on another one. */
  end(reason: SmaltiError): void;
}
