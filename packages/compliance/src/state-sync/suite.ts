import { abilityCase } from '../suite/abilities.ts';
import { bindCase } from '../suite/bind-case.ts';
import { ComplianceError } from '../suite/expect.ts';
import { CaseSkipped } from '../suite/skip.ts';
import type { SuiteCase } from '../suite/suite-case.ts';
import { basicCases } from './basic-cases.ts';
import { checkpointCases } from './checkpoint-cases.ts';
import { declaredCases } from './declared-cases.ts';
import type { StateSyncAbility, StateSyncFactory } from './factory.ts';
import { customLieCases, faultyPeerCases } from './faulty-peer-cases.ts';
import { SyncFixture } from './fixture.ts';
import { interruptionCases } from './interruption-cases.ts';
import { lifecycleCases } from './lifecycle-cases.ts';
import { messageCases } from './message-cases.ts';
import { networkCases } from './network-cases.ts';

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
 * Returns the state sync suite. Each case runs the strategy in complete nodes with the real sync host, on
 * virtual time and with an in-memory store and transport. The suite drops, delays, duplicates, corrupts and
 * reorders the encoded messages, so it needs no knowledge of their format. A case that fails also shows what
 * the providers, sessions and codecs threw, and what the nodes logged.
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
    ...basicCases,
    ...interruptionCases,
    ...networkCases,
    ...faultyPeerCases,
    ...customLieCases(lies as Parameters<typeof customLieCases>[0]),
    ...lifecycleCases,
    ...checkpointCases,
  ];
  const suite = { name: 'state-sync', abilities };
  return [
    abilityCase(suite.name, abilities, ABILITIES),
    ...cases.map((each) => bindCase(suite, each, () => runCase(new SyncFixture(factory), each.run))),
  ];
}

async function runCase(fixture: SyncFixture, run: (fixture: SyncFixture) => Promise<void>): Promise<void> {
  try {
    await run(fixture);
    await fixture.checkInvariants();
  } catch (error) {
    const { lines } = fixture.causes;
    if (lines.length === 0 || error instanceof CaseSkipped) throw error;
    const failure = error instanceof ComplianceError ? error.message : String(error);
    const heading = 'Errors and warnings during the case, including any that its injected faults caused:';
    throw new ComplianceError([failure, heading, ...lines.map((line) => `- ${line}`)].join('\n'), {
      cause: error,
    });
  }
}
