import { describe, expect, it } from 'vitest';
import { markHandled, type Process, pause, threeProcesses, warningsOf } from './lock-harness.ts';

const lockOf = ({ collections }: Process, permits = 1) => collections.lock('x', { permits });

describe('a contended lock', () => {
  it.each([1, 3])(
    'with %i permits is granted in order of arrival, across processes near to the leader and far from it',
    async (permits) => {
      const { sim, a, b, c } = threeProcesses();
      [a.oneWayMs, b.oneWayMs, c.oneWayMs] = [0.1, 2, 5];
      const blockers = await sim.complete(
        Promise.all(Array.from({ length: permits }, () => lockOf(a, permits).acquire())),
      );
      const arrivals = [c, b, b, a, c, c, a, b, a, a, c, b];
      const runs: Promise<number>[] = [];
      for (const process of arrivals) {
        runs.push(lockOf(process, permits).run(({ token }) => pause(process, 50).then(() => token)));
        await sim.runFor(15);
      }
      for (const each of blockers) void each.release();
      const tokens = await sim.complete(Promise.all(runs));
      expect(tokens).toEqual(tokens.toSorted((one, other) => one - other));
    },
  );

  it('goes to the first waiter when its lease ends, without a request of the others', async () => {
    const { harness, sim, a, b, c } = threeProcesses();
    await sim.complete(a.collections.lock('x', { ttlMs: 1_000 }).acquire());
    const first = lockOf(b).acquire();
    await sim.runFor(50);
    void markHandled(lockOf(c).acquire());
    await sim.runFor(50);
    a.node.kill();
    const firstIndex = harness.log.length;
    await sim.complete(first);
    expect(sim.now).toBeLessThan(1_050);
    expect(harness.log.slice(firstIndex)).toEqual(['lock']);
  });

  it('keeps the rank of callers that arrive before their process knows group time', async () => {
    const { sim, a, b, c } = threeProcesses();
    const held = await sim.complete(lockOf(a).acquire());
    const order: string[] = [];
    b.knowsTime = false;
    const runs = ['first', 'second'].map((name) => lockOf(b).run(() => order.push(name)));
    await sim.runFor(50);
    b.knowsTime = true;
    runs.push(lockOf(c).run(() => order.push('third')));
    await sim.runFor(50);
    await sim.complete(Promise.all([held.release(), ...runs]));
    expect(order).toEqual(['first', 'second', 'third']);
  });

  it.each([895, 2_500])(
    'is held safely by a process whose request has waited %i ms of its TTL',
    async (ms) => {
      const { sim, a } = threeProcesses();
      a.backlogMs = ms;
      const run = a.collections.lock('x', { ttlMs: 1_000 }).run(async (held) => {
        await pause(a, 2_000);
        return held.lostSignal.aborted;
      });
      expect(await sim.complete(run)).toBe(false);
    },
  );

  it('is not monopolized by a fast process, whether that waits or polls', async () => {
    const { sim, a, b, c } = threeProcesses();
    [a.oneWayMs, b.oneWayMs, c.oneWayMs] = [0.1, 0.1, 10];
    let [turns, isOver] = [0, false];
    const loops = [() => lockOf(a).acquire(), () => lockOf(b).tryAcquire()].map(async (take) => {
      while (!isOver) {
        const held = await take();
        if (held === undefined) continue;
        await pause(a, 20);
        turns++;
        await held.release();
      }
    });
    for (let i = 0; i < 5; i++) {
      await sim.runFor(100);
      const before = turns;
      expect(await sim.complete(lockOf(c).run(() => turns - before))).toBeLessThanOrEqual(2);
    }
    isOver = true;
    await sim.complete(Promise.all(loops));
  });

  it('skips a dead process after about a second, however many waiters it had', async () => {
    const { sim, a, b, c } = threeProcesses();
    const held = await sim.complete(lockOf(a).acquire());
    for (let i = 0; i < 50; i++) void lockOf(b).acquire();
    await sim.runFor(50);
    const next = lockOf(c).acquire();
    await sim.runFor(50);
    b.node.kill();
    await sim.complete(held.release());
    await sim.complete(next);
    expect(sim.now).toBeLessThan(1_500);
  });

  it('keeps the rank of a waiter that was paused past its turn', async () => {
    const { sim, a, b, c } = threeProcesses();
    const order: string[] = [];
    const run = (process: Process, ms: number) =>
      lockOf(process).run(() => (order.push(process.node.name) ? pause(process, ms) : undefined));
    const runs = [run(a, 100)];
    for (const process of [b, c, a]) await sim.runFor(10).then(() => runs.push(run(process, 3_000)));
    b.node.pause();
    await sim.runFor(2_000);
    b.node.resume();
    await sim.complete(Promise.all(runs));
    expect(order).toEqual(['a', 'c', 'b', 'a']);
  });

  it('keeps a waiter in line for longer than the TTL, and leaves no state behind', async () => {
    const { harness, sim, a, b, c } = threeProcesses();
    const order: string[] = [];
    const runs = [lockOf(a).run(() => pause(a, 100_000))];
    for (const process of [c, b])
      await sim
        .runFor(30_000)
        .then(() => runs.push(lockOf(process).run(() => void order.push(process.node.name))));
    await sim.complete(Promise.all(runs));
    expect(order).toEqual(['c', 'b']);
    expect(harness.machine.nextDeadline()).toBe(null);
  });

  it('leaves no registration behind, whenever the second waiter of a process gives up', async () => {
    for (let after = 0; after < 12; after++) {
      const { sim, a, b } = threeProcesses();
      const held = await sim.complete(lockOf(b).acquire());
      const stop = new AbortController();
      const runs = [lockOf(a).run(() => {}), markHandled(lockOf(a).run(() => {}, { signal: stop.signal }))];
      await sim.runFor(20);
      void held.release();
      await sim.runFor(after);
      stop.abort();
      await sim.complete(Promise.allSettled(runs));
      await sim.runFor(10);
      expect(await sim.complete(lockOf(b).tryAcquire()), `after ${after} ms`).toBeDefined();
    }
  });

  it('gives free permits to concurrent callers in one round trip', async () => {
    const { sim, a } = threeProcesses();
    await sim.complete(Promise.all(Array.from({ length: 20 }, () => lockOf(a, 20).acquire())));
    expect(sim.now).toBeLessThan(5);
  });

  it('respects a holder that acquired it under machine version 3', async () => {
    const { harness, sim, a } = threeProcesses();
    harness.version = 3;
    harness.apply({
      op: 'acquire',
      name: 'x',
      holder: 'old',
      ttl: 1_000,
      permits: 1,
      note: '',
      when: 'always',
    });
    harness.version = harness.machine.version;
    const acquiredAt = await sim.complete(lockOf(a).run(() => sim.now));
    expect(Math.floor(acquiredAt / 1_000)).toBe(1);
  });
});

