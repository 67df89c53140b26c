import { fstatSync } from 'node:fs';
import { type LogOutput, standardOutput } from '../process/index.ts';
import type { Output } from '../program/index.ts';
import { lastLineHere } from '../progress/index.ts';

/** Standard output and standard error of a process that runs on whatever becomes of what it says. */
export function lastingOutput(): Output {
  const error = lasting(2);
  // Into one file everything goes in its order.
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
    output.write(`smalti: ${count} lines were lost here (${because})\n`);
  });
  return output;
}

function isSameFile(): boolean {
  // On Windows, fstat can fail for an inherited handle, and consoles and pipes have no reliable file id.
  if (process.platform === 'win32') return false;
  const [out, error] = [fstatSync(1), fstatSync(2)];
  return out.dev === error.dev && out.ino === error.ino;
}
