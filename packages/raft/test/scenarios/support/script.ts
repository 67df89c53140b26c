/**
 * A script is a list of commands, each followed by its indented golden trace. Empty lines and lines that
 * begin with `#` are ignored. See the README beside the scripts.
 */
export interface Command {
  /** The line number, counted from 1. */
  readonly line: number;
  readonly name: string;
  readonly args: readonly string[];
  /** The `key=value` arguments. */
  readonly options: ReadonlyMap<string, string>;
}

const TOKEN = /(?:([\w.-]+)=)?(?:"([^"]*)"|(\S+))/g;

function parseCommand(text: string, line: number): Command {
  const words: string[] = [];
  const options = new Map<string, string>();
  for (const [, key, quoted, bare = ''] of text.matchAll(TOKEN)) {
    const value = quoted ?? bare;
    if (key === undefined) words.push(value);
    else options.set(key, value);
  }
  const [name = '', ...args] = words;
  return { line, name, args, options };
}

/**
 * Runs every command and returns the script with the actual traces, which equals the input if the golden
 * traces are right. Throws if the script has no description or no output, or if a command throws.
 */
export function replay(script: string, run: (command: Command) => readonly string[]): string {
  const lines = script.split(/\r?\n/);
  if (lines[0]?.startsWith('# ') !== true) throw new Error('line 1: a script begins by saying what it shows');
  let traced = 0;
  const replayed = lines.flatMap((text, i) => {
    if (text === '' || text.startsWith('#')) return [text];
    if (/^\s/.test(text)) return [];
    const trace = runAndTrace(text, i + 1, run);
    traced += trace.length;
    return [text, ...trace];
  });
  if (traced === 0) throw new Error('a script has commands, and shows what comes of some');
  return replayed.join('\n');
}

function runAndTrace(text: string, line: number, run: (command: Command) => readonly string[]): string[] {
  try {
    return run(parseCommand(text, line)).map((each) => `  ${each}`);
  } catch (error) {
    const why = error instanceof Error ? error.message : `${error}`;
    throw new Error(`line ${line}: ${text}: ${why}`, { cause: error });
  }
}
