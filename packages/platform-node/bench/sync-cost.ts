/**
 * Measures what a synced write costs on this machine, in each mode of a disk: node bench/sync-cost.ts
 * [folder]
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DiskCallback, DiskFile } from '@smalti/core';
import { openDisk } from '../src/index.ts';

const BLOCK = new Uint8Array(4096).fill(7);
const WRITES_PER_ROUND = 500;
/** The modes take turns, so that a change of the machine's load affects them alike. */
const ROUNDS = 20;

function call<T>(submit: (done: DiskCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => submit((error, value) => (error ? reject(error) : resolve(value))));
}

const folder = mkdtempSync(join(process.argv[2] ?? tmpdir(), 'smalti-sync-'));
const modes = await Promise.all(
  (['thread', 'pool', 'inline'] as const).map(async (name) => {
    const disk = await openDisk(folder, name === 'thread' ? {} : { sync: name });
    const file = await call<DiskFile>((done) => disk.open(name, 'create', done));
    await call((done) => file.allocate(WRITES_PER_ROUND * BLOCK.length, done));
    return { name, file, times: [] as number[], cpuMicros: 0 };
  }),
);

for (let round = 0; round < ROUNDS; round++) {
  for (const mode of modes) {
    const before = process.cpuUsage();
    for (let i = 0; i < WRITES_PER_ROUND; i++) {
      // A log submits its batch at the end of a turn.
      await new Promise((resolve) => setImmediate(resolve));
      const started = performance.now();
      await call((done) => mode.file.writeAndSync(i * BLOCK.length, BLOCK, done));
      mode.times.push(performance.now() - started);
    }
    const { user, system } = process.cpuUsage(before);
    mode.cpuMicros += user + system;
  }
}

for (const { name, file, times, cpuMicros } of modes) {
  times.sort((a, b) => a - b);
  const at = (share: number): string => (times[Math.floor(share * times.length)] ?? 0).toFixed(3);
  console.log(
    `${name}: p50 ${at(0.5)} ms, p99 ${at(0.99)} ms, CPU ${Math.round(cpuMicros / times.length)} µs`,
  );
  await call((done) => file.close(done));
}
rmSync(folder, { recursive: true });
