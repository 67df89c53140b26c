import {
  type AnyStateMachine,
  type Cursor,
  type PeerId,
  type SessionPoll,
  type Settled,
  SmaltiError,
  type SyncSession,
  type SyncSessionContext,
} from '@smalti/core';
import { type AsyncSessionContext, createAsyncContext, Inbox, PendingPromises } from './async-context.ts';
import { Sleepers } from './sleepers.ts';

export interface AsyncSessionOptions {
  /**
   * The number of messages buffered while no `receive` is pending. Further messages are dropped.
   * Default: 256.
   */
  readonly maxQueued?: number;
}

const MAX_QUEUED = 256;
const TASK_TAG = 'session';

/**
 * Creates a sync session from one async function, for use in `StateSync.createSession`. The function must
 * resolve to the durable end of the local log. If the function throws, the session fails with `CANNOT_SYNC`.
 * A thrown error that does not itself have that code becomes the `cause` of the failure.
 *
 * If the runtime ends the session, the signal is aborted and the context's pending promises reject.
 *
 * @throws RangeError if `maxQueued` is not an integer of at least 1.
 */
export function asyncSession<Machine extends AnyStateMachine, Message>(
  run: (cx: AsyncSessionContext<Machine, Message>, signal: AbortSignal) => Promise<Cursor>,
  { maxQueued = MAX_QUEUED }: AsyncSessionOptions = {},
): SyncSession<Machine, Message> {
  if (!Number.isSafeInteger(maxQueued) || maxQueued < 1) {
    throw new RangeError(`maxQueued must be an integer of at least 1, but got ${maxQueued}`);
  }
  return new AsyncSession(run, maxQueued);
}

class AsyncSession<Machine extends AnyStateMachine, Message> implements SyncSession<Machine, Message> {
  readonly #run: (cx: AsyncSessionContext<Machine, Message>, signal: AbortSignal) => Promise<Cursor>;
  readonly #promises = new PendingPromises();
  readonly #sleepers = new Sleepers();
  readonly #inbox: Inbox<Message>;
  readonly #abortController = new AbortController();
  #started = false;
  #outcome: Settled | null = null;

  constructor(
    run: (cx: AsyncSessionContext<Machine, Message>, signal: AbortSignal) => Promise<Cursor>,
    maxQueued: number,
  ) {
    this.#run = run;
    this.#inbox = new Inbox(maxQueued);
  }

  poll(context: SyncSessionContext<Machine, Message>): SessionPoll {
    if (this.#outcome !== null) return toSessionPoll(this.#outcome);
    if (!this.#started) {
      this.#started = true;
      const cx = createAsyncContext(context, this.#promises, this.#inbox, this.#sleepers);
      context.start(
        (signal) => this.#run(cx, AbortSignal.any([signal, this.#abortController.signal])),
        TASK_TAG,
      );
    }
    const now = context.clock.now();
    this.#sleepers.wake(now);
    const { next } = this.#sleepers;
    if (next !== null) context.wakeAfter(next - now);
    return 'pending';
  }

  receive(message: Message, sender: PeerId): void {
    this.#inbox.put({ sender, message });
  }

  unreadable(sender: PeerId): void {
    this.#inbox.put({ sender, message: null });
  }

  completed(tag: string, outcome: Settled): void {
    if (tag === TASK_TAG) this.#outcome = outcome;
  }

  close(): void {
    this.#promises.end();
    this.#abortController.abort(this.#promises.ended);
  }
}

function toSessionPoll(outcome: Settled): SessionPoll {
  if (outcome.ok) return { done: outcome.value as Cursor };
  const { error } = outcome;
  if (error instanceof SmaltiError && error.code === 'CANNOT_SYNC') return { failed: error };
  const message = error instanceof Error ? error.message : String(error);
  return { failed: new SmaltiError('CANNOT_SYNC', message, { cause: error }) };
}
