import { checkLinearizability, type Operation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { dropUnseenWrites, type KvRequest, kvHistoryModel } from '../src/workloads/kv-history.ts';
import type { KvResult } from '../src/world/kv-machine.ts';

type Op = Operation<KvRequest, KvResult>;
const write = (
  op: 'set' | 'append' | 'cas' | 'delete',
  value: string,
  expected: string | null = null,
): KvRequest => ({
  op,
  key: 'k',
  value,
  expected,
});
const done = (input: KvRequest, call: number, before: string | null, value: string | null): Op => ({
  client: 1,
  input,
  call,
  return: call + 1,
  output: { before, value },
});
const pending = (input: KvRequest, call: number): Op => ({ client: 1, input, call });
const get = (call: number, value: string | null): Op => done({ op: 'get', key: 'k' }, call, value, value);
const checkHistory = (...history: Op[]) =>
  checkLinearizability(kvHistoryModel, dropUnseenWrites(history)).outcome;

describe('the history of a key', () => {
  it('omits unobserved operations, and keeps observed ones', () => {
    const history = [
      pending(write('set', '1.'), 0),
      pending(write('append', '2.'), 0),
      pending(write('delete', ''), 0),
    ];
    expect(dropUnseenWrites([...history, get(5, '2.')])).toEqual([history[1], history[2], get(5, '2.')]);
  });

  it('is valid with writes that took effect late, or never', () => {
    expect(
      checkHistory(
        done(write('set', '1.'), 0, null, '1.'),
        pending(write('set', '2.'), 2),
        get(5, '1.'),
        get(7, '2.'),
      ),
    ).toBe('linearizable');
    expect(
      checkHistory(done(write('set', '1.'), 0, null, '1.'), pending(write('delete', ''), 2), get(5, null)),
    ).toBe('linearizable');
  });

  it.each([
    [
      'a stale read',
      [done(write('set', '1.'), 0, null, '1.'), done(write('set', '2.'), 2, '1.', '2.'), get(5, '1.')],
    ],
    ['a lost write', [done(write('set', '1.'), 0, null, '1.'), get(5, null)]],
    ['a write seen and then gone', [pending(write('set', '1.'), 0), get(2, '1.'), get(4, null)]],
    ['a value that was never written', [get(2, '9.')]],
    [
      'two writes that both claim to be first',
      [done(write('cas', '1.'), 0, null, '1.'), done(write('cas', '2.'), 0, null, '2.')],
    ],
  ])('is invalid with %s', (_what, history) => {
    expect(checkHistory(...history)).toBe('violation');
  });
});
