import { describe, expect, it } from 'vitest';
import { byName } from '../../src/view/natural-order.ts';

describe('the order of names', () => {
  it('is the natural sort order', () => {
    const names = ['a', 'A', 'b_1', 'b-1', 'b.1', 'b1', 'n2', 'N2', 'n2a', 'n10', 'n10-3', 'n10-12', 'Z'];
    expect(names.toReversed().toSorted(byName)).toEqual(names);
  });

  it('distinguishes numbers that are too long for arithmetic', () => {
    expect(byName('n90071992547409931', 'n90071992547409932')).toBeLessThan(0);
    expect(byName('n7', 'n7')).toBe(0);
  });
});
