import { silentLogger } from '@smalti/core';
import { DIAGNOSTICS, INPUT_CHECK } from '@smalti/core/internal';
import { expect, it, vi } from 'vitest';
import { QueryLimiter } from '../../src/client/query-limiter.ts';
import { vmWatchdog } from '../../src/client/watchdog.ts';

const HAND_WRITTEN = { signature: 'custom/1', queries: {} };
const WRAPPER = { ...HAND_WRITTEN, queries: { [INPUT_CHECK]() {} } };
const DEFINED = { ...WRAPPER, [DIAGNOSTICS]: {} };

/** Returns the limiter of a node with default settings, whose watchdog terminates every query. */
function limiterOf(machine: object, clearCache = () => {}) {
  const service = { machine, checkedMachine: { inner: machine, views: { clearCache } } } as never;
  return QueryLimiter.of({ service, clock: { now: () => 0 }, logger: silentLogger, watchdog: () => null });
}

it('hand-written code is not terminated by default', () => {
  expect(limiterOf(HAND_WRITTEN)).toBeNull();
  expect(limiterOf(WRAPPER)?.run({ name: 'total' }, () => 7)).toBe(7);
});

it('the cache of a paged state is cleared after a termination', () => {
  const clearCache = vi.fn();
  expect(() => limiterOf(DEFINED, clearCache)?.run({ name: 'total' }, () => 7)).toThrow('total timed out');
  expect(clearCache).toHaveBeenCalledOnce();
});

it("the watchdog passes on a query's own exception", () => {
  expect(() => vmWatchdog()(60_000, () => JSON.parse('{'))).toThrow(SyntaxError);
});
