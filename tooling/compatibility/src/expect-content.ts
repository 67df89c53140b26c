import assert from 'node:assert/strict';
import type { Content } from './content.ts';

/** The tolerance for expiry times, which clients compute from the remaining TTL on possibly slow machines. */
const EXPIRY_TOLERANCE_MS = 60_000;

/**
 * Asserts that `found` equals `then`, the content recorded at time `at` (milliseconds since 1970), except for
 * keys that have expired since. If this machine's clock is behind `at`, group time continues from `at`.
 */
export function expectContent(found: Content, then: Content, at: number): void {
  const now = Math.max(Date.now(), at);
  const live = Object.entries(then).filter(([, { expires }]) => expires === null || expires > now);
  assert.deepEqual(Object.keys(found).sort(), live.map(([key]) => key).sort());
  for (const [key, { value, expires }] of live) {
    const item = found[key];
    assert.equal(item?.value, value);
    if (expires === null) assert.equal(item?.expires, null);
    else
      assert.ok(
        Math.abs((item?.expires ?? 0) - expires) < EXPIRY_TOLERANCE_MS,
        `${key} expires at ${item?.expires}`,
      );
  }
}
