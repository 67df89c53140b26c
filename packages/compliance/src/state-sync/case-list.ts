import type { SyncBench } from './bench.ts';
import type { StateSyncAbility } from './factory.ts';

/** A test case, before it is bound to the factory of the sync strategy under test. */
export interface SyncCase {
  readonly id: string;
  readonly title: string;
  readonly requires?: readonly StateSyncAbility[];
  readonly run: (bench: SyncBench) => Promise<void>;
}
