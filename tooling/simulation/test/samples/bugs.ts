import { bugsFor } from '../../src/bugs/bug.ts';

const MAJORITY = { file: 'packages/raft/src/engine/state/quorum.ts', find: 'Math.floor(count / 2) + 1;' };
const HALF = { ...MAJORITY, replace: 'Math.ceil(count / 2);' };
const UNLOADABLE = { ...MAJORITY, replace: "0;\n}\n{\n  throw new Error('not loadable');" };

/** The seed is the number of voters, of which only one agrees. Seed 3 always has a problem. */
async function oneVote(seed: number) {
  const { hasQuorum } = await import(new URL(`../../../../${MAJORITY.file}`, import.meta.url).href);
  if (seed === 3) return ['seed 3 is broken'];
  const voters = Array.from({ length: seed }, (_, at) => ({ id: `n${at}`, incarnation: 'a' }));
  const isQuorum = hasQuorum({ voters, outgoing: [], learners: [] }, (key: string) => key === 'n0@a');
  return isQuorum && seed > 1 ? ['a minority is a quorum'] : [];
}

/** This list has one bug for each verdict of `sim:bugs`. */
export const BUGS = bugsFor(oneVote, /minority/, {
  'stale-seed': { what: 'Half of the voters are a quorum', ...HALF },
  harmless: { what: 'Nothing changes', ...MAJORITY, replace: MAJORITY.find, maxSeeds: 3 },
  'other-symptom': { what: 'The problem is another one', ...HALF, symptom: /majority/, maxSeeds: 2 },
  'failing-control': { what: 'The seed always fails', ...HALF, symptom: /broken/, seed: 3 },
  'load-error': { what: 'The module throws as it loads', ...UNLOADABLE, symptom: /./ },
  'renamed-variable': { what: 'The change is outdated', ...MAJORITY, replace: 'voters / 2;', symptom: /./ },
  'renamed-method': { what: 'The change is outdated', ...MAJORITY, replace: 'count.half();', symptom: /./ },
});
