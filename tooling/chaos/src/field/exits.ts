import type { Exit } from '@smalti/integration-tests/processes';

/** Matches the line that a node writes to stderr before it exits by itself. */
const REASON = /^smalti: ([A-Z_]+) .+$/m;

/** Returns the line that gives a process's exit reason, or null. `said` is its whole output. */
export function reasonOf(said: string): string | null {
  return REASON.exec(said)?.[0] ?? null;
}

/** Describes an exit that no nemesis caused. */
export function unexpectedEnd(id: string, { code, signal }: Exit, said: string): string {
  const how = signal === null ? `with ${code}` : `by ${signal}`;
  const reason = reasonOf(said);
  if (reason === null) {
    return `${id} ended ${how} and did not say why; the last that it said: ${said.trimEnd().slice(-400)}`;
  }
  return `${id} ended ${how}, and nothing was done that ends a node: ${reason}`;
}
