import {
  BenchJoiner,
  BenchProvider,
  type JoinerOptions,
  type ProviderOptions,
  SyncBench,
  type SyncBenchOptions,
} from '@smalti/sync-harness';
import { type LogReplayOptions, logReplay } from '../src/index.ts';
import type { LogReplayMessage } from '../src/messages.ts';

export type HarnessOptions = SyncBenchOptions & JoinerOptions & { readonly options?: LogReplayOptions };

/** A node that fetches entries, and several that serve them. */
export class Harness extends SyncBench<LogReplayMessage> {
  readonly joiner: BenchJoiner<LogReplayMessage>;
  readonly options: LogReplayOptions;

  constructor(options: HarnessOptions) {
    super(options);
    // The catch-up throttle is off by default. Tests of a busy group turn it on.
    this.options = { busyBytesPerSecond: 0, ...options.options };
    this.joiner = new BenchJoiner(this, options);
  }

  strategy() {
    return logReplay(this.options);
  }

  /** Creates a sync provider whose log holds the source entries: committed up to `last`, and pruned before `first`. */
  protected make(name: string, options: ProviderOptions = {}): BenchProvider<LogReplayMessage> {
    return new BenchProvider(this, name, options);
  }

  /** Runs until the joiner's log reaches `index`. */
  runTo(index: number, ms = 60_000): void {
    this.runUntil(() => this.joiner.verified.index >= index, ms);
  }
}
