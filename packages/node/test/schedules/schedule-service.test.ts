import { SmaltiError, silentLogger } from '@smalti/core';
import { type KvCommand, KvMachine } from '@smalti/keyspace';
import { demandsOf, NO_TERMS } from '@smalti/keyspace/internal';
import { NO_EXTRAS, type QueueView } from '@smalti/keyspace/internal/wire';
import { Simulation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { ScheduleService } from '../../src/schedules/schedule-service.ts';

const MINUTE_MS = 60_000;
const START = Date.UTC(2027, 0, 11, 0, 0, 10);

/** A service on a machine that stands for the whole group. */
class Leader {
  readonly sim = new Simulation({ seed: 1, microtaskTurns: 32 });
  readonly machine = new KvMachine();
  readonly batches: KvCommand[] = [];
  readonly warnings: string[] = [];
  readonly service: ScheduleService;
  isLeader = true;
  reserveBytes = Number.POSITIVE_INFINITY;
  maxCommandBytes = Number.POSITIVE_INFINITY;
  /** The time that planning one firing takes, and the sum of those times. */
  planningMs = 0;
  #plannedMs = 0;
  timers = 0;
  aheadMs = 0;

  constructor() {
    const { clock, random } = this.sim.node('n1');
    this.service = new ScheduleService({
      machine: this.machine,
      isLeader: () => this.isLeader,
      time: () => this.time,
      execute: async (command) => {
        if ((demandsOf(command).reserve?.bytes ?? 0) > this.reserveBytes)
          throw new SmaltiError('OUT_OF_MEMORY', 'full');
        const { commands } = this.machine;
        const bytes = commands.encode(command);
        if (bytes.length > this.maxCommandBytes) throw new SmaltiError('COMMAND_TOO_LARGE', 'too large');
        this.batches.push(command);
        return this.machine.apply(commands.decode(bytes), { time: this.time });
      },
      clock: {
        now: () => clock.now() + this.#plannedMs,
        wallNow: () => clock.wallNow(),
        setTimer: (ms, fire) => {
          this.timers++;
          return clock.setTimer(ms, fire);
        },
      },
      random: {
        bytes: (count) => {
          this.#plannedMs += this.planningMs;
          return random.bytes(count);
        },
      },
      logger: { ...silentLogger, warn: (text) => void this.warnings.push(text) },
    });
  }

  get time(): number {
    return START + this.aheadMs + Math.floor(this.sim.now);
  }

  get waiting(): number {
    const result = this.machine.query({ op: 'queuestats', name: 'q' });
    return (JSON.parse(result.kind === 'value' ? `${result.value}` : '') as QueueView).waiting;
  }

  set(ids: readonly string[], spec: object, payload = '', name = 'q'): void {
    const shared = {
      spec: JSON.stringify(spec),
      skipAfterMs: null,
      terms: NO_TERMS,
      extras: NO_EXTRAS,
      payload,
    };
    this.machine.apply(
      { op: 'setschedules', name, schedules: ids.map((id) => ({ id, ...shared })) },
      { time: this.time },
    );
  }

  setLeader(isLeader: boolean): void {
    this.isLeader = isLeader;
    this.service.heard({ type: 'role', role: isLeader ? 'leader' : 'follower', term: 1 as never, time: 0 });
  }

  advance(minutes: number): Promise<void> {
    return this.sim.runFor(minutes * MINUTE_MS);
  }
}

const AT_1 = { expression: '1 0 * * *' };
const createIds = (count: number): string[] => Array.from({ length: count }, (_, i) => `user ${i}`);

describe('the service of stored schedules', () => {
  it('logs no pile while it catches up after an outage, but does if the pile stays', async () => {
    const leader = new Leader();
    leader.set(['a'], { expression: '*/5 * * * * *' });
    await leader.advance(0.01);
    leader.setLeader(false);
    await leader.advance(0.75);
    leader.setLeader(true);
    await leader.advance(0.01);
    expect([leader.waiting, leader.warnings]).toEqual([9, []]);
    await leader.advance(0.1);
    expect(leader.warnings).toEqual([expect.stringContaining('runs pile up: 10 have not ended')]);
  });

  it('logs a pile while group time is ahead of the calendar', async () => {
    const leader = new Leader();
    leader.machine.setCalendarLead(60 * MINUTE_MS, { time: leader.time, version: 5 });
    leader.set(['a'], { expression: '*/5 * * * * *' });
    await leader.advance(0.3);
    expect([leader.machine.leadMs, leader.warnings]).toEqual([
      60 * MINUTE_MS,
      [expect.stringContaining('runs pile up')],
    ]);
  });

  it('sets no timer without schedules, as a follower, or after it was closed', async () => {
    const leader = new Leader();
    const isIdle = async (): Promise<boolean> => {
      await leader.advance(0.1);
      const { timers } = leader;
      await leader.advance(0.1);
      return leader.timers === timers;
    };
    expect([await isIdle(), leader.timers]).toEqual([true, 0]);
    leader.set(['a'], AT_1);
    expect(await isIdle()).toBe(false);
    leader.setLeader(false);
    expect(await isIdle()).toBe(true);
    leader.setLeader(true);
    expect(await isIdle()).toBe(false);
    leader.machine.apply({ op: 'deletequeue', name: 'q' }, { time: leader.time });
    expect(await isIdle()).toBe(true);
    leader.set(['a'], AT_1);
    leader.service.close();
    expect(await isIdle()).toBe(true);
  });

  it('fires a burst in bounded batches, and writes nothing while none is due', async () => {
    const leader = new Leader();
    leader.set(createIds(1_000), AT_1);
    leader.set(['large 1', 'large 2'], AT_1, 'x'.repeat(1_000_000));
    await leader.advance(0.5);
    leader.batches.length = 0;
    await leader.advance(2);
    expect(leader.waiting).toBe(1_002);
    expect(leader.batches.map((batch) => batch.op === 'fireschedules' && batch.firings.length)).toEqual([
      1, 1, 200, 200, 200, 200, 200,
    ]);
  });

  it.each([
    { expression: '@daily', timeZone: 'Mars/Olympus' },
    { expression: '@daily', graceMs: 'long' },
    [],
  ])('is not blocked by the unreadable schedule %j', async (spec) => {
    const leader = new Leader();
    leader.set(createIds(500), spec);
    leader.set(['z'], AT_1);
    await leader.advance(2);
    expect([leader.waiting, leader.batches.length < 6]).toEqual([1, true]);
    expect(leader.warnings).toEqual([expect.stringContaining('queue q: schedule user 0')]);
  });

  it('fires what fits into the memory reserve, and the rest when memory is free', async () => {
    const leader = new Leader();
    leader.set(['large'], AT_1, 'x'.repeat(100_000));
    leader.set(createIds(100), AT_1);
    leader.reserveBytes = 50_000;
    await leader.advance(1);
    expect([leader.waiting, leader.warnings]).toEqual([100, [expect.stringContaining('put off: full')]]);
    leader.reserveBytes = Number.POSITIVE_INFINITY;
    await leader.advance(0.5);
    expect(leader.waiting).toBe(101);
  });

  it.each([
    [2, 21],
    [40, 3],
  ])('closes a batch early if planning takes %i ms for each schedule', async (planningMs, largest) => {
    const leader = new Leader();
    leader.planningMs = planningMs;
    leader.set(createIds(50), AT_1);
    await leader.advance(1);
    const sizes = leader.batches.map((batch) => (batch.op === 'fireschedules' ? batch.firings.length : 0));
    expect([leader.waiting, Math.max(...sizes)]).toEqual([50, largest]);
  });

  it('sends smaller batches if maxCommandBytes is low', async () => {
    const leader = new Leader();
    leader.maxCommandBytes = 1_024;
    leader.set(createIds(300), AT_1);
    await leader.advance(1);
    expect([leader.waiting, leader.warnings]).toEqual([300, []]);
  });

  it.each([
    [1_000, false],
    [1_001, true],
  ])(
    'forgets the %i schedules of a deleted queue, by a sweep over all queues: %s',
    async (count, isSwept) => {
      const leader = new Leader();
      leader.set(['kept'], AT_1);
      leader.set(createIds(count).slice(1), AT_1, '', 'deleted');
      leader.set(['last'], AT_1, '', 'deleted');
      await leader.advance(0.1);
      leader.batches.length = 0;
      leader.machine.apply({ op: 'deletequeue', name: 'deleted' }, { time: leader.time });
      await leader.advance(0.1);
      const { due } = leader.machine.dueSchedules(Number.POSITIVE_INFINITY, 5);
      expect([due.map(({ id }) => id), leader.batches.length > 0]).toEqual([['kept'], isSwept]);
    },
  );

  it('brings all schedules back after clocks that were a year ahead, also across a change of leader', async () => {
    const leader = new Leader();
    leader.aheadMs = 365 * 24 * 60 * MINUTE_MS;
    leader.set(createIds(500), AT_1);
    await leader.advance(0.1);
    leader.setLeader(false);
    leader.set(['unplanned'], AT_1);
    leader.machine.setCalendarLead(leader.aheadMs, { time: leader.time, version: 5 });
    leader.setLeader(true);
    await leader.advance(0.5);
    expect(leader.waiting).toBe(0);
    await leader.advance(0.5);
    expect([leader.waiting, leader.warnings]).toEqual([
      501,
      [expect.stringContaining('occurrences may repeat')],
    ]);
  });
});
