/** The whole cluster, as one node knows it. */
export interface KvOverview {
  /** A `ClusterView` as JSON, made once a second at most, whoever asks; null while there is no group. */
  look(): Promise<string> | null;
}
