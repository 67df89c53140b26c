import { SmaltiError } from '@smalti/core';
import { printable } from './format.ts';
import type { StatusLine } from './status-line.ts';

/** The exit codes of the process. */
export const ExitCode = Object.freeze({
  /** The command succeeded, or the process stopped on request. */
  done: 0,
  /** The command failed. */
  failed: 1,
  /** A flag is invalid. */
  usage: 2,
});

/** The program's output streams. */
export interface Output {
  /** Writes whole lines to standard output. */
  out(text: string): void;
  /** Writes whole lines to standard error. */
  error(text: string): void;
  /** The status line of an interactive terminal; undefined if there is none. */
  readonly statusLine?: StatusLine | undefined;
  /** Keeps other code in this process from writing to standard output: see `ResultStream.reserve`. */
  reserve?(guardsDescriptor: boolean): Promise<void>;
}

/**
 * Returns the exit code for a fatal error. Supervisors do not restart a process that exits with
 * `ExitCode.usage`, so a temporary condition never gets that code.
 */
export function exitCodeOf(error: unknown): number {
  const isUsage = error instanceof SmaltiError && error.code === 'BAD_OPTION' && !error.retryable;
  return isUsage ? ExitCode.usage : ExitCode.failed;
}

/** Formats an error as one line: `smalti: CODE …`. */
export function errorLine(error: unknown): string {
  const message = (error instanceof Error ? error.message : String(error)).replace(/\s*\n\s*/g, ' ');
  return `smalti: ${error instanceof SmaltiError ? error.code : 'INTERNAL'} ${printable(message)}\n`;
}
