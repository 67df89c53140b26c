import type { SnapshotStore } from '@smalti/core';
import type { StoreFiles } from '../suite/refusal.ts';

/**
 * The optional behaviours that a snapshot store can be tested for.
 *
 * - `reopen`: completed writes survive closing and reopening the store;
 * - `crash`: the harness can stop the store abruptly, losing whatever its medium may lose;
 * - `full`: the harness can fill the medium, and free space again;
 * - `failure`: the harness can make the medium fail;
 * - `lock`: opening the store a second time is refused;
 * - `damage`: the harness can damage bytes on the medium;
 * - `files`: the harness can read and damage the files of a store that is not open.
 */
export type SnapshotStoreAbility = 'reopen' | 'crash' | 'full' | 'failure' | 'lock' | 'damage' | 'files';

/** A snapshot store under test, on a fresh storage medium of its own. */
export interface SnapshotStoreHarness extends StoreFiles {
  /**
   * Opens the store on this medium. The previous store has been closed or has crashed, except when the
   * ability `lock` is tested.
   */
  open(): Promise<SnapshotStore>;
  /** Advances time until `work` settles. */
  drive<T>(work: Promise<T>): Promise<T>;
  /** Advances the store's work in flight by about `steps` small steps. */
  pass(steps: number): Promise<void>;
  /** Advances the store's clock by `ms` milliseconds. */
  wait(ms: number): Promise<void>;
  /** The store's clock, in milliseconds. */
  now(): number;
  /**
   * Crashes the store immediately. The same seed must lose the same data, and no callback of the old store
   * may run afterwards.
   */
  crash(seed: number): Promise<void>;
  /** Fills the medium. A few hundred KiB may still fit into space that the store has reserved. */
  fill(): Promise<void>;
  /** Undoes `fill`, so that the medium has free space again. */
  free(): Promise<void>;
  /** Makes the medium fail from now on. */
  breakDown(): Promise<void>;
  /** Damages every copy of `bytes` on the medium, while the store is open. */
  damage(bytes: Uint8Array): Promise<void>;
  /** Releases the medium. */
  dispose(): Promise<void>;
}

/** Creates the harnesses that the suite tests. */
export interface SnapshotStoreFactory {
  /** The optional abilities to test. Cases that need an ability that is not listed here are skipped. */
  readonly abilities: readonly SnapshotStoreAbility[];
  /**
   * Creates a harness with a fresh, isolated storage medium, such as a directory or a simulated disk. The
   * same seed must give the same behaviour.
   */
  create(seed: number): Promise<SnapshotStoreHarness>;
}
