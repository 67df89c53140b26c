import type { StateSyncAbility } from './factory.ts';
import type { SyncFixture } from './fixture.ts';

/** A test case, before it is bound to the factory of the sync strategy under test. */
export interface SyncCase {
  readonly id: string;
  readonly title: string;
  readonly requires?: readonly StateSyncAbility[];
  readonly run: (fixture: SyncFixture) => Promise<void>;
}
