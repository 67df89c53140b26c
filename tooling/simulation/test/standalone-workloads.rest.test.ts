import { SimRandom } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { standaloneCheckpoints } from '../src/workloads/standalone-checkpoints.ts';
import { standaloneSessions } from '../src/workloads/standalone-sessions.ts';

it.each([standaloneCheckpoints, standaloneSessions])('$name: finds no violation', ({ name, act }) => {
  const violations: string[] = [];
  const oracle = { violate: (_: string, what: string) => violations.push(what) };
  const random = new SimRandom(name);
  for (let i = 0; i < 200; i++) act({ random, world: { oracle } } as never);
  expect(violations).toEqual([]);
});
