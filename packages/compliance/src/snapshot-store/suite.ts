import { abilityCase, undeclaredAbilities } from '../suite/abilities.ts';
import { DEFAULT_MAX_UNFREED_BYTES } from '../suite/disk-checks.ts';
import { ComplianceError } from '../suite/expect.ts';
import { skippable } from '../suite/skip.ts';
import type { SuiteCase } from '../suite/suite-case.ts';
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
  return [
    abilityCase('snapshot-store', factory.abilities, ABILITIES),
    ...[
      ...basicCases,
      ...mediumCases,
      ...boundaryCases,
      ...getNowCases,
      ...getManyCases,
      ...hasTreeCases,
      ...diskCases,
      growthCase(maxUnfreedBytes),
      ...damageCases,
    ].map((each) =>
      skippable({
        id: `snapshot-store/${each.id}`,
        title: each.title,
        requires: each.requires ?? [],
        missing: undeclaredAbilities(each.requires ?? [], factory.abilities),
        run: async () => {
          const last = each.seeded ? firstSeed + seeds - 1 : firstSeed;
          for (let seed = firstSeed; seed <= last; seed++) await runCase(factory, each, seed);
        },
      }),
    ),
  ];
}

async function runCase(
  factory: SnapshotStoreFactory,
  { id, run }: SnapshotStoreCase,
  seed: number,
): Promise<void> {
  const harness = await factory.create(seed);
  try {
    await run(new SnapshotStoreFixture(harness, factory.abilities), seed);
  } catch (error) {
    throw new ComplianceError(`snapshot-store/${id}, seed ${seed}: ${String(error)}`, { cause: error });
  } finally {
    await harness.dispose();
  }
}
