/**
 * `node src/indexes/main.ts [--default-cache] [rows...]` measures the CPU time of indexes, and a backfill for
 * each size.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { freePorts } from '@smalti/config/free-port';
import { NODE_OPTIONS } from '../node-options.ts';
import { residentMemory } from '../resident-memory.ts';
import { makeScratch, removeScratch } from '../scratch.ts';
import { Worker } from '../systems/child.ts';
import { measureCosts } from './costs.ts';
import type { BackfillResult, MemberTask } from './member.ts';

const PROGRAM = join(import.meta.dirname, 'member.ts');

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { 'default-cache': { type: 'boolean', default: false } },
});
const hasDefaultCache = values['default-cache'];
const given = positionals.map(Number);
const sizes = given.length > 0 ? given : [100_000, 1_000_000];

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function measureBackfill(rows: number): Promise<void> {
  const directory = makeScratch();
  const addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  for (const phase of ['fill', 'backfill'] as const) {
    const members = addresses.map((_, index) => {
      const data = join(directory, String(index));
      const task: MemberTask = { phase, rows, index, addresses, data, hasDefaultCache };
      return new Worker(process.execPath, [PROGRAM, JSON.stringify(task)], { NODE_OPTIONS });
    });
    const results = await Promise.all(members.map((member) => member.next<BackfillResult | null>()));
    for (const [index, result] of results.entries()) {
      if (result === null) continue;
      const { ms, cpuMs, writesMs, elections } = result;
      const [median, slowest] = [writesMs[writesMs.length >> 1], writesMs.at(-1)].map((each) =>
        each?.toFixed(0),
      );
      const peakMiB = residentMemory(members[index]?.pid ?? 0, 'VmHWM') / 2 ** 20;
      print(
        `backfill of ${rows} rows, member ${index}: ${(ms / 1_000).toFixed(1)} s, ` +
          `${(cpuMs / 1_000).toFixed(1)} s of CPU time, ${elections} elections, ` +
          `${peakMiB.toFixed(0)} MiB at most; ${writesMs.length} writes, median ${median} ms, slowest ${slowest} ms`,
      );
    }
    await Promise.all(members.map((member) => member.finish()));
  }
  removeScratch(directory);
}

for (const rows of sizes) await measureBackfill(rows);
if (sizes.length > 1) for (const line of measureCosts(Math.min(...sizes), Math.max(...sizes))) print(line);
