import { type Clock, type Scheduler, SmaltiError, type Timer } from '@smalti/core';
import type { KvHandle, KvService } from '@smalti/node/internal';
import { nodeClock } from '@smalti/platform-node';
import type { RespLimits } from '../protocol/limits.ts';
import { Batch } from './batch.ts';

/**
 * Called before results are delivered. If the batch could not be encoded, the callback receives this client's
 * commands, to be resent separately.
 */
type OnSettled = (refused: Batch | null) => void;

interface ClientBatch {
  readonly batch: Batch;
  readonly onSettled: OnSettled;
}

/** The maximum size of a batch, because applying one blocks everything else. */
const MAX_BATCH_BYTES = 64 * 1024;

/**
 * Once this many clients have commands in flight, new commands are held until those commands have their
 * results. Larger batches pay off because on every node the fixed cost of a log entry exceeds the cost of its
 * contents. With fewer clients, batching would make each client wait for another client's fsync while the CPU
 * is idle.
 */
const MIN_WAITING_CLIENTS = 8;
/**
 * The maximum wait for the results of the commands in flight, in milliseconds. It is small compared with the
 * latency of a slow disk or network.
 */
const GATHER_MS = 4;
/**
 * While at least `MIN_OTHER_CLIENTS` other clients are likely to send soon, a batch waits for them until
 * `SEND_INTERVAL_MS` after the last send or result. Fewer, larger entries leave CPU time for other work.
 */
const MIN_OTHER_CLIENTS = 16;
const SEND_INTERVAL_MS = 2;
/** A shorter wait is not worth a timer. */
const MIN_WAIT_MS = 0.3;

/**
 * The length of a time window, in milliseconds. A client is active during the window of its last request and
 * the next one.
 */
const ACTIVITY_WINDOW_MS = 8;

/**
 * Group commit across connections. The commands that arrive in one turn of the event loop, or while many
 * others are in flight, go to the group as one command, in order of arrival. If the outcome of that command
 * is unknown, all the batched commands get that error.
 */
export class WriteBatcher {
  readonly #service: Pick<KvService, 'group'>;
  readonly #scheduler: Scheduler;
  readonly #clock: Pick<Clock, 'now' | 'setTimer'>;
  readonly #limits: Pick<RespLimits, 'maxOutstanding' | 'maxOutstandingBytes' | 'maxBulkBytes'>;
  #handle: KvHandle | null = null;
  #batches: ClientBatch[] = [];
  #bytes = 0;
  /** The number and bytes of batches in flight. */
  #batchesInFlight = 0;
  #bytesInFlight = 0;
  /** The number of connections with commands in the batches in flight. */
  #clientsInFlight = 0;
  /** The timer that ends the wait for more commands, and its deadline. */
  #gatherTimer: Timer | null = null;
  #gatherDeadline = 0;
  /**
   * True if a check is scheduled for the end of this event loop turn, to decide whether to send the batch.
   */
  #isCheckScheduled = false;
  /** The time when the end-of-turn check was scheduled, and the time of the last send or result. */
  #checkScheduledAt = 0;
  #lastSentAt = 0;
  readonly #activeClients = new ActiveClients();

  constructor(
    service: Pick<KvService, 'group' | 'scheduler'>,
    limits: Pick<RespLimits, 'maxOutstanding' | 'maxOutstandingBytes' | 'maxBulkBytes'>,
    clock: Pick<Clock, 'now' | 'setTimer'> = nodeClock,
  ) {
    this.#clock = clock;
    this.#service = service;
    this.#scheduler = service.scheduler;
    this.#limits = limits;
  }

