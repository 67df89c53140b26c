import { fstatSync } from 'node:fs';
import type { Output } from '../program/program.ts';
import { type LogOutput, standardOutput } from './log-output.ts';
import { lastLineHere } from './status-line.ts';

/** Returns standard output and standard error for a process that must keep running even if its output cannot be written. */
export function lastingOutput(): Output {
  const error = lasting(2);
  // If both streams go to one file, they share a buffer so that the lines stay in order.
  const out = isSameFile() ? error : lasting(1);
  const lastLine = lastLineHere((text) => error.write(text));
  if (lastLine === undefined) return { out: (text) => out.write(text), error: (text) => error.write(text) };
  return {
    out: (text) => lastLine.above(() => out.write(text)),
    error: (text) => lastLine.above(() => error.write(text)),
    lastLine,
  };
}

function lasting(descriptor: 1 | 2): LogOutput {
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
