/** The server to which the load generator connects, and the protocol to use. */
export interface Endpoint {
  readonly protocol: 'resp' | 'etcd';
  /** A port on 127.0.0.1. */
  readonly port: number;
}

/** The task of the load generator process, passed as JSON. */
export interface LoadTask {
  readonly endpoint: Endpoint;
  readonly operation: 'set' | 'get' | 'script';
  readonly connections: number;
  /**
   * The pipeline depth: a connection sends this many commands, and waits for all replies before it sends
   * more.
   */
  readonly depth: number;
  /**
   * Whether each pipeline goes to etcd as one transaction. This is for filling a state, not for measuring.
   */
  readonly together: boolean;
  /** The combined size of key and value. */
  readonly bytes: number;
  /** Must be a multiple of `depth` if each key is sent once. */
  readonly keys: number;
  /** How long to cycle through the keys; null to send each key once. */
  readonly time: { readonly warmMs: number; readonly ms: number } | null;
  /** The processes whose CPU time is measured. */
  readonly pids: readonly number[];
}

/** The results of a load during its measurement window. */
export interface LoadFigures {
  readonly operations: number;
  readonly ms: number;
  /**
   * The latency histogram: see {@link Histogram}. For a pipeline, the latency is that of all its commands.
   */
  readonly steps: readonly (number | null)[];
  /** The CPU time of the measured processes, in core-milliseconds. */
  readonly cpuMs: number;
  /** The CPU time of the load generator. */
  readonly ownCpuMs: number;
}
