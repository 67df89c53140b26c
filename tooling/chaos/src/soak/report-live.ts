/**
 * Preloaded into the nodes of a soak test only. On SIGUSR2 it runs a full garbage collection and writes the
 * live memory to the configured file.
 */
import { renameSync, writeFileSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString, writeHeapSnapshot } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { isMainThread } from 'node:worker_threads';
import type { LiveMemory } from './live-memory.ts';

const { SMALTI_SOAK_LIVE: file = '', SMALTI_SOAK_SNAPSHOTS: snapshots = '' } = process.env;
/** One collection can release objects that retain others, so collect several times. */
const GC_PASSES = 3;

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

async function report(): Promise<void> {
  const before = process.memoryUsage();
  for (let time = 0; time < GC_PASSES; time++) {
    collectGarbage();
    await nextTurn();
  }
  const after = process.memoryUsage();
  const handles: Record<string, number> = {};
  for (const kind of process.getActiveResourcesInfo()) handles[kind] = (handles[kind] ?? 0) + 1;
  const live: LiveMemory = {
    heapBytes: after.heapUsed,
    bufferBytes: after.external,
    unneededBytes: before.heapUsed + before.external - after.heapUsed - after.external,
    handles,
  };
  const age = `${Math.round(process.uptime())}s`;
  if (snapshots !== '') writeHeapSnapshot(`${snapshots}/${process.pid}-${age}.heapsnapshot`);
  writeFileSync(`${file}.new`, JSON.stringify(live));
  renameSync(`${file}.new`, file);
}

if (isMainThread) process.on('SIGUSR2', () => void report());
