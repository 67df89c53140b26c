import { describe, expect, it } from 'vitest';
import { KnownWrites, parseNumber, valueFor } from '../processes/known-writes.ts';

/** One key with 1 and 2 acknowledged, 3 refused, 4 unknown; one increment acknowledged, one unknown. */
function sampleWrites(): KnownWrites {
  const writes = new KnownWrites();
  const key = writes.key('k');
  Object.assign(key, { acked: 2, sent: 4 });
  key.refused.add(3);
  key.unknown.add(4);
  writes.recordIncrement(0, 1);
  writes.unknownIncrement();
  return writes;
}

function audit(writes: KnownWrites, k: number | null, counter: string): string[] {
  return writes.audit(
    new Map([
      [writes.keys[0]?.name ?? '', k === null ? null : valueFor(k)],
      [writes.counter, counter],
    ]),
  );
}

describe('the record of acknowledged writes', () => {
  it.each([
    [2, '1'],
    [4, '1'],
    [2, '2'],
  ])('accepts %d with a counter of %s', (k, counter) => {
    expect(audit(sampleWrites(), k, counter)).toEqual([]);
  });

  it.each([
    [null, '1', /^k-\S+ is null, but 2 was acknowledged: lost/],
    [1, '1', /^k-.* is 1, but 2 was acknowledged: lost/],
    [3, '1', /^k-.* is 3, which was refused/],
    [5, '1', /^k-.* is 5, which was never sent/],
    [2, '0', /the counter is 0, but 1 were acknowledged: lost/],
    [2, '3', /the counter is 3, but at most 2 were counted: twice/],
  ])('finds what is wrong with %s and a counter of %s', (k, counter, fault) => {
    expect(audit(sampleWrites(), k, counter).join('\n')).toMatch(fault);
  });

  it('finds numbers that were returned twice, or out of time order', () => {
    const twice = sampleWrites();
    twice.recordIncrement(0, 1);
    expect(audit(twice, 2, '2').join('\n')).toMatch(/1 numbers of the counter were returned twice/);
    const back = new KnownWrites();
    back.recordIncrement(0, 5);
    back.recordIncrement(performance.now() + 1, 4);
    expect(back.audit(new Map([[back.counter, '6']])).join('\n')).toMatch(/returned 4 after 5/);
  });

  it('distinguishes its own values from others', () => {
    expect(parseNumber(valueFor(12))).toBe(12);
    expect(() => parseNumber(`${valueFor(12)}x`)).toThrow(/not a value that was written/);
  });
});
