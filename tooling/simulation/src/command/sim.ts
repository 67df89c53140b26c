import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import type { Coverage } from '../reach/coverage.ts';
import { failureLines, timelineOf } from '../run/failure.ts';
import { draw, type Plan } from '../run/plan.ts';
import type { Outcome } from '../run/run-plan.ts';
import { shrinkPlan } from '../run/shrink-plan.ts';
import { Totals } from '../run/totals.ts';
import { parseFlags, type SimFlags, USAGE } from './flags.ts';
import { outcomesOf } from './outcomes.ts';

/** After this many seeds, every counted event should have occurred at least once. */
const ENOUGH_SEEDS = 300;

type Print = (line: string) => void;

/**
 * Runs the `sim` command.
 *
 * @param coverage must have started before this module was loaded; null if coverage is not needed.
 * @returns the exit code.
 */
export async function sim(
  args: readonly string[],
  print: Print,
  coverage: Coverage | null = null,
): Promise<number> {
  let flags: SimFlags;
  try {
    flags = parseFlags(args);
  } catch (error) {
    print(`${(error as Error).message}\n\n${USAGE}`);
    return 2;
  }
  if (flags.help) {
    print(USAGE);
    return 0;
  }
  return await new Command(flags, print, coverage).run();
}

class Command {
  readonly #flags: SimFlags;
  readonly #print: Print;
  readonly #coverage: Coverage | null;
  readonly #totals = new Totals();

  constructor(flags: SimFlags, print: Print, coverage: Coverage | null) {
    this.#flags = flags;
    this.#print = print;
    this.#coverage = coverage;
  }

  async run(): Promise<number> {
    const began = process.cpuUsage();
    const isMarked = this.#coverage !== null;
    for await (const { outcome, marks } of outcomesOf(this.#plans(), this.#flags.jobs, isMarked)) {
      this.#totals.add(outcome);
      this.#coverage?.ran(outcome.plan.settings.seed, marks);
      if (this.#flags.trace) {
        for (const line of timelineOf(outcome, Number.POSITIVE_INFINITY)) this.#print(line);
        this.#print(`digest ${outcome.digest}`);
      }
      if (outcome.violation !== null) {
        await this.#explain(outcome);
        return 1;
      }
      if (this.#totals.seeds % 50 === 0) this.#print(`${this.#totals.seeds} seeds, nothing violated`);
    }
    const { user, system } = process.cpuUsage(began);
    for (const line of this.#totals.lines((user + system) / 1000)) this.#print(line);
    if (this.#coverage !== null && this.#hasLess(this.#coverage)) return 1;
    const { missing } = this.#totals;
    if (this.#totals.seeds >= ENOUGH_SEEDS && missing.length > 0) {
      this.#print(`never happened: ${missing.join(', ')}`);
      return 1;
    }
    this.#print('nothing violated');
    return 0;
  }

  /** Prints the coverage. @returns whether it fell below the baseline. */
  #hasLess(coverage: Coverage): boolean {
    const { first, lists, keep, entered } = this.#flags;
    if (entered !== null) coverage.write(entered);
    return coverage.tell(this.#print, { first, lists, keeps: keep });
  }

  *#plans(): Generator<Plan> {
    const { seed, plan, hours, first, seeds } = this.#flags;
    if (plan !== null) yield JSON.parse(readFileSync(plan, 'utf8')) as Plan;
    else if (seed !== null) yield draw(seed);
    else {
      const end = hours === null ? Number.POSITIVE_INFINITY : performance.now() + hours * 3_600_000;
      const last = hours === null ? first + seeds - 1 : Number.POSITIVE_INFINITY;
      for (let next = first; next <= last && performance.now() < end; next++) yield draw(next);
    }
  }

  async #explain(outcome: Outcome): Promise<void> {
    const commit = commitOf();
    for (const line of failureLines(outcome, commit)) this.#print(line);
    if (!this.#flags.shrink) return;
    this.#print('\nshrinking the plan to fewer faults ...');
    const { outcome: smaller, shrunk } = await shrinkPlan(outcome);
    const least = shrunk.minimal ? 'it passes without any one of them' : 'fewer may be enough';
    this.#print(
      `${shrunk.items.length} of ${outcome.plan.faults.length} faults after ${shrunk.runs} runs; ${least}`,
    );
    for (const line of failureLines(smaller, commit)) this.#print(line);
    this.#print(`\nthe plan, for --plan FILE:\n${JSON.stringify(smaller.plan)}`);
  }
}

function commitOf(): string {
  try {
    const git = (...args: readonly string[]): string =>
      execFileSync('git', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }).trim();
    return `${git('rev-parse', '--short', 'HEAD')}${git('status', '--porcelain') === '' ? '' : ', changed since'}`;
  } catch {
    return 'unknown';
  }
}
