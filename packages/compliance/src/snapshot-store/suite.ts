import { abilityCase } from '../suite/abilities.ts';
import { bindCase } from '../suite/bind-case.ts';
import { DEFAULT_MAX_UNFREED_BYTES } from '../suite/disk-checks.ts';
import type { SuiteCase } from '../suite/suite-case.ts';
import { atomicCases } from './atomic-cases.ts';
import { basicCases } from './basic-cases.ts';
import { boundaryCases } from './boundary-cases.ts';
import type { SnapshotStoreCase } from './case-list.ts';
import { damageCases } from './damage-cases.ts';
import { diskCases, growthCase } from './disk-cases.ts';
import { SnapshotStoreFixture } from './fixture.ts';
import { getManyCases } from './get-many-cases.ts';
import { getNowCases } from './get-now-cases.ts';
import type { SnapshotStoreAbility, SnapshotStoreFactory } from './harness.ts';
import { hasTreeCases } from './has-tree-cases.ts';
import { mediumCases } from './medium-cases.ts';
import { sizeCases } from './size-cases.ts';

const ABILITIES: readonly SnapshotStoreAbility[] = [
  'reopen',
  'crash',
  'full',
  'failure',
  'lock',
  'damage',
  'files',
];

/** Controls how thorough the suite is. */
export interface SnapshotStoreSuiteOptions {
  /** The number of seeds for each randomized case. The default is 25. */
  readonly seeds?: number;
  /** The first seed. The default is 1. */
  readonly firstSeed?: number;
  /**
   * The bytes by which the store's files may grow before it must free the space of dropped checkpoints. The
   * default is 256 MiB.
   */
  readonly maxUnfreedBytes?: number;
}

/**
 * Returns the snapshot store suite, which tests every externally visible guarantee of the `SnapshotStore`
 * contract. A case that cannot run is skipped, with its reason. A failing randomized case names its seed;
 * rerun it with `{ firstSeed: seed, seeds: 1 }`.
 *
 * @example
 * ```ts
 * import { registerCases, simulatedSnapshotStore, snapshotStoreSuite } from '@smalti/compliance';
 * import type { SnapshotStore } from '@smalti/core';
 * import type { SimPorts } from '@smalti/simulator';
 * import { describe, it } from 'vitest';
 *
 * declare function openMyStore(ports: SimPorts): Promise<SnapshotStore>;
 * const factory = simulatedSnapshotStore({ open: openMyStore });
 * registerCases({ describe, it }, 'my store', snapshotStoreSuite(factory));
 * ```
 */
export function snapshotStoreSuite(
  factory: SnapshotStoreFactory,
  options: SnapshotStoreSuiteOptions = {},
): readonly SuiteCase[] {
  const { seeds = 25, firstSeed = 1, maxUnfreedBytes = DEFAULT_MAX_UNFREED_BYTES } = options;
  const suite = { name: 'snapshot-store', abilities: factory.abilities, random: { firstSeed, seeds } };
  const cases = [
    ...basicCases,
    ...mediumCases,
    ...atomicCases,
    ...boundaryCases,
    ...sizeCases,
    ...getNowCases,
    ...getManyCases,
    ...hasTreeCases,
    ...diskCases,
    growthCase(maxUnfreedBytes),
    ...damageCases,
  ];
  return [
    abilityCase(suite.name, factory.abilities, ABILITIES),
    ...cases.map((each) => bindCase(suite, each, (seed) => runCase(factory, each, seed))),
  ];
}

async function runCase(
  factory: SnapshotStoreFactory,
  { run }: SnapshotStoreCase,
  seed: number,
): Promise<void> {
  const harness = await factory.create(seed);
  try {
    await run(new SnapshotStoreFixture(harness, factory.abilities), seed);
  } finally {
    await harness.dispose();
  }
}
