import { existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { Command, CommanderError, InvalidArgumentError, Option } from 'commander';
import type { Row } from './rows/row.ts';
import { STEPS } from './scale/steps.ts';
import { programOf } from './systems/smalti.ts';

/** The parsed options of a run. */
export interface BenchOptions {
  /** The benchmarks (rows) to run; null for the default ones. */
  readonly only: readonly string[] | null;
  /** The steps of the scale rows to run; null for all. */
  readonly steps: readonly string[] | null;
  /** The names of the systems to measure; null for all. */
  readonly systems: readonly string[] | null;
  readonly rounds: number;
  readonly list: boolean;
  /** If true, the cost meter runs instead of the rows. */
  readonly costs: boolean;
  /** If not null, the matching operations of the breadth benchmark run instead of the rows. */
  readonly breadth: RegExp | null;
  /** Another checkout to compare with, or null. */
  readonly compare: string | null;
  readonly tiny: boolean;
  readonly write: boolean;
}

/**
 * Thrown when the arguments are invalid or ask for help, so that nothing should run. The process prints
 * `text` and exits with `code`.
 */
export class UsageExit extends Error {
  override readonly name = 'UsageExit';
  readonly code: number;

  constructor(code: number, text: string) {
    super(text);
    this.code = code;
  }
}

const MAX_ROUNDS = 99;
const STEP_NAMES = STEPS.map(({ name }) => name);

/**
 * @param rows the names of all benchmarks
 * @param defaults the benchmarks that run without `--only`
 * @throws UsageExit for `--help`, and for invalid arguments, naming the argument and the expected value.
 */
export function readOptions(
  args: readonly string[],
  rows: readonly string[],
  defaults: readonly string[] = rows,
): BenchOptions {
  let output = '';
  const say = (text: string): void => {
    output += text;
  };
  const command = buildCommand(rows, defaults)
    .exitOverride()
    .configureOutput({
      writeOut: say,
      writeErr: say,
      outputError: (text, write) => write(`bench: ${text.replace(/^error: /, '').trim()}; see --help\n`),
    });
  try {
    command.parse(
      args.filter((arg, i) => arg !== '--' || i > 0),
      { from: 'user' },
    );
    const {
      only = null,
      steps = null,
      systems = null,
      compare = null,
      rounds,
      list = false,
      costs = false,
      breadth = null,
      tiny = false,
      write = false,
    } = command.opts<ParsedFlags>();
    if (write && (steps !== null || systems !== null || compare !== null || tiny)) {
      command.error('error: --write cannot be combined with --steps, --systems, --compare or --tiny');
    }
    if (costs && (write || list || only !== null || systems !== null)) {
      command.error('error: --costs cannot be combined with --only, --systems, --list or --write');
    }
    if (breadth !== null && (costs || write || only !== null || systems !== null)) {
      command.error('error: --breadth cannot be combined with --only, --systems, --costs or --write');
    }
    if (steps !== null && !only?.some((name) => name.startsWith('scale'))) {
      command.error('error: --steps needs a scale row, such as --only scale');
    }
    return { only, steps, systems, compare, rounds, list, costs, breadth, tiny, write };
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    throw new UsageExit(error.exitCode === 0 ? 0 : 2, output);
  }
}

type ParsedFlags = Partial<BenchOptions> & Pick<BenchOptions, 'rounds'>;

function buildCommand(rows: readonly string[], defaults: readonly string[]): Command {
  return new Command('bench')
    .description(
      'Benchmarks Smalti against etcd, Redis and minimal baseline programs, in turns, on this machine. Needs Linux. ' +
        'A system that is not installed is skipped, with a hint on how to install it.',
    )
    .option('--only <rows>', `the rows to measure (see --list), by default ${defaults.join(',')}`, (text) =>
      parseNames(text, rows),
    )
    .option('--steps <steps>', `the steps of the scale rows, by default ${STEP_NAMES.join(', ')}`, (text) =>
      parseNames(text, STEP_NAMES),
    )
    .option(
      '--systems <names...>',
      'the systems to measure (see --list), each as one argument; by default all',
    )
    .option('--rounds <n>', `the number of runs of each system, 1 to ${MAX_ROUNDS}`, parseRounds, 5)
    .option(
      '--compare <dir>',
      'another built checkout, whose Smalti is measured as one more system',
      parseCheckout,
    )
    .option('--costs', 'instead of the rows, report the calls, bytes and CPU time of single commands')
    .addOption(
      new Option(
        '--breadth [pattern]',
        'instead of the rows, time the operations whose "section: name" matches, and rank them',
      )
        .preset('.')
        .argParser(parsePattern),
    )
    .option('--list', 'list all rows and their systems')
    .option('--tiny', 'a smoke test that takes seconds; its figures are meaningless')
    .option(
      '--write',
      'after each row, replace its figures in results.md, the benchmark page, its chart and the README',
    )
    .allowExcessArguments(false)
    .addHelpText(
      'after',
      '\nData goes to SMALTI_BENCH_DIR, by default the directory for temporary files, and is removed at the end.\n' +
        'Exits with 1 if a system has failed, and with 2 if a flag is invalid.',
    );
}

function parseNames(text: string, known: readonly string[]): readonly string[] {
  const names = text.split(',').map((name) => name.trim());
  const wrong = names.find((name) => !known.includes(name));
  if (wrong !== undefined) {
    throw new InvalidArgumentError(`'${wrong}' not found; use ${known.join(', ')}`);
  }
  return names;
}

/**
 * Returns the rows with only the named systems.
 * @throws UsageExit if no row has a system of one of these names.
 */
export function selectSystems(rows: readonly Row[], systems: readonly string[]): Row[] {
  const known = new Set(rows.flatMap(({ contenders }) => contenders.map(({ name }) => name)));
  const wrong = systems.find((name) => !known.has(name));
  if (wrong !== undefined)
    throw new UsageExit(2, `bench: system '${wrong}' not found; use '${[...known].join("', '")}'\n`);
  return rows
    .map((row) => ({ ...row, contenders: row.contenders.filter(({ name }) => systems.includes(name)) }))
    .filter(({ contenders }) => contenders.length > 0);
}

function parsePattern(text: string): RegExp {
  try {
    return new RegExp(text);
  } catch {
    throw new InvalidArgumentError("it must be a regular expression, such as '^service: scan'");
  }
}

function parseRounds(text: string): number {
  const value = /^\d+$/.test(text) ? Number(text) : 0;
  if (value >= 1 && value <= MAX_ROUNDS) return value;
  throw new InvalidArgumentError(`it must be a whole number from 1 to ${MAX_ROUNDS}, such as 5`);
}

function parseCheckout(text: string): string {
  // The package manager changes the working directory, so resolve against the directory where the command was
  // typed.
  const directory = resolve(process.env.INIT_CWD ?? '.', text);
  if (existsSync(programOf(directory))) return directory;
  throw new InvalidArgumentError(
    existsSync(resolve(directory, 'apps/node-cluster'))
      ? `'${basename(directory)}' is not built: run npx pnpm@12 build in it`
      : `'${directory}' is not a checkout of Smalti`,
  );
}
