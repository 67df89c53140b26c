import { expect, it } from 'vitest';
import { findCrossings } from '../src/ancestry/time-search.ts';
import { DAY, HOUR, Leader, MINUTE } from './leader.ts';

async function start(): Promise<Leader> {
  const leader = new Leader();
  await leader.save();
  return leader;
}

/** Writes four entries, and returns a time just after the second with that entry's index. */
function writeAround(leader: Leader): { time: number; index: number } {
  leader.write(4);
  return { time: leader.date - 1_500, index: leader.commit - 2 };
}

it('selects the last entry up to a time, and nothing outside the archive', async () => {
  const first = await start();
  const begin = first.date;
  const { time, index } = writeAround(first);
  const leader = first.elect(undefined, 300);
  await leader.flush();
  expect(await leader.select(time)).toEqual({ index, jumps: [] });
  expect(await leader.select(first.date + 100)).toEqual({ index: first.commit, jumps: [] });
  expect(await leader.select(leader.date)).toEqual({ index: leader.commit, jumps: [] });
  expect([await leader.select(begin - 1), await leader.select(leader.date + 1)]).toEqual([null, null]);
});

it('selects the state before a jump over the time, with a warning', async () => {
  const leader = await start();
  const { date, commit: index } = leader;
  leader.stepClock(10 * MINUTE);
  await leader.flush();
  expect(await leader.select(date + 500)).toEqual({ index, jumps: [] });
  expect(await leader.select(date + MINUTE)).toEqual({ index, jumps: [index] });
});

it('refuses a time that the clock showed twice, with both indexes', async () => {
  const leader = await start();
  const first = writeAround(leader);
  leader.stepClock(-5_000);
  const second = writeAround(leader);
  await leader.flush();
  expect(await leader.select(first.time)).toEqual({ refused: [first.index, second.index] });
});

it('only warns of a jump ahead that was corrected', async () => {
  const first = await start();
  const jump = first.commit;
  first.stepClock(60 * DAY);
  first.stepClock(-60 * DAY);
  const { time, index } = writeAround(first);
  const leader = first.elect(undefined, HOUR);
  await leader.flush();
  expect(await leader.select(time)).toEqual({ index, jumps: [jump] });
  expect(await leader.select(first.date + MINUTE)).toEqual({
    index: first.commit,
    jumps: [jump, first.commit],
  });
  expect(await leader.select(leader.date + MINUTE)).toBeNull();
});

it('trusts a corrected clock although an outage gives its calendar offset back', async () => {
  const first = await start();
  first.stepClock(-2 * HOUR);
  const { time, index } = writeAround(first);
  const leader = first.elect(undefined, 10 * HOUR);
  leader.stepClock(2 * HOUR);
  await leader.flush();
  expect(await leader.select(time)).toEqual({ index, jumps: [] });
});

it('sees steps that cancel each other in a gap of the log', async () => {
  const leader = await start();
  const { time, index } = writeAround(leader);
  await leader.flush();
  leader.stepClock(-5_000);
  const step = leader.commit;
  leader.write(4);
  leader.stepClock(5_000);
  const inGap = writeAround(leader);
  leader.checkpoint();
  leader.compact();
  await leader.saveAgain();
  expect(await leader.select(time)).toEqual({ refused: [index, step] });
  expect(await leader.select(inGap.time)).toBeNull();
});

it('reports a corrupt segment that has the time', async () => {
  const leader = await start();
  const { time } = writeAround(leader);
  await leader.flush();
  leader.archive.objects.get(leader.keys('segments/').at(-1) as string)?.fill(7);
  await expect(leader.select(time)).rejects.toMatchObject({ code: 'STORAGE_CORRUPT' });
});

it('selects times on both sides of the switch, and refuses one that both show', async () => {
  const leader = new Leader();
  await leader.backUp();
  const before = writeAround(leader);
  await leader.handOver();
  const after = writeAround(leader);
  await leader.flush();
  for (const { time, index } of [before, after])
    expect(await leader.select(time)).toEqual({ index, jumps: [] });
  leader.stepClock(-9_000);
  const again = writeAround(leader);
  await leader.flush();
  expect(await leader.select(before.time)).toEqual({ refused: [before.index, again.index] });
});

it('only warns of a corrected jump from before the switch', async () => {
  const leader = new Leader();
  await leader.backUp();
  const jump = leader.commit;
  leader.jumpAhead(60 * DAY, 0);
  await leader.setClockBack(60 * DAY);
  await leader.handOver();
  const { time, index } = writeAround(leader);
  await leader.flush();
  expect(await leader.select(time)).toEqual({ index, jumps: [jump] });
  expect(await leader.select(leader.date + MINUTE)).toBeNull();
});

it.each([
  [6_000, [1], []],
  [8_000, [], [1]],
  [9_000, [3], []],
])("the jump of an election precedes the election's tick (time %i)", async (time, shown, jumped) => {
  const epochs = [
    { first: 1, time: 1_000, jumpMs: 0 },
    { first: 2, time: 9_000, jumpMs: 0 },
    { first: 3, time: 9_000, jumpMs: 2_000 },
  ].map((each) => ({ ...each, id: '', parent: null, leadMs: 0, previousLeadMs: 0 }));
  const log = { firstIndex: 1, epochs, segments: [], checkpoints: [], read: async () => [] };
  const { showings, jumps } = await findCrossings(log, time);
  expect([showings.map(({ point }) => point.index), jumps.map(({ index }) => index)]).toEqual([
    shown,
    jumped,
  ]);
});
