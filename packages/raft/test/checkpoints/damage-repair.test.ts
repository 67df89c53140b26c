import { expect, it } from 'vitest';
import { DamageRepair } from '../../src/checkpoints/damage-repair.ts';

it('counts as failing after an attempt has failed, until a session gets further', () => {
  let session: object | null = null;
  const port = {
    repairLocally: (done: (isImpossible: boolean) => void) => done(true),
    isBusy: () => false,
    hasPeers: () => true,
    sync: () => ({ session, failure: { message: 'no peer has the chunk' } }) as never,
  };
  const repair = new DamageRepair(port, 0, 0, () => {});
  const isFailingAt = (bytesDone: number | null) => {
    session = bytesDone === null ? null : { progress: { bytesDone } };
    repair.poll(0);
    repair.poll(0);
    return repair.isFailing;
  };
  expect(isFailingAt(null)).toBe(true);
  expect(isFailingAt(0)).toBe(true);
  expect(isFailingAt(100)).toBe(false);
  expect(isFailingAt(null)).toBe(true);
  expect(isFailingAt(100)).toBe(true);
});
