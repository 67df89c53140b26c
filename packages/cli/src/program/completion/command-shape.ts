import { LOG_LEVELS } from '@smalti/node/internal';
import type { Argument, Command, Option } from 'commander';

/** What stands behind a flag or a command. */
export type Value =
  | { readonly kind: 'file' | 'directory' | 'unknown' }
  | { readonly kind: 'words'; readonly words: readonly string[] };

export interface FlagShape {
  /** With its dashes. */
  readonly name: string;
  readonly text: string;
  /** Null for one that is there or not. */
  readonly value: Value | null;
}

export interface CommandShape {
  readonly name: string;
  readonly text: string;
  readonly flags: readonly FlagShape[];
  /** What its words are; null if it takes none. */
  readonly words: Value | null;
}

export const SHELLS = ['bash', 'zsh', 'fish'] as const;

/** What can be said in few words, by the names of flags and arguments. */
export const CHOICES: Readonly<Record<string, readonly string[]>> = {
  'log-level': LOG_LEVELS,
  policy: ['autopilot', 'none'],
  preference: ['normal', 'reluctant', 'observer'],
  sync: ['auto', 'replay', 'snapshot'],
  shell: SHELLS,
};

/** All that a program takes, as its help tells it. */
export function shapeOf(program: Command): readonly CommandShape[] {
  return program.commands.map((command) => ({
    name: command.name(),
    text: command.description(),
    flags: [...command.options.map(flagOf), { name: '--help', text: 'tell what there is', value: null }],
    words: wordsOf(command.registeredArguments),
  }));
}

function flagOf(option: Option): FlagShape {
  const takes = /<(.+)>/.exec(option.flags)?.[1];
  const value = takes === undefined ? null : valueBehind(option.name(), takes);
  return { name: `--${option.name()}`, text: option.description, value };
}

function wordsOf([argument]: readonly Argument[]): Value | null {
  return argument === undefined ? null : valueBehind(argument.name(), argument.name());
}

/** @param takes what the help calls it. */
function valueBehind(name: string, takes: string): Value {
  const words = CHOICES[name];
  if (words !== undefined) return { kind: 'words', words };
  if (takes === 'dir' || takes === 'directory') return { kind: 'directory' };
  return { kind: takes === 'file' || takes === 'path' ? 'file' : 'unknown' };
}
