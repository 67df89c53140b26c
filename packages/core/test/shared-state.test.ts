import { expect, it } from 'vitest';
import { NODE_CHECKPOINT_FORMAT } from '../src/building-blocks/checkpoint/format.ts';
import { BufferPool, lendTo } from '../src/codec/buffer-pool.ts';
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

it("a group recognizes another copy's default checkpoint format, and so does not convert its checkpoints", async () => {
  const other = await loadCopy<typeof import('../src/building-blocks/checkpoint/format.ts')>(
    '../src/building-blocks/checkpoint/format.ts',
  );
  expect(other.NODE_CHECKPOINT_FORMAT).toBe(NODE_CHECKPOINT_FORMAT);
});

it('a plugin with another copy can borrow and retain a pooled buffer', async () => {
  const other = await loadCopy<typeof import('../src/codec/buffer-pool.ts')>('../src/codec/buffer-pool.ts');
  const loan = new BufferPool().startLoan();
  const lent = lendTo(
    other.declareBorrower(() => {}),
    loan.allocate(1).fill(1),
  );
  const release = other.retainBuffer(lent);
  loan.release();
  expect(lent[0]).toBe(1);
  release?.();
  expect(lent[0]).not.toBe(1);
});
