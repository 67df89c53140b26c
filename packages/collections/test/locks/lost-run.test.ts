import { leaseKey } from '@smalti/keyspace/internal/wire';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Held } from '../../src/index.ts';
import { backend } from '../backend.ts';
import {
  type LockHarness,
  markHandled,
  type Process,
  pause,
  threeProcesses,
  warningsOf,
} from './lock-harness.ts';

const TTL = 1_000;
const LOST = { code: 'LOCK_LOST', outcome: 'none', retryable: false, details: { result: 'paid' } };

/** Runs `work` under a lock, after which the process is cut off for longer than the lease. */
function runAndLose(
  process: Process,
  work: (held: Held) => unknown = () => {},
  options = {},
): Promise<string> {
  return markHandled(
    process.collections.lock('x', { ttlMs: TTL, ...options }).run(async (held) => {
      await work(held);
      process.isCut = true;
      await pause(process, 3 * TTL);
      process.isCut = false;
      return 'paid';
    }),
  );
}

describe('run whose lock was lost', () => {
  it.each([1, 3])(
    'resolves if nobody else has had one of its %i permits, and leaves nothing',
    async (permits) => {
      const { harness, sim, a, b } = threeProcesses();
      const run = runAndLose(a, ({ token }) => token, { permits });
      await sim.runFor(2 * TTL);
      await sim.complete(b.collections.lock('other').run(() => {}));
      expect(await sim.complete(run)).toBe('paid');
      expect(harness.machine.query({ op: 'holders', name: 'x' })).toMatchObject({ members: [] });
      expect(harness.machine.nextDeadline(harness.version)).toBeNull();
    },
  );

  it.each([
    ['has had the lock', (held?: Held) => held?.release()],
    ['has the lock', () => {}],
  ])('rejects with the result of its work if another process %s', async (_, afterwards) => {
    const { sim, a, b } = threeProcesses();
    const run = runAndLose(a);
    await sim.runFor(2 * TTL);
    await sim.complete(b.collections.lock('x').acquire().then(afterwards));
    const error = await sim.complete(run).catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ ...LOST, message: expect.stringContaining('ttlMs') });
    expect(JSON.stringify(error)).not.toContain('paid');
  });

  it.each<[string, (held: Held) => unknown]>([
    ['its signal', ({ signal }) => signal],
    ['its lostSignal', ({ lostSignal }) => lostSignal],
    ['its condition', ({ held }) => held],
    ['a copy of its members', (held) => expect({ ...held }.signal).toBeInstanceOf(AbortSignal)],
  ])('rejects if the work has read %s, and so may have stopped early', async (_, work) => {
    const { sim, a } = threeProcesses();
    await expect(sim.complete(runAndLose(a, work))).rejects.toMatchObject(LOST);
  });

  it.each<[string, (held: Held) => unknown, boolean]>([
    ['resolves if the work has returned before its signal aborted', ({ signal }) => signal.aborted, true],
    [
      'rejects if the work has swallowed the error of check',
      (held) => expect(() => held.check()).toThrow(),
      false,
    ],
  ])('%s', async (_, afterBlock, resolves) => {
    const { sim, a } = threeProcesses();
    const { clock } = a.node;
    const run = a.collections.lock('x', { ttlMs: TTL }).run((held) => {
      // No timer fires while the event loop is blocked.
      const blocked = vi.spyOn(clock, 'now').mockReturnValue(clock.now() + TTL);
      onTestFinished(() => blocked.mockRestore());
      afterBlock(held);
    });
    const outcome = run.then(
      () => true,
      () => false,
    );
    expect(await sim.complete(outcome)).toBe(resolves);
  });

  it('resolves in spite of its condition if the lease has lasted in the group', async () => {
    const { harness, sim, a } = threeProcesses();
    harness.activation = 6;
    const run = a.collections.lock('x', { ttlMs: TTL }).run(async ({ held }) => {
      a.intercept = (command, send) =>
        send().then((reply) => (command.op === 'acquire' ? new Promise(() => {}) : reply));
      await pause(a, TTL);
      return held.key;
    });
    expect(await sim.complete(run)).toBe(leaseKey('x'));
    expect(warningsOf(a)).toContain('no longer held');
  });

  it.each<[string, (harness: LockHarness, a: Process) => unknown]>([
    ['the group does not answer', (_, a) => Object.assign(a, { fails: 'OFFLINE' })],
    ['its lease ended over an hour ago', (harness) => harness.jump(3_600_001)],
  ])('rejects if %s', async (_, change) => {
    const { harness, sim, a } = threeProcesses();
    const run = runAndLose(a);
    await sim.runFor(2 * TTL);
    // This entry lets the lease expire.
    harness.apply({ op: 'del', keys: ['k'] });
    change(harness, a);
    await expect(sim.complete(run)).rejects.toMatchObject(LOST);
  });

  // Skipped on a client, which learns its cluster when it connects.
  it.skipIf(backend.isClient)('rejects if the cluster was restored', async () => {
    const { harness, sim, a } = threeProcesses();
    const run = runAndLose(a, () => Object.assign(harness, { cluster: 'c2'.repeat(16) }));
    await expect(sim.complete(run)).rejects.toMatchObject(LOST);
  });

  it('rejects if the lock was granted before the activation', async () => {
    const { harness, sim, a } = threeProcesses();
    harness.activation = 6;
    const run = runAndLose(a, () => Object.assign(harness, { activation: 7 }));
    await expect(sim.complete(run)).rejects.toMatchObject(LOST);
  });

  it('resolves after hours of renewals', async () => {
    const { sim, a } = threeProcesses();
    const ttlMs = 600_000;
    const run = a.collections.lock('x', { ttlMs }).run(async () => {
      await pause(a, 12 * ttlMs);
      a.fails = 'OFFLINE';
      await pause(a, 2 * ttlMs);
      a.fails = null;
    });
    await sim.runFor(14 * ttlMs);
    await sim.complete(run);
    expect(warningsOf(a)).toContain('no longer held');
  });
});

