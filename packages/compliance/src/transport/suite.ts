import { abilityCase } from '../suite/abilities.ts';
import { bindCase } from '../suite/bind-case.ts';
import type { SuiteCase } from '../suite/suite-case.ts';
import { bondCases } from './bond-cases.ts';
import { declaredCases } from './declared-cases.ts';
import { TransportFixture } from './fixture.ts';
import type { TransportAbility, TransportFactory } from './harness.ts';
import { messageCases } from './message-cases.ts';
import { refusalCases } from './refusal-cases.ts';
import { sizeCases } from './size-cases.ts';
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
  const cases = [
    ...declaredCases,
    ...bondCases,
    ...refusalCases,
    ...messageCases,
    ...sizeCases,
    ...socketCases,
  ];
  const suite = { name: 'transport', abilities: factory.abilities };
  return [
    abilityCase(suite.name, factory.abilities, ABILITIES),
    ...cases.map((each) =>
      bindCase(suite, each, async () => {
        const fixture = new TransportFixture(await factory.create(), factory.abilities);
        try {
          await each.run(fixture);
          fixture.checkInvariants();
        } finally {
          await fixture.dispose();
        }
      }),
    ),
  ];
}
