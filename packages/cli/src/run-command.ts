import { SmaltiError } from '@smalti/core';
import type { NodeParts } from '@smalti/node';
import { replacedParts } from '@smalti/node/internal';
import { runBackup, runRestore, runVerify } from './backup/index.ts';
import { runBench } from './bench/index.ts';
import { runClient } from './client/index.ts';
import { runDoctor } from './doctor/index.ts';
import { runNodeProcess } from './process/index.ts';
import { ExitCode, type Output, runProgram } from './program/index.ts';
import { lastLineHere } from './progress/index.ts';
import { runRecover, terminal } from './recovery/index.ts';
import { lastingOutput, runStart } from './start/index.ts';

/** How long what was written may take to leave this process, in milliseconds. */
const FLUSH_MS = 500;
/**
 * Of nodes that `start` runs, several on one machine. With a larger young generation V8 marks the whole heap more often
 * than it has to, and with more threads for it the nodes take the cores from each other.
 */
const NODE_OPTIONS = ['--max-semi-space-size=16', '--v8-pool-size=1'];

/**
 * The command `smalti`, with the arguments of this process, which is its own: it ends soon after. `start` runs nodes by the script
 * that this process was started with.
 */
export async function runCommand(parts: NodeParts): Promise<void> {
  const output = standardStreams();
  const [, script = '', ...args] = process.argv;
  const program = [process.execPath, ...NODE_OPTIONS, ...process.execArgv, script];
  const code = await runProgram(
    args,
    {
      node: (settings, keys) => runNodeProcess(settings, keys, parts),
      start: (settings) => runStart(settings, program, lastingOutput()),
      client: (settings) => runClient(settings, output),
      bench: (settings) => runBench(settings, output, interrupted()),
      doctor: (settings) => withDefaultParts('doctor', parts, () => runDoctor(settings, output)),
      backup: (settings) => runBackup(settings, output),
      verify: (settings) => runVerify(settings, output),
      restore: (settings, keys) =>
        withDefaultParts('restore', parts, () => runRestore(settings, keys, output)),
      recover: (settings, keys) =>
        withDefaultParts('recover', parts, () => runRecover(settings, keys, output, terminal())),
    },
    output,
  );
  // It may be set already, because the result did not get out.
  process.exitCode = code === ExitCode.done ? (process.exitCode ?? code) : code;
  // Everything was closed; nothing that was overlooked may keep the process.
  if (process.connected === true) process.disconnect();
  setTimeout(() => process.exit(), FLUSH_MS).unref();
}

/** Runs a command that opens a data directory with the default parts. A node with other parts would not find what it writes. */
async function withDefaultParts(
  command: string,
  parts: NodeParts,
  run: () => Promise<number>,
): Promise<number> {
  const replaced = replacedParts(parts);
  if (replaced.length === 0) return await run();
  throw new SmaltiError(
    'BAD_OPTION',
    `${command} supports only the default parts, and this program replaces ${replaced.join(', ')}; ` +
      'run it with the standard smalti command, on a directory that uses the default parts',
  );
}

/** Aborted when the process is told to end. Told so again, it does at once. */
function interrupted(): AbortSignal {
  const end = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => end.abort());
  return end.signal;
}

function standardStreams(): Output {
  const { stdout, stderr } = process;
  const lastLine = lastLineHere((text) => stderr.write(text));
  const write = (stream: NodeJS.WriteStream, text: string): void => {
    if (lastLine === undefined) stream.write(text);
    else lastLine.above(() => stream.write(text));
  };
  const output: Output = {
    out: (text) => write(stdout, text),
    error: (text) => write(stderr, text),
    lastLine,
  };
  process.stderr.on('error', () => {});
  process.stdout.on('error', ({ code }: NodeJS.ErrnoException) => {
    // Whoever reads this may go away, as `head` does, and has what it wanted.
    if (code === 'EPIPE' || process.exitCode === ExitCode.failed) return;
    process.exitCode = ExitCode.failed;
    output.error(`smalti: STORAGE_ACCESS the result cannot be written to standard output (${code})\n`);
  });
  return output;
}
