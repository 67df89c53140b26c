import { expect, it } from 'vitest';
import type { ArchivedHistory, RestorePoint } from '../src/index.ts';
import { newerStatesOf } from '../src/internal.ts';
import { HOUR, Leader } from './leader.ts';
import { signal } from './replica.ts';

/** Returns the cause and the index of each state that is newer than the newest one of a history. */
async function newerThan(history: ArchivedHistory): Promise<string[]> {
  const { index } = (await history.find(null, signal)) as RestorePoint;
  return newerStatesOf(history, index).map((each) => `${each.cause} ${each.index}`);
}

/** Returns the last of four leaders. Their epochs begin at 2, 8, 11 and 14, and the checkpoint is at 3. */
async function runTerms(): Promise<Leader> {
  let leader = new Leader();
  await leader.save();
  leader.write(3);
  await leader.flush();
  for (let i = 0; i < 3; i++) {
    leader = leader.elect();
    leader.write(2);
    await leader.flush();
  }
  return leader;
}

async function upgrade(): Promise<Leader> {
  const leader = new Leader();
  await leader.backUp();
  await leader.handOver();
  return leader;
}

it.each<[string, (leader: Leader) => RegExp | string, string[]]>([
  ['a segment', () => 'segments/0*8-', ['lost-segment 16']],
  ['the last two segments', () => 'segments/0*1[14]-', ['unfinished 14']],
  ['the only segment of the last epoch', () => 'segments/0*14-', []],
  ['an epoch', ({ epochs }) => `epochs/${epochs[2]?.id}`, ['lost-epoch 16', 'elsewhere 16']],
  ['the last epoch', ({ epochs }) => `epochs/${epochs[3]?.id}`, ['lost-epoch 16', 'elsewhere 16']],
  ['the first epoch', ({ epochs }) => `epochs/${epochs[0]?.id}`, []],
])('after the loss of %s', async (_, lost, expected) => {
  const leader = await runTerms();
  expect(await newerThan(await leader.history())).toEqual([]);
  leader.lose(lost(leader));
  expect(await newerThan(await leader.history())).toEqual(expected);
});

it('a lost epoch counts only against the history before it', async () => {
  const leader = await runTerms();
  const { commit } = leader;
  await leader.save();
  leader.lose(`epochs/${leader.epochs[2]?.id}`);
  const [later, earlier] = (await leader.histories()) as [ArchivedHistory, ArchivedHistory];
  expect([await newerThan(later), await newerThan(earlier)]).toEqual([[], [`lost-epoch ${commit + 2}`]]);
  leader.lose('manifests/0*3-');
  expect(await newerThan(await leader.history())).toEqual([]);
});

it('the lost epoch of a copy is no loss in an original that has gone on', async () => {
  const original = await runTerms();
  const copy = original.elect('staging');
  await copy.save();
  original.write(1);
  await original.flush();
  copy.lose(`epochs/${copy.epochs[4]?.id}`);
  expect(await newerThan(await original.history())).toEqual([]);
});

it('a history without a checkpoint counts if it is later, whatever its index', async () => {
  const original = await runTerms();
  const rolledBack = original.elect('restored volume', HOUR);
  original.write(5);
  await original.save();
  original.lose('manifests/0*3-');
  expect(await newerThan(await original.history())).toEqual([]);
  await rolledBack.flush();
  expect(await newerThan(await original.history())).toEqual([`elsewhere ${rolledBack.commit}`]);
});

it('late objects of layout 1 count although they are older', async () => {
  const leader = await upgrade();
  const rolledBack = leader.elect();
  await rolledBack.backUp();
  leader.write(9, HOUR);
  await leader.flush();
  expect(await newerThan(await leader.history())).toEqual([`late ${rolledBack.commit}`]);
});

it('the end of layout 1 shows the last segment of a handover', async () => {
  const leader = await upgrade();
  leader.lose(/^v2.*segments/);
  expect(await newerThan(await leader.history())).toEqual([`unfinished ${leader.commit}`]);
});

it('a history record of layout 1 shows a checkpoint whose manifest and log are missing', async () => {
  const leader = new Leader();
  await leader.backUp();
  const before = leader.keys();
  leader.write(3);
  const index = await leader.backUp();
  for (const key of leader.keys(/manifests|segments/)) if (!before.includes(key)) leader.lose(key);
  expect(await newerThan(await leader.history())).toEqual([`unfinished ${index}`]);
});
