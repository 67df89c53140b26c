/** How much is measured: everything, or so little that one only sees that it works. */
export interface Size {
  /** What a server does first is slow, and no client of one that has run for a while sees it: V8 compiles what is hot. */
  readonly warmMs: number;
  /** Between loads of a system that is warm. */
  readonly settleMs: number;
  readonly ms: number;
  /** Of the keys and entries that a row names. */
  readonly share: number;
}

export const FULL: Size = { warmMs: 8_000, settleMs: 500, ms: 3_000, share: 1 };
export const TINY: Size = { warmMs: 100, settleMs: 50, ms: 200, share: 0.01 };

/** What a turn of one system gave. */
export interface Measured {
  /** Operations a second, or milliseconds: as the row says. */
  readonly value: number;
  /** Milliseconds until an answer came; null where there are none to wait for. */
  readonly latency: { readonly p50: number; readonly p99: number } | null;
  /** What all processes of the system computed for an operation, in microseconds of a core. */
  readonly cpuUs: number;
  /** What the load computed besides; null if there was none, or if it is in a process of the system. */
  readonly loadUs: number | null;
  /** What this row alone tells, by the heads of its columns. */
  readonly more?: Readonly<Record<string, number>>;
}

/** What must be installed for a system. */
export interface Needed {
  /** A program on the path, or a file. */
  readonly what: string;
  readonly install: string;
}

/** A system that a row measures. */
export interface Contender {
  readonly name: string;
  /** What must be known beside a ratio: what else it does for its time, or does not. */
  readonly about: string;
  readonly needs: readonly Needed[];
  /** Starts it, measures all lines of the row, and ends it. */
  measure(size: Size): Promise<ReadonlyMap<string, Measured>>;
}

/** Something that is measured of several systems, in turns. */
export interface Row {
  /** For `--only`. */
  readonly name: string;
  readonly title: string;
  readonly unit: 'a second' | 'ms';
  /** What processor time is told for. */
  readonly each: string;
  readonly lines: readonly string[];
  readonly contenders: readonly Contender[];
  /** It takes so long that it is measured only when it is named. */
  readonly apart?: boolean;
}

/** A checkout whose Smalti is measured. */
export interface Build {
  readonly name: string;
  readonly about: string;
  readonly root: string;
}
