import { SmaltiError } from '@smalti/core';
import type { GroupContext } from '../context/context.ts';

/** The metric names for one kind of call: its count by outcome, and its duration. */
interface Names {
  readonly count: string;
  readonly ms: string;
  /** The labels for successful calls. */
  readonly well: Readonly<Record<string, string>>;
}

const COMMANDS: Names = { count: 'group.commands', ms: 'group.command_ms', well: { outcome: 'applied' } };
const READS: Names = { count: 'group.reads', ms: 'group.read_ms', well: { outcome: 'answered' } };

type Context = Pick<GroupContext, 'platform' | 'wake'>;

/**
 * The metrics for one kind of call. Calls that start in the same event loop turn usually end together, so they are recorded with one
 * duration.
 */
class Kind {
  readonly #platform: Context['platform'];
  readonly #names: Names;
  /** The start time, duration and count of the current batch of finished calls. */
  #since = 0;
  #ms = 0;
  #alike = 0;
  /** The successful calls that have not been added to the counter yet. */
  #ended = 0;

  constructor({ platform }: Context, names: Names) {
    this.#platform = platform;
    this.#names = names;
  }

  /** Records a finished call. @param since its start time. */
  ended(since: number, error: SmaltiError | null): void {
    if (error !== null) {
      this.#failed(error);
      return;
    }
    if (since !== this.#since || this.#alike === 0) {
      this.#reportRepeats();
      this.#since = since;
      this.#ms = this.#platform.clock.now() - since;
    }
    this.#alike += 1;
  }

  report(): void {
    this.#reportRepeats();
    if (this.#ended === 0) return;
    this.#platform.meter.count(this.#names.count, this.#ended, this.#names.well);
    this.#ended = 0;
  }

  #reportRepeats(): void {
    if (this.#alike === 0) return;
    this.#platform.meter.observeMany?.(this.#names.ms, this.#ms, this.#alike);
    this.#ended += this.#alike;
    this.#alike = 0;
  }

  #failed(error: SmaltiError): void {
    const { meter } = this.#platform;
    meter.count(this.#names.count, 1, { outcome: outcomeOf(error) });
    // A state machine's query may throw any value.
    meter.count('group.errors', 1, { code: error instanceof SmaltiError ? error.code : 'MACHINE_FAILED' });
  }
}

/** Records the metrics of a group's calls. The meter is updated once per event loop turn, so a successful call costs only an addition. */
export class EndedCalls {
  readonly commands: Kind;
  readonly reads: Kind;
  readonly #context: Context;
  #now: number | null = null;

  constructor(context: Context) {
    this.#context = context;
    this.commands = new Kind(context, COMMANDS);
    this.reads = new Kind(context, READS);
  }

  /** The start time for all calls in this event loop turn. */
  get now(): number {
    if (this.#now === null) {
      this.#now = this.#context.platform.clock.now();
      this.#context.wake();
    }
    return this.#now;
  }

  /** Called at the end of each event loop turn. */
  turn(): void {
    this.#now = null;
  }

  /** Updates the meter. Called once per event loop turn, after the urgent work. */
  report(): void {
    this.commands.report();
    this.reads.report();
  }
}

function outcomeOf({ code, outcome }: SmaltiError): string {
  if (code === 'REJECTED' || code === 'COMMAND_SKIPPED') return 'rejected';
  return outcome === 'not-applied' || outcome === 'unknown' ? outcome : 'failed';
}
