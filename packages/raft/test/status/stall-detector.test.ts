import { Simulation } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { ReplicaWork } from '../../src/group/replica-work.ts';
import { StallDetector } from '../../src/status/stall-detector.ts';

function idleReplica() {
  const sim = new Simulation({ seed: 1 });
  const host = sim.node('n1');
  const state = {
    driver: {
      commit: 1,
      durable: 1,
      syncSession: null,
      lacksEntries: false,
      isDiskFull: false,
      pendingWrites: 0,
      finishedWrites: 0,
    },
    applier: { at: { index: 1 }, paused: false, stopped: false },
    checkpoints: {
      writer: { isIdle: true, isThrottled: false, waitsForSpace: false },
      steps: 0,
      pager: { isWaiting: false, isFailing: false },
      isQuarantined: false,
    },
    skipsInLog: { searchedEntries: 0 },
    views: { coldReads: 0 },
  };
  const work = new ReplicaWork(state as never);
  /** Each change of the verdict. */
  const verdicts = ['healthy'];
  const detector: StallDetector = new StallDetector(host.ports.clock, 500, work, () => {
    const verdict = detector.stall === null ? 'healthy' : `cannot ${detector.stall.work}`;
    if (verdict !== verdicts.at(-1)) verdicts.push(verdict);
  });
  async function run(seconds: number, eachSecond: (second: number) => unknown = () => {}) {
    for (let second = 0; second < seconds; second++) {
      eachSecond(second);
      detector.poll();
      await sim.runFor(1_000);
    }
  }
  return { ...state, ...state.checkpoints, sim, host, work, verdicts, run };
}

type Replica = ReturnType<typeof idleReplica>;

const WAITS = {
  'a log write': ({ driver }) => Object.assign(driver, { pendingWrites: 1 }),
  'missing entries': ({ driver }) => Object.assign(driver, { lacksEntries: true }),
  'a log read': ({ driver }) => driver.commit++,
  'a checkpoint': ({ driver, pager }) => driver.commit++ && Object.assign(pager, { isWaiting: true }),
  'a failing checkpoint': ({ driver, pager }) =>
    driver.commit++ && Object.assign(pager, { isWaiting: true, isFailing: true }),
  'an install': ({ driver, applier }) => driver.commit++ && Object.assign(applier, { paused: true }),
  'a repair': ({ driver, checkpoints }) =>
    driver.commit++ && Object.assign(checkpoints, { isQuarantined: true }),
} satisfies Record<string, (replica: Replica) => unknown>;

const STEPS = {
  'stores entries': ({ driver }) => driver.durable++,
  'stores only its term': ({ driver }) => driver.finishedWrites++,
  'receives a large entry': ({ work }) => work.entriesArriving(),
  'fetches chunks': ({ work }) => work.syncAdvanced(),
  'writes a checkpoint': ({ checkpoints }) => checkpoints.steps++,
  'reads its paged state': ({ views }) => views.coldReads++,
  'searches its log': ({ skipsInLog }) => skipsInLog.searchedEntries++,
} satisfies Record<string, (replica: Replica) => unknown>;

it.each([
  ['a log write', 'stores entries', 'healthy'],
  ['a log write', 'fetches chunks', 'cannot store'],
  ['a log write', 'writes a checkpoint', 'cannot store'],
  ['missing entries', 'fetches chunks', 'healthy'],
  ['missing entries', 'stores only its term', 'cannot store'],
  ['missing entries', 'receives a large entry', 'healthy'],
  ['a log write', 'receives a large entry', 'cannot store'],
  ['a log read', 'searches its log', 'healthy'],
  ['a log read', 'writes a checkpoint', 'cannot apply'],
  ['a checkpoint', 'writes a checkpoint', 'healthy'],
  ['a checkpoint', 'stores entries', 'cannot apply'],
  ['a checkpoint', 'reads its paged state', 'cannot apply'],
  ['a failing checkpoint', 'writes a checkpoint', 'cannot apply'],
  ['an install', 'reads its paged state', 'healthy'],
  ['a repair', 'fetches chunks', 'healthy'],
  ['a repair', 'stores entries', 'cannot apply'],
] as const)('a node that waits for %s, and %s: %s', async (wait, step, verdict) => {
  const replica = idleReplica();
  WAITS[wait](replica);
  await replica.run(20, () => STEPS[step](replica));
  expect(replica.verdicts.slice(1)).toEqual(verdict === 'healthy' ? [] : [verdict]);
});

it('does not count the pause of a process', async () => {
  const { driver, host, sim, run, verdicts } = idleReplica();
  driver.pendingWrites = 1;
  await run(2);
  host.pause();
  await sim.runFor(600_000);
  host.resume();
  await run(2);
  expect(verdicts).toEqual(['healthy']);
  await run(2);
  expect(verdicts).toEqual(['healthy', 'cannot store']);
});

it('ends a stall after steady progress, but not after the step of a retry', async () => {
  const { driver, work, run, verdicts } = idleReplica();
  driver.lacksEntries = true;
  await run(60, (second) => second % 10 === 0 && work.syncAdvanced());
  expect(verdicts).toEqual(['healthy', 'cannot store']);
  await run(6, () => work.syncAdvanced());
  expect(verdicts).toEqual(['healthy', 'cannot store', 'healthy']);
});

it('stops flapping when every write takes seven seconds', async () => {
  const { driver, run, verdicts } = idleReplica();
  await run(80, (second) => Object.assign(driver, { pendingWrites: second % 8 === 7 ? 0 : 1 }));
  expect(verdicts).toEqual(['healthy', 'cannot store', 'healthy', 'cannot store']);
  await run(6);
  expect(verdicts.at(-1)).toBe('healthy');
});

it('blames the disk for missing entries only if two samples find the same write pending', () => {
  const { driver, work } = idleReplica();
  Object.assign(driver, { lacksEntries: true, pendingWrites: 1 });
  expect(work.sample().store?.waitsFor).toMatch(/^a catch-up/);
  driver.finishedWrites++;
  expect(work.sample().store?.waitsFor).toMatch(/^a catch-up/);
  expect(work.sample().store?.waitsFor).toMatch(/^its disk/);
});
