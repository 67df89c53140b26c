import { toClientSessionId } from '@smalti/core-internal';
import { expect, it } from 'vitest';
import { checkedId } from '../../src/calls/request.ts';

it('a caller’s sequence number is an integer from 1, and through is below it', () => {
  const session = toClientSessionId('7'.repeat(32));
  expect(checkedId({ session, sequence: 1 })).toEqual({ session, sequence: 1 });
  expect(checkedId({ session, sequence: 2 }, 1)).toEqual({ session, sequence: 2 });
  const bad: [number, number, string][] = [
    [0, 0, 'invalid sequence number 0:'],
    [1.5, 0, 'invalid sequence number 1.5:'],
    [Number.NaN, 0, 'invalid sequence number NaN:'],
    [2 ** 53, 0, 'invalid sequence number 9007199254740992:'],
    [2, 2, 'invalid last read reply 2:'],
    [2, -1, 'invalid last read reply -1:'],
    [2, 0.5, 'invalid last read reply 0.5:'],
  ];
  for (const [sequence, through, text] of bad) {
    expect(() => checkedId({ session, sequence }, through), `${sequence} ${through}`).toThrow(
      expect.objectContaining({ code: 'BAD_OPTION', message: expect.stringContaining(text) }),
    );
  }
});
