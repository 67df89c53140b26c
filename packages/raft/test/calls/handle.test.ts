import { cursor, noopMachine, SmaltiError } from '@smalti/core';
import { expect, it } from 'vitest';
import { Handle } from '../../src/calls/handle.ts';

/** Returns a handle on a fake group. The group counts linearizable reads and confirms them immediately. */
function createHandle() {
  const strong: unknown[] = [];
  const health = { acceptsCalls: true, refusal: () => new SmaltiError('MACHINE_FAILED', 'it fails') };
  /** Work scheduled for later event loop turns. */
  const later: (() => void)[] = [];
  const port = {
    machine: noopMachine(),
    health,
    platform: { scheduler: { nextTurn: (work: () => void) => later.push(work) } },
    reads: {
      open: (_calls: unknown, options: unknown, answer: () => void) => {
        strong.push(options);
        answer();
      },
    },
    callMetrics: { now: 0, reads: { recordCall: () => {} } },
    applied: () => cursor(1, 1),
    ageMs: () => 5,
  };
  return { handle: new Handle<void, void, void>(port as never), strong, port, health, later };
}

it('a query is strong by default', async () => {
  const { handle, strong } = createHandle();
  await handle.query();
  expect(strong).toHaveLength(1);
  await handle.query(undefined, 'weak');
  await handle.query(undefined, { maxAgeMs: 5 });
  expect(strong).toHaveLength(1);
});

it.each([[null], ['eventual'], [{ timeoutMs: 5 }], [7]])(
  'a query with consistency %j fails with the valid values',
  async (given) => {
    const { handle } = createHandle();
    await expect(handle.query(undefined, given as never)).rejects.toMatchObject({
      code: 'BAD_OPTION',
      message: expect.stringContaining('strong, weak or { maxAgeMs }'),
    });
  },
);

it('a strong query fails if the node stops answering before it is confirmed', () => {
  const { handle, port, health } = createHandle();
  const ends: unknown[] = [];
  let answer = (): void => {};
  port.reads.open = (_calls, _options, confirmed) => {
    answer = confirmed;
  };
  handle.ask(undefined, (error) => ends.push(error));
  health.acceptsCalls = false;
  answer();
  expect(ends).toMatchObject([{ code: 'MACHINE_FAILED' }]);
});

it('an error from a callback is rethrown in a separate turn', () => {
  const { handle, later } = createHandle();
  const thrown = new Error('not my day');
  handle.ask(undefined, () => {
    throw thrown;
  });
  expect(later).toHaveLength(1);
  expect(later[0]).toThrow(thrown);
});
