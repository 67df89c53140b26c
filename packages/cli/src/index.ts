export { type CommandDescription, commandDescriptions } from './program/command-descriptions.ts';
export { runCommand } from './run-command.ts';
