import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { GroupStatus } from '@smalti/raft';
import { afterAll, expect, it } from 'vitest';
import { type LastStart, LastStartRecord } from '../../src/data-directory/last-start.ts';

const home = mkdtempSync(join(tmpdir(), 'smalti-last-open-'));
afterAll(() => rmSync(home, { recursive: true, force: true }));

const ALONE = { members: [{}] } as unknown as GroupStatus;

/**
 * Starts and stops a node, and returns what it found.
 * @param leaseMs the longest lease in its state, or null if the node has a port.
 */
async function run(data: string, leaseMs: number | null, runsMs = 0): Promise<LastStart> {
  const setTimer = (delayMs: number, fire: () => void) => {
    if (delayMs <= runsMs) fire();
    return { cancel() {} };
  };
  const record = new LastStartRecord(
    data,
    { setTimer },
    leaseMs === null ? null : { longestLeaseMs: () => leaseMs },
  );
  const last = await record.renew(true);
  record.update(true, ALONE);
  await record.close();
  return last;
}

it('a start without ports is private only once the leases that it inherited have run out', async () => {
  const data = mkdtempSync(join(home, 'data-'));
  await run(data, null);
  expect((await run(data, 5_000, 4_999)).wasPrivate).toBe(false);
  expect((await run(data, 5_000, 5_000)).wasPrivate).toBe(false);
  // These leases are the node's own, so it does not wait for them.
  expect((await run(data, 9_000)).wasPrivate).toBe(true);
  expect((await run(data, null)).wasPrivate).toBe(true);
  expect((await run(data, 0)).wasPrivate).toBe(false);
});
