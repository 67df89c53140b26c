/**
 * A durable map from keys to bytes, such as a table or a folder. `snapshotStoreOver` builds a `SnapshotStore`
 * on top of it. The store makes one call at a time, and waits for each promise to settle. A key has at most
 * 70 characters, out of `a-z 0-9 -`, and may be a prefix of another key.
 *
 * A change may fail with a `DiskError` whose code is `full`, and the node then keeps running. A write must
 * have stored nothing in that case. Any other error of a change stops the node.
 */
export interface CheckpointMedium {
  /** The medium's location, as shown in messages, e.g. a file path. */
  readonly location: string;
  /**
   * Returns all keys, in any order. There is one for each few KiB of the state, so follow every page of a
   * listing. The store calls this method once, when it opens, and relies on the result being durable: sync
   * the writes that a killed process has left unsynced. Keys that the store did not write are ignored.
   */
  keys(): Promise<readonly string[]>;
  /** Returns the value of a stored key, in an array that the caller owns. */
  read(key: string): Promise<Uint8Array>;
  /**
   * Adds or replaces a value atomically: a crash leaves the old value or the new one. The value must be
   * durable when the promise resolves. The caller may then overwrite `bytes`.
   */
  write(key: string, bytes: Uint8Array): Promise<void>;
  /**
   * Does what `write` does for many values, which can then share one sync. A batch can have thousands of
   * values, and about 16 MiB. A crash may leave any subset of them, but each must be whole. Without this
   * method, the store calls `write` for each value.
   *
   * @param onProgress shows that a batch which takes seconds is not stuck. Call it after each step of such a
   * batch.
   */
  writeMany?(values: ReadonlyMap<string, Uint8Array>, onProgress: () => void): Promise<void>;
  /**
   * Removes exactly these stored keys durably, and frees their space. There is no limit on their number. A
   * crash may leave any subset of them.
   */
  remove(keys: readonly string[]): Promise<void>;
  /** Releases all resources, including locks. This is the last call, and it is also made after an error. */
  close(): Promise<void>;
}
