import { expect, it } from 'vitest';
import type { Held } from '../../src/index.ts';
import { LockHarness, type Process, untilAborted } from './lock-harness.ts';

/** Makes the processes campaign, and records when each starts and stops leading. */
function elections(names: readonly string[]) {
  const harness = new LockHarness();
  const events: string[] = [];
  const all = names.map((name) => {
    const [process, stop] = [harness.process(name), new AbortController()];
    const lead = async (held: Held): Promise<void> => {
      events.push(`${name} leads`);
      await untilAborted(held);
      events.push(`${name} ends`);
    };
    const options = { ttlMs: 1_000, note: name, signal: stop.signal };
    return { process, stop, over: process.collections.elect('scheduler', lead, options) };
  });
  return { harness, events, all };
}

it('one process leads at a time, and another takes over after an abort, a partition or a crash', async () => {
  const { harness, events, all } = elections(['a', 'b', 'c']);
  const [a, b, c] = all as [(typeof all)[0], (typeof all)[0], (typeof all)[0]];
  await harness.sim.runFor(3_000);
  expect(events).toEqual(['a leads']);
  const leader = await a.process.collections.lock('scheduler').holders();
  expect(leader).toEqual([{ token: expect.any(Number), note: 'a' }]);
  a.stop.abort();
  await harness.sim.complete(a.over);
  await harness.sim.runFor(20);
  expect(events.splice(0)).toEqual(['a leads', 'a ends', 'b leads']);
  b.process.isCut = true;
  await harness.sim.runFor(1_100);
  expect(events.splice(0)).toEqual(['b ends', 'c leads']);
  b.process.isCut = false;
  c.process.node.kill();
  // The process campaigns again.
  await harness.sim.runFor(3_000);
  expect(events.splice(0)).toEqual(['b leads']);
  b.process.end.abort();
  await harness.sim.complete(b.over);
});

it('a leader whose work has finished gives others a turn, and leads again later', async () => {
  const harness = new LockHarness();
  const turns: string[] = [];
  const stop = new AbortController();
  const lead = (process: Process) => (held: Held) => {
    held.check();
    turns.push(process.node.name);
  };
  const all = ['a', 'b'].map((name) => {
    const process = harness.process(name);
    return process.collections.elect('x', lead(process), { signal: stop.signal });
  });
  await harness.sim.runFor(1_000);
  stop.abort();
  await harness.sim.complete(Promise.all(all));
  const count = (name: string) => turns.filter((each) => each === name).length;
  expect(Math.min(count('a'), count('b'))).toBeGreaterThan(5);
  expect(turns.length).toBeLessThan(25);
});

it('keeps campaigning through an outage, and rejects with an error that would repeat', async () => {
  const harness = new LockHarness();
  const [a, b] = [harness.process('a'), harness.process('b')];
  [a.fails, b.fails] = ['OFFLINE', 'DENIED'];
  const stop = new AbortController();
  const elected = a.collections.elect('x', () => stop.abort(), { signal: stop.signal });
  await expect(harness.sim.complete(b.collections.elect('x', () => {}))).rejects.toMatchObject({
    code: 'DENIED',
  });
  await harness.sim.runFor(1_000);
  a.fails = null;
  await harness.sim.complete(elected);
  expect(stop.signal.aborted).toBe(true);
});

it('rejects with the error that a leader throws, and releases the lock', async () => {
  const harness = new LockHarness();
  const [a, b] = [harness.process('a'), harness.process('b')];
  const broken = a.collections.elect('x', () => Promise.reject(new TypeError('a bug')));
  await expect(harness.sim.complete(broken)).rejects.toThrow('a bug');
  (await harness.sim.complete(b.collections.lock('x').acquire())).check();
  await expect(a.collections.elect('x', () => {}, { ttlMs: 0 })).rejects.toMatchObject({
    code: 'BAD_OPTION',
  });
});
