import { jsonText, printable } from '../terminal/format.ts';
import { ExitCode, type Output } from '../terminal/output.ts';
import type { Failure } from './http-request.ts';

/** Prints a failure, and returns the exit code. */
export function printFailure(failure: Failure, json: boolean, output: Output): number {
  if (json) output.out(jsonText(failure));
  output.error(failureLine(failure));
  return failure.code === 'BAD_REQUEST' || failure.code === 'BAD_OPTION' ? ExitCode.usage : ExitCode.failed;
}

export function failureLine({ code, message, reason }: Failure): string {
  const why = reason === null ? '' : ` (${reason})`;
  return `${printable(`smalti: ${code}${why} ${message.replaceAll(/\s+/g, ' ')}`)}\n`;
}
