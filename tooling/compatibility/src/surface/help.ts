import { execFile } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { Seen } from './form.ts';

/**
 * Asks one process for the help of all commands: each would take far longer to start than to answer. What is imported under
 * another name runs again.
 */
const ASK = `
const [program, url, ...commands] = process.argv.slice(1);
// The program ends its process soon after each.
process.exit = () => {};
for (const command of ['', ...commands]) {
  process.argv = [process.execPath, program, ...(command === '' ? [] : [command]), '--help'];
  await import(url + '?' + command);
}`;
const USAGE = 'Usage: smalti ';
/** A default that is described in words is help text, which may be reworded. */
const DEFAULT = /\(default: (\S*)\)/;
const FLAG = /^ {2}(?:-\w, )?(--.*?) {2,}(.*)$/;

/** Commands with what each is given, and its flags with their defaults, as `--help` tells them. */
export async function seeFlags(program: string): Promise<Seen> {
  const [, all = ''] = await help(program, []);
  const names = [...all.slice(all.indexOf('Commands:')).matchAll(/^ {2}([a-z]+) /gm)].map(
    ([, name = '']) => name,
  );
  const commands = names.filter((name) => name !== 'help');
  const [, , ...texts] = await help(program, commands);
  return Object.fromEntries(texts.map((text, i) => [commands[i], flagsIn(text)]));
}

/** What is before the first usage, the help of the program, and that of each command. */
async function help(program: string, commands: readonly string[]): Promise<string[]> {
  const args = ['--input-type=module', '-e', ASK, program, pathToFileURL(program).href, ...commands];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  return stdout.split(USAGE);
}

function flagsIn(text: string): Seen {
  const usage = text.slice(0, text.indexOf('\n'));
  // Long lines are broken, and go on far to the right.
  const lines = text.replace(/\n {10,}/g, ' ').split('\n');
  const flags = lines.flatMap((line): [string, Seen][] => {
    const [, flag, about = ''] = FLAG.exec(line) ?? [];
    return flag === undefined ? [] : [[flag, DEFAULT.exec(about)?.[1] ?? null]];
  });
  return { usage, ...Object.fromEntries(flags) };
}
