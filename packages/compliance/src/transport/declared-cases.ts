import { ComplianceError } from '../suite/expect.ts';
import type { TransportCase } from './case-list.ts';

/** Cases for a transport's harness and declarations. */
export const declaredCases: readonly TransportCase[] = [
  {
    id: 'undeclared',
    title: 'is not tested for abilities that it did not declare',
    async run(bench) {
      await bench.start('a');
      if (!bench.abilities.includes('kill')) await refusedFor('kill', () => bench.kill('a'));
      if (!bench.abilities.includes('break')) await refusedFor('break', async () => bench.breakLinks());
    },
  },
];

async function refusedFor(ability: string, want: () => Promise<void>): Promise<void> {
  try {
    await want();
  } catch (error) {
    if (String(error).includes(ability)) return;
  }
  throw new ComplianceError(`using the undeclared ability ${ability} should be refused`);
}
