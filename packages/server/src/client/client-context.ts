import type { OutgoingReply } from '@smalti/client/internal';
import type { Clock, Random, SmaltiError } from '@smalti/core';
import { type Access, gatewayOf, type NodeService, TypedCalls } from '@smalti/node/internal';
import type { Group } from '@smalti/raft';
import type { Shares } from '../shares/shares.ts';

/** The parts of a node that all its client connections share. */
export interface ClientContext {
  readonly service: NodeService;
  readonly group: Group<unknown, unknown, unknown>;
  /** Sends the lease renewals of all clients but those with a limited ticket. */
  readonly renewals: TypedCalls<unknown, unknown, unknown>;
  /** Sends the lease renewals of those, so that no other renewal waits behind them. */
  readonly limitedRenewals: TypedCalls<unknown, unknown, unknown>;
  readonly access: Access;
  readonly clock: Pick<Clock, 'now' | 'wallNow' | 'setTimer'>;
  /** The source of session secrets. */
  readonly random: Pick<Random, 'bytes'>;
  readonly maxCommandBytes: number;
  readonly shares: Shares;
}

/** Creates the context of a node's client endpoint. */
export function clientContextOf(deps: Omit<ClientContext, 'renewals' | 'limitedRenewals'>): ClientContext {
  const newQueue = () => new TypedCalls(deps.group, gatewayOf<unknown>(deps.service), deps.clock);
  return { ...deps, renewals: newQueue(), limitedRenewals: newQueue() };
}

/** The sending side of one connection. */
export interface Outbox {
  /** True while the client has not read enough of the earlier replies. */
  readonly isCongested: boolean;
  /** Adds a reply to the next frame. @param bytes the size of its payload. */
  send(reply: OutgoingReply, bytes?: number): void;
  fail(id: number, error: SmaltiError): void;
  /** Schedules a frame, even without replies. */
  wake(): void;
  /** Ends the connection. The client resends its unanswered calls on another one. */
  end(reason: SmaltiError): void;
}
