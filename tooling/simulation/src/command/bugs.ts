import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { ListedBug } from '../bugs/catalogue.ts';
import { mutateSources } from '../bugs/plant.ts';
import { BugSearch } from '../bugs/search.ts';
import { ROOT } from '../files.ts';
import { BOOLEAN_FLAG, type Command, defineCommand, type Print, parseInteger, STRING_FLAG } from './flags.ts';

const CONCURRENT_BUGS = 2;

const USAGE = `sim:bugs [LIST | ID | LIST/ID]...: plants each selected bug, or all, and runs its finder with and without the bug.

  --list         list the bugs and their seeds
  --first N      search from seed N, instead of from the recorded seed
  --apply        write one bug into its source files, which must have no uncommitted changes

Exits with 0 if every bug was found or applied, with 1 if not, and with 2 if an argument is invalid.`;

/** Returns the command `sim:bugs` for these bugs. */
export function bugsCommand(bugs: readonly ListedBug[]): Command {
  return defineCommand(
    USAGE,
    (args) => parseFlags(args, bugs),
    async ({ selected, list, apply, first }, print) => {
      if (apply) return selected.every((bug) => writeToSources(bug, print)) ? 0 : 1;
      if (!list) return await findAll(selected, first, print);
      for (const { name, what, seed = 1 } of selected) print(`${name}  ${what} (seed ${seed})`);
      return 0;
    },
  );
}

async function findAll(bugs: readonly ListedBug[], first: number | undefined, print: Print): Promise<number> {
  const search = new BugSearch();
  const waiting = [...bugs];
  const missed: ListedBug[] = [];
  const work = async (): Promise<void> => {
    for (let bug = waiting.shift(); bug !== undefined; bug = waiting.shift()) {
      const began = performance.now();
      const { isFound, lines } = await search.find(bug, first);
      print(`${bug.name} (${((performance.now() - began) / 1_000).toFixed(1)} s): ${lines.join('\n  ')}`);
      if (!isFound) missed.push(bug);
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_BUGS }, work));
  for (const { name, what } of missed) print(`not found: ${name} (${what})`);
  print(`${bugs.length - missed.length} of ${bugs.length} planted bugs were found`);
  return missed.length === 0 ? 0 : 1;
}

/** @returns false if the bug was not written, because `git checkout` would undo more than the bug. */
function writeToSources(bug: ListedBug, print: Print): boolean {
  try {
    const sources = mutateSources(bug);
    const files = [...sources.keys()];
    const status = ['--no-optional-locks', 'status', '--porcelain', '--', ...files];
    const changes = execFileSync('git', status, { cwd: ROOT, encoding: 'utf8', stdio: 'pipe' }).trimEnd();
    if (changes !== '') throw new Error(`commit or undo the changes to these files first:\n${changes}`);
    for (const [file, source] of sources) writeFileSync(join(ROOT, file), source);
    print(`applied ${bug.name}: ${bug.what}\nto undo it: git checkout -- ${files.join(' ')}`);
    return true;
  } catch (error) {
    print(`cannot apply ${bug.name}: ${(error as Error).message}`);
    return false;
  }
}

/** @throws Error that names the invalid argument. */
function parseFlags(args: readonly string[], bugs: readonly ListedBug[]) {
  const { values, positionals: words } = parseArgs({
    args: args.filter((arg) => arg !== '--'),
    options: { list: BOOLEAN_FLAG, apply: BOOLEAN_FLAG, first: STRING_FLAG },
    allowPositionals: true,
  });
  const selects = (word: string, { name }: ListedBug) => word === name || name.split('/').includes(word);
  const unknown = words.find((word) => !bugs.some((bug) => selects(word, bug)));
  if (unknown !== undefined)
    throw new RangeError(`no list or bug is called "${unknown}"; --list prints them`);
  const selected = bugs.filter((bug) => words.length === 0 || words.some((word) => selects(word, bug)));
  if (Object.keys(values).length > 1) throw new RangeError('--list, --first and --apply exclude each other');
  if (values.apply && selected.length !== 1)
    throw new RangeError(`--apply needs exactly one bug, but ${selected.length} are selected`);
  return {
    ...values,
    selected,
    first: values.first === undefined ? undefined : parseInteger('--first', values.first),
  };
}
