import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { failureLines, formatTimeline } from '../run/failure.ts';
import { drawPaged, isPagedSeed, pagedSeed } from '../run/paged-plan.ts';
import { draw, type Plan } from '../run/plan.ts';
import type { Outcome } from '../run/run-plan.ts';
import { shrinkPlan } from '../run/shrink-plan.ts';
import { Totals } from '../run/totals.ts';
import {
  BOOLEAN_FLAG,
  defineCommand,
  type Print,
  parseInteger,
  parseValues,
  SEED_FLAGS,
  STRING_FLAG,
  selectSeeds,
} from './flags.ts';
import { runPlans } from './outcomes.ts';

/** After this many seeds, every counted event should have occurred at least once. */
const FULL_COVERAGE_SEEDS = 300;

const USAGE = `sim: simulates a cluster of five nodes in one process on virtual time, with faults generated from a seed.
Without flags other than --seeds, --first and --hours, the simulation of the whole product follows, with the same flags.

  --product      run only the whole product; it has its own --help
  --core         run only the core
  --paged        run only the core's seeds with paging, which are named paged-1, paged-2 and so on
  --seeds N      run N seeds, starting at --first (default 300)
  --first N      the first seed (default 1)
  --hours H      run seeds for H hours of real time
  --jobs N       run N seeds at once, each on its own core (default 1)
  --seed S       run one seed
  --plan FILE    run a plan that a failure has printed
  --trace        with --seed or --plan: print the events of the run
  --no-shrink    do not shrink a failing plan

Exits with 0 if no invariant was violated, with 1 after a violation, and with 2 if a flag is invalid.
`;

type Flags = ReturnType<typeof parseFlags>;

/** Runs the `sim` command, and returns its exit code. */
export const sim = defineCommand(USAGE, parseFlags, run);

/** @throws RangeError that names the invalid flag and the expected value. */
export function parseFlags(args: readonly string[]) {
  const values = parseValues(args, {
    ...SEED_FLAGS,
    core: BOOLEAN_FLAG,
    paged: BOOLEAN_FLAG,
    trace: BOOLEAN_FLAG,
    jobs: STRING_FLAG,
    plan: STRING_FLAG,
    'no-shrink': BOOLEAN_FLAG,
  });
  const { seed, plan } = values;
  if (values.trace && seed === undefined && plan === undefined)
    throw new RangeError('--trace needs --seed or --plan: it prints one run');
  if (plan !== undefined && (seed ?? values.hours ?? values.seeds) !== undefined)
    throw new RangeError('--seed, --plan, --hours and --seeds exclude each other');
  return {
    ...values,
    seeds: selectSeeds(values, FULL_COVERAGE_SEEDS),
    jobs: parseInteger('--jobs', values.jobs ?? 1),
  };
}

async function run(flags: Flags, print: Print): Promise<number> {
  const totals = new Totals();
  const began = process.cpuUsage();
  for await (const outcome of runPlans(generatePlans(flags), flags.jobs)) {
    totals.add(outcome);
    if (flags.trace) {
      for (const line of formatTimeline(outcome, Number.POSITIVE_INFINITY)) print(line);
      print(`digest ${outcome.digest}`);
    }
    if (outcome.violation !== null) {
      await reportFailure(outcome, !flags['no-shrink'], print);
      return 1;
    }
    if (totals.seeds % 50 === 0) print(`${totals.seeds} seeds, nothing violated`);
  }
  const { user, system } = process.cpuUsage(began);
  for (const line of totals.lines((user + system) / 1000)) print(line);
  if (!flags.paged && totals.seeds >= FULL_COVERAGE_SEEDS && totals.missing.length > 0) {
    print(`never happened: ${totals.missing.join(', ')}`);
    return 1;
  }
  print('nothing violated');
  return 0;
}

function* generatePlans({ seed, plan, seeds, paged }: Flags): Generator<Plan> {
  if (plan !== undefined) yield JSON.parse(readFileSync(plan, 'utf8')) as Plan;
  else
    for (const next of seed === undefined ? seeds : [seed]) {
      const name = paged && !isPagedSeed(next) ? pagedSeed(next) : next;
      yield isPagedSeed(name) ? drawPaged(String(name)) : draw(name);
    }
}

async function reportFailure(outcome: Outcome, shrinks: boolean, print: Print): Promise<void> {
  const commit = readGitCommit();
  for (const line of failureLines(outcome, commit)) print(line);
  if (!shrinks) return;
  print('\nshrinking the plan to fewer faults ...');
  const { outcome: smaller, shrunk } = await shrinkPlan(outcome);
  const min = shrunk.minimal ? 'it passes without any one of them' : 'fewer may be enough';
  print(`${shrunk.items.length} of ${outcome.plan.faults.length} faults after ${shrunk.runs} runs; ${min}`);
  for (const line of failureLines(smaller, commit)) print(line);
  print(`\nthe plan, for --plan FILE:\n${JSON.stringify(smaller.plan)}`);
}

function readGitCommit(): string {
  try {
    const git = (...args: readonly string[]): string =>
      execFileSync('git', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }).trim();
    return `${git('rev-parse', '--short', 'HEAD')}${git('status', '--porcelain') === '' ? '' : ', changed since'}`;
  } catch {
    return 'unknown';
  }
}
