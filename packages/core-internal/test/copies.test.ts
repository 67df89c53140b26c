import { expect, it } from 'vitest';
import { GuardedQuery } from '../src/machines/machine-hooks.ts';
import { wasTerminated } from '../src/machines/terminations.ts';

const loadCopy = <Module>(path: string): Promise<Module> => import(`${path}?copy`);

it('a node knows of a handler that was terminated in another copy', async () => {
  const other = await loadCopy<typeof import('../src/machines/terminations.ts')>(
    '../src/machines/terminations.ts',
  );
  const watchdog = () => true;
  other.recordTermination(watchdog, 'the action mail');
  expect(wasTerminated(watchdog, 'the action mail')).toBe(true);
});

it('a guarded query of another copy is not mistaken for a query of the machine', async () => {
  const other = await loadCopy<typeof import('../src/machines/machine-hooks.ts')>(
    '../src/machines/machine-hooks.ts',
  );
  expect(new other.GuardedQuery(() => null) instanceof GuardedQuery).toBe(true);
});
