import { expect, it } from 'vitest';
import { needsCopies } from '../src/codec/codec.ts';
import { GuardedQuery } from '../src/host/checked-plugins/machine-hooks.ts';
import { wasTerminated } from '../src/host/handlers/terminations.ts';

const loadCopy = <Module>(path: string): Promise<Module> => import(`${path}?copy`);

it('withoutCopies of another copy of the package saves the copies', async () => {
  const other = await loadCopy<typeof import('../src/codec/codec.ts')>('../src/codec/codec.ts');
  expect(other.needsCopies).not.toBe(needsCopies);
  expect(needsCopies(other.withoutCopies({ ...other.bytesCodec }))).toBe(false);
  expect(needsCopies(other.bytesCodec)).toBe(true);
});

it('a node knows of a handler that was terminated in another copy', async () => {
  const other = await loadCopy<typeof import('../src/host/handlers/terminations.ts')>(
    '../src/host/handlers/terminations.ts',
  );
  const watchdog = () => true;
  other.recordTermination(watchdog, 'the action mail');
  expect(wasTerminated(watchdog, 'the action mail')).toBe(true);
});

it('a guarded query of another copy is not mistaken for a query of the machine', async () => {
  const other = await loadCopy<typeof import('../src/host/checked-plugins/machine-hooks.ts')>(
    '../src/host/checked-plugins/machine-hooks.ts',
  );
  expect(new other.GuardedQuery(() => null) instanceof GuardedQuery).toBe(true);
});
