import { LOG_LEVELS } from '@smalti/node/internal';
import type { Argument, Command, Option } from 'commander';

/** The kind of value that follows a flag or a command. */
export type ValueKind =
  | { readonly kind: 'file' | 'directory' | 'unknown' }
  | { readonly kind: 'words'; readonly words: readonly string[] };

export interface FlagShape {
  /** The flag's name, including its dashes. */
  readonly name: string;
  readonly text: string;
  /** Null for a flag that takes no value. */
  readonly value: ValueKind | null;
}

export interface CommandShape {
  readonly name: string;
  readonly text: string;
  readonly flags: readonly FlagShape[];
  /** The kind of the command's positional arguments; null if the command takes none. */
  readonly words: ValueKind | null;
}

export const SHELLS = ['bash', 'zsh', 'fish'] as const;

/** The allowed values, keyed by the name of the flag or argument. */
export const CHOICES: Readonly<Record<string, readonly string[]>> = {
  'archive-layout': ['auto', '2'],
  'log-level': LOG_LEVELS,
  policy: ['autopilot', 'none'],
  preference: ['normal', 'reluctant', 'observer'],
  sync: ['auto', 'replay', 'snapshot'],
  shell: SHELLS,
};

/** Returns the commands, flags and arguments of a program, as its help lists them. */
export function describeCommand(program: Command): readonly CommandShape[] {
  return program.commands.map((command) => ({
    name: command.name(),
    text: command.description(),
    flags: [...command.options.map(describeFlag), { name: '--help', text: 'show help', value: null }],
    words: describeArgument(command.registeredArguments),
  }));
}

function describeFlag(option: Option): FlagShape {
  const takes = /<(.+)>/.exec(option.flags)?.[1];
  const value = takes === undefined ? null : valueKindFor(option.name(), takes);
  return { name: `--${option.name()}`, text: option.description, value };
}

function describeArgument([argument]: readonly Argument[]): ValueKind | null {
  return argument === undefined ? null : valueKindFor(argument.name(), argument.name());
}

/** @param takes the value's placeholder in the help. */
function valueKindFor(name: string, takes: string): ValueKind {
  const words = CHOICES[name];
  if (words !== undefined) return { kind: 'words', words };
  if (['dir', 'directory', 'location'].includes(takes)) return { kind: 'directory' };
  return { kind: takes === 'file' || takes === 'path' ? 'file' : 'unknown' };
}
