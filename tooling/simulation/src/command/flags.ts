import { type ParseArgsOptionsConfig, parseArgs } from 'node:util';

export type Print = (line: string) => void;

/** A command takes its arguments, and resolves to its exit code. */
export type Command = (args: readonly string[], print: Print) => Promise<number>;

export const STRING_FLAG = { type: 'string' } as const;
export const BOOLEAN_FLAG = { type: 'boolean' } as const;

/** The flags that select seeds, in the simulations of both the core and the whole product. */
export const SEED_FLAGS = { seeds: STRING_FLAG, first: STRING_FLAG, hours: STRING_FLAG, seed: STRING_FLAG };

/** Builds a command that prints its usage for `--help`, and exits with 2 if `parse` throws. */
export function defineCommand<Flags>(
  usage: string,
  parse: (args: readonly string[]) => Flags,
  run: (flags: Flags, print: Print) => Promise<number>,
): Command {
  return async (args, print) => {
    if (args.includes('--help') || args.includes('-h')) {
      print(usage);
      return 0;
    }
    let flags: Flags;
    try {
      flags = parse(args);
    } catch (error) {
      print(`${(error as Error).message}\n\n${usage}`);
      return 2;
    }
    return await run(flags, print);
  };
}

/**
 * Parses flags, ignoring the `--` that a package manager may pass on.
 * @throws TypeError for an unknown flag.
 */
export function parseValues<Options extends ParseArgsOptionsConfig>(
  args: readonly string[],
  options: Options,
) {
  return parseArgs({ args: args.filter((arg) => arg !== '--'), options }).values;
}

/** @throws RangeError unless the flag's text is a whole number of at least `min`. */
export function parseInteger(flag: string, text: string | number, min = 1): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < min)
    throw new RangeError(`${flag} must be a whole number of at least ${min}, not "${text}"`);
  return value;
}

/**
 * Returns the seeds that `--first`, `--seeds` and `--hours` select. The hours count from this call.
 *
 * @throws RangeError that names the invalid flag and the expected value.
 */
export function selectSeeds(
  { seeds, first = '1', hours, seed }: { readonly [Flag in keyof typeof SEED_FLAGS]?: string },
  defaultSeeds: number,
): Iterable<number> {
  if ([seed, seeds, hours].filter((each) => each !== undefined).length > 1)
    throw new RangeError('--seed, --hours and --seeds exclude each other');
  if (hours !== undefined && !(Number(hours) > 0))
    throw new RangeError(`--hours must be a number above 0, not "${hours}"`);
  const start = parseInteger('--first', first);
  const count =
    hours === undefined ? parseInteger('--seeds', seeds ?? defaultSeeds) : Number.POSITIVE_INFINITY;
  const endAt = performance.now() + Number(hours ?? Number.POSITIVE_INFINITY) * 3_600_000;
  return (function* () {
    for (let next = start; next < start + count && performance.now() < endAt; next++) yield next;
  })();
}
