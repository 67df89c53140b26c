import { Simulation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { resolveLimits } from '../../src/api/defaults.ts';
import { groupClosedError, Overloaded } from '../../src/api/errors.ts';
import type { Limits } from '../../src/api/options.ts';
import { Admission } from '../../src/calls/admission.ts';
import { HandleCalls } from '../../src/calls/handle-calls.ts';

function createHarness(limits: Partial<Limits>) {
  const sim = new Simulation();
  const admission = new Admission(sim.node('n').ports.clock, resolveLimits(limits), {
    isFull: false,
    refusal: () => null,
    timeoutError: () => null,
  });
  return {
    sim,
    admission,
    take: (calls: HandleCalls, bytes: number): void => {
      admission.admit(calls.pending, bytes, null);
    },
    refusal: (calls: HandleCalls, bytes: number): Overloaded => {
      try {
        admission.admit(calls.pending, bytes, null);
      } catch (error) {
        if (error instanceof Overloaded) return error;
        throw error;
      }
      throw new Error('there is room');
    },
  };
}

describe('pending calls', () => {
  it.each([
    ['maxHandlePending', { maxHandlePending: 2 }, 0, 2, 2],
    ['maxHandleBytes', { maxHandleBytes: 25 }, 0, 20, 25],
    ['maxPending', { maxPending: 2 }, 1, 2, 2],
    ['maxPendingBytes', { maxPendingBytes: 25 }, 1, 20, 22],
  ] as const)('are bounded by %s until capacity is released', (bound, limits, other, inUse, limit) => {
    const { admission, take, refusal } = createHarness(limits);
    const orders = [new HandleCalls(), new HandleCalls()] as const;
    take(orders[0], 10);
    take(orders[other], 10);
    const error = refusal(orders[0], 10);
    expect(error).toMatchObject({
      code: 'OVERLOADED',
      retryable: true,
      outcome: 'not-applied',
      bound,
      inUse,
    });
    expect(error.details).toMatchObject({ bound, inUse, limit });
    expect(error.message).toContain(bound);
    admission.release(orders[other].pending, 10);
    take(orders[0], 10);
  });

  it('of one handle leave capacity for the others', () => {
    const { take, refusal } = createHarness({ maxHandlePending: 3, maxPending: 100 });
    const greedy = new HandleCalls();
    for (let i = 0; i < 3; i++) take(greedy, 1);
    refusal(greedy, 1);
    take(new HandleCalls(), 1);
  });

  it('of many handles leave a reserve for idle handles', () => {
    const { take, refusal } = createHarness({ maxPending: 16, maxPendingBytes: 160 });
    const [one, two] = [new HandleCalls(), new HandleCalls()];
    for (let i = 0; i < 7; i++) {
      take(one, 10);
      take(two, 10);
    }
    expect(refusal(one, 10)).toMatchObject({ bound: 'maxPending', inUse: 14, limit: 14 });
    take(new HandleCalls(), 10);
    take(new HandleCalls(), 10);
    expect(refusal(new HandleCalls(), 10)).toMatchObject({ bound: 'maxPending', inUse: 16, limit: 16 });
  });

  it('may be one oversized command if nothing else is pending', () => {
    const { admission, take, refusal } = createHarness({ maxHandleBytes: 10, maxPendingBytes: 10 });
    const order = new HandleCalls();
    take(order, 11);
    refusal(order, 1);
    refusal(new HandleCalls(), 1);
    admission.release(order.pending, 11);
    take(order, 5);
    refusal(order, 11);
  });

  it('count reads with commands per handle, and separately per group', () => {
    const { admission, take, refusal } = createHarness({ maxHandlePending: 2, maxPending: 2 });
    const order = new HandleCalls();
    take(order, 1);
    admission.admitRead(order.pending);
    expect(refusal(order, 1).bound).toBe('maxHandlePending');
    expect(() => admission.admitRead(order.pending)).toThrow(Overloaded);
    const other = new HandleCalls();
    take(other, 1);
    expect(refusal(new HandleCalls(), 1).bound).toBe('maxPending');
    admission.admitRead(new HandleCalls().pending);
    expect(() => admission.admitRead(new HandleCalls().pending)).toThrow(Overloaded);
    admission.releaseRead(order.pending);
    admission.admitRead(new HandleCalls().pending);
  });
});

describe('the retry hint', () => {
  it('is the time to drain enough at the recent rate', () => {
    const { sim, admission, take, refusal } = createHarness({ maxHandlePending: 80 });
    const order = new HandleCalls();
    for (let i = 0; i < 80; i++) take(order, 1);
    // One call every 10 ms for two seconds. An eighth of the limit is 10 calls.
    for (let i = 0; i < 200; i++) {
      sim.runSync(sim.now + 10);
      admission.release(order.pending, 1);
      admission.endTurn();
      take(order, 1);
    }
    const { retryAfterMs } = refusal(order, 1);
    expect(retryAfterMs).toBeGreaterThan(90);
    expect(retryAfterMs).toBeLessThan(110);
  });

  it('is the duration of a stall, within bounds', () => {
    const { sim, take, refusal } = createHarness({ maxHandlePending: 1 });
    const order = new HandleCalls();
    sim.runSync(60_000);
    take(order, 1);
    expect(refusal(order, 1).retryAfterMs).toBe(10);
    sim.runSync(sim.now + 700);
    expect(refusal(order, 1).retryAfterMs).toBe(700);
    sim.runSync(sim.now + 60_000);
    expect(refusal(order, 1).retryAfterMs).toBe(5_000);
  });

  it('ignores what drained long ago', () => {
    const { sim, admission, take, refusal } = createHarness({ maxHandlePending: 1 });
    const order = new HandleCalls();
    for (let i = 0; i < 1000; i++) {
      take(order, 1);
      admission.release(order.pending, 1);
    }
    admission.endTurn();
    take(order, 1);
    sim.runSync(3_000);
    expect(refusal(order, 1).retryAfterMs).toBe(3_000);
  });
});

describe('waiting for capacity', () => {
  it('ends immediately if there is capacity', async () => {
    const { admission } = createHarness({});
    await admission.ready(new HandleCalls(), {});
  });

  it('ends immediately for every caller while there are no waiters, whether or not earlier callers send', async () => {
    const { sim, admission } = createHarness({ maxHandlePending: 1 });
    const order = new HandleCalls();
    let ended = 0;
    for (let i = 0; i < 3; i++) {
      void admission.ready(order, {}).then(() => {
        ended += 1;
      });
    }
    await sim.settle();
    expect(ended).toBe(3);
  });

  it('ends for as many waiters as fit, oldest first', async () => {
    const { sim, admission, take } = createHarness({ maxHandlePending: 10, maxPending: 4 });
    const orders = Array.from({ length: 6 }, () => new HandleCalls());
    for (const order of orders.slice(0, 4)) take(order, 1);
    const reported: number[] = [];
    for (const [i, order] of orders.entries()) void admission.ready(order, {}).then(() => reported.push(i));
    await sim.settle();
    expect(reported).toEqual([]);
    for (const order of orders.slice(0, 2)) admission.release(order.pending, 1);
    await sim.settle();
    expect(reported).toEqual([0, 1]);
    for (const order of orders.slice(0, 2)) take(order, 1);
    await sim.settle();
    for (const order of orders.slice(2, 4)) admission.release(order.pending, 1);
    await sim.settle();
    expect(reported).toEqual([0, 1, 2, 3]);
  });

  it('on a full handle does not block other handles', async () => {
    const { sim, admission, take } = createHarness({ maxHandlePending: 1, maxPending: 10 });
    const greedy = new HandleCalls();
    take(greedy, 1);
    let over = false;
    void admission.ready(greedy, {}).then(() => {
      over = true;
    });
    await admission.ready(new HandleCalls(), {});
    await sim.settle();
    expect(over).toBe(false);
  });

  it('on a busy handle does not keep an idle handle from the reserve', async () => {
    const { sim, admission, take } = createHarness({ maxPending: 8 });
    const greedy = new HandleCalls();
    for (let i = 0; i < 7; i++) take(greedy, 1);
    const reported: string[] = [];
    for (const name of ['greedy', 'greedy again'])
      void admission.ready(greedy, {}).then(() => reported.push(name));
    void admission.ready(new HandleCalls(), {}).then(() => reported.push('polite'));
    void admission.ready(new HandleCalls(), {}).then(() => reported.push('polite again'));
    await sim.settle();
    expect(reported).toEqual(['polite']);
    for (let i = 0; i < 3; i++) admission.release(greedy.pending, 1);
    await sim.settle();
    expect(reported).toEqual(['polite', 'greedy', 'greedy again', 'polite again']);
  });

  it('for a large command is not overtaken by small ones', async () => {
    const { sim, admission, take } = createHarness({ maxPendingBytes: 10 });
    const order = new HandleCalls();
    take(order, 4);
    take(order, 4);
    const reported: string[] = [];
    void admission.ready(new HandleCalls(), { bytes: 8 }).then(() => reported.push('large'));
    void admission.ready(new HandleCalls(), { bytes: 1 }).then(() => reported.push('small'));
    await sim.settle();
    expect(reported).toEqual([]);
    admission.release(order.pending, 4);
    await sim.settle();
    expect(reported).toEqual([]);
    admission.release(order.pending, 4);
    await sim.settle();
    expect(reported).toEqual(['large', 'small']);
  });

  it.each([Number.NaN, -1, Number.POSITIVE_INFINITY])('is refused for %s bytes', async (bytes) => {
    const { admission } = createHarness({});
    const refused = { code: 'BAD_OPTION', details: { option: 'bytes', value: bytes } };
    await expect(admission.ready(new HandleCalls(), { bytes })).rejects.toMatchObject(refused);
  });

  it('ends on abort, timeout or close, and unblocks later waiters', async () => {
    const { sim, admission, take } = createHarness({ maxPendingBytes: 10 });
    const order = new HandleCalls();
    take(order, 5);
    const stop = new AbortController();
    const codes: string[] = [];
    const wait = (name: string, options: Parameters<Admission['ready']>[1]): void => {
      void admission.ready(new HandleCalls(), options).then(
        () => codes.push(name),
        (error: { code: string }) => codes.push(`${name} ${error.code}`),
      );
    };
    wait('first', { bytes: 8, signal: stop.signal });
    wait('second', { bytes: 8, timeoutMs: 100 });
    wait('third', { bytes: 2 });
    stop.abort();
    await sim.settle();
    expect(codes).toEqual(['first ABORTED']);
    await sim.runFor(100);
    expect(codes.slice(1)).toEqual(['second TIMEOUT', 'third']);
    wait('aborted', { signal: stop.signal });
    wait('fourth', { bytes: 9 });
    admission.close(groupClosedError('none'));
    wait('fifth', {});
    await sim.settle();
    expect(codes.slice(3)).toEqual(['aborted ABORTED', 'fourth GROUP_CLOSED', 'fifth GROUP_CLOSED']);
  });
});
