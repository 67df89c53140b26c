import type { PluginDescriptor } from '../descriptor.ts';

/** An object in a listing. */
export interface ArchiveObject {
  readonly key: string;
  /** The size of the object. */
  readonly bytes: number;
  /**
   * When the object was last put, in milliseconds since 1970 on the store's clock. Omit it if the store
   * records no such time. Retention keeps an object that this clock shows to be recent, which protects
   * backups from nodes whose clocks are wrong.
   */
  readonly storedAt?: number;
  /**
   * True if the object is in a storage class that cannot be read at once, such as S3 Glacier. A backup never
   * relies on such an object.
   */
  readonly isCold?: boolean;
}

/** A range of an object, in bytes. `length` is at least 1. */
export interface ByteRange {
  readonly offset: number;
  readonly length: number;
}

/**
 * An object store outside the cluster, such as an S3 bucket. The leader uploads checkpoints to it, and nodes
 * that catch up read from it. The plugin only stores objects: layout, verification, timeouts, retries and
 * retention are the caller's job.
 *
 * A key consists of segments of `A-Z a-z 0-9 _ -`, joined by `/`. No key is a path prefix (a folder) of
 * another key. Calls may overlap, also from several nodes, but all puts of one key carry the same bytes.
 * Objects have at most about 8 MiB, unless one log entry is larger.
 *
 * A failed call rejects with a `SmaltiError` whose code is `ARCHIVE_FAILED`. Set `retryable` for outages and
 * throttling, but not for wrong credentials or a missing bucket. Messages must not contain secrets. A call
 * whose signal is aborted may reject with any error. Set `details.isCold` to true if `get` fails because the
 * object is in cold storage.
 *
 * If a method returns a result of the wrong shape, the request fails with `ARCHIVE_FAILED`, and is not
 * retried.
 */
export interface CheckpointArchive {
  /** Names the plugin, its version, and the version of the contract that it implements. */
  readonly descriptor: PluginDescriptor;
  /** The name of the archive in messages and in the status, such as `s3://bucket/prefix`. */
  readonly location: string;
  /**
   * The reasons, found during earlier calls, why the store may lose objects although the calls succeed, such
   * as a lifecycle rule. Each is a sentence for the operator. The list may change after any call.
   */
  readonly warnings?: readonly string[];
  /**
   * Stores or replaces an object. The object is durable when the call resolves. Readers see the whole object
   * or nothing, even after a failure. The caller does not modify `bytes` afterwards.
   */
  put(key: string, bytes: Uint8Array, signal: AbortSignal): Promise<void>;
  /**
   * Reads an object, or a range of it. A range is cut off at the end of the object. Resolves with null only
   * if the archive is reachable and has no such key. The caller owns the result.
   */
  get(key: string, range: ByteRange | null, signal: AbortSignal): Promise<Uint8Array | null>;
  /**
   * Yields the objects whose keys start with `prefix`, in ascending order, including every object whose `put`
   * has resolved. Each page must list the archive's current contents, starting after the last key of the
   * previous page. A listing that cannot be completed throws. Keys may be compared whole or segment by
   * segment.
   */
  list(prefix: string, signal: AbortSignal): AsyncIterable<ArchiveObject>;
  /** Deletes an object. Succeeds if there is no such key. */
  delete(key: string, signal: AbortSignal): Promise<void>;
}
