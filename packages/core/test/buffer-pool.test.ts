import { describe, expect, it, vi } from 'vitest';
import { BufferPool, declareBorrower, isBorrower, retainBuffer } from '../src/index.ts';
import { forwardingTo, lendTo, prependHeader } from '../src/internal.ts';

describe('a pooled buffer', () => {
  it('is overwritten and reused only after its loan and every borrower have released it', () => {
    const pool = new BufferPool();
    const loan = pool.startLoan();
    const bytes = loan.allocate(3).fill(1);
    const [first, second] = [
      retainBuffer(bytes.subarray(1)),
      retainBuffer(prependHeader(Uint8Array.of(9), bytes)),
    ];
    for (const release of [loan.release, loan.release, first, first]) release?.();
    expect([...bytes]).toEqual([1, 1, 1]);
    expect(pool.startLoan().allocate(3).buffer).not.toBe(bytes.buffer);
    second?.();
    expect(bytes).not.toContain(1);
    const reused = pool.startLoan().allocate(4).fill(2);
    expect(reused.buffer).toBe(bytes.buffer);
    second?.();
    expect([...reused]).toEqual([2, 2, 2, 2]);
  });

  it('is dropped if the pool has enough spare memory', () => {
    const loan = new BufferPool().startLoan();
    const allocate = () => Array.from({ length: 20 }, () => loan.allocate(1_000_000).buffer);
    const first = allocate();
    loan.release();
    expect(allocate().filter((buffer) => first.includes(buffer))).toHaveLength(16);
  });

  it('reaches only a declared function, and no wrapper of it', () => {
    const bytes = new BufferPool().startLoan().allocate(3).fill(1);
    const borrower = declareBorrower(() => {});
    expect(lendTo(borrower, bytes)).toBe(bytes);
    for (const wrapper of [borrower.bind(null), new Proxy(borrower, {}), vi.fn(borrower)]) {
      const copy = lendTo(wrapper, bytes);
      expect([[...copy], retainBuffer(copy)]).toEqual([[1, 1, 1], null]);
      expect(lendTo(wrapper, copy)).toBe(copy);
      expect(isBorrower(forwardingTo([borrower, wrapper], () => {}))).toBe(false);
    }
  });
});
