import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddress } from '@smalti/config/free-port';
import { expect, it, onTestFinished } from 'vitest';
import type { Plan, Report } from './restarted-node.program.ts';

const TIMEOUT = { timeout: 600_000 };
/** An item takes about this much, in its string and its field together. */
const ITEM_BYTES = 2_000;

/** Returns a function that starts the same node again, has it perform some steps, and kills it. */
async function nodeWith(count: number, heapMiB: number) {
  const home = mkdtempSync(join(tmpdir(), 'smalti-restarted-node-'));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  const node = { data: join(home, 'data'), listen: await freeAddress(), count };
  return async (...steps: Plan['steps']): Promise<Report> => {
    const plan: Plan = { ...node, steps };
    const child = fork(join(import.meta.dirname, 'restarted-node.program.ts'), [JSON.stringify(plan)], {
      execArgv: [
        '--no-warnings',
        '--expose-gc',
        // An incremental collection counts some garbage as live, so refusals would depend on timing.
        '--no-incremental-marking',
        '--max-semi-space-size=4',
        `--max-old-space-size=${heapMiB}`,
      ],
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    const closed = once(child, 'close');
    const [report] = await Promise.race([once(child, 'message'), closed]);
    child.kill('SIGKILL');
    await closed;
    expect(report, 'the node has died, or has refused a write').toHaveProperty('bytes');
    return report as Report;
  };
}

it.each([
  ['near its memory limit', 112_000, 0.9, false],
  ['that loads nearly the most that stays undecoded', 55_000, 0.5, true],
])(
  'a node %s restarts, and has all values read and rewritten',
  TIMEOUT,
  async (_, count, minShare, isLazy) => {
    const run = await nodeWith(count, 384);
    expect((await run('write', 'write')).share).toBeGreaterThan(minShare);
    const { undecodedBytes } = await run('read', 'write');
    expect(undecodedBytes > (count * ITEM_BYTES) / 2).toBe(isLazy);
    await run('write', 'read');
  },
);

it.each([
  ['delete', 1],
  ['overwrite', 10],
] as const)('memory follows the live data of 500 MB (%s, %i restarts)', TIMEOUT, async (how, restarts) => {
  const count = 250_000;
  const [never, restarted] = [await nodeWith(count, 2_048), await nodeWith(count, 2_048)];
  const expected = await never('write', { how, from: 0, to: 100 });

  // The last run drops most values, because a restart frees whatever the earlier runs have kept.
  await restarted('write');
  for (let i = 1; i < restarts; i++) await restarted({ how, from: 2 * (i - 1), to: 2 * i });
  const { bytes, undecodedBytes } = await restarted({ how, from: 2 * (restarts - 1), to: 100 });
  expect(undecodedBytes).toBeGreaterThan((count * ITEM_BYTES) / 2);
  expect(bytes).toBeLessThan(1.2 * expected.bytes);
});
