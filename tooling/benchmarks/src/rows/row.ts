/** The scale of a run: full size, or just enough to show that it works. */
export interface RunSize {
  /**
   * The warm-up time. A fresh server is slow until V8 has compiled its hot code. Clients of a long-running
   * server never see that phase.
   */
  readonly warmMs: number;
  /** The pause between loads on a warm system. */
  readonly settleMs: number;
  readonly ms: number;
  /** The fraction of a benchmark's nominal number of keys and entries to use. */
  readonly share: number;
}

export const FULL: RunSize = { warmMs: 8_000, settleMs: 500, ms: 3_000, share: 1 };
export const TINY: RunSize = { warmMs: 100, settleMs: 50, ms: 200, share: 0.01 };

/** The result of one system in one round. */
export interface Measured {
  /** Operations per second or milliseconds, depending on the benchmark's unit. */
  readonly value: number;
  /** Response latency in milliseconds; null if there are no responses to wait for. */
  readonly latency: { readonly p50: number; readonly p99: number } | null;
  /**
   * The CPU time of all the system's processes per operation, in core-microseconds; null if it is not
   * measured.
   */
  readonly cpuUs: number | null;
  /**
   * The load generator's CPU time; null if there is no load generator, or if it runs inside one of the
   * system's processes.
   */
  readonly loadUs: number | null;
  /** Figures specific to this benchmark, by column heading. */
  readonly more?: Readonly<Record<string, number>>;
  /**
   * Numbers of events, by column heading. They are summed over the rounds, because a median would hide a rare
   * event.
   */
  readonly counts?: Readonly<Record<string, number>>;
  /** How a member has caught up. */
  readonly strategy?: string;
  /** Faults that did not prevent the measurement, such as a stalled node. */
  readonly warnings?: readonly string[];
  /** If true, the system waited for a timeout, so this round is counted but its figures are not used. */
  readonly isLeftOut?: boolean;
}

/** Something that must be installed before a system can be measured. */
export interface Prerequisite {
  /** A program on the PATH, or a file. */
  readonly what: string;
  readonly install: string;
}

/** A system that a benchmark measures. */
export interface Contender {
  readonly name: string;
  /** The caveat shown beside a ratio: what this system does or omits compared with the others. */
  readonly about: string;
  readonly needs: readonly Prerequisite[];
  /** Starts the system, measures all test cases (lines) of the benchmark, and stops it. */
  measure(size: RunSize): Promise<ReadonlyMap<string, Measured>>;
  /** Stops a system that keeps running between rounds. Called after the last round. */
  close?(): Promise<void>;
}

/** A benchmark that measures several systems in turn. */
export interface Row {
  /** The name used with `--only`. */
  readonly name: string;
  readonly title: string;
  readonly unit: 'a second' | 'ms';
  /** If true, all systems are offered the same rate, so their ratios compare the p99 latency. */
  readonly isPaced?: boolean;
  /**
   * If true, the times matter in themselves, so the table has the best, the median and the worst round
   * instead of ratios.
   */
  readonly showsBest?: boolean;
  /** The unit of work for which CPU time is reported. */
  readonly each: string;
  readonly lines: readonly string[];
  readonly contenders: readonly Contender[];
  /** If true, one system needs minutes for one round, and so gets a longer timeout. */
  readonly slow?: boolean;
  /**
   * If true, each system runs all its rounds before the next one starts, because together they would not fit
   * into memory.
   */
  readonly isSequential?: boolean;
  /** The timeout for one system in one round, if neither default fits. */
  readonly timeoutMs?: number;
}

/** A checkout of Smalti to measure. */
export interface Build {
  readonly name: string;
  readonly about: string;
  readonly root: string;
}