  /**
   * Returns false if the Raft group is not open, or if adding `bytes` would exceed the limits. The batcher
   * has the same limits as a single connection.
   */
  canTake(bytes: number): boolean {
    const { maxOutstanding, maxOutstandingBytes } = this.#limits;
    this.#handle ??= this.#service.group?.handle() ?? null;
    if (this.#handle === null) return false;
    // Leave capacity for two calls, because the new commands may not fit into the pending batch.
    return (
      this.#batchesInFlight + 2 <= maxOutstanding &&
      this.#bytesInFlight + this.#bytes + bytes <= maxOutstandingBytes
    );
  }

  /** Adds a client's commands. Call it right after {@link canTake} has returned true. */
  add(batch: Batch, client: LastSent, onSettled: OnSettled): void {
    if (this.#bytes + batch.bytes > Math.min(MAX_BATCH_BYTES, this.#limits.maxBulkBytes)) this.#flush();
    this.#scheduleCheck();
    this.#activeClients.markActive(client);
    this.#batches.push({ batch, onSettled });
    this.#bytes += batch.bytes;
  }

  /**
   * Sends the pending batch and closes the handle, after the last connection has closed. Commands in flight
   * continue.
   */
  close(): void {
    this.#flush();
    this.#handle?.close().catch(() => {});
  }

  #scheduleCheck(): void {
    if (this.#isCheckScheduled) return;
    this.#isCheckScheduled = true;
    this.#checkScheduledAt = this.#clock.now();
    this.#activeClients.advanceTo(this.#checkScheduledAt);
    this.#scheduler.endOfTurn(() => {
      this.#isCheckScheduled = false;
      this.#flushOrWait();
    });
  }

  #flushOrWait(): void {
    if (this.#batches.length === 0) return;
    const until = this.#computeDeadline();
    const waitMs = until - this.#checkScheduledAt;
    if (waitMs < MIN_WAIT_MS) {
      this.#flush();
    } else if (this.#gatherTimer === null || until < this.#gatherDeadline) {
      this.#gatherTimer?.cancel();
      this.#gatherDeadline = until;
      this.#gatherTimer = this.#clock.setTimer(waitMs, () => this.#flush());
    }
  }

  /** Returns the time until which the batch waits, which is in the past if it should be sent now. */
  #computeDeadline(): number {
    if (this.#clientsInFlight >= MIN_WAITING_CLIENTS)
      return this.#gatherTimer === null ? this.#checkScheduledAt + GATHER_MS : this.#gatherDeadline;
    const others = this.#activeClients.count - this.#clientsInFlight - this.#batches.length;
    return others >= (this.#gatherTimer === null ? MIN_OTHER_CLIENTS : 1)
      ? this.#lastSentAt + SEND_INTERVAL_MS
      : 0;
  }

  #flush(): void {
    this.#gatherTimer?.cancel();
    this.#gatherTimer = null;
    const [batches, bytes] = [this.#batches, this.#bytes];
    if (batches.length === 0) return;
    this.#batches = [];
    this.#bytes = 0;
    this.#batchesInFlight += 1;
    this.#bytesInFlight += bytes;
    this.#clientsInFlight += batches.length;
    this.#lastSentAt = this.#clock.now();
    const all = new Batch();
    for (const { batch } of batches) all.addAll(batch);
    this.#handle?.submit(all.command, (error, executed) => {
      this.#batchesInFlight -= 1;
      this.#bytesInFlight -= bytes;
      this.#clientsInFlight -= batches.length;
      this.#lastSentAt = this.#clock.now();
      if (this.#gatherTimer !== null) this.#scheduleCheck();
      const isRefused = batches.length > 1 && isEncodingError(error);
      for (const { batch, onSettled } of batches) onSettled(isRefused ? batch : null);
      if (!isRefused) all.settle(error, executed === null ? null : executed.result);
    });
  }
}

/** Returns true if a command was not applied because it could not be encoded or decoded. */
function isEncodingError(error: unknown): boolean {
  return error instanceof SmaltiError && error.code === 'ENCODING' && error.outcome === 'not-applied';
}

/** The time window of a client's last request, or null before its first. */
export interface LastSent {
  window: number | null;
}

/** Counts the clients that have sent a request recently, and are likely to send another soon. */
class ActiveClients {
  #windowNumber = 0;
  /** The numbers of clients whose last request was in the current window, and in the previous one. */
  #currentCount = 0;
  #previousCount = 0;

  get count(): number {
    return this.#currentCount + this.#previousCount;
  }

  /** Advances to `now`, in milliseconds. One call per turn of the event loop is enough. */
  advanceTo(now: number): void {
    const window = Math.floor(now / ACTIVITY_WINDOW_MS);
    if (window === this.#windowNumber) return;
    this.#previousCount = window === this.#windowNumber + 1 ? this.#currentCount : 0;
    this.#currentCount = 0;
    this.#windowNumber = window;
  }

  markActive(client: LastSent): void {
    if (client.window === this.#windowNumber) return;
    if (client.window === this.#windowNumber - 1) this.#previousCount--;
    this.#currentCount++;
    client.window = this.#windowNumber;
  }
}
