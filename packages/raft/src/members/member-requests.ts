import { type Configuration, type Index, type MemberKey, type PeerId, SmaltiError } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS, keyOf, memberId, membersOf, wrongResult } from '@smalti/core/internal';
import type { GroupMessage } from '@smalti/wire';
import { MAX_ADDRESSES } from '@smalti/wire/internal';
import { errorWithCause } from '../api/errors.ts';
import type { CallOptions } from '../api/options.ts';
import { waitFor } from '../api/wait-for.ts';
import { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import type { RuntimeOptions } from '../context/runtime-options.ts';
import { type ChangeRefusal, type MemberChange, matchesKeyOrId } from '../engine/membership/membership.ts';
import {
  AWAITING_ACTIONS,
  type ChangePlanner,
  type PlannedRequest,
  type Retirement,
} from './change-planner.ts';
import type { DepartureAnswer, DepartureQueue } from './departure-queue.ts';
import { decodeChange, encodeChange } from './member-codec.ts';
import { takesVote } from './policy-runner.ts';

type Context = Pick<
  GroupContext,
  'self' | 'platform' | 'consensus' | 'send' | 'wake' | 'offlineReason' | 'actionDrain'
>;
type RequestBody = Extract<GroupMessage, { type: 'member-request' }>;
type ReplyBody = Extract<GroupMessage, { type: 'member-reply' }>;

/** A request to the leader. */
export type MemberRequest =
  | PlannedRequest
  /**
   * The sender gives up its vote. The leader chooses the replacement, because two senders could choose the
   * same learner.
   */
  | ({ readonly type: 'retire' } & Retirement)
  | { readonly type: 'transfer'; readonly to: string | null };

/** Options for a request to the leader. */
export interface RequestOptions extends CallOptions {
  /** Additional refusal reasons that cause a retry instead of a failure. */
  readonly retryAfter?: readonly ChangeRefusal['reason'][];
  /** Receives the text and the reason of each refusal after which the request is retried. */
  readonly delayed?: (why: string, reason: string) => void;
}

/** Supplies member addresses to {@link MemberRequests}, and receives the addresses found in replies. */
export interface MemberAddresses {
  bonded(): readonly MemberKey[];
  /** Returns the known member addresses, those of connected members first. */
  addresses(): readonly string[];
  /** Receives member addresses that a peer reported. */
  found(addresses: readonly string[]): void;
  /** Returns false for a wildcard address, which does not identify one host. */
  isPlace(address: string): boolean;
  /** Called when a leader reports that the group has no member with this node's id. */
  unknown(): void;
}

/** A local request that waits for the leader. */
interface PendingRequest {
  readonly id: number;
  readonly request: MemberRequest;
  readonly retryAfter: readonly string[];
  /** Until this time, the leader of a service may delay the request for its running actions. */
  readonly mayWaitUntil: number;
  /** Records the reason why the request has not succeeded yet. */
  readonly delayed: (why: string, reason: string) => void;
  /** The leader at the time of the request, or, if there was none, the first leader after the request. */
  firstLeader: MemberKey | null;
  readonly settle: (error: SmaltiError | null, index: Index) => void;
}

/** Leader only: a request in progress, with its sender. */
interface RequestInProgress {
  /** Null for a local request. */
  readonly from: MemberKey | null;
  readonly id: number;
  readonly request: MemberRequest;
  readonly index: Index;
}

/** Temporary refusals, after which the request is retried until its timeout. */
const TRANSIENT_REFUSALS = new Set([
  'not-leader',
  'not-ready',
  'pending',
  'transferring',
  'leader-leaves',
  'not-caught-up',
]);

/** The id of a request that only asks for the members' addresses. */
const ADDRESS_QUERY_ID = 0;

/** The maximum number of requests in progress. The oldest is dropped first, and its sender retries. */
const MAX_IN_PROGRESS = 1_024;

/**
 * Carries membership requests to the leader, and its replies back. A request describes the desired state, so
 * it is idempotent. It is repeated periodically until the leader confirms it or refuses it permanently.
 */
export class MemberRequests {
  readonly #context: Context;
  readonly #addressBook: MemberAddresses;
  readonly #planner: Pick<ChangePlanner, 'startRequestedChange' | 'successor'>;
  readonly #departures: DepartureQueue;
  readonly #ticketOptions: Pick<RuntimeOptions, 'ticket' | 'checkJoiner'>;
  /** The requests whose tickets are being checked, by sender. */
  readonly #awaitingTicketCheck = new Map<MemberKey, RequestBody>();
  readonly #retry: Retry;
  readonly #pending = new Map<number, PendingRequest>();
  #inProgress: RequestInProgress[] = [];
  #lastRequestId = 0;

  constructor(
    context: Context,
    everyMs: number,
    places: MemberAddresses,
    planner: Pick<ChangePlanner, 'startRequestedChange' | 'successor'>,
    departures: DepartureQueue,
    tickets: Pick<RuntimeOptions, 'ticket' | 'checkJoiner'>,
  ) {
    this.#departures = departures;
    this.#ticketOptions = tickets;
    this.#context = context;
    this.#addressBook = places;
    this.#planner = planner;
    this.#retry = new Retry(context.platform.clock, everyMs, () => {
      this.#failTimedOutTransfers();
      for (const asked of [...this.#pending.values()]) this.#sendOrServe(asked);
      this.#armTimer();
    });
  }

  /**
   * Sends a request to the leader. A change resolves with its configuration's index once that is committed. A
   * transfer resolves with 0 once another node leads.
   *
   * @throws SmaltiError `MEMBERSHIP_REFUSED`, `TIMEOUT`, `ABORTED` or `GROUP_CLOSED`.
   */
  ask(request: MemberRequest, options: RequestOptions = {}): Promise<Index> {
    const { timeoutMs = DEFAULT_CALL_TIMEOUT_MS } = options;
    let last = 'no leader responded';
    const late = (): SmaltiError =>
      errorWithCause(
        'TIMEOUT',
        `timed out, and may still take effect: ${last}`,
        'unknown',
        this.#context.offlineReason(),
      );
    const { clock } = this.#context.platform;
    return waitFor(
      clock,
      { ...options, timeoutMs },
      { outcome: 'unknown', timeoutError: late },
      (resolve, reject) => {
        this.#lastRequestId += 1;
        const asked: PendingRequest = {
          id: this.#lastRequestId,
          request,
          firstLeader: null,
          mayWaitUntil: clock.now() + timeoutMs - Math.min(timeoutMs, DEFAULT_CALL_TIMEOUT_MS) / 2,
          retryAfter: options.retryAfter ?? [],
          delayed: (why, reason) => {
            last = why;
            options.delayed?.(why, reason);
          },
          settle: (error, index) => {
            this.#pending.delete(asked.id);
            if (error === null) resolve(index);
            else reject(error);
          },
        };
        this.#pending.set(asked.id, asked);
        this.#sendOrServe(asked);
        this.#armTimer();
        return () => this.#pending.delete(asked.id);
      },
    );
  }

  /**
   * Asks all connected peers for the members' addresses. Used while this node has no leader, because its log
   * may be out of date.
   */
  queryAddresses(): void {
    const body = encodeRequest(ADDRESS_QUERY_ID, { type: 'change', changes: [], force: false });
    for (const to of this.#addressBook.bonded()) this.#context.send(to, body);
  }

  /**
   * Handles a peer's request.
   * @throws DecodeError if it is malformed.
   */
  received(from: MemberKey, body: RequestBody): void {
    if (
      body.id === ADDRESS_QUERY_ID &&
      this.#context.consensus.leads &&
      !this.#hasMemberWithId(memberId(from))
    ) {
      this.#reply(
        from,
        ADDRESS_QUERY_ID,
        'not-a-member',
        `the group has no member ${memberId(from)}`,
        0 as Index,
      );
      return;
    }
    const request = this.#decodeRequest(body);
    if (this.#needsTicket(from, request)) void this.#serveIfAdmitted(from, body, request);
    else this.#serve(from, body.id, request, body.mayWait);
  }

  /** A member needs no ticket, so an expired ticket never affects a member. */
  #needsTicket(from: MemberKey, request: MemberRequest): boolean {
    const { leads, configuration } = this.#context.consensus;
    if (this.#ticketOptions.checkJoiner === undefined || !leads || addedIds(request).length === 0)
      return false;
    return !membersOf(configuration).some((member) => keyOf(member) === from);
  }

  async #serveIfAdmitted(from: MemberKey, body: RequestBody, request: MemberRequest): Promise<void> {
    // The sender's next attempt has a new id and replaces this request, so a ticket check that hangs blocks
    // nothing.
    if (this.#awaitingTicketCheck.get(from)?.id === body.id) return;
    this.#awaitingTicketCheck.set(from, body);
    let refusal: string | null = null;
    try {
      for (const id of addedIds(request)) {
        const result: unknown = await this.#ticketOptions.checkJoiner?.(id, body.ticket ?? '');
        // A check that was written as a predicate, or returns its error, must not admit a node that it meant
        // to refuse.
        if (result === false || result instanceof Error)
          throw wrongResult('checkJoiner', result, 'nothing, and reject to refuse a node');
      }
    } catch (error) {
      refusal = error instanceof Error ? error.message : String(error);
    }
    if (this.#awaitingTicketCheck.get(from) !== body) return;
    this.#awaitingTicketCheck.delete(from);
    if (refusal === null) this.#serve(from, body.id, request);
    else this.#reply(from, body.id, 'ticket', refusal, 0 as Index);
    this.#context.wake();
  }

  #decodeRequest(body: RequestBody): MemberRequest {
    const { force, remove = false, targetVoters } = body;
    if (body.transfer) return { type: 'transfer', to: body.to };
    if (body.retire) return { type: 'retire', remove, force };
    if (body.checkReserve) return { type: 'check-reserve' };
    if (targetVoters !== undefined) return { type: 'set-voters', count: targetVoters };
    const changes = body.changes.map(decodeChange).map((change) => this.#dropWildcardAddress(change));
    const own = body.own === true ? { asOf: body.asOf ?? (0 as Index) } : {};
    return { type: 'change', changes, force, ...own };
  }

  /**
   * Resolves the local requests that remove this node, because their reply may arrive after the removal
   * notice. Returns true if there was such a request.
   */
  removed(at: Index): boolean {
    const { self } = this.#context;
    const own = [...this.#pending.values()].filter(({ request }) => removesMember(request, self));
    for (const asked of own) asked.settle(null, at);
    return own.length > 0;
  }

  /** Drops a wildcard address, which no peer could dial. */
  #dropWildcardAddress(change: MemberChange): MemberChange {
    if (change.type !== 'add' || this.#addressBook.isPlace(change.member.address)) return change;
    return { ...change, member: { ...change.member, address: '' } };
  }

  handleReply(body: ReplyBody): void {
    this.#addressBook.found(body.addresses);
    if (body.id === ADDRESS_QUERY_ID && body.refusal === 'not-a-member') this.#addressBook.unknown();
    this.#settlePending(body.id, body.refusal, body.text, body.index);
  }

  /**
   * Completes the requests that a committed, non-joint configuration fulfils, and starts the next departure.
   */
  onConfiguration(configuration: Configuration, index: Index, committed: boolean): void {
    if (!committed || configuration.outgoing.length > 0) return;
    const done = this.#inProgress.filter(
      (begun) => begun.request.type !== 'transfer' && begun.index <= index,
    );
    this.#inProgress = this.#inProgress.filter((begun) => !done.includes(begun));
    for (const begun of done) this.#reply(begun.from, begun.id, '', '', index);
    this.#concludeDepartures(this.#departures.resume());
  }

  /** Refuses all requests in progress after a change of leader. Their senders retry with the next leader. */
  onLeaderChanged(): void {
    this.#departures.clear();
    const begun = this.#inProgress;
    this.#inProgress = [];
    for (const { from, id } of begun) {
      this.#reply(from, id, 'not-leader', 'the leader changed meanwhile', 0 as Index);
    }
  }

  /**
   * Drops a peer's requests when it reconnects, because the peer either restarts its request ids or repeats
   * the requests.
   */
  rebonded(peer: MemberKey): void {
    this.#awaitingTicketCheck.delete(peer);
    this.#departures.drop(peer);
    this.#inProgress = this.#inProgress.filter((begun) => begun.from !== peer);
    // The newly connected peer may be the leader that local requests have been waiting for.
    if (this.#context.consensus.leader !== null) return;
    for (const asked of [...this.#pending.values()]) this.#sendOrServe(asked);
  }

  close(make: () => SmaltiError): void {
    this.#retry.close();
    this.#awaitingTicketCheck.clear();
    for (const asked of [...this.#pending.values()]) asked.settle(make(), 0 as Index);
  }

  #armTimer(): void {
    if (this.#pending.size > 0 || this.#inProgress.length > 0) this.#retry.schedule();
  }

  /** Fails the leadership transfers that have timed out. */
  #failTimedOutTransfers(): void {
    if (!this.#context.consensus.leads || this.#context.consensus.view?.transferTo !== null) return;
    const failed = this.#inProgress.filter((begun) => begun.request.type === 'transfer');
    this.#inProgress = this.#inProgress.filter((begun) => begun.request.type !== 'transfer');
    for (const { from, id } of failed) {
      this.#reply(from, id, 'no-successor', 'the leadership transfer timed out', 0 as Index);
    }
  }

  #sendOrServe(asked: PendingRequest): void {
    const { id, request } = asked;
    if (request.type === 'transfer' && this.#isHandedOver(asked, request.to)) {
      asked.settle(null, 0 as Index);
      return;
    }
    const mayWait =
      this.#context.actionDrain !== undefined && this.#context.platform.clock.now() < asked.mayWaitUntil;
    if (this.#context.consensus.leads) {
      if (!this.#inProgress.some((begun) => begun.from === null && begun.id === id))
        this.#serve(null, id, request, mayWait);
      return;
    }
    const ticket = addedIds(request).length > 0 ? { ticket: this.#ticketOptions.ticket } : {};
    for (const to of this.#whomToAsk(asked))
      this.#context.send(to, { ...encodeRequest(id, request), ...ticket, ...(mayWait && { mayWait }) });
  }

  #whomToAsk({ request, firstLeader }: PendingRequest): readonly MemberKey[] {
    const { leader } = this.#context.consensus;
    if (leader !== null) return [leader];
    if (request.type === 'transfer' && request.to === null) {
      // Ask only the node that led when the transfer was requested. A new leader would transfer leadership
      // again.
      if (firstLeader !== null) return firstLeader === this.#context.self ? [] : [firstLeader];
      // A member soon learns the leader. If it asked all peers, the next leader could receive the transfer
      // request too.
      if (this.#hasMemberWithId(memberId(this.#context.self))) return [];
    }
    // A non-member does not learn the leader, so it asks all peers.
    return this.#addressBook.bonded();
  }

  /**
   * Returns true if the transfer's target leads. If the transfer has no target, returns true if the leader
   * has changed since the request.
   */
  #isHandedOver(asked: PendingRequest, to: string | null): boolean {
    const now = this.#context.consensus.leads ? this.#context.self : this.#context.consensus.leader;
    if (now === null) return false;
    if (to !== null) return isKeyOrIdOf(now, to);
    asked.firstLeader ??= now;
    return now !== asked.firstLeader;
  }

  #serve(from: MemberKey | null, id: number, request: MemberRequest, mayWait = false): void {
    if (this.#inProgress.some((begun) => begun.from === from && begun.id === id)) return;
    const key = from ?? this.#context.self;
    const { actionDrain } = this.#context;
    if (request.type === 'retire')
      this.#concludeDepartures(this.#departures.add({ ...request, key, id, mayWait }));
    else if (actionDrain && this.#endsLeadership(request) && actionDrain.mustDelayHandover(mayWait))
      this.#replyOrAwaitCommit(from, id, request, AWAITING_ACTIONS);
    else if (request.type === 'transfer')
      this.#replyOrAwaitCommit(from, id, request, this.#transferLeadership(request.to));
    else this.#replyOrAwaitCommit(from, id, request, this.#planner.startRequestedChange(key, request));
  }

  /**
   * Returns true if the request takes this leader's vote, or transfers its leadership to a voter that
   * responds.
   */
  #endsLeadership(request: MemberRequest): boolean {
    const { self, consensus } = this.#context;
    if (!consensus.leads) return false;
    if (request.type === 'change') return takesVote(request.changes, self);
    if (request.type !== 'transfer') return false;
    return consensus.configuration.voters
      .map(keyOf)
      .some(
        (key) =>
          key !== self && isKeyOrIdOf(key, request.to ?? key) && consensus.view?.peerOf(key)?.responsive,
      );
  }

  #concludeDepartures(answers: readonly DepartureAnswer[]): void {
    for (const [{ key, id, remove, force }, answer] of answers) {
      this.#replyOrAwaitCommit(
        key === this.#context.self ? null : key,
        id,
        { type: 'retire', remove, force },
        answer,
      );
    }
  }

  /** Replies to a request, or keeps it until its change is committed. */
  #replyOrAwaitCommit(
    from: MemberKey | null,
    id: number,
    request: MemberRequest,
    answer: ChangeRefusal | Index,
  ): void {
    if (typeof answer !== 'number') {
      this.#reply(from, id, answer.reason, answer.text, answer.at ?? (0 as Index));
      return;
    }
    if (this.#isDone(request, answer)) {
      this.#reply(from, id, '', '', answer);
      return;
    }
    this.#inProgress.push({ from, id, request, index: answer });
    if (this.#inProgress.length > MAX_IN_PROGRESS) this.#inProgress.shift();
    this.#armTimer();
  }

  /** Returns true if the request needed no change, or completed immediately. */
  #isDone(request: MemberRequest, index: Index): boolean {
    if (request.type === 'transfer')
      return this.#context.consensus.leads && isKeyOrIdOf(this.#context.self, request.to);
    const { view } = this.#context.consensus;
    return view !== null && !view.changing && index <= view.configurationIndex;
  }

  /** Returns true if the local configuration has a member with this id, in any incarnation. */
  #hasMemberWithId(id: PeerId): boolean {
    return membersOf(this.#context.consensus.configuration).some((member) => member.id === id);
  }

  #transferLeadership(to: string | null): ChangeRefusal | Index {
    const leads = this.#context.consensus.leads;
    if (leads && isKeyOrIdOf(this.#context.self, to)) return 0 as Index;
    const text = this.#context.consensus.transfer(to ?? this.#planner.successor());
    return text === null ? (0 as Index) : { reason: leads ? 'no-successor' : 'not-leader', text };
  }

  #reply(from: MemberKey | null, id: number, refusal: string, text: string, index: Index): void {
    if (from === null) {
      this.#settlePending(id, refusal, text, index);
      return;
    }
    const isSent = refusal === 'not-leader' || id === ADDRESS_QUERY_ID;
    const addresses = isSent ? this.#addressBook.addresses().slice(0, MAX_ADDRESSES) : [];
    this.#context.send(from, { type: 'member-reply', id, refusal, text, index, addresses });
  }

  #settlePending(id: number, refusal: string, text: string, index: Index): void {
    const asked = this.#pending.get(id);
    if (asked === undefined) return;
    if (refusal === '') asked.settle(null, index);
    else if (TRANSIENT_REFUSALS.has(refusal) || asked.retryAfter.includes(refusal))
      asked.delayed(text, refusal);
    else {
      const details = { reason: refusal, ...(index > 0 ? { asOf: index } : {}) };
      asked.settle(
        new SmaltiError('MEMBERSHIP_REFUSED', text, { outcome: 'not-applied', details, retryable: false }),
        0 as Index,
      );
    }
  }
}

/** Returns true if `node` equals `key`, or the node id within `key`. */
function isKeyOrIdOf(key: MemberKey, node: string | null): boolean {
  return key === node || memberId(key) === node;
}

/** Returns the ids of the nodes that a request adds. */
function addedIds(request: MemberRequest): PeerId[] {
  if (request.type !== 'change') return [];
  return request.changes.flatMap((change) => (change.type === 'add' ? [change.member.id] : []));
}

function removesMember(request: MemberRequest, key: MemberKey): boolean {
  if (request.type === 'retire') return request.remove;
  if (request.type !== 'change') return false;
  return request.changes.some(
    (each) => each.type === 'remove' && matchesKeyOrId(key, memberId(key), each.node),
  );
}

function encodeRequest(id: number, request: MemberRequest): RequestBody {
  const body = { type: 'member-request', id, changes: [], force: false, transfer: false, to: null } as const;
  switch (request.type) {
    case 'change': {
      const own = request.asOf === undefined ? {} : { own: true, asOf: request.asOf };
      return { ...body, changes: request.changes.map(encodeChange), force: request.force, ...own };
    }
    case 'transfer':
      return { ...body, transfer: true, to: request.to };
    case 'retire':
      return { ...body, retire: true, remove: request.remove, force: request.force };
    case 'set-voters':
      return { ...body, targetVoters: request.count };
    case 'check-reserve':
      return { ...body, checkReserve: true };
  }
}
