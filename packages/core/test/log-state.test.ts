import { expect, it } from 'vitest';
import { LogState } from '../src/building-blocks/storage/index.ts';
import { cursor } from '../src/index.ts';

it('a fully compacted log ends at its base, even if the base was set directly', () => {
  const state = new LogState();
  state.base = cursor(7, 100);
  expect(state.last).toEqual(state.base);
  expect(state.termAt(state.base.index)).toBe(7);
});
