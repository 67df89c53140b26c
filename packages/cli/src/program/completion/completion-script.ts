import { checked, oneOf } from '@smalti/node/internal';
import type { Command } from 'commander';
import { bashScript } from './bash.ts';
import { describeCommand, SHELLS } from './command-shape.ts';
import { fishScript } from './fish.ts';
import { zshScript } from './zsh.ts';

const SCRIPT_GENERATORS = { bash: bashScript, zsh: zshScript, fish: fishScript } as const;

/**
 * Returns the completion script for a shell.
 * @throws UsageError if the shell is not supported.
 */
export function completionScript(program: Command, shell: string): string {
  return SCRIPT_GENERATORS[checked('SHELL', shell, oneOf(SHELLS))](describeCommand(program));
}
