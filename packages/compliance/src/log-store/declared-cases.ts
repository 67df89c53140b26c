import { checkDescriptor } from '@smalti/core-internal';
import { check } from '../suite/expect.ts';
import type { LogStoreCase } from './case-list.ts';

/** Cases for a store's descriptor and declared abilities. */
export const declaredCases: readonly LogStoreCase[] = [
  {
    id: 'descriptor',
    title: 'is a log store of the contract version that this core supports',
    async run(fixture) {
      const store = await fixture.open();
      checkDescriptor(store.descriptor, 'log-store');
      await fixture.close(store);
    },
  },
  {
    id: 'durable',
    title: 'claims to be durable only if it declares the abilities to reopen and to survive crashes',
    async run(fixture) {
      const store = await fixture.open();
      for (const ability of ['reopen', 'crash'] as const) {
        const declared = fixture.abilities.includes(ability);
        check(
          !store.durable || declared,
          `it claims to be durable: declare ${ability}, or set durable to false`,
        );
      }
      await fixture.close(store);
    },
  },
  {
    id: 'undeclared',
    title: 'is not tested for abilities that it did not declare',
    async run(fixture) {
      const { harness, abilities } = fixture;
      const wants = {
        crash: () => harness.crash(1),
        full: () => harness.fill(),
        failure: () => harness.breakDown(1),
      };
      for (const [ability, want] of Object.entries(wants)) {
        if (abilities.includes(ability as keyof typeof wants)) continue;
        const refusal = await want().then(
          () => '',
          (error: unknown) => String(error),
        );
        check(refusal.includes(ability), `using the undeclared ability ${ability} should be refused`);
      }
    },
  },
];
