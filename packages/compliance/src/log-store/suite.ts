import { abilityCase } from '../suite/abilities.ts';
import { bindCase } from '../suite/bind-case.ts';
import { DEFAULT_MAX_UNFREED_BYTES } from '../suite/disk-checks.ts';
import type { SuiteCase } from '../suite/suite-case.ts';
import { appendCases } from './append-cases.ts';
import { boundaryCases } from './boundary-cases.ts';
import type { LogStoreCase } from './case-list.ts';
import { changeCases } from './change-cases.ts';
import { crashCases } from './crash-cases.ts';
import { damageCases } from './damage-cases.ts';
import { declaredCases } from './declared-cases.ts';
import { restrictToDeclared } from './declared-only.ts';
import { compactionCases, diskCases } from './disk-cases.ts';
import { faultCases } from './fault-cases.ts';
import { LogStoreFixture } from './fixture.ts';
import type { LogStoreAbility, LogStoreFactory } from './harness.ts';
import { recordCases } from './record-cases.ts';
import { reopenCases } from './reopen-cases.ts';
import { sizeCases } from './size-cases.ts';

const ABILITIES: readonly LogStoreAbility[] = [
  'reopen',
  'crash',
  'full',
  'failure',
  'lock',
  'foreign',
  'files',
];

/** Controls how thorough the suite is. */
export interface LogStoreSuiteOptions {
  /** The number of seeds for each randomized case. The default is 25. */
  readonly seeds?: number;
  /** The first seed. The default is 1. */
  readonly firstSeed?: number;
  /**
   * The bytes by which the store's files may grow before it must free the space of removed entries. The
   * default is 256 MiB.
   */
  readonly maxUnfreedBytes?: number;
}

/**
 * Returns the log store suite, which tests every externally visible guarantee of the `LogStore` contract. A
 * case that cannot run is skipped, with its reason. A failing randomized case names its seed; rerun it with
 * `{ firstSeed: seed, seeds: 1 }`.
 *
 * @example
 * ```ts
 * import { logStoreSuite, registerCases, simulatedLogStore } from '@smalti/compliance';
 * import type { LogStore, PeerId } from '@smalti/core';
 * import type { SimPorts } from '@smalti/simulator';
 * import { describe, it } from 'vitest';
 *
 * declare function openMyStore(ports: SimPorts, node: PeerId): Promise<LogStore>;
 * const factory = simulatedLogStore({ open: openMyStore });
 * registerCases({ describe, it }, 'my store', logStoreSuite(factory));
 * ```
 */
export function logStoreSuite(
  factory: LogStoreFactory,
  options: LogStoreSuiteOptions = {},
): readonly SuiteCase[] {
  const { seeds = 25, firstSeed = 1, maxUnfreedBytes = DEFAULT_MAX_UNFREED_BYTES } = options;
  const cases = [
    ...declaredCases,
    ...appendCases,
    ...changeCases,
    ...reopenCases,
    ...boundaryCases,
    ...sizeCases,
    ...crashCases,
    ...faultCases,
    ...recordCases,
    ...diskCases,
    ...compactionCases(maxUnfreedBytes),
    ...damageCases,
  ];
  const suite = { name: 'log-store', abilities: factory.abilities, random: { firstSeed, seeds } };
  return [
    abilityCase(suite.name, factory.abilities, ABILITIES),
    ...cases.map((each) => bindCase(suite, each, (seed) => runCase(factory, each, seed))),
  ];
}

async function runCase(factory: LogStoreFactory, { run }: LogStoreCase, seed: number): Promise<void> {
  const harness = await factory.create(seed);
  try {
    await run(new LogStoreFixture(restrictToDeclared(harness, factory.abilities), factory.abilities), seed);
  } finally {
    await harness.dispose();
  }
}
