export { type CommandDescription, commandDescriptions } from './program/command-descriptions.ts';
export { runCommand } from './run-command.ts';

// Former names, which earlier releases exported.

export {
  /** @deprecated Use `CommandDescription`. */
  type CommandDescription as CommandWords,
  /** @deprecated Use `commandDescriptions`. */
  commandDescriptions as commandWords,
} from './program/command-descriptions.ts';
