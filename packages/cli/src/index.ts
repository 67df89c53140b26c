export { type CommandDescription, commandDescriptions } from './program/build-program.ts';
export { runCommand } from './run-command.ts';

// Former names, which earlier releases exported.

export {
  /** @deprecated Use `CommandDescription`. */
  type CommandDescription as CommandWords,
  /** @deprecated Use `commandDescriptions`. */
  commandDescriptions as commandWords,
} from './program/build-program.ts';
