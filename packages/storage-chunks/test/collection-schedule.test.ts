import { expect, it } from 'vitest';
import { CollectionSchedule, type RoundResult } from '../src/collection-schedule.ts';
import { type ChunksOptions, checkOptions } from '../src/options.ts';
import { World } from './world.ts';

const MIB = 1024 * 1024;

class Fixture {
  readonly world = new World();
  readonly schedule: CollectionSchedule;
  storedBytes = 800 * MIB;
  checkpointBytes = 500 * MIB;
  result: RoundResult = { isFinished: true, wasDiskFull: false, hadUnreadable: false };
  #starts: number[] = [];

  constructor(options: ChunksOptions = {}) {
    this.schedule = new CollectionSchedule({
      clock: this.world.node.clock,
      options: checkOptions({ graceMs: 0, ...options }),
      storedBytes: () => this.storedBytes,
      checkpointBytes: () => this.checkpointBytes,
      runRound: (done) => {
        this.#starts.push(this.world.sim.now);
        done(this.result);
      },
    });
  }

  /** Lets time pass, and returns the seconds after which rounds have started. */
  rounds(seconds = 10_000): number[] {
    const { now } = this.world.sim;
    this.world.collect(1_000 * seconds);
    return this.#starts.splice(0).map((at) => Math.round((at - now) / 1_000));
  }
}

it.each<[number, string, (fixture: Fixture) => unknown]>([
  [600, 'a few puts', ({ schedule }) => schedule.recordPut(99 * MIB)],
  [1, 'puts of an eighth of the store', ({ schedule }) => schedule.recordPut(100 * MIB)],
  [600, 'a small deletion', (fixture) => Object.assign(fixture, { checkpointBytes: 401 * MIB })],
  [1, 'the deletion of an eighth', (fixture) => Object.assign(fixture, { checkpointBytes: 400 * MIB })],
  [1, 'any change of a small store', (fixture) => Object.assign(fixture, { storedBytes: 16 * MIB })],
  [1, 'an urgent wake', ({ schedule }) => schedule.wakeUrgently()],
  [1, 'a full disk', ({ schedule }) => schedule.recordDiskFull()],
])('one round starts %i s after %s', (seconds, _, change) => {
  const fixture = new Fixture();
  fixture.schedule.wake();
  change(fixture);
  fixture.schedule.wake();
  expect(fixture.rounds()).toEqual([seconds]);
});

it('a store of 10 GB postpones a round for longer', () => {
  const fixture = new Fixture();
  fixture.storedBytes = 10_000 * MIB;
  fixture.schedule.wake();
  expect(fixture.rounds()).toEqual([2_560]);
});

it('an explicit collectAfterMs is the whole delay', () => {
  const fixture = new Fixture({ collectAfterMs: 1_000 });
  fixture.schedule.wake();
  expect(fixture.rounds()).toEqual([1]);
});

it('later wakes do not postpone a round further', () => {
  const fixture = new Fixture();
  fixture.schedule.wake();
  expect(fixture.rounds(500)).toEqual([]);
  fixture.schedule.wake();
  expect(fixture.rounds()).toEqual([100]);
});

it('a full disk starts a round only if something has changed since the last one', () => {
  const fixture = new Fixture();
  fixture.schedule.recordPut(1);
  for (const expected of [[1], []]) {
    fixture.schedule.recordDiskFull();
    expect(fixture.rounds()).toEqual(expected);
  }
});

it.each([
  [true, 600],
  [false, 1],
])('after a round with isFinished %s, the next wake waits %i s', (isFinished, seconds) => {
  const fixture = new Fixture();
  fixture.result = { ...fixture.result, isFinished };
  fixture.schedule.recordPut(100 * MIB);
  for (const expected of [1, seconds]) {
    fixture.schedule.wake();
    expect(fixture.rounds()).toEqual([expected]);
  }
});
