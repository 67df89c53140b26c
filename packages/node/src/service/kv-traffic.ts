/** A server's counters since it was opened. */
export interface ServerCounts {
  /** The number of open connections. */
  readonly connections: number;
  /** The total number of connections, including refused ones. */
  readonly accepted: number;
  /** The connections refused because of the connection limit or protected mode. */
  readonly refused: number;
  /** The number of Redis commands or HTTP requests. */
  readonly requests: number;
}

/** The counters of a node's servers, by protocol; null for a protocol that is not served. */
export interface KvTraffic {
  readonly redis: ServerCounts | null;
  readonly http: ServerCounts | null;
}
