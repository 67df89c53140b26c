import type { Clock, SmaltiError, StateMachine } from '@smalti/core';
import { InFlightMap } from '@smalti/core-internal';
import type { KvCommand, KvQuery, KvResult } from '@smalti/keyspace';
import { READ_BARRIER } from '@smalti/keyspace/internal';
import { processHeap } from '@smalti/platform-node/internal';
import type { Answer, CallOptions, Consistency, Executed, Group, GroupHandle } from '@smalti/raft';
import { withInternals } from '@smalti/raft/internal';
import { CallQueue } from './call-queue.ts';
import { catchUpHint } from './catch-up-hint.ts';
import type { Gateway } from './gateway.ts';

/** Waiting calls may take this share of the heap limit. */
const WAITING_HEAP_SHARE = 1 / 8;
/** A flush ends after this time at the latest. */
const MAX_FLUSH_MS = 10_000;
/**
 * A flush also ends after this many checks in a row without a settled write, which is long enough for an
 * election. Checks are counted instead of time, so that a blocked event loop does not end the flush.
 */
const MAX_IDLE_CHECKS = 25;
const FLUSH_CHECK_MS = 100;

/** The calls to a group that runs the given machine. */
export type CallsTo<Machine> =
  Machine extends StateMachine<infer Command, infer Query, infer Result>
    ? TypedCalls<Command, Query, Result>
    : never;

/**
 * Routes the typed API's calls to a group. Calls go through one queue in call order. Lease renewals use a
 * second queue, so that they can overtake other calls.
 */
export class TypedCalls<Command = KvCommand, Query = KvQuery, Result = KvResult> {
  /** Must be set when the node begins to close. The end of the group is no failure from then on. */
  isClosing = false;
  readonly #gateway: Gateway<Command>;
  readonly #group: Group<Command, Query, Result>;
  readonly #clock: Pick<Clock, 'now' | 'setTimer'>;
  readonly #orderedQueue: CallQueue<Command, Query, Result>;
  /** Renewals have their own handle, which also overtakes the commands of other callers on this node. */
  readonly #renewalQueue: CallQueue<Command, Query, Result>;
  readonly #endController = new AbortController();
  /** The pub/sub messages that are held back until earlier writes have settled. */
  readonly #heldMessages = new Set<Promise<unknown>>();
  /** The writes of the ordered queue that have not settled. */
  readonly #pendingWrites = new InFlightMap<Promise<unknown>, true>();

  constructor(
    group: Group<Command, Query, Result>,
    gateway: Gateway<Command>,
    clock: Pick<Clock, 'now' | 'setTimer'>,
    maxWaitingBytes = processHeap.limit * WAITING_HEAP_SHARE,
  ) {
    const queueOn = (handle: GroupHandle<Command, Query, Result>) =>
      new CallQueue({
        gateway,
        handle,
        clock,
        maxWaitingBytes,
        timeoutHint: () => catchUpHint(group.status()),
      });
    this.#gateway = gateway;
    this.#group = group;
    this.#clock = clock;
    this.#orderedQueue = queueOn(group);
    this.#renewalQueue = queueOn(withInternals(group).urgentHandle());
    // This index is never reached, so the wait ends only when the group ends.
    group.when.reaches('applied', Number.MAX_SAFE_INTEGER).catch((reason: SmaltiError) => {
      this.#orderedQueue.end(reason);
      this.#renewalQueue.end(reason);
      this.#endController.abort(this.isClosing || reason.details?.isRequested === true ? undefined : reason);
    });
  }

  /**
   * Aborts when the group has ended on this node. The reason is the group's error, unless this node is
   * closing, or has asked for its own removal.
   */
  get ended(): AbortSignal {
    return this.#endController.signal;
  }

  /** True while a write other than a lease renewal has not settled. */
  get hasWrites(): boolean {
    return this.#pendingWrites.size > 0;
  }

  execute(command: Command, options: CallOptions = {}): Promise<Executed<Result>> {
    const priority = this.#gateway.rules.priorityOf(command);
    if (priority === 'renewal')
      return /* mark: renewal-lane */ this.#renewalQueue.execute(command, options, true);
    const write = this.#orderedQueue.execute(command, options, priority === 'completion');
    const forget = (): void => this.#pendingWrites.delete(write);
    this.#pendingWrites.set(write, true);
    write.then(forget, forget);
    return write;
  }

  /**
   * A read that may be answered from local state does not wait. A strong read sees the earlier writes of this
   * process.
   */
  query(query: Query, consistency: Consistency, options: CallOptions = {}): Promise<Answer<Result>> {
    if (this.#orderedQueue.canSendRead || this.#isLocalRead(consistency))
      return this.#group.query(query, consistency, options);
    return this.#orderedQueue.query(query, consistency, options);
  }

  /**
   * Calls `evaluate` at the log position at which {@link query} would answer, before later writes of this
   * process are applied.
   */
  read<Value>(
    this: TypedCalls,
    evaluate: () => Value,
    consistency: Consistency,
    options: CallOptions = {},
  ): Promise<Answer<Value>> {
    return new Promise((resolve, reject) => {
      const onAnswer = (answer: Answer<KvResult>): void => resolve({ ...answer, result: evaluate() });
      if (this.#orderedQueue.canSendRead || this.#isLocalRead(consistency)) {
        this.#group.ask(
          READ_BARRIER,
          (error, answer) => (answer === null ? reject(error) : onAnswer(answer)),
          { ...options, consistency },
        );
      } else {
        this.#orderedQueue.query(READ_BARRIER, consistency, options, onAnswer).catch(reject);
      }
    });
  }

  /** Makes {@link flush} wait for a message that is not sent yet. */
  flushAlso(sending: Promise<unknown>): void {
    const forget = (): void => void this.#heldMessages.delete(sending);
    this.#heldMessages.add(sending);
    sending.then(forget, forget);
  }

  /**
   * Waits for the writes and messages that were submitted before this call. It waits only while they make
   * progress, and for at most {@link MAX_FLUSH_MS}.
   */
  flush(): Promise<void> {
    const pending = [...this.#pendingWrites.keys(), ...this.#heldMessages];
    let left = pending.length;
    if (left === 0) return Promise.resolve();
    const clock = this.#clock;
    const end = clock.now() + MAX_FLUSH_MS;
    let idleChecks = 0;
    return new Promise((resolve) => {
      const check = (): void => {
        if (++idleChecks >= MAX_IDLE_CHECKS || clock.now() >= end) resolve();
        else timer = clock.setTimer(FLUSH_CHECK_MS, check);
      };
      let timer = clock.setTimer(FLUSH_CHECK_MS, check);
      const settled = (): void => {
        idleChecks = 0;
        if (--left > 0) return;
        timer.cancel();
        resolve();
      };
      for (const call of pending) call.then(settled, settled);
    });
  }

  #isLocalRead(consistency: Consistency): boolean {
    if (consistency === 'strong') return false;
    // The group rejects an invalid consistency at once.
    if (typeof consistency !== 'object' || !(consistency?.maxAgeMs >= 0)) return true;
    const { ageMs } = this.#group.status();
    return ageMs !== null && ageMs <= consistency.maxAgeMs;
  }
}
