export { type CommandWords, commandWords } from './program/build-program.ts';
export { runCommand } from './run-command.ts';
