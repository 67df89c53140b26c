import { fstatSync } from 'node:fs';
import { type LogOutput, standardOutput } from './log-output.ts';
import { ExitCode, type Output } from './output.ts';
import type { ResultStream } from './result-stream.ts';
import { openStatusLine } from './status-line.ts';

type Stream = Pick<LogOutput, 'write'>;

/** Returns standard output and standard error for a command that fails if its result cannot be written. */
export function standardStreams(stdout: ResultStream): Output {
  const onWritten = (error?: NodeJS.ErrnoException | null): void => {
    // A reader such as `head` may exit early once it has what it needs. That is not an error.
    if (error == null || error.code === 'EPIPE' || process.exitCode === ExitCode.failed) return;
    process.exitCode = ExitCode.failed;
    output.error(`smalti: STORAGE_ACCESS the result cannot be written to standard output (${error.code})\n`);
  };
  const output = createOutput({ write: (text) => stdout.write(text, onWritten) }, process.stderr);
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  return { ...output, reserve: (guardsDescriptor) => stdout.reserve(guardsDescriptor) };
}

/**
 * Returns standard output and standard error for a process that must keep running even if its output cannot
 * be written.
 */
export function bufferedStreams(): Output {
  const error = createBufferedOutput(2);
  // If both streams go to one file, they share a buffer so that the lines stay in order.
  return createOutput(isSameFile() ? error : createBufferedOutput(1), error);
}

function createOutput(out: Stream, error: Stream): Output {
  const statusLine = openStatusLine((text) => error.write(text));
  const write = (stream: Stream, text: string): void => {
    if (statusLine === undefined) stream.write(text);
    else statusLine.printAbove(() => stream.write(text));
  };
  return { out: (text) => write(out, text), error: (text) => write(error, text), statusLine };
}

function createBufferedOutput(descriptor: 1 | 2): LogOutput {
  const output: LogOutput = standardOutput(descriptor, (count, because) => {
    output.write(`smalti: ${count} lines of output were dropped (${because})\n`);
  });
  return output;
}

function isSameFile(): boolean {
  // On Windows, fstat can fail for an inherited handle, and consoles and pipes have no reliable file id.
  if (process.platform === 'win32') return false;
  const [out, error] = [fstatSync(1), fstatSync(2)];
  return out.dev === error.dev && out.ino === error.ino;
}
