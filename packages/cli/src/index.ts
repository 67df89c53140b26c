export { type CommandWords, commandWords } from './program/command-words.ts';
export { runCommand } from './run-command.ts';
