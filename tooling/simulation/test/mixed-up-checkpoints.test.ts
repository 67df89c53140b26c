import { beforeAll, expect, it } from 'vitest';
import { tryCopy } from '../src/workloads/checkpoints-mixed-up.ts';
import { MIXED_UP } from '../src/world/mix-ups.ts';
import { BusyWorld } from './busy-world.ts';

const busy = new BusyWorld();
const node = busy.world.member('n1');

beforeAll(() => busy.until(() => (node.live?.status().log.first ?? 0) > 2));

it.each([...Object.keys(MIXED_UP), null])(
  'a copy of a directory with a checkpoint %s behaves correctly',
  async (what) => {
    let ended: unknown = null;
    tryCopy(busy.world, node, what).then(
      () => {
        ended = 'well';
      },
      (error) => {
        ended = error;
      },
    );
    await busy.until(() => ended !== null);
    expect(ended).toBe('well');
  },
);
