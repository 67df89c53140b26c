import { Simulation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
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
      progressCount: 0,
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
  'a failing repair': ({ driver, checkpoints }) =>
    driver.commit++ && Object.assign(checkpoints, { isQuarantined: true, isRepairFailing: true }),
  'a sync session': ({ driver }) => Object.assign(driver, { lacksEntries: true, syncSession: {} }),
  'space for its log': ({ driver }) => Object.assign(driver, { isDiskFull: true }),
  'space for a checkpoint': ({ driver, pager, writer }) =>
    driver.commit++ &&
    Object.assign(pager, { isWaiting: true }) &&
    Object.assign(writer, { waitsForSpace: true }),
  'a restart': ({ driver, applier }) => driver.commit++ && Object.assign(applier, { stopped: true }),
} satisfies Record<string, (replica: Replica) => unknown>;

const STEPS = {
  'stores entries': ({ driver }) => driver.durable++,
  'stores only its term': ({ driver }) => driver.finishedWrites++,
  'receives a large entry': ({ work }) => work.entriesArriving(),
  'fetches chunks': ({ work }) => work.syncAdvanced(true),
  'verifies chunks': ({ work }) => work.syncAdvanced(),
  'writes a checkpoint': ({ checkpoints }) => checkpoints.progressCount++,
  'reads its paged state': ({ views }) => views.coldReads++,
  'searches its log': ({ skipsInLog }) => skipsInLog.searchedEntries++,
} satisfies Record<string, (replica: Replica) => unknown>;

type Wait = keyof typeof WAITS;
type Step = keyof typeof STEPS;

/** For each wait, the work that it holds up, and the only steps that bring its end nearer. */
const PROGRESS: Record<Wait, readonly [work: string, ...steps: Step[]]> = {
  'a log write': ['store', 'stores entries', 'stores only its term'],
  'space for its log': ['store', 'stores entries'],
  'missing entries': [
    'store',
    'stores entries',
    'receives a large entry',
    'fetches chunks',
    'verifies chunks',
  ],
  'a sync session': ['store', 'stores entries', 'fetches chunks', 'verifies chunks'],
  'a log read': ['apply', 'searches its log'],
  'a checkpoint': ['apply', 'writes a checkpoint'],
  'a failing checkpoint': ['apply'],
  'space for a checkpoint': ['apply'],
  // During an install, only the machine reads views, to rebuild its database. At other times, queries read
  // them.
  'an install': ['apply', 'fetches chunks', 'verifies chunks', 'searches its log', 'reads its paged state'],
  'a repair': ['apply', 'fetches chunks', 'verifies chunks', 'searches its log'],
  'a failing repair': ['apply', 'fetches chunks', 'searches its log'],
  'a restart': ['apply'],
};

describe.each(Object.keys(WAITS) as Wait[])('the verdict on a node that waits for %s', (wait) => {
  it.each(Object.keys(STEPS) as Step[])('and %s', async (step) => {
    const [work, ...progress] = PROGRESS[wait];
    const replica = idleReplica();
    WAITS[wait](replica);
    await replica.run(20, () => STEPS[step](replica));
    expect(replica.verdicts.slice(1)).toEqual(progress.includes(step) ? [] : [`cannot ${work}`]);
  });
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
