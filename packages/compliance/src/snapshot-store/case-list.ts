import type { SnapshotStoreFixture } from './fixture.ts';
import type { SnapshotStoreAbility } from './harness.ts';

/** A test case, before it is bound to the factory of the store under test. */
export interface SnapshotStoreCase {
  readonly id: string;
  readonly title: string;
  readonly requires?: readonly SnapshotStoreAbility[];
  /** True if the case runs with many seeds, each on a fresh harness. */
  readonly seeded?: boolean;
  readonly run: (fixture: SnapshotStoreFixture, seed: number) => Promise<void>;
}
