// Apart from the program, whose declarations need the types of Node.js.
import { build } from './build-program.ts';

/** A command of `smalti`, as its help describes it. */
export interface CommandDescription {
  readonly name: string;
  /** The usage after `smalti`, such as `add [options] <node> [address]`. */
  readonly usage: string;
  readonly summary: string;
  readonly flags: readonly { readonly flag: string; readonly text: string }[];
}

/** Returns the descriptions of all commands, taken from the real program. */
export function commandDescriptions(): readonly CommandDescription[] {
  const none = async (): Promise<void> => {};
  const program = build(
    [],
    { out: () => {}, error: () => {} },
    { node: none, start: none, admin: none, bench: none, copy: none, doctor: none, backup: none },
  );
  return program.commands.map((command) => ({
    name: command.name(),
    usage: `${command.name()} ${command.usage()}`,
    summary: command.description(),
    flags: command.options.map(({ flags: flag, description: text }) => ({ flag, text })),
  }));
}
