import { beforeAll, expect, it } from 'vitest';
import { tryCopy } from '../src/workloads/misplaced-checkpoints.ts';
import { MISPLACEMENTS } from '../src/world/misplaced-checkpoints.ts';
import { BusyWorld } from './busy-world.ts';

const busy = new BusyWorld();
const node = busy.world.member('n1');

beforeAll(() => busy.until(() => (node.live?.status().log.first ?? 0) > 2));

it.each([...Object.keys(MISPLACEMENTS), null])(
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
