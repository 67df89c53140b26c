import { expect, it } from 'vitest';
import { afterPowerLoss } from '../src/child-process/power-loss.ts';

it('discards a new file that was never synced, unless it is empty', () => {
  const after = new Map([
    ['/store/chunk', Uint8Array.of(1)],
    ['/store/marker', new Uint8Array(0)],
  ]);
  expect([...afterPowerLoss(new Map(), after, [], 0).keys()]).toEqual(['/store/marker']);
});
