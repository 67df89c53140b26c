import { SeedSearch } from '../mutation/by-seeds.ts';
import { packageOf, TestSearch } from '../mutation/by-tests.ts';
import { Cache } from '../mutation/cache.ts';
import { HARMLESS, matchHarmless } from '../mutation/harmless.ts';
import { FOLDERS, idPrefix, listMutationsIn, type Mutation, shuffleEvenly } from '../mutation/mutation.ts';
import { BOOLEAN_FLAG, defineCommand, parseInteger, parseValues, STRING_FLAG } from './flags.ts';

const DEFAULT_MUTATIONS = 20;
const MAX_SEEDS = 300;
const TEST_SECONDS = 120;

const USAGE = `sim:drawn: mutation testing. Applies random small mutations to the product's source, one at a time, and runs tests and
seeds against each. No file is changed. Results are cached in node_modules/.cache.

  --count N         the number of mutations (default ${DEFAULT_MUTATIONS})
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
interface MutationResult {
  readonly id: string;
  /** The test or invariant that caught the mutation; null if it survived. */
  readonly by: string | null;
  /** The failure, or a summary of what was tried without success. */
  readonly how: string;
  readonly seconds: number;
}

/** The `sim:drawn` command (mutation testing). */
export const mutationCommand = defineCommand(USAGE, parseFlags, async (flags, print) => {
  const { only, within } = flags;
  const isWanted = (file: string): boolean =>
    only === null ? file.startsWith(within) : only.some((id) => id.startsWith(`${idPrefix(file)}-`));
  const all = FOLDERS.map((folder) => listMutationsIn(folder, isWanted));
  const { harmless, outdated } = matchHarmless(
    all.flat(),
    HARMLESS.filter(({ file }) => isWanted(file)),
  );
  for (const { file, find, why } of outdated)
    print(`outdated, because ${file} no longer contains it: ${abbreviate(find)} (${why})`);
  const chosen = selectMutations(all, flags);
  if (typeof chosen === 'string') {
    print(chosen);
    return 2;
  }
  const results = new Cache<MutationResult>('results');
  const known = new Map(results.values.map((tried) => [tried.id, tried]));
  if (flags.list) {
    for (const change of chosen)
      print(formatLine(change, harmless.has(change) ? 'harmless' : formatOutcome(known.get(change.id))));
    return 0;
  }
  const tests = new TestSearch(flags.testSeconds * 1_000, flags.tests);
  const seeds = flags.seeds === 0 ? null : new SeedSearch(flags.seeds);
  const survivors: Mutation[] = [];
  let isHarmless = 0;
  for (const change of chosen) {
    const before = known.get(change.id);
    const isKnown = flags.only === null && before !== undefined && (before.by !== null || !flags.again);
    if (flags.only === null && harmless.has(change)) {
      isHarmless += 1;
      continue;
    }
    const tried = isKnown ? before : await testMutation(change, tests, seeds);
    if (!isKnown) results.add(tried);
    if (!isKnown) print(formatLine(change, formatOutcome(tried)));
    if (tried.by === null) survivors.push(change);
  }
  tests.end();
  for (const change of survivors) {
    print(
      `\n${formatLine(change, '')}\n${prefixLines('-', change.find)}\n${prefixLines('+', change.replace)}`,
    );
  }
  const caught = chosen.length - survivors.length - isHarmless;
  print(
    `\n${caught} of ${chosen.length} caught, ${isHarmless} known to be harmless, ${survivors.length} left`,
  );
  return survivors.length === 0 ? 0 : 1;
});

/** Tries to catch a mutation, first with tests and then with seeds. */
async function testMutation(
  change: Mutation,
  tests: TestSearch,
  seeds: SeedSearch | null,
): Promise<MutationResult> {
  const began = performance.now();
  const caught = await tests.find(change);
  const found = caught === null ? await seeds?.find(change) : { by: caught.test, how: caught.failure };
  const seconds = Math.round((performance.now() - began) / 100) / 10;
  return { id: change.id, by: null, how: 'no test found it', ...found, seconds };
}

type Flags = ReturnType<typeof parseFlags>;

function selectMutations(
  all: readonly (readonly Mutation[])[],
  { only, count, seed, within }: Flags,
): readonly Mutation[] | string {
  if (only !== null) {
    const byId = new Map(all.flat().map((change) => [change.id, change]));
    const unknown = only.filter((id) => !byId.has(id));
    if (unknown.length > 0) return `--only: mutation not found: ${unknown.join(', ')}`;
    return only.flatMap((id) => byId.get(id) ?? []);
  }
  const folders = all.filter(({ length }) => length > 0);
  if (folders.length === 0) return `--in: no mutations in ${within}, only in ${FOLDERS.join(', ')}`;
  // Sorted by package, because a package's test process stays loaded until another package's tests are
  // needed.
  const chosen = shuffleEvenly(folders, seed).slice(0, count);
  return chosen.sort((a, b) => packageOf(a.file).localeCompare(packageOf(b.file)));
}

function formatLine({ id, kind, file, line }: Mutation, outcome: string): string {
  return `${id.padEnd(34)} ${`${file}:${line}`.padEnd(58)} ${kind}${outcome === '' ? '' : `: ${outcome}`}`;
}

function formatOutcome(tried: MutationResult | undefined): string {
  if (tried === undefined) return 'not tried';
  const { by, how, seconds } = tried;
  return by === null ? `NOT CAUGHT (${how})` : `caught after ${seconds} s by ${by} (${abbreviate(how)})`;
}

function abbreviate(text: string): string {
  const line = text.trim().replaceAll(/\s+/g, ' ');
  return line.length > 160 ? `${line.slice(0, 160)}...` : line;
}

function prefixLines(prefix: string, text: string): string {
  return text.replaceAll(/^/gm, `${prefix} `);
}

function parseFlags(args: readonly string[]) {
  const values = parseValues(args, {
    list: BOOLEAN_FLAG,
    again: BOOLEAN_FLAG,
    only: STRING_FLAG,
    in: STRING_FLAG,
    seed: STRING_FLAG,
    count: STRING_FLAG,
    seeds: STRING_FLAG,
    tests: STRING_FLAG,
    'test-seconds': STRING_FLAG,
  });
  return {
    ...values,
    only: values.only?.split(',') ?? null,
    tests: values.tests?.split(',') ?? null,
    within: values.in?.replace(/^\.\//, '') ?? '',
    seed: values.seed ?? '1',
    count: parseInteger('--count', values.count ?? DEFAULT_MUTATIONS, 1),
    seeds: parseInteger('--seeds', values.seeds ?? MAX_SEEDS, 0),
    testSeconds: parseInteger('--test-seconds', values['test-seconds'] ?? TEST_SECONDS, 0),
  };
}
