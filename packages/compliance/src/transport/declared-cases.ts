import { ComplianceError } from '../suite/expect.ts';
import type { TransportCase } from './case-list.ts';

/** Cases for a transport's harness and declarations. */
export const declaredCases: readonly TransportCase[] = [
  {
    id: 'undeclared',
    title: 'is not tested for abilities that it did not declare',
    async run(fixture) {
      await fixture.start('a');
      if (!fixture.abilities.includes('kill')) await checkNeedsAbility('kill', () => fixture.kill('a'));
      if (!fixture.abilities.includes('break'))
        await checkNeedsAbility('break', async () => fixture.breakLinks());
    },
  },
];

async function checkNeedsAbility(ability: string, want: () => Promise<void>): Promise<void> {
  try {
    await want();
  } catch (error) {
    if (String(error).includes(ability)) return;
  }
  throw new ComplianceError(`using the undeclared ability ${ability} should be refused`);
}
