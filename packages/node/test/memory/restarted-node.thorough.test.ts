import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddress } from '@smalti/config/free-port';
import { expect, it, onTestFinished } from 'vitest';
import type { Plan, Report } from './restarted-node.program.ts';

const TIMEOUT = { timeout: 600_000 };
const TENTHS = Array.from({ length: 10 }, (_, thin) => ({ thin }));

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
  ['near its memory limit', 112_000, 0.9],
  ['that loads nearly the most that stays undecoded', 55_000, 0.5],
])('a node %s restarts, and has all values read and rewritten', TIMEOUT, async (_, count, minShare) => {
  const run = await nodeWith(count, 384);
  expect((await run('write', 'write')).share).toBeGreaterThan(minShare);
  await run('read', 'write');
  await run('write', 'read');
});

it('the memory of a restarted node follows its live data', TIMEOUT, async () => {
  const start = () => nodeWith(100_000, 2_048);
  const [never, onlyOnce, often] = [await start(), await start(), await start()];
  const limit = 1.2 * (await never('write', ...TENTHS)).bytes;

  await onlyOnce('write');
  expect((await onlyOnce(...TENTHS)).bytes).toBeLessThan(limit);

  await often('write');
  for (const tenth of TENTHS.slice(0, -1)) await often(tenth);
  expect((await often(...TENTHS.slice(-1))).bytes).toBeLessThan(limit);
});
