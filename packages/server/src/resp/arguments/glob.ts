import { matchesGlob } from '@smalti/node/internal';

/** Returns true for `*`, which Redis accepts for every key without running the matcher. */
export function matchesEveryKey(pattern: string): boolean {
  return pattern === '*';
}

/** Matches a key as Redis does: the empty key matches only the empty pattern and a single star. */
export function matchesKey(pattern: string, key: string): boolean {
  if (matchesEveryKey(pattern)) return true;
  return key === '' ? pattern === '' : matchesGlob(pattern, key);
}
