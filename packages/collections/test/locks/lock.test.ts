import { describe, expect, it } from 'vitest';
import type { Held } from '../../src/index.ts';
import { LockHarness, markHandled, type Process } from './lock-harness.ts';

const TTL = 1_000;

function twoProcesses(): { readonly harness: LockHarness; readonly a: Process; readonly b: Process } {
  const harness = new LockHarness();
  return { harness, a: harness.process('a'), b: harness.process('b') };
}

function lockOf({ collections, node }: Process, permits = 1) {
  return collections.lock('x', { ttlMs: TTL, permits, note: `host ${node.name}` });
}

describe('a lock', () => {
  it('has one holder for as long as needed, and passes to the next caller in a process', async () => {
    const { harness, a, b } = twoProcesses();
    const { sim } = harness;
    const events: string[] = [];
    const tokens: number[] = [];
    const work = (name: string, process: Process) =>
      lockOf(process).run(async (held) => {
        events.push(`${name} begins`);
        tokens.push(held.token);
        await new Promise<void>((resolve) => process.node.clock.setTimer(3 * TTL, resolve));
        held.check();
        events.push(`${name} ends`);
        return name;
      });
    const all = [work('a1', a), work('b1', b)];
    await sim.runFor(10);
    all.push(work('b2', b), work('b3', b));
    expect(await sim.complete(Promise.all(all))).toEqual(['a1', 'b1', 'b2', 'b3']);
    expect(events).toEqual(['a1', 'b1', 'b2', 'b3'].flatMap((name) => [`${name} begins`, `${name} ends`]));
    expect(tokens).toEqual(tokens.toSorted((one, other) => one - other));
    expect(new Set(tokens).size).toBe(4);
    // No process waited more than one or two network trips after the lock was released.
    expect(sim.now).toBeLessThan(4 * 3 * TTL + 60);
    expect(await lockOf(a).holders()).toEqual([]);
  });

  it('can have several holders, and identifies them', async () => {
    const { harness, a, b } = twoProcesses();
    const { sim } = harness;
    const first = await sim.complete(lockOf(a, 2).acquire());
    const second = await sim.complete(lockOf(b, 2).acquire());
    const third = lockOf(b, 2).acquire();
    await sim.runFor(5 * TTL);
    expect(await lockOf(a, 2).holders()).toEqual([
      { token: first.token, note: 'host a' },
      { token: second.token, note: 'host b' },
    ]);
    await sim.complete(first.release());
    expect((await sim.complete(third)).token).toBeGreaterThan(second.token);
  });

  it('is acquired immediately or not at all by a caller that does not wait', async () => {
    const { harness, a, b } = twoProcesses();
    const held = await harness.sim.complete(lockOf(a).tryAcquire());
    expect(await harness.sim.complete(lockOf(b).tryAcquire())).toBeUndefined();
    await harness.sim.complete(held?.release() ?? Promise.reject(new Error('it was free')));
    expect(await harness.sim.complete(lockOf(b).tryAcquire())).toBeDefined();
    expect(harness.log, 'a refusal needs no release').toEqual(['lock', 'lock', 'release', 'lock']);
  });

  it('with many waiters costs only a few commands, however long it is held', async () => {
    const { harness, a, b } = twoProcesses();
    const held = await harness.sim.complete(lockOf(a).acquire());
    const signal = new AbortController();
    const waiting = Array.from({ length: 50 }, () =>
      markHandled(lockOf(b).acquire({ signal: signal.signal })),
    );
    await harness.sim.runFor(10);
    const before = harness.log.length;
    await harness.sim.runFor(10 * TTL);
    // The holder renews three times per TTL, and a waiter checks when the TTL has passed.
    expect(harness.log.length - before).toBeLessThan(50);
    await harness.sim.complete(held.release());
    await harness.sim.complete(Promise.race(waiting));
    signal.abort();
    const ends = await harness.sim.complete(Promise.allSettled(waiting));
    expect(ends.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
  });

  it.each([
    [{ ttlMs: 99 }, 'ttlMs is 99, but must be at least 100 ms'],
    [{ ttlMs: Number.NaN }, 'ttlMs is NaN'],
    [{ permits: 0 }, 'permits is 0, but must be a whole number from 1'],
    [{ permits: 1.5 }, 'permits is 1.5'],
    [{ permits: 2 ** 32 }, 'permits is 4294967296'],
  ])('is refused with %j', (options, text) => {
    const { a } = twoProcesses();
    expect(() => a.collections.lock('x', options)).toThrow(text);
    expect(() => a.collections.lock('ü'.repeat(512))).toThrow('name has 1024 bytes, but at most 1023');
  });
});

describe('a holder', () => {
  async function begun() {
    const both = twoProcesses();
    const held = await both.harness.sim.complete(lockOf(both.a).acquire());
    const { harness, b } = both;
    await harness.sim.runFor(2 * TTL + 100);
    const next = { held: null as Held | null, at: 0 };
    const waiting = lockOf(b)
      .acquire()
      .then((got) => Object.assign(next, { held: got, at: harness.sim.now }));
    await harness.sim.runFor(10);
    expect([next.held, held.signal.aborted]).toEqual([null, false]);
    held.check();
    return { ...both, held, next, waiting, began: harness.sim.now };
  }

  it('that is killed is succeeded by another when its TTL expires', async () => {
    const { harness, a, held, next, waiting, began } = await begun();
    a.node.kill();
    await harness.sim.complete(waiting);
    expect(next.at - began).toBeLessThan(TTL + 20);
    expect(next.held?.token).toBeGreaterThan(held.token);
  });

  it('that is partitioned learns of the loss before there is a new holder', async () => {
    const { harness, a, held, next, waiting } = await begun();
    a.isCut = true;
    const ended = new Promise<number>((resolve) => {
      held.signal.addEventListener('abort', () => resolve(harness.sim.now));
    });
    const at = await harness.sim.complete(ended);
    expect(next.held).toBe(null);
    await harness.sim.complete(waiting);
    expect(next.at).toBeGreaterThan(at + TTL / 20);
    expect(() => held.check()).toThrow('lock x is no longer held: the group was unreachable for 1000 ms');
    expect(held.signal.reason).toMatchObject({ code: 'LOCK_LOST' });
  });

  it('that was paused detects the loss before its timers fire, and its transactions have no effect', async () => {
    const { harness, a, held, waiting } = await begun();
    a.node.pause();
    await harness.sim.complete(waiting);
    // A resumed process continues its work before its timers fire.
    expect(held.signal.aborted).toBe(false);
    expect(() => held.check()).toThrow(expect.objectContaining({ code: 'LOCK_LOST' }));
    expect(held.signal.aborted).toBe(true);
    const conditions = [held.held];
    const steps = [{ op: 'incrby', key: 'n', delta: 1 }] as const;
    const command = { op: 'transaction', conditions, steps } as const;
    expect(harness.machine.apply(command, { time: harness.time })).toEqual({ kind: 'value', value: null });
  });

  it('survives a short partition or a refusal, and loses the lock when the group grants it to another', async () => {
    const { harness, a, held } = await begun();
    a.isCut = true;
    await harness.sim.runFor(TTL / 2);
    a.isCut = false;
    await harness.sim.runFor(3 * TTL);
    a.fails = 'OVERLOADED';
    await harness.sim.runFor(TTL / 2);
    a.fails = null;
    await harness.sim.runFor(3 * TTL);
    held.check();
    const { member } = held.held as { readonly member: string };
    harness.machine.apply({ op: 'release', name: 'x', holder: member }, { time: harness.time });
    await harness.sim.runFor(TTL);
    expect(() => held.check()).toThrow('lock x is no longer held: its lease has ended in the group');
  });

  it('holds nothing after a release, or once its process has left or cannot reach the group', async () => {
    const { harness, a, b, held, next, waiting } = await begun();
    a.fails = 'MACHINE_FAILED';
    await harness.sim.runFor(TTL / 2);
    expect(held.signal.reason).toMatchObject({ code: 'LOCK_LOST', cause: { code: 'MACHINE_FAILED' } });
    await harness.sim.complete(waiting);
    const other = await harness.sim.complete(b.collections.lock('y').acquire());
    b.end.abort();
    expect(() => other.check()).toThrow('lock y is no longer held: this process has left the group');
    const c = await harness.sim.complete(harness.process('c').collections.lock('z').acquire());
    await harness.sim.complete(c[Symbol.asyncDispose]());
    expect(() => c.check()).toThrow('it was released');
    expect(next.held?.signal.aborted).toBe(true);
  });
});

describe('a wait for a lock ends', () => {
  it('at its timeout, and names the holder', async () => {
    const { harness, a, b } = twoProcesses();
    await harness.sim.complete(lockOf(a).acquire());
    const late = harness.sim.complete(lockOf(b).acquire({ timeoutMs: 500 }));
    await expect(late).rejects.toMatchObject({
      code: 'TIMEOUT',
      message: 'lock x was held by others for 500 ms: host a',
    });
    expect(harness.sim.now).toBeLessThan(520);
    const never = lockOf(b).acquire({ timeoutMs: Number.POSITIVE_INFINITY });
    await expect(never).rejects.toMatchObject({ code: 'BAD_OPTION' });
  });

  it('on abort: a grant that arrives meanwhile is released to the next waiter', async () => {
    for (const after of [0, 1, 2, 3, 4]) {
      const { harness, a, b } = twoProcesses();
      const { sim } = harness;
      const given = new AbortController();
      const first = markHandled(lockOf(a).acquire({ signal: given.signal }));
      await sim.runFor(after);
      given.abort();
      if (after < 4) await expect(sim.complete(first)).rejects.toMatchObject({ code: 'ABORTED' });
      else await sim.complete(first.then((held) => held.release()));
      const held = await sim.complete(lockOf(b).acquire());
      expect(sim.now, `aborted after ${after} ms`).toBeLessThan(30);
      await sim.complete(held.release());
    }
  });

  it('when the group does not answer, or this process has left it', async () => {
    const { harness, a, b } = twoProcesses();
    a.isCut = true;
    const unheard = harness.sim.complete(lockOf(a).acquire({ timeoutMs: 300 }));
    await expect(unheard).rejects.toMatchObject({ code: 'TIMEOUT', cause: { code: 'UNKNOWN_OUTCOME' } });
    a.isCut = false;
    await harness.sim.complete(lockOf(b).acquire());
    const waiting = [1, 2].map(() => markHandled(lockOf(a).acquire()));
    await harness.sim.runFor(10);
    a.end.abort();
    for (const each of [...waiting, lockOf(a).tryAcquire()]) {
      await expect(each).rejects.toMatchObject({ code: 'GROUP_CLOSED' });
    }
  });

  it('also in a wait queue, which continues without the waiters that left', async () => {
    const { harness, a, b } = twoProcesses();
    const held = await harness.sim.complete(lockOf(a).acquire());
    const given = new AbortController();
    const gone = [1, 2].map(() => markHandled(lockOf(b).acquire({ signal: given.signal })));
    await harness.sim.runFor(10);
    const last = lockOf(b).acquire();
    given.abort();
    for (const each of gone) await expect(each).rejects.toMatchObject({ code: 'ABORTED' });
    await harness.sim.complete(held.release());
    (await harness.sim.complete(last)).check();
  });
});
