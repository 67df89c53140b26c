import type { Entry, Index, Term } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { expect, it, vi } from 'vitest';
import { UNINITIALIZED_CONSENSUS } from '../../src/context/context.ts';
import { Ticker } from '../../src/machine/ticker.ts';

it('a machine that throws in nextDeadline is not asked again, even from the failure callback', () => {
  const term = 2 as Term;
  const context = {
    platform: new Simulation().node('a').ports as never,
    consensus: { ...UNINITIALIZED_CONSENSUS, leads: true, term },
    applied: () => ({ index: 7 as Index, term }),
    propose: () => null,
    wake: () => {},
  };
  let reads = 0;
  const failures: unknown[] = [];
  const broken = {
    nextDeadline: () => {
      throw new Error('broken');
    },
  };
  const ticker = new Ticker(broken, context, (error, at) => {
    failures.push([error, at.index]);
    if (failures.length < 3) ticker.read(() => (reads += 1));
  });
  ticker.read(() => (reads += 1));
  expect(failures).toEqual([[new Error('broken'), 7]]);
  expect(reads).toBe(2);
});

it.each([
  ['has a machine without deadlines', true, {}],
  ['does not lead', false, { nextDeadline: () => 0 }],
])('a read is not held up by a node that %s, whatever was applied', (_, leads, machine) => {
  const context = {
    platform: new Simulation().node('a').ports as never,
    consensus: { ...UNINITIALIZED_CONSENSUS, leads, term: 3 as Term, groupTime: 7 },
    applied: () => ({ index: 7 as Index, term: 2 as Term }),
    propose: () => null,
    wake: () => {},
  };
  let reads = 0;
  new Ticker(machine, context, () => {}).read(() => (reads += 1));
  expect(reads).toBe(1);
});

it('a leader checks once at the end of a turn, however much was applied', () => {
  const { ports } = new Simulation().node('a');
  const looks = vi.spyOn(ports.scheduler, 'endOfTurn');
  const context = {
    platform: ports as never,
    consensus: { ...UNINITIALIZED_CONSENSUS, leads: true },
    applied: () => ({ index: 7 as Index, term: 2 as Term }),
    propose: () => null,
    wake: () => {},
  };
  const ticker = new Ticker({ nextDeadline: () => 0 }, context, () => {});
  for (let i = 0; i < 3; i++) ticker.schedulePoll();
  expect(looks).toHaveBeenCalledTimes(1);
});

it('a tick that another leader truncated is not awaited when this node leads again', async () => {
  const sim = new Simulation();
  const proposed: number[] = [];
  const consensus = {
    ...UNINITIALIZED_CONSENSUS,
    leads: true,
    term: 2 as Term,
    groupTime: 7,
    termAt: () => 2 as Term,
  };
  const context = {
    platform: sim.node('a').ports as never,
    consensus,
    applied: () => ({ index: 7 as Index, term: consensus.term }),
    propose: () => {
      proposed.push(consensus.term);
      return [{ index: 8 as Index, term: consensus.term, stamp: 7 } as Entry];
    },
    wake: () => {},
  };
  const ticker = new Ticker({ nextDeadline: () => 0 }, context, () => {});
  const look = async (): Promise<void> => {
    ticker.schedulePoll();
    await sim.runFor(100);
  };
  await look();
  await look();
  expect(proposed).toEqual([2]);
  Object.assign(consensus, { term: 4 as Term, termAt: () => 3 as Term });
  await look();
  expect(proposed).toEqual([2, 4]);
});

it.each([false, true])(
  'a new leader holds the commands of a plain machine only for a calendar (%s)',
  (keepsCalendar) => {
    const context = { consensus: { leads: true, term: 3, keepsCalendar }, applied: () => ({ term: 2 }) };
    expect(new Ticker({}, context as never, () => {}).tickBeforeCommands()).toBe(!keepsCalendar);
  },
);
