import { execFile } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { Observation } from './observation.ts';

/**
 * A script that prints the help of all commands in one process, because startup takes far longer than
 * printing. It runs the program again by importing it under a different URL.
 */
const SCRIPT = `
const [program, url, ...commands] = process.argv.slice(1);
// Disable process.exit, or the program would exit after printing the first help text.
process.exit = () => {};
// A launcher imports the command from another file, which must run again too.
process.getBuiltinModule('node:module').registerHooks({
  resolve(specifier, context, next) {
    const found = next(specifier, context);
    const isCommand = context.parentURL?.startsWith(url + '?') && found.url.endsWith('/chunk-main.js');
    return isCommand ? { ...found, url: found.url + context.parentURL.slice(url.length) } : found;
  },
});
for (const command of ['', ...commands]) {
  process.argv = [process.execPath, program, ...(command === '' ? [] : [command]), '--help'];
  await import(url + '?' + command);
}`;
const USAGE_PREFIX = 'Usage: smalti ';
/**
 * Matches only single-word defaults. A default of several words counts as help text, which may be reworded
 * between releases.
 */
const DEFAULT_PATTERN = /\(default: (\S*)\)/;
const FLAG_PATTERN = /^ {2}(?:-\w, )?(--.*?) {2,}(.*)$/;

/** Parses `--help` to collect the commands, their arguments, their flags and the flags' defaults. */
export async function observeFlags(program: string): Promise<Observation> {
  const [, all = ''] = await readHelpTexts(program, []);
  const names = [...all.slice(all.indexOf('Commands:')).matchAll(/^ {2}([a-z-]+) /gm)].map(
    ([, name = '']) => name,
  );
  const commands = names.filter((name) => name !== 'help');
  const [, , ...texts] = await readHelpTexts(program, commands);
  return Object.fromEntries(texts.map((text, i) => [commands[i], parseFlags(text)]));
}

/** Returns the text before the first usage line, the program's help, and each command's help. */
async function readHelpTexts(program: string, commands: readonly string[]): Promise<string[]> {
  const args = ['--input-type=module', '-e', SCRIPT, program, pathToFileURL(program).href, ...commands];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  return stdout.split(USAGE_PREFIX);
}

function parseFlags(text: string): Observation {
  const usage = text.slice(0, text.indexOf('\n'));
  // Rejoin wrapped lines, whose continuations are deeply indented.
  const lines = text.replace(/\n {10,}/g, ' ').split('\n');
  const flags = lines.flatMap((line): [string, Observation][] => {
    const [, flag, about = ''] = FLAG_PATTERN.exec(line) ?? [];
    return flag === undefined ? [] : [[flag, DEFAULT_PATTERN.exec(about)?.[1] ?? null]];
  });
  return { usage, ...Object.fromEntries(flags) };
}
