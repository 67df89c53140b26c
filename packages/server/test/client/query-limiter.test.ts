import { SmaltiError, silentLogger } from '@smalti/core';
import {
  BEFORE_READ,
  DIAGNOSTICS,
  describeTerminations,
  type GuardedQuery,
  INPUT_CHECK,
  type Watchdog,
} from '@smalti/core-internal';
import { nodePlatform } from '@smalti/platform-node';
import { expect, it, vi } from 'vitest';
import { LimitedQueries } from '../../src/client/limited-queries.ts';
import { QueryLimiter, type QueryOutcome } from '../../src/client/query-limiter.ts';

const vmWatchdog = nodePlatform().watchdog as Watchdog;
const HAND_WRITTEN = { signature: 'custom/1', queries: {} };
const WRAPPER = { ...HAND_WRITTEN, queries: { [INPUT_CHECK]() {} } };
const DEFINED = { ...WRAPPER, [DIAGNOSTICS]: {} };

const AT = { index: 5, term: 1 };
const answer = (byte: number) => ({ bytes: Uint8Array.of(byte), at: AT });

/**
 * Sets up a node with default settings. Its machine answers with the length of the query's name, always in
 * the same buffer.
 */
function createNode(machine: object) {
  const buffer = new Uint8Array(1);
  const checkedMachine = {
    inner: machine,
    views: { clearCache: vi.fn() },
    checkReads: vi.fn(),
    results: { encode: (length: number) => buffer.fill(length) },
  };
  const logger = { ...silentLogger, warn: vi.fn() };
  let now = 0;
  function ask(query: unknown): number {
    const { name } = query as { name: string };
    while (name === 'spin');
    if (name === 'slow') now += 60_000;
    if (name === 'large') now += 1;
    Reflect.get(query as object, BEFORE_READ)?.();
    return name.length;
  }
  const watchdog = vi.fn(vmWatchdog);
  const limiter = new QueryLimiter({
    service: { machine, checkedMachine } as never,
    group: {
      query: async (query: GuardedQuery) => query.run(ask),
      briefStatus: () => ({ applied: AT }),
    } as never,
    clock: { now: () => now },
    logger,
    watchdog,
  });
  function run(names: string[], index = AT.index) {
    const outcomes = names.map(
      (name) =>
        new Promise<QueryOutcome>((settle) =>
          limiter.add({ query: { name }, index, mayRun: () => true, settle }),
        ),
    );
    limiter.runDue();
    return Promise.all(outcomes);
  }
  return { ...checkedMachine, limiter, logger, watchdog, run };
}

it.each([HAND_WRITTEN, WRAPPER])('hand-written code is not terminated by default', async (machine) => {
  const { run, watchdog } = createNode(machine);
  expect(await run(['a', 'ab'])).toEqual([answer(1), answer(2)]);
  expect(watchdog).not.toHaveBeenCalled();
});

it('a termination fails only the running query, and clears the cache of a paged state', async () => {
  const { run, watchdog, views } = createNode(DEFINED);
  watchdog.mockImplementationOnce((_, work) => vmWatchdog(400, work));
  expect(await run(['a', 'spin', 'ab'])).toMatchObject([
    answer(1),
    { error: { code: 'TIMEOUT' } },
    answer(2),
  ]);
  expect(views.clearCache).toHaveBeenCalledOnce();
  expect(describeTerminations(watchdog)).toContain('terminated the query spin at');
});

it.each([DEFINED, WRAPPER])('an open inspector lifts the limit, with one warning', async (machine) => {
  const { run, watchdog, logger } = createNode(machine);
  Object.assign(watchdog, { isInspectorOpen: () => true });
  expect(await run(['slow', 'slow'])).toEqual([answer(4), answer(4)]);
  expect(watchdog.mock.calls.filter(([ms]) => Number.isFinite(ms))).toEqual([]);
  expect(logger.warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('inspector'));
  Object.assign(watchdog, { isInspectorOpen: () => false });
  expect(await run(['slow'])).toMatchObject([{ error: { code: 'TIMEOUT' } }]);
});

it('a query that fills the heap fails alone, and is not sent to another node', async () => {
  const { run, watchdog } = createNode(DEFINED);
  const createHeapLimit = () => ({
    isExceeded: false,
    check() {
      this.isExceeded = true;
      return true;
    },
    release() {},
  });
  Object.assign(watchdog, { createHeapLimit });
  const error = { details: { reason: 'query-limit' }, message: expect.stringContaining('out of memory') };
  expect(await run(['a', 'large', 'ab'])).toMatchObject([answer(1), { error }, answer(2)]);
});

it('no result of a round counts if the state turns out to be damaged', async () => {
  const { run, checkReads } = createNode(DEFINED);
  const error = new Error('damaged');
  checkReads.mockImplementation(() => {
    throw error;
  });
  expect(await run(['a', 'ab'])).toEqual([{ error }, { error }]);
});

it('a query does not read a state from before its barrier', async () => {
  expect(await createNode(DEFINED).run(['a'], AT.index + 1)).toMatchObject([{ error: { code: 'OFFLINE' } }]);
});

it('the watchdog passes on an exception', () => {
  expect(() => vmWatchdog(60_000, () => JSON.parse('{'))).toThrow(SyntaxError);
});

it('a due query fails if an installed checkpoint may contain the next write of its connection', () => {
  const { limiter } = createNode(DEFINED);
  const queries = new LimitedQueries(limiter, { wake() {} } as never, {} as never, {} as never);
  const outcomes: QueryOutcome[] = [];
  const add = () =>
    queries.add(
      () => ({ name: 'a' }),
      { weak: false } as never,
      (outcome) => outcomes.push(outcome),
    );
  const [firstBarrier, secondBarrier] = [add(), add()];
  queries.writeFollows();
  firstBarrier(null, { at: AT });
  const error = new SmaltiError('OVERTAKEN', 'a checkpoint was installed');
  secondBarrier(error, null);
  expect(outcomes).toEqual([{ error }, { error }]);
});
