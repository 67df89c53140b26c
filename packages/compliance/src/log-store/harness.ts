import type { LogStore, PeerId } from '@smalti/core';
import type { StoreFiles } from '../suite/refusal.ts';

/**
 * The optional behaviours that a log store can be tested for.
 *
 * - `reopen`: completed writes survive closing and reopening the store;
 * - `crash`: the harness can stop the store abruptly, losing whatever its medium may lose;
 * - `full`: the harness can fill the medium, and free space again;
 * - `failure`: the harness can make the medium fail;
 * - `lock`: opening the store a second time is refused;
 * - `foreign`: opening the store as another node is refused;
 * - `files`: the harness can read and damage the files of a store that is not open.
 *
 * Cases that need an undeclared ability are reported as skipped. A store with `durable: true` must support at
 * least `reopen` and `crash`. With `files`, the case `refusal` flips bits, and checks that a store which then
 * refuses to open has changed no file.
 */
export type LogStoreAbility = 'reopen' | 'crash' | 'full' | 'failure' | 'lock' | 'foreign' | 'files';

/** A log store under test, on a fresh storage medium of its own. */
export interface LogStoreHarness extends StoreFiles {
  /**
   * Opens the store on this medium as `node`. The previous store has been closed or has crashed, except when
   * the ability `lock` is tested.
   */
  open(node: PeerId): Promise<LogStore>;
  /** Advances time until `work` settles. With real time, it can simply return `work`. */
  drive<T>(work: Promise<T>): Promise<T>;
  /**
   * Advances the store's work in flight by about `steps` small steps. The suite uses this to choose crash
   * points, so smaller steps give better coverage.
   */
  pass(steps: number): Promise<void>;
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
  breakDown(seed: number): Promise<void>;
  /** Releases the medium. */
  dispose(): Promise<void>;
}

/** Creates the harnesses that the suite tests. */
export interface LogStoreFactory {
  /** The optional abilities to test. Cases that need an ability that is not listed here are skipped. */
  readonly abilities: readonly LogStoreAbility[];
  /**
   * Creates a harness with a fresh, isolated storage medium, such as a directory or a simulated disk. Where
   * possible, the same seed should give the same behaviour.
   */
  create(seed: number): Promise<LogStoreHarness>;
}
