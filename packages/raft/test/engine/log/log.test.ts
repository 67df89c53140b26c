import { type Index, ORIGIN } from '@smalti/core';
import { expect, it } from 'vitest';
import { EngineLog } from '../../../src/engine/log/log.ts';
import { createEntries } from '../../catch-up/support/engine-session.ts';

it('a log keeps no pruned entries in memory', () => {
  const configuration = { voters: [], outgoing: [], learners: [] };
  const shape = {
    base: ORIGIN,
    last: ORIGIN,
    terms: [],
    configurations: [{ index: 0 as Index, configuration }],
  };
  const log = new EngineLog(shape, 1_000_000);
  log.append(createEntries(1, [1, 1, 1, 1]));
  log.pruneTo(2 as Index);
  expect(log.windowFirst).toBe(3);
  expect([1, 2, 3, 4].map((index) => log.get(index as Index)?.index)).toEqual([undefined, undefined, 3, 4]);
  expect(log.slice(2 as Index, 4 as Index, 1_000)).toBeNull();
});
