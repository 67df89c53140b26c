import { AllTests, packageOf } from '../drawn/by-tests.ts';
import { MUTANTS } from '../mutants/catalogue.ts';
import { hunt } from '../mutants/hunt.ts';
import type { Mutant } from '../mutants/mutant.ts';
import { commandOf, type Print, SWITCH, TEXT, valuesOf, whole } from './flags.ts';

const MAX_SEEDS = 500;
/** This many seeds find most planted bugs. The remaining bugs are tried against the tests first, and only then against more seeds. */
const FIRST_SEEDS = 8;
/** The number of mutants that are tried concurrently. */
const AT_ONCE = 2;
/** Test files that take longer than this are skipped. */
const TEST_MS = 60_000;

const USAGE = `sim:mutants: plants each known bug in the product's source, one at a time, and runs seeds to catch it.
A bug that survives ${FIRST_SEEDS} seeds goes to the tests, and then to further seeds.

  --only ID,ID   plant only these bugs
  --seeds N      run at most N seeds for each bug (default ${MAX_SEEDS})
  --no-tests     run only seeds
  --list         list the bugs

Exits with 0 if every bug was caught, with 1 if not, and with 2 for invalid flags.
`;

/** The `sim:mutants` command. */
export const mutants = commandOf(USAGE, flagsOf, async ({ chosen, seeds, tests, list }, print) => {
  if (list) {
    for (const { id, of, what } of chosen) print(`${id.padEnd(36)} ${of.padEnd(14)} ${what}`);
    return 0;
  }
  const few = Math.min(FIRST_SEEDS, seeds);
  let left = await bySeeds(chosen, { first: 1, last: few }, print);
  if (tests) left = await byTests(left, print);
  if (few < seeds) left = await bySeeds(left, { first: few + 1, last: seeds }, print);
  for (const { id, what } of left) print(`NOT CAUGHT: ${id} (${what})`);
  print(`${chosen.length - left.length} of ${chosen.length} caught`);
  return left.length === 0 ? 0 : 1;
});

/** @returns the mutants that no seed found. */
async function bySeeds(
  sought: readonly Mutant[],
  { first, last }: { readonly first: number; readonly last: number },
  print: Print,
): Promise<readonly Mutant[]> {
  const waiting = [...sought];
  const left = new Set(sought);
  const hunter = async (): Promise<void> => {
    for (let mutant = waiting.shift(); mutant !== undefined; mutant = waiting.shift()) {
      const { seeds, by } = await hunt(mutant, last - first + 1, first);
      if (by === null) continue;
      left.delete(mutant);
      print(lineOf(mutant, `seed ${first + seeds - 1}: ${by}`));
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, hunter));
  return [...left];
}

/** Works package by package, to reuse each test process. @returns the mutants that no test found. */
async function byTests(sought: readonly Mutant[], print: Print): Promise<readonly Mutant[]> {
  const tests = new AllTests(TEST_MS);
  const left: Mutant[] = [];
  for (const mutant of sought.toSorted((a, b) => packageOf(a.file).localeCompare(packageOf(b.file)))) {
    const caught = await tests.find(mutant);
    if (caught === null) left.push(mutant);
    else print(lineOf(mutant, `${caught.test}: ${caught.failure}`));
  }
  tests.end();
  return left;
}

function lineOf({ id, of }: Mutant, caught: string): string {
  return `${id.padEnd(36)} ${of.padEnd(14)} caught by ${caught}`;
}

function flagsOf(args: readonly string[]) {
  const values = valuesOf(args, { list: SWITCH, only: TEXT, seeds: TEXT, 'no-tests': SWITCH });
  const seeds = whole('--seeds', values.seeds ?? MAX_SEEDS);
  const wanted = values.only?.split(',') ?? null;
  const unknown = wanted?.filter((id) => !MUTANTS.some((each) => each.id === id)) ?? [];
  if (unknown.length > 0)
    throw new RangeError(`--only: no mutant is called ${unknown.join(', ')}; --list prints their names`);
  const chosen = MUTANTS.filter(({ id }) => wanted === null || wanted.includes(id));
  return { list: values.list, seeds, tests: !values['no-tests'], chosen };
}