it('run rejects if only the group knows that the lease has ended', async () => {
  const { harness, sim, a } = threeProcesses();
  const run = a.collections.lock('x', { ttlMs: TTL }).run(({ held }) => {
    expect(held.key).toBe(leaseKey('x'));
    const holder = 'member' in held ? held.member : '';
    harness.machine.apply({ op: 'release', name: 'x', holder }, { time: harness.time });
    return 'paid';
  });
  await expect(sim.complete(run)).rejects.toMatchObject(LOST);
});

it('run keeps the error of its work', async () => {
  const { sim, a } = threeProcesses();
  const run = a.collections.lock('x', { ttlMs: TTL }).run(async () => {
    a.isCut = true;
    await pause(a, 2 * TTL);
    throw new Error('declined');
  });
  await expect(sim.complete(run)).rejects.toThrow('declined');
});

it('run succeeds after an early release, an abort, and a release that does not reach the group', async () => {
  const { sim, a } = threeProcesses();
  const stop = new AbortController();
  const works: ((held: Held) => unknown)[] = [
    (held) => held.release().then(() => pause(a, 2 * TTL)),
    () => stop.abort(),
    () => Object.assign(a, { isCut: true }),
  ];
  for (const [place, work] of works.entries()) {
    const options = place === 1 ? { signal: stop.signal } : {};
    const run = a.collections
      .lock('x', { ttlMs: TTL })
      .run(async (held) => [await work(held), place][1], options);
    expect(await sim.complete(run)).toBe(place);
  }
});

it('a process that changes the permits of a lock obeys the smaller number while it has such a holder', async () => {
  const { sim, a } = threeProcesses();
  const lockWith = (permits: number) => a.collections.lock('x', { permits });
  const tryWith = (permits: number) => sim.complete(lockWith(permits).tryAcquire());
  const held = await sim.complete(lockWith(1).acquire());
  expect(await tryWith(3)).toBeUndefined();
  const waiting = lockWith(3).acquire();
  await sim.complete(held.release());
  await sim.complete(waiting);
  expect([await tryWith(1), await tryWith(3), await tryWith(3), await tryWith(3)].map(Boolean)).toEqual([
    false,
    true,
    true,
    false,
  ]);
});

describe('requests of one process with different permits', () => {
  it('do not join a holder with a smaller number that was still waiting when they were made', async () => {
    const { sim, a } = threeProcesses();
    const lockWith = (permits: number) => a.collections.lock('x', { permits });
    const first = await sim.complete(lockWith(3).acquire());
    let holders = 0;
    const work = async (): Promise<number> => {
      holders++;
      await pause(a, 100);
      return holders--;
    };
    const runs = [1, 3, 3, 3].map((permits) => lockWith(permits).run(work));
    await sim.complete(first.release());
    // The larger number applies again once that holder has left.
    expect(await sim.complete(Promise.all(runs))).toEqual([1, 3, 2, 1]);
  });

  it.each([
    [1, 3],
    [3, 1],
  ])('with %i and %i permits are not both granted if they are sent together', async (...numbers) => {
    const { sim, a } = threeProcesses();
    const tries = numbers.map((permits) => a.collections.lock('x', { permits }).tryAcquire());
    expect((await sim.complete(Promise.all(tries))).map(Boolean)).toEqual([true, false]);
  });

  it('stop obeying a request that has failed', async () => {
    const { sim, a } = threeProcesses();
    const lockWith = (permits: number) => a.collections.lock('x', { permits });
    await sim.complete(lockWith(2).acquire());
    await expect(sim.complete(lockWith(1).acquire({ timeoutMs: 100 }))).rejects.toMatchObject({
      code: 'TIMEOUT',
    });
    expect(await sim.complete(lockWith(2).tryAcquire())).toBeDefined();
  });
});
