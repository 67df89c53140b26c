import type { HardState } from '@smalti/core';

/**
 * Merges the two copies of a hard state. Term and vote come from the newer copy. The commit index comes from the log's copy,
 * which is never behind the other. Returns null if the copies hold different votes in one term, which no crash can cause.
 */
export function higher(log: HardState, second: HardState): HardState | null {
  const doubt = log.doubt || second.doubt;
  if (second.term > log.term) return { ...log, term: second.term, vote: second.vote, doubt };
  if (second.term < log.term || second.vote === null) return { ...log, doubt };
  if (log.vote !== null && log.vote !== second.vote) return null;
  return { ...log, vote: second.vote, doubt };
}
