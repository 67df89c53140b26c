import { abilityCase, undeclaredAbilities } from '../suite/abilities.ts';
import { skippable } from '../suite/skip.ts';
import type { SuiteCase } from '../suite/suite-case.ts';
import { bondCases } from './bond-cases.ts';
import { declaredCases } from './declared-cases.ts';
import { TransportFixture } from './fixture.ts';
import type { TransportAbility, TransportFactory } from './harness.ts';
import { messageCases } from './message-cases.ts';
import { refusalCases } from './refusal-cases.ts';
import { socketCases } from './socket-cases.ts';

const ABILITIES: readonly TransportAbility[] = ['kill', 'break'];

/**
 * Returns the transport suite. Each case runs on its own network.
 *
 * @example
 * ```ts
 * import { registerCases, type TransportFactory, transportSuite } from '@smalti/compliance';
 * import { describe, it } from 'vitest';
 *
 * declare const factory: TransportFactory;
 * registerCases({ describe, it }, 'my transport', transportSuite(factory));
 * ```
 */
export function transportSuite(factory: TransportFactory): readonly SuiteCase[] {
  const cases = [...declaredCases, ...bondCases, ...refusalCases, ...messageCases, ...socketCases];
  return [
    abilityCase('transport', factory.abilities, ABILITIES),
    ...cases.map(({ id, title, requires = [], run }) =>
      skippable({
        id: `transport/${id}`,
        title,
        requires,
        missing: undeclaredAbilities(requires, factory.abilities),
        run: async () => {
          const harness = await factory.create();
          const fixture = new TransportFixture(harness, factory.abilities);
          try {
            await run(fixture);
            fixture.checkInvariants();
          } finally {
            await fixture.dispose();
          }
        },
      }),
    ),
  ];
}
