import { expect, it } from 'vitest';
import { lockViolations } from '../src/journal.ts';

const acquired = (process: string, token: number) =>
  ({ type: 'acquired', process, lock: 'x', token }) as const;
const releasing = (process: string, token: number) =>
  ({ type: 'releasing', process, lock: 'x', token }) as const;

it('accepts a lock that changes hands after a release or a kill', () => {
  const killed = { type: 'killed', process: 'b' } as const;
  expect(
    lockViolations([acquired('a', 1), releasing('a', 1), acquired('b', 2), killed, acquired('a', 3)]),
  ).toEqual([]);
});

it('reports two holders, and a fencing token that does not rise', () => {
  expect(lockViolations([acquired('a', 1), acquired('b', 2), releasing('b', 2), acquired('c', 2)])).toEqual([
    'b acquired x while a held it',
    'c got token 2 for x after token 2',
  ]);
});
