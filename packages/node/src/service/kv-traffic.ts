/** What a server has had to do since it was opened. */
export interface ServerCounts {
  /** Connections that are open. */
  readonly connections: number;
  /** All that ever came, those that were refused among them. */
  readonly accepted: number;
  /** Those that were told that there are too many, or that only clients of this machine are served. */
  readonly refused: number;
  /** Commands, or requests. */
  readonly requests: number;
}

/** The servers of a node, by what they speak; null for what is not served. */
export interface KvTraffic {
  readonly redis: ServerCounts | null;
  readonly http: ServerCounts | null;
}
