import { SmaltiError } from '@smalti/core';
import type { GroupContext } from '../context/context.ts';

/** The metric names for one kind of call: its count by outcome, and its duration. */
interface MetricNames {
  readonly count: string;
  readonly ms: string;
  /** The labels for successful calls. */
  readonly successLabels: Readonly<Record<string, string>>;
}

const COMMAND_METRICS: MetricNames = {
  count: 'group.commands',
  ms: 'group.command_ms',
  successLabels: { outcome: 'applied' },
};
const READ_METRICS: MetricNames = {
  count: 'group.reads',
  ms: 'group.read_ms',
  successLabels: { outcome: 'answered' },
};

type Context = Pick<GroupContext, 'platform' | 'wake'>;

/**
 * The metrics for one kind of call. Calls that start in the same event loop turn usually end together, so
 * they are recorded with one duration.
 */
class CallKindMetrics {
  readonly #platform: Context['platform'];
  readonly #names: MetricNames;
  /** The start time, duration and count of the current batch of finished calls. */
  #batchStartedAt = 0;
  #batchDurationMs = 0;
  #batchCount = 0;
  /** The successful calls that have not been added to the counter yet. */
  #unreportedSuccesses = 0;

  constructor({ platform }: Context, names: MetricNames) {
    this.#platform = platform;
    this.#names = names;
  }

  /**
   * Records a finished call.
   * @param since its start time.
   */
  recordCall(since: number, error: SmaltiError | null): void {
    if (error !== null) {
      this.#countFailure(error);
      return;
    }
    if (since !== this.#batchStartedAt || this.#batchCount === 0) {
      this.#flushDurations();
      this.#batchStartedAt = since;
      this.#batchDurationMs = this.#platform.clock.now() - since;
    }
    this.#batchCount += 1;
  }

  report(): void {
    this.#flushDurations();
    if (this.#unreportedSuccesses === 0) return;
    this.#platform.meter.count(this.#names.count, this.#unreportedSuccesses, this.#names.successLabels);
    this.#unreportedSuccesses = 0;
  }

  #flushDurations(): void {
    if (this.#batchCount === 0) return;
    this.#platform.meter.observeMany?.(this.#names.ms, this.#batchDurationMs, this.#batchCount);
    this.#unreportedSuccesses += this.#batchCount;
    this.#batchCount = 0;
  }

  #countFailure(error: SmaltiError): void {
    const { meter } = this.#platform;
    meter.count(this.#names.count, 1, { outcome: outcomeLabel(error) });
    // A state machine's query may throw any value.
    meter.count('group.errors', 1, { code: error instanceof SmaltiError ? error.code : 'MACHINE_FAILED' });
  }
}

/**
 * Records the metrics of a group's calls. The meter is updated once per event loop turn, so a successful call
 * costs only an addition.
 */
export class CallMetrics {
  readonly commands: CallKindMetrics;
  readonly reads: CallKindMetrics;
  readonly #context: Context;
  #cachedNow: number | null = null;

  constructor(context: Context) {
    this.#context = context;
    this.commands = new CallKindMetrics(context, COMMAND_METRICS);
    this.reads = new CallKindMetrics(context, READ_METRICS);
  }

  /** The start time for all calls in this event loop turn. */
  get now(): number {
    if (this.#cachedNow === null) {
      this.#cachedNow = this.#context.platform.clock.now();
      this.#context.wake();
    }
    return this.#cachedNow;
  }

  /** Called at the end of each event loop turn. */
  endTurn(): void {
    this.#cachedNow = null;
  }

  /** Updates the meter. Called once per event loop turn, after the urgent work. */
  report(): void {
    this.commands.report();
    this.reads.report();
  }
}

function outcomeLabel({ code, outcome }: SmaltiError): string {
  if (code === 'REJECTED' || code === 'COMMAND_SKIPPED') return 'rejected';
  return outcome === 'not-applied' || outcome === 'unknown' ? outcome : 'failed';
}
