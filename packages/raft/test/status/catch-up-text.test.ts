import { expect, it } from 'vitest';
import { describeCatchUp } from '../../src/status/catch-up-text.ts';

it("keeps a failure's own message, which can name paths, out of the text that clients receive", () => {
  const sync = { session: null, failure: { message: 'cannot read /secret/archive' } };
  const text = describeCatchUp({ sync, applied: { index: 1 }, committed: { index: 2 } } as never);
  expect(text).toBe('behind, and cannot catch up (its status names the cause)');
});
