import type { LogStoreFixture } from './fixture.ts';
import type { LogStoreAbility } from './harness.ts';

/** A test case, before it is bound to the factory of the store under test. */
export interface LogStoreCase {
  readonly id: string;
  readonly title: string;
  readonly requires?: readonly LogStoreAbility[];
  /** True if the case runs with many seeds, each on a fresh harness. */
  readonly seeded?: boolean;
  readonly run: (fixture: LogStoreFixture, seed: number) => Promise<void>;
}
