import { Command, CommanderError, InvalidArgumentError } from 'commander';
import { isNemesisName, NEMESES, type NemesisName } from '../plan/nemesis-name.ts';

/** The parsed options of a run. */
export interface ChaosOptions {
  readonly minutes: number;
  readonly seed: string;
  readonly nodes: number;
  readonly nemeses: readonly NemesisName[];
  /** The path of the history's JSON file; null for a file in the temporary directory. */
  readonly history: string | null;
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

const MAX_MINUTES = 24 * 60;

/**
 * @param fresh generates the seed if none is given
 * @throws UsageExit for `--help`, and for invalid arguments, naming the argument and the expected value.
 */
export function readOptions(args: readonly string[], fresh: () => string): ChaosOptions {
  let output = '';
  const print = (text: string): void => {
    output += text;
  };
  const command = buildCommand()
    .exitOverride()
    .configureOutput({
      writeOut: print,
      writeErr: print,
      outputError: (text, write) => write(`chaos: ${text.replace(/^error: /, '').trim()}; see --help\n`),
    });
  try {
    command.parse(
      args.filter((arg, i) => arg !== '--' || i > 0),
      { from: 'user' },
    );
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    throw new UsageExit(error.exitCode === 0 ? 0 : 2, output);
  }
  const { minutes, seed, nodes, nemesis, history } = command.opts<ParsedFlags>();
  const chosen = seed ?? fresh();
  return {
    minutes,
    seed: chosen,
    nodes: nodes ?? nodeCountForSeed(chosen),
    nemeses: nemesis ?? NEMESES,
    history: history ?? null,
  };
}

interface ParsedFlags {
  readonly minutes: number;
  readonly seed?: string;
  readonly nodes?: number;
  readonly nemesis?: readonly NemesisName[];
  readonly history?: string;
}

/** Derives the cluster size from the seed: three, four or five nodes. */
function nodeCountForSeed(seed: string): number {
  const sum = [...seed].reduce((all, letter) => (all * 31 + letter.charCodeAt(0)) >>> 0, 7);
  return 3 + (sum % 3);
}

function buildCommand(): Command {
  return new Command('chaos')
    .description(
      'Runs a cluster of real processes under client load, injects faults, and checks that every result was ' +
        'correct. Needs Linux and root; the other requirements of each nemesis are checked before anything starts.',
    )
    .option('--minutes <n>', 'how long faults are injected, 0.1 to 1440', parseMinutes, 5)
    .option(
      '--seed <text>',
      'determines the faults, their targets and the requests; random by default',
      parseSeed,
    )
    .option('--nodes <n>', 'the number of nodes, 3 to 5; chosen by the seed by default', parseNodeCount)
    .option('--nemesis <list>', `the faults to inject, all by default: ${NEMESES.join(',')}`, parseNemeses)
    .option('--history <file>', 'the file for the history of all operations, as JSON', parsePath)
    .allowExcessArguments(false)
    .addHelpText(
      'after',
      '\nExits with 0 if all checks passed, 1 if one failed (the data and the logs are then kept, and their location is ' +
        'printed),\n2 if a flag is invalid or the machine lacks a capability.',
    );
}

function parseMinutes(text: string): number {
  const value = /^\d+(\.\d+)?$/.test(text) ? Number(text) : Number.NaN;
  if (value >= 0.1 && value <= MAX_MINUTES) return value;
  throw new InvalidArgumentError(`it must be a number from 0.1 to ${MAX_MINUTES}, such as 5`);
}

function parseSeed(text: string): string {
  if (/^[\w.-]{1,64}$/.test(text)) return text;
  throw new InvalidArgumentError(
    'it must be 1 to 64 letters, digits, dots, dashes or underscores, such as 7',
  );
}

function parseNodeCount(text: string): number {
  if (/^[345]$/.test(text)) return Number(text);
  throw new InvalidArgumentError('it must be 3, 4 or 5');
}

function parsePath(text: string): string {
  if (text !== '') return text;
  throw new InvalidArgumentError('it must name a file');
}

function parseNemeses(text: string): readonly NemesisName[] {
  const names = text.split(',').map((name) => name.trim());
  const wrong = names.find((name) => !isNemesisName(name));
  if (wrong !== undefined) {
    throw new InvalidArgumentError(`'${wrong}' not found; use ${NEMESES.join(', ')}`);
  }
  return [...new Set(names.filter(isNemesisName))];
}
