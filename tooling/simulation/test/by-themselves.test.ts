import { SimRandom } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { checkpointsByThemselves } from '../src/workloads/checkpoints-by-themselves.ts';
import { clientSessionsByThemselves } from '../src/workloads/client-sessions-by-themselves.ts';

it.each([checkpointsByThemselves, clientSessionsByThemselves])(
  '$name: finds no violation',
  ({ name, act }) => {
    const violations: string[] = [];
    const truth = { violate: (_: string, what: string) => violations.push(what) };
    const random = new SimRandom(name);
    for (let i = 0; i < 200; i++) act({ random, world: { truth } } as never);
    expect(violations).toEqual([]);
  },
);
