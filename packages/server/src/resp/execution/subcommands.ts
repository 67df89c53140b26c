import { type Call, fitsArity, unknownSubcommand, word, wrongArity } from '../context/command.ts';
import { array, failure, simple } from '../protocol/reply.ts';

/** A subcommand, such as the `LIST` of `CLIENT LIST`. */
export interface Subcommand {
  /** The number of words, including the command and the subcommand. A negative arity is a minimum. */
  readonly arity: number;
  /** The description for `HELP`, optionally after the arguments and a colon. */
  readonly help: string;
  run(call: Call): string | null;
}

/**
 * Returns the `run` function of a command that has subcommands. `table` lists them by lower-case name, and a
 * `HELP` subcommand is added.
 */
export function subcommands(table: Readonly<Record<string, Subcommand>>): (call: Call) => string | null {
  const byName = new Map(Object.entries(table));
  byName.set('help', { arity: 2, help: 'Print this help.', run: (call) => helpReply(word(call, 0), byName) });
  return (call) => {
    const name = word(call, 1).toLowerCase();
    const found = byName.get(name);
    if (found === undefined) return failure(unknownSubcommand(call));
    if (fitsArity(found.arity, call.words)) return call.isDryRun ? null : found.run(call);
    return failure(wrongArity(`${word(call, 0).toLowerCase()}|${name}`));
  };
}

function helpReply(command: string, table: ReadonlyMap<string, Subcommand>): string {
  const lines = [...table].flatMap(([name, { help }]) => {
    const [, args = '', text = ''] = /^(?:([[<(].*?): )?(.*)$/.exec(help) ?? [];
    return [`${name.toUpperCase()} ${args}`.trimEnd(), `    ${text}`];
  });
  const head = `${command.toUpperCase()} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`;
  return array([head, ...lines].map(simple));
}
