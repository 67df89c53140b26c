import { textCodec } from '@smalti/core';
import { expect, it, vi } from 'vitest';
import { CheckedMachine } from '../../src/checked/checked-machine.ts';

it('a state machine whose beginBatch has thrown gets no call of apply or endBatch', () => {
  const codecs = { commands: textCodec, queries: textCodec, results: textCodec };
  const [apply, endBatch] = [vi.fn(), vi.fn()];
  const beginBatch = () => {
    throw new Error('the database is locked');
  };
  const machine = CheckedMachine.of({ ...codecs, beginBatch, apply, endBatch } as never);
  expect(() => machine.apply('a', {} as never)).toThrow('the database is locked');
  machine.finishBatch();
  expect(apply).not.toHaveBeenCalled();
  expect(endBatch).not.toHaveBeenCalled();
});
