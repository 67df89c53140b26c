import { often, THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { randomRun } from '../../src/random-run.ts';

const env: { readonly SIM_SEEDS?: string; readonly SIM_FIRST?: string; readonly SIM_SHOW?: string } =
  process.env;
const SEEDS = Number(env.SIM_SEEDS ?? often(4, 10));
const FIRST_SEED = 1000 + Number(env.SIM_FIRST ?? 1);

/**
 * The leader's in-memory log window holds only the newest entry, so a node that missed a committed entry must
 * fetch it.
 */
const windowBytes = 1;

describe('acknowledged writes survive random faults while nodes catch up', () => {
  let done = 0;
  let entries = 0;
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
    const size = seed % 3 === 0 ? 5 : 3;
    const storage = seed % 2 === 0 ? 'wal' : 'memory';
    it(`seed ${seed}: ${size} nodes, ${storage}`, async () => {
      const { sessions, clients } = await randomRun(seed, size, storage, { windowBytes });
      expect(clients.acknowledged.size).toBeGreaterThan(50);
      // No sync session failed, because the session deadline is longer than any fault.
      expect(sessions.failed).toBe(0);
      done += sessions.done;
      entries += sessions.entries;
      if (env.SIM_SHOW) console.log(seed, sessions.done, sessions.entries);
    });
  }

  it('the runs covered the situations that matter', () => {
    expect(done).toBeGreaterThan(SEEDS * 3);
    expect(entries).toBeGreaterThan(SEEDS * 50);
  });
});

it.runIf(THOROUGH).each(['wal', 'memory'] as const)(
  'a seed gives the same run each time, including its sessions (%s)',
  async (storage) => {
    const first = await randomRun(2009, 3, storage, { windowBytes });
    const again = await randomRun(2009, 3, storage, { windowBytes });
    expect(first.sessions.done).toBeGreaterThan(0);
    expect(again.digest).toBe(first.digest);
    expect(again.sessions.entries).toBe(first.sessions.entries);
    expect([...again.clients.acknowledged]).toEqual([...first.clients.acknowledged]);
    expect((await randomRun(2010, 3, storage, { windowBytes })).digest).not.toBe(first.digest);
  },
);
