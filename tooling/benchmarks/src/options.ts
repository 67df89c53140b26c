import { existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { Command, CommanderError, InvalidArgumentError } from 'commander';
import { programOf } from './systems/smalti.ts';

/** The parsed options of a run. */
export interface BenchOptions {
  /** The rows to run; null for all except the long ones. */
  readonly only: readonly string[] | null;
  readonly rounds: number;
  readonly list: boolean;
  /** Another checkout to compare with, or null. */
  readonly compare: string | null;
  readonly tiny: boolean;
  readonly write: boolean;
}

/** Thrown when the arguments request no run. The process prints `text` and exits with `code`. */
export class NoRun extends Error {
  override readonly name = 'NoRun';
  readonly code: number;

  constructor(code: number, text: string) {
    super(text);
    this.code = code;
  }
}

const MAX_ROUNDS = 99;

/**
 * @param rows the names of all rows
 * @param apart the rows that run only when named
 * @throws NoRun for `--help`, and for invalid arguments, naming the argument and the expected value.
 */
export function readOptions(
  args: readonly string[],
  rows: readonly string[],
  apart: readonly string[] = [],
): BenchOptions {
  let output = '';
  const say = (text: string): void => {
    output += text;
  };
  const command = build(rows, apart)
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
      compare = null,
      rounds,
      list = false,
      tiny = false,
      write = false,
    } = command.opts<Given>();
    if (write && (compare !== null || tiny)) {
      command.error('error: --write is for figures that count: leave out --compare and --tiny');
    }
    return { only, compare, rounds, list, tiny, write };
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    throw new NoRun(error.exitCode === 0 ? 0 : 2, output);
  }
}

type Given = Partial<BenchOptions> & Pick<BenchOptions, 'rounds'>;

function build(rows: readonly string[], apart: readonly string[]): Command {
  const most = apart.length === 0 ? 'all' : `all but ${apart.join(', ')}`;
  return new Command('bench')
    .description(
      'Measures Smalti beside etcd, redis and the least that a program can do, in turns, on this machine. Needs Linux. ' +
        'A peer that is not installed is left out, and it says how to install it.',
    )
    .option('--only <rows>', `what is measured, by default ${most}: ${rows.join(',')}`, (text) =>
      rowsOf(text, rows),
    )
    .option('--rounds <n>', `how often each system has its turn, 1 to ${MAX_ROUNDS}`, roundsOf, 5)
    .option('--compare <dir>', 'another checkout that is built: its Smalti is one more peer', checkoutOf)
    .option('--list', 'say what can be measured, and of whom')
    .option('--tiny', 'so little that it takes seconds: to see that it works, for its figures say nothing')
    .option('--write', 'put what comes of it into docs/benchmarks.md and its chart, row by row')
    .allowExcessArguments(false)
    .addHelpText(
      'after',
      '\nData goes to SMALTI_BENCH_DIR, by default the directory for temporary files, and is removed at the end.\n' +
        'Ends with 1 if a system has failed, and with 2 if a flag is wrong.',
    );
}

function rowsOf(text: string, rows: readonly string[]): readonly string[] {
  const names = text.split(',').map((name) => name.trim());
  const wrong = names.find((name) => !rows.includes(name));
  if (wrong !== undefined) {
    throw new InvalidArgumentError(`there is no '${wrong}'; there are ${rows.join(', ')}`);
  }
  return names;
}

function roundsOf(text: string): number {
  const value = /^\d+$/.test(text) ? Number(text) : 0;
  if (value >= 1 && value <= MAX_ROUNDS) return value;
  throw new InvalidArgumentError(`it must be a whole number from 1 to ${MAX_ROUNDS}, such as 5`);
}

function checkoutOf(text: string): string {
  // The package manager changes the working directory, so resolve against the one where the command was typed.
  const directory = resolve(process.env.INIT_CWD ?? '.', text);
  if (existsSync(programOf(directory))) return directory;
  throw new InvalidArgumentError(
    existsSync(resolve(directory, 'apps/node-cluster'))
      ? `'${basename(directory)}' is not built: run npx pnpm@10 build in it`
      : `'${directory}' is no checkout of Smalti`,
  );
}
