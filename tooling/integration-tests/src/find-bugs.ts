/**
 * The command `sim:bugs [FOLDER | ID | FOLDER/ID]... [--first SEED]`. It plants each selected bug, and runs seeds until one shows the bug's
 * symptom. It exits with 1 if a bug is not found, and with 2 if a word selects none.
 */
import { parseArgs } from 'node:util';
import { type Bug, plant } from '@smalti/simulation/plant';
import { BUGS, findInChild } from './planted-bugs.ts';

const DEFAULT_MAX_SEEDS = 40;

const problemsOf = async (bug: Bug, seed: number) =>
  (await bug.run(seed).catch((error: Error) => [error.message])) ?? [];

async function find(name: string, bug: Bug, first = bug.seed ?? 1): Promise<boolean> {
  plant(bug);
  const { maxSeeds = DEFAULT_MAX_SEEDS } = bug;
  for (let seed = first; seed < first + maxSeeds; seed++) {
    const problems = await problemsOf(bug, seed);
    const found = problems.find((problem) => bug.symptom.test(problem));
    const [line] = (found ?? problems[0])?.split('\n') ?? [];
    if (line !== undefined)
      console.log(`${name}: ${found ? 'found by' : 'other problem in'} seed ${seed}: ${line}`);
    if (found !== undefined) return true;
  }
  console.log(`${name}: NOT FOUND by ${maxSeeds} seeds: ${bug.what}`);
  return false;
}

const { values, positionals: words } = parseArgs({
  args: process.argv.slice(2).filter((arg) => arg !== '--'),
  options: { first: { type: 'string' }, search: { type: 'boolean' }, control: { type: 'string' } },
  allowPositionals: true,
});
const selects = (word: string, name: string) => word === name || name.split('/').includes(word);
const unknown = words.find((word) => ![...BUGS.keys()].some((name) => selects(word, name)));
if (unknown !== undefined) {
  console.error(`no folder or bug is called "${unknown}"; the files planted-bugs.ts list them`);
  process.exit(2);
}
const selected = [...BUGS].filter(
  ([name]) => words.length === 0 || words.some((word) => selects(word, name)),
);
let foundCount = 0;
for (const [name, bug] of selected) {
  if (values.control !== undefined) {
    const [problem] = await problemsOf(bug, Number(values.control));
    if (problem !== undefined)
      console.log(`${name}: seed ${values.control} fails without the bug: ${problem}`);
    process.exit(problem === undefined ? 0 : 1);
  }
  if (values.search) process.exit((await find(name, bug, Number(values.first) || undefined)) ? 0 : 1);
  const { isFound, output } = await findInChild(name, ...(values.first ? ['--first', values.first] : []));
  console.log(output);
  if (isFound) foundCount += 1;
}
console.log(`${foundCount} of ${selected.length} planted bugs were found`);
process.exitCode = foundCount === selected.length ? 0 : 1;
