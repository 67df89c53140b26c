/** Where commands go, and how they are said. */
export interface Endpoint {
  readonly protocol: 'resp' | 'etcd';
  /** At 127.0.0.1. */
  readonly port: number;
}

/** What the process that makes the load is told, as JSON. */
export interface LoadTask {
  readonly endpoint: Endpoint;
  readonly operation: 'set' | 'get';
  readonly connections: number;
  /** Commands that a connection sends at once. It sends the next ones when all of them are answered. */
  readonly depth: number;
  /** Whether what etcd is sent at once is one transaction: for states that are made, and not measured. */
  readonly together: boolean;
  /** Of key and value together. */
  readonly bytes: number;
  /** A multiple of `depth`, if each is sent once. */
  readonly keys: number;
  /** For how long, with the keys again and again; null to send each key once. */
  readonly time: { readonly warmMs: number; readonly ms: number } | null;
  /** Whose processor time counts. */
  readonly pids: readonly number[];
}

/** What came of a load while it was counted. */
export interface LoadFigures {
  readonly operations: number;
  readonly ms: number;
  /** How many answers took how long: see {@link Steps}. Of commands that are sent at once it is the time of all. */
  readonly steps: readonly (number | null)[];
  /** What the processes that were named computed, in milliseconds of a core. */
  readonly cpuMs: number;
  /** What the load itself computed. */
  readonly ownCpuMs: number;
}