describe('misuse of a lock is reported', () => {
  it('when it is taken inside itself', async () => {
    const { sim, a } = threeProcesses();
    const limited = lockOf(a).run(() => lockOf(a).run(() => {}, { timeoutMs: 300 }));
    await expect(sim.complete(limited)).rejects.toThrow(
      'lock x was held by this process itself for 300 ms; locks are not reentrant',
    );
    void lockOf(a).run(() => lockOf(a).run(() => {}));
    await sim.runFor(60_000);
    expect(a.warnings).toEqual([
      { message: expect.stringMatching(/^lock x: .*not reentrant/), fields: { lock: 'x' } },
    ]);
  });

  it('when this process has all permits, after it has given one back and taken it again', async () => {
    const { sim, a } = threeProcesses();
    const lock = a.collections.lock('x', { permits: 2 });
    await sim.complete(
      lock
        .acquire()
        .then(() => lock.run(() => {}))
        .then(() => lock.acquire()),
    );
    await expect(sim.complete(lock.acquire({ timeoutMs: 300 }))).rejects.toThrow(
      'held by this process itself',
    );
  });

  it('but not when callers in one process take turns', async () => {
    const { sim, a } = threeProcesses();
    await sim.complete(Promise.all(Array.from({ length: 20 }, () => lockOf(a).run(() => pause(a, 1_000)))));
    expect(a.warnings).toEqual([]);
  });

  it('when its lease runs out before any timer can fire', async () => {
    const { sim, a } = threeProcesses();
    const held = await sim.complete(lockOf(a).acquire());
    a.node.pause();
    await sim.runFor(11_000);
    void held.release();
    expect(held.lostSignal.reason).toMatchObject({ code: 'LOCK_LOST' });
    expect(warningsOf(a)).toMatch(/^lock x is no longer held: .*event loop blocked$/);
  });
});

it('a release does not count as a loss, and the lock is renewed while the release waits', async () => {
  const { harness, sim, a, b } = threeProcesses();
  const lock = ({ collections }: Process) => collections.lock('x', { ttlMs: 1_000 });
  const held = await sim.complete(lock(a).acquire());
  a.oneWayMs = 3_000;
  const released = held.release();
  await sim.settle();
  a.oneWayMs = 2;
  await sim.complete(lock(b).acquire());
  expect(sim.now).toBeGreaterThan(3_000);
  expect(harness.log.indexOf('release')).toBeLessThan(harness.log.lastIndexOf('lock'));
  await sim.complete(released);
  expect([held.signal.aborted, held.lostSignal.aborted, a.warnings]).toEqual([true, false, []]);
});

it('a timeout of 0 takes a free lock, and does not wait for a held one', async () => {
  const { sim, a, b } = threeProcesses();
  await sim.complete(lockOf(a).acquire({ timeoutMs: 0 }));
  await expect(sim.complete(lockOf(b).acquire({ timeoutMs: 0 }))).rejects.toMatchObject({ code: 'TIMEOUT' });
});
