/**
 * The durable record that a node is the first one of a restored or recovered cluster, and that this cluster
 * is still forming. The log cannot show this: a cluster that was bootstrapped alone has the same first entry.
 *
 * While the record exists, the node adds each uninitialized node among its `peers` to the cluster, once.
 * While it is the only voter, the node also refuses to lead if it finds another cluster at a `join` address
 * or a discovered address.
 */
export interface RestoreRecord {
  /** The id of the new cluster. The record is ignored if the log belongs to another one. */
  readonly cluster: string;
  /**
   * The ids of the other nodes that are or have been members of the new cluster, as of the last call of
   * `update`. It is empty at first.
   */
  readonly joined: readonly string[];
  /**
   * Stores the given list, which is longer, in place of the record's `joined`. It must not throw, and may
   * return before the list is stored.
   */
  update(joined: readonly string[]): void;
  /**
   * Deletes the record, because the cluster has formed. No other call follows it. It must not throw, and may
   * return before the record is deleted.
   */
  end(): void;
}
