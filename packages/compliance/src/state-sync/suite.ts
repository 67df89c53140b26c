import { abilityCase, missingOf } from '../suite/abilities.ts';
import { ComplianceError } from '../suite/expect.ts';
import type { SuiteCase } from '../suite/suite-case.ts';
import { SyncBench } from './bench.ts';
import { checkpointCases } from './checkpoint-cases.ts';
import { declaredCases } from './declared-cases.ts';
import type { StateSyncAbility, StateSyncFactory } from './factory.ts';
import { lieCases, ownLieCases } from './lie-cases.ts';
import { lifeCases } from './life-cases.ts';
import { messageCases } from './message-cases.ts';
import { networkCases } from './network-cases.ts';
import { plainCases } from './plain-cases.ts';
import { shareCases } from './share-cases.ts';

const ABILITIES: readonly StateSyncAbility[] = [
  'tolerant',
  'asks-again',
  'several',
  'spares-leader',
  'slow-lines',
  'reports',
  'checkpoints',
];

/**
 * Returns the state sync suite. Each case runs the strategy in complete nodes with the real sync host, on virtual time and with
 * an in-memory store and transport. It drops, delays, duplicates, corrupts and reorders the encoded messages, so it needs no
 * knowledge of their format. A case that fails also shows what the providers, sessions and codecs threw, and what the nodes logged.
 *
 * @example
 * ```ts
 * import { registerCases, stateSyncSuite } from '@smalti/compliance';
 * import { logReplay } from '@smalti/log-replay';
 * import { describe, it } from 'vitest';
 *
 * const factory = { abilities: ['tolerant'], create: () => logReplay() } as const;
 * registerCases({ describe, it }, 'my strategy', stateSyncSuite(factory));
 * ```
 */
export function stateSyncSuite<Message>(factory: StateSyncFactory<Message>): readonly SuiteCase[] {
  const { abilities, lies = {} } = factory;
  const cases = [
    ...declaredCases,
    ...messageCases,
    ...plainCases,
    ...shareCases,
    ...networkCases,
    ...lieCases,
    ...ownLieCases(lies as Parameters<typeof ownLieCases>[0]),
    ...lifeCases,
    ...checkpointCases,
  ];
  return [
    abilityCase('state-sync', abilities, ABILITIES),
    ...cases.map(({ id, title, requires = [], run }) => ({
      id: `state-sync/${id}`,
      title,
      requires,
      missing: missingOf(requires, abilities),
      run: () => runCase(new SyncBench(factory), run),
    })),
  ];
}

async function runCase(bench: SyncBench, run: (bench: SyncBench) => Promise<void>): Promise<void> {
  try {
    await run(bench);
    await bench.sound();
  } catch (error) {
    const { lines } = bench.causes;
    if (lines.length === 0) throw error;
    const failure = error instanceof ComplianceError ? error.message : String(error);
    const heading = 'Errors and warnings during the case, including any that its injected faults caused:';
    throw new ComplianceError([failure, heading, ...lines.map((line) => `- ${line}`)].join('\n'), {
      cause: error,
    });
  }
}
