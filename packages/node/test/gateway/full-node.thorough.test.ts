import { fork } from 'node:child_process';
import { on, once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddress } from '@smalti/config/free-port';
import { expect, it, onTestFinished } from 'vitest';
import type { DataType, Plan, Report } from './full-node.program.ts';

const seed = Number(process.env.SMALTI_SEED ?? 1);
const TYPES: readonly DataType[] = [
  'zset',
  'set',
  'list',
  'hash',
  'strings',
  'string',
  'blobs',
  'jobs',
  'stream',
];
/** Applying one log entry must take less than the shortest election timeout. */
const MAX_ENTRY_MS = 1_000;

/**
 * With half of the memory free, commands use up their memory allowances. In a larger heap, they reach the
 * work limit first.
 */
const RUNS: readonly (readonly [type: DataType, share: number, heapMiB: number])[] = [
  ...TYPES.map((type) => [type, 0.95, 64] as const),
  ...TYPES.map((type) => [type, 0.55, 64] as const),
  ...(['zset', 'set', 'list'] as const).map((type) => [type, 0.25, 384] as const),
];

/** Runs the node until it has sent `count` reports, and then kills it. */
async function run(plan: Plan, heapMiB: number, count: number): Promise<Report[]> {
  const heap = [`--max-old-space-size=${heapMiB}`, '--max-semi-space-size=4', '--expose-gc'];
  const child = fork(join(import.meta.dirname, 'full-node.program.ts'), [JSON.stringify(plan)], {
    execArgv: ['--experimental-strip-types', '--no-warnings', ...heap],
    stdio: ['ignore', 'inherit', 'pipe', 'ipc'],
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  let stderr = '';
  child.stderr?.on('data', (text) => {
    stderr += text;
  });
  const closed = once(child, 'close');
  const reports: Report[] = [];
  for await (const [report] of on(child, 'message', { close: ['close'] })) {
    if (reports.push(report as Report) === count) break;
  }
  child.kill('SIGKILL');
  await closed;
  if (reports.length < count)
    throw new Error(`the node died${plan.isRestart ? ' after the restart' : ''}: ${stderr.slice(0, 2_000)}`);
  return reports;
}

it.each(RUNS)(
  'no command kills or stalls a node whose %s data fills %d of the limit in a heap of %d MiB',
  { timeout: 900_000 },
  async (type, share, heapMiB) => {
    const home = mkdtempSync(join(tmpdir(), 'smalti-full-node-'));
    onTestFinished(() => rmSync(home, { recursive: true, force: true }));
    const plan = {
      data: join(home, 'data'),
      listen: await freeAddress(),
      type,
      share,
      seed,
    };
    const [first] = await run({ ...plan, isRestart: false }, heapMiB, 1);
    expect(first?.filledShare).toBeGreaterThan(type === 'string' ? 0.5 : share - 0.05);
    expect(first?.refused).toBeGreaterThan(0);
    expect(first?.slowest.ms, first?.slowest.op).toBeLessThan(MAX_ENTRY_MS);

    const [recovered, emptied] = await run({ ...plan, isRestart: true }, heapMiB, 2);
    expect([recovered?.keys, recovered?.members]).toEqual([first?.keys, first?.members]);
    expect(emptied?.keys).toBe(0);
  },
);
