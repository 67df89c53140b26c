import { expect, it } from 'vitest';
import { KvMachine } from '../../src/index.ts';
import { EntryBudget } from '../../src/machine/entry-budget.ts';
import type { KvStep } from '../../src/machine/types.ts';
import { ANSWER_TOO_LARGE } from '../../src/operation/result.ts';

it('many steps that request much data get a small result, quickly', () => {
  const machine = new KvMachine();
  const items = Array.from({ length: 1_000 }, (_, i) => [`${i}`, 'v'.repeat(1_000)] as const);
  machine.apply({ op: 'hset', key: 'h', when: 'always', expiry: 'never', items }, { time: 0 });
  const steps: KvStep[] = Array.from({ length: 1_000 }, () => {
    return { op: 'hget', key: 'h', fields: items.map(([field]) => field) };
  });
  const result = machine.apply({ op: 'transaction', conditions: [], steps }, { time: 0 });
  const results = result.kind === 'results' ? result.results : [];
  // Each value counts 16 extra bytes, so 64 MiB hold 66 results of a thousand values each.
  expect(results.map((each) => each === ANSWER_TOO_LARGE).indexOf(true)).toBe(66);
  expect(results.slice(66).every((each) => each === ANSWER_TOO_LARGE)).toBe(true);
  // The result size limit starts afresh for each query and each log entry.
  expect(machine.query({ op: 'hget', key: 'h', fields: ['1'] })).toHaveProperty('values');
});

it('scans that return no data are bounded from the second one on', () => {
  const turn = new EntryBudget();
  for (let round = 1; round < 3; round++) {
    turn.begin(round);
    expect([5_000_000, 999_999, 2, 1].map((entries) => turn.mayLook(entries))).toEqual([
      true,
      true,
      false,
      true,
    ]);
  }
});
