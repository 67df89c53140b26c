import { cursor, RejectCommand } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { toRequestEnd } from '../../src/calls/command-results.ts';
import { checkAndCountBytes, outcomeOf, Request } from '../../src/calls/request.ts';
import { MAX_RUN_PARTS } from '../../src/formats/command-envelope.ts';

const request = new Request(1, { type: 'session' }, [], null, 0, () => {});

describe('H6: the outcome for a caller that gives up', () => {
  it.each([
    ['not-applied', {}],
    ['unknown', { mayHaveCopyInFlight: true }],
    ['unknown', { state: 'sent' }],
    ['unknown', { state: 'placed' }],
  ] as const)('is %s for a new request with %j', (outcome, changes: Partial<Request>) => {
    expect(outcomeOf({ ...request, ...changes })).toBe(outcome);
  });
});

it.each([
  ['not-applied', {}],
  ['unknown', { mayHaveCopyInFlight: true }],
] as const)('H6: an out-of-order command is %s for a new request with %j', (outcome, changes) => {
  const { error } = toRequestEnd({ ...request, ...changes }, { type: 'out-of-order', next: 3 });
  expect(error).toMatchObject({ code: 'OUT_OF_ORDER', outcome });
});

describe('a run whose commands have results', () => {
  const refusal = new RejectCommand('too-much');

  it('resolves with all results and their indices', () => {
    const { error, settlement } = toRequestEnd(request, {
      type: 'applied',
      at: cursor(2, 9),
      results: [1, 2, 3],
    });
    expect([error, settlement]).toEqual([null, { results: [1, 2, 3], first: 7, last: 9, term: 2 }]);
  });

  it.each([
    ['unknown', [1, refusal, 3], [1]],
    ['not-applied', [refusal, refusal], [0, 1]],
  ])('is %s if some were refused, and names them', (outcome, results, refused) => {
    const { error, settlement } = toRequestEnd(request, { type: 'applied', at: cursor(2, 9), results });
    expect(error).toMatchObject({ code: 'REJECTED', outcome, details: { refused, of: results.length } });
    expect(settlement).toBeNull();
  });
});

it.each([
  [
    'more than a run has',
    Array<Uint8Array>(MAX_RUN_PARTS + 1).fill(new Uint8Array(0)),
    'in one call, at most',
  ],
  ['longer than the call limit', [new Uint8Array(101)], 'maxCommandBytes'],
  [
    'longer than a message, together',
    [new Uint8Array(40), new Uint8Array(40)],
    'split them into several calls',
  ],
])('commands that are %s are refused', (_, commands, why) => {
  const limits = { maxCommandBytes: 100, carriedBytes: 200 };
  expect(() => checkAndCountBytes(commands, { type: 'feed' }, limits)).toThrow(
    expect.objectContaining({
      code: 'COMMAND_TOO_LARGE',
      outcome: 'not-applied',
      message: expect.stringContaining(why),
    }),
  );
});
