import type { Exit } from '@smalti/integration-tests/processes';

/** Matches the line that a node writes to stderr before it exits by itself. */
const EXIT_REASON_LINE = /^smalti: ([A-Z_]+) .+$/m;

/** Returns the line that gives a process's exit reason, or null. `output` is its whole output. */
export function findExitReason(output: string): string | null {
  return EXIT_REASON_LINE.exec(output)?.[0] ?? null;
}

/** Describes an exit that no nemesis (fault injector) caused. */
export function describeUnexpectedExit(id: string, { code, signal }: Exit, output: string): string {
  const how = signal === null ? `with ${code}` : `by ${signal}`;
  const reason = findExitReason(output);
  if (reason === null) {
    return `${id} ended ${how} without a reason; its last output: ${output.trimEnd().slice(-400)}`;
  }
  return `${id} ended ${how}, although no fault should have ended it: ${reason}`;
}
