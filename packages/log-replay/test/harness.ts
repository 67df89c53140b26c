import {
  HarnessJoiner,
  HarnessProvider,
  type JoinerOptions,
  type ProviderOptions,
  SyncHarness,
  type SyncHarnessOptions,
} from '@smalti/sync-harness';
import { type LogReplayOptions, logReplay } from '../src/index.ts';
import type { LogReplayMessage } from '../src/messages.ts';

export type HarnessOptions = SyncHarnessOptions & JoinerOptions & { readonly options?: LogReplayOptions };

/** A node that fetches entries, and several that serve them. */
export class Harness extends SyncHarness<LogReplayMessage> {
  readonly joiner: HarnessJoiner<LogReplayMessage>;
  readonly options: LogReplayOptions;

  constructor(options: HarnessOptions) {
    super(options);
    // The catch-up throttle is off by default. Tests of a busy group turn it on.
    this.options = { busyBytesPerSecond: 0, ...options.options };
    this.joiner = new HarnessJoiner(this, options);
  }

  strategy() {
    return logReplay(this.options);
  }

  /**
   * Creates a sync provider whose log holds the source entries: committed up to `last`, and pruned before
   * `first`.
   */
  protected make(name: string, options: ProviderOptions = {}): HarnessProvider<LogReplayMessage> {
    return new HarnessProvider(this, name, options);
  }

  /** Runs until the joiner's log reaches `index`. */
  runTo(index: number, ms = 60_000): void {
    this.runUntil(() => this.joiner.verified.index >= index, ms);
  }
}
