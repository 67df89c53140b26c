import { join } from 'node:path';
import { oneIn } from '@smalti/config/thorough';
import { parseSync } from 'oxc-parser';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type ListedBug, loadBugs, loadList } from '../src/bugs/catalogue.ts';
import { findMutationPoints } from '../src/bugs/mutation-points.ts';
import { mutateSources } from '../src/bugs/plant.ts';
import { bugsCommand } from '../src/command/bugs.ts';

const BUGS = await loadBugs();
const SAMPLES = await loadList(join(import.meta.dirname, 'samples/bugs.ts'));

async function run(bugs: readonly ListedBug[], ...args: string[]) {
  const lines: string[] = [];
  const code = await bugsCommand(bugs)(args, (line) => lines.push(line));
  return { code, text: lines.join('\n') };
}

describe('the planted bugs', () => {
  it('match the source, and leave it valid', () => {
    for (const bug of BUGS)
      for (const [file, source] of mutateSources(bug))
        expect(parseSync(file, source, { showSemanticErrors: true }).errors, bug.name).toEqual([]);
  });

  it('use every mutation point in the source', () => {
    const used = BUGS.flatMap((bug) => ('marks' in bug ? Object.keys(bug.marks) : []));
    expect(new Set(used)).toEqual(new Set(findMutationPoints().keys()));
  });
});

describe('planting', () => {
  it('fails if the target is gone', () => {
    const bug = { id: 'gone', file: 'packages/core/src/index.ts', find: 'no such text', replace: '' };
    expect(() => mutateSources(bug)).toThrow('0 times, and must have it once');
  });

  it('replaces the operand at a mutation point, and leaves the rest of the condition', () => {
    const sources = mutateSources({ id: 'marked', marks: { 'leases-are-orphaned': 'PLANTED' } });
    expect([...sources.values()].join()).toMatch(/\*\/ PLANTED &&/);
  });
});

describe('sim:bugs', () => {
  it.each([
    [['no-such-bug'], 'no list or bug is called "no-such-bug"'],
    [['--first', '0'], '--first must be a whole number of at least 1'],
    [['--apply', 'samples'], `--apply needs exactly one bug, but ${SAMPLES.length} are selected`],
    [['--apply', '--list'], 'exclude each other'],
  ])('refuses %j', async (args, why) => {
    expect(await run(SAMPLES, ...args)).toEqual({ code: 2, text: expect.stringContaining(why) });
  });

  it('selects by list, by id, and by both', async () => {
    const namesOf = async (...words: string[]) =>
      (await run([...BUGS, ...SAMPLES], '--list', ...words)).text.match(/^\S+/gm);
    expect(await namesOf('samples')).toEqual(SAMPLES.map(({ name }) => name));
    expect(await namesOf('stale-seed', 'samples/harmless')).toEqual([
      'samples/stale-seed',
      'samples/harmless',
    ]);
  });

  it('applies no bug to a file with uncommitted changes', async () => {
    // Without its index, git reports every file as changed.
    vi.stubEnv('GIT_INDEX_FILE', join(import.meta.dirname, 'no-such-index'));
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(await run(SAMPLES, '--apply', 'harmless')).toEqual({
      code: 1,
      text: expect.stringMatching(/^cannot apply samples\/harmless: .*(first:\n.*quorum|not a git repo)/s),
    });
  });

  it('searches on from a stale seed, and prints the seed to record', async () => {
    expect(await run(SAMPLES, 'stale-seed')).toEqual({
      code: 0,
      text: expect.stringMatching(
        /^samples\/stale-seed \([\d.]+ s\): found by seed 2: .*\n {2}record `seed: 2` for this bug\n1 of 1 planted bugs were found$/,
      ),
    });
  });

  it.each(
    oneIn(3, [
      ['harmless', 'seeds 1 to 3 do not show'],
      ['other-symptom', 'seed 2 has another problem'],
      ['failing-control', 'seed 3 fails without the bug'],
      ['load-error', 'the search crashed with exit code 1'],
      ['renamed-variable', 'the change uses an unknown name'],
      ['renamed-method', 'the change uses an unknown name'],
    ] as const),
  )('does not count %s as found', async (id, why) => {
    const { code, text } = await run(SAMPLES, id);
    expect(text).toContain(why);
    expect(text).toMatch(/\n0 of 1 planted bugs were found$/);
    expect(code).toBe(1);
  });
});
