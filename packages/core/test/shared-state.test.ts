import { expect, it } from 'vitest';
import { NODE_CHECKPOINT_FORMAT } from '../src/building-blocks/checkpoint/format.ts';
import { BufferPool, lendTo } from '../src/codec/buffer-pool.ts';
import { needsCopies } from '../src/codec/codec.ts';

const loadCopy = <Module>(path: string): Promise<Module> => import(`${path}?copy`);

it('withoutCopies of another copy of the package saves the copies', async () => {
  const other = await loadCopy<typeof import('../src/codec/codec.ts')>('../src/codec/codec.ts');
  expect(other.needsCopies).not.toBe(needsCopies);
  expect(needsCopies(other.withoutCopies({ ...other.bytesCodec }))).toBe(false);
  expect(needsCopies(other.bytesCodec)).toBe(true);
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
