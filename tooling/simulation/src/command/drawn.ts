import { Seeds } from '../drawn/by-seeds.ts';
import { AllTests, packageOf } from '../drawn/by-tests.ts';
import { Cache } from '../drawn/cache.ts';
import { changesIn, type DrawnChange, FOLDERS, nameOf, shuffled } from '../drawn/drawn-change.ts';
import { HARMLESS, judge } from '../drawn/harmless.ts';
import { commandOf, SWITCH, TEXT, valuesOf, whole } from './flags.ts';

const COUNT = 20;
const MAX_SEEDS = 300;
const TEST_SECONDS = 120;

const USAGE = `sim:drawn: mutation testing. Applies random small mutations to the product's source, one at a time, and runs tests and
seeds against each. No file is changed. Results are cached in node_modules/.cache.

  --count N         the number of mutations (default ${COUNT})
  --seed S          the seed that selects them (default 1)
  --in FOLDER       mutate only files in this folder
  --only ID,ID      try these mutations, ignoring the cache
  --seeds N         run at most N seeds for each mutation that no test catches (default ${MAX_SEEDS}); 0 for none
  --tests PATH,PATH run only the test files whose paths start so (default: the package's own, then the integration tests)
  --test-seconds N  skip test files that take longer (default ${TEST_SECONDS}); 0 for no tests
  --again           retry the mutations that survived
  --list            list the mutations and their results

Exits with 0 if every mutation was caught or is known to be harmless, with 1 if not, and with 2 if a flag is invalid.
`;

/** The result of testing a mutation. */
interface Tried {
  readonly id: string;
  /** The test or invariant that caught the mutation; null if it survived. */
  readonly by: string | null;
  /** The failure, or a summary of what was tried without success. */
  readonly how: string;
  readonly seconds: number;
}

/** The `sim:drawn` command (mutation testing). */
export const drawn = commandOf(USAGE, flagsOf, async (flags, print) => {
  const { only, within } = flags;
  const isWanted = (file: string): boolean =>
    only === null ? file.startsWith(within) : only.some((id) => id.startsWith(`${nameOf(file)}-`));
  const all = FOLDERS.map((folder) => changesIn(folder, isWanted));
  const { harmless, outdated } = judge(
    all.flat(),
    HARMLESS.filter(({ file }) => isWanted(file)),
  );
  for (const { file, find, why } of outdated)
    print(`outdated, because ${file} no longer contains it: ${shown(find)} (${why})`);
  const chosen = choose(all, flags);
  if (typeof chosen === 'string') {
    print(chosen);
    return 2;
  }
  const results = new Cache<Tried>('results');
  const known = new Map(results.values.map((tried) => [tried.id, tried]));
  if (flags.list) {
    for (const change of chosen)
      print(lineOf(change, harmless.has(change) ? 'harmless' : outcomeOf(known.get(change.id))));
    return 0;
  }
  const tests = new AllTests(flags.testSeconds * 1_000, flags.tests);
  const seeds = flags.seeds === 0 ? null : new Seeds(flags.seeds);
  const survivors: DrawnChange[] = [];
  let isHarmless = 0;
  for (const change of chosen) {
    const before = known.get(change.id);
    const isKnown = flags.only === null && before !== undefined && (before.by !== null || !flags.again);
    if (flags.only === null && harmless.has(change)) {
      isHarmless += 1;
      continue;
    }
    const tried = isKnown ? before : await tryChange(change, tests, seeds);
    if (!isKnown) results.add(tried);
    if (!isKnown) print(lineOf(change, outcomeOf(tried)));
    if (tried.by === null) survivors.push(change);
  }
  tests.end();
  for (const change of survivors) {
    print(`\n${lineOf(change, '')}\n${marked('-', change.find)}\n${marked('+', change.replace)}`);
  }
  const caught = chosen.length - survivors.length - isHarmless;
  print(
    `\n${caught} of ${chosen.length} caught, ${isHarmless} known to be harmless, ${survivors.length} left`,
  );
  return survivors.length === 0 ? 0 : 1;
});

/** Tries to catch a mutation, first with tests and then with seeds. */
async function tryChange(change: DrawnChange, tests: AllTests, seeds: Seeds | null): Promise<Tried> {
  const began = performance.now();
  const caught = await tests.find(change);
  const found = caught === null ? await seeds?.find(change) : { by: caught.test, how: caught.failure };
  const seconds = Math.round((performance.now() - began) / 100) / 10;
  return { id: change.id, by: null, how: 'no test found it', ...found, seconds };
}

type Flags = ReturnType<typeof flagsOf>;

function choose(
  all: readonly (readonly DrawnChange[])[],
  { only, count, seed, within }: Flags,
): readonly DrawnChange[] | string {
  if (only !== null) {
    const byId = new Map(all.flat().map((change) => [change.id, change]));
    const unknown = only.filter((id) => !byId.has(id));
    if (unknown.length > 0) return `--only: mutation not found: ${unknown.join(', ')}`;
    return only.flatMap((id) => byId.get(id) ?? []);
  }
  const folders = all.filter(({ length }) => length > 0);
  if (folders.length === 0) return `--in: no mutations in ${within}, only in ${FOLDERS.join(', ')}`;
  // Sorted by package, because a package's test process stays loaded until another package's tests are needed.
  const chosen = shuffled(folders, seed).slice(0, count);
  return chosen.sort((a, b) => packageOf(a.file).localeCompare(packageOf(b.file)));
}

function lineOf({ id, kind, file, line }: DrawnChange, outcome: string): string {
  return `${id.padEnd(34)} ${`${file}:${line}`.padEnd(58)} ${kind}${outcome === '' ? '' : `: ${outcome}`}`;
}

function outcomeOf(tried: Tried | undefined): string {
  if (tried === undefined) return 'not tried';
  const { by, how, seconds } = tried;
  return by === null ? `NOT CAUGHT (${how})` : `caught after ${seconds} s by ${by} (${shown(how)})`;
}

function shown(text: string): string {
  const line = text.trim().replaceAll(/\s+/g, ' ');
  return line.length > 160 ? `${line.slice(0, 160)}...` : line;
}

function marked(mark: string, text: string): string {
  return text.replaceAll(/^/gm, `${mark} `);
}

function flagsOf(args: readonly string[]) {
  const values = valuesOf(args, {
    list: SWITCH,
    again: SWITCH,
    only: TEXT,
    in: TEXT,
    seed: TEXT,
    count: TEXT,
    seeds: TEXT,
    tests: TEXT,
    'test-seconds': TEXT,
  });
  return {
    ...values,
    only: values.only?.split(',') ?? null,
    tests: values.tests?.split(',') ?? null,
    within: values.in?.replace(/^\.\//, '') ?? '',
    seed: values.seed ?? '1',
    count: whole('--count', values.count ?? COUNT, 1),
    seeds: whole('--seeds', values.seeds ?? MAX_SEEDS, 0),
    testSeconds: whole('--test-seconds', values['test-seconds'] ?? TEST_SECONDS, 0),
  };
}
