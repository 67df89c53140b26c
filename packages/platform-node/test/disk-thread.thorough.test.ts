import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';

const HEADER = `import fs from 'node:fs';
  import { once } from 'node:events';
  import { isMainThread, parentPort, Worker } from 'node:worker_threads';
  import { openDisk } from ${JSON.stringify(import.meta.resolve('../src/index.ts'))};
  const call = (target, name, ...args) =>
    new Promise((resolve, reject) => target[name](...args, (error, value) => (error ? reject(error) : resolve(value))));
  let threadCount = 0;
  process.on('worker', () => threadCount++);
  const disk = await openDisk('.', { create: false });`;
let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'smalti-thread-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Returns the output of a program, which must end by itself and without warnings. */
function run(program: string, ...flags: string[]): string {
  writeFileSync(join(folder, 'main.mjs'), HEADER + program);
  const options = { cwd: folder, encoding: 'utf8', timeout: 60_000 } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, [...flags, 'main.mjs'], options);
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  return stdout.trim();
}

it('a thread keeps the process alive while a call is pending, but not for an open file, and runs no preloaded module', () => {
  writeFileSync(join(folder, 'preload.cjs'), `require('fs').writeSync(1, 'preloaded ')`);
  const program = `const file = await call(disk, 'open', 'a', 'create');
    for (let i = 0; i < 100; i++) await call(file, 'writeAndSync', i, Uint8Array.of(i));
    console.log(await call(file, 'size') + ' bytes, threads: ' + threadCount);`;
  expect(run(program, '--require=./preload.cjs')).toBe('preloaded 100 bytes, threads: 1');
});

it('a thread takes less than 25 MB, however much it has written', () => {
  const program = `const before = process.memoryUsage.rss();
    const file = await call(disk, 'open', 'a', 'create');
    const bytes = new Uint8Array(500_000).fill(1);
    for (let i = 0; i < 500; i++) await call(file, 'writeAt', 0, bytes);
    console.log(String(process.memoryUsage.rss() - before));`;
  expect(Number(run(program))).toBeLessThan(25e6);
});

it('the permission model applies to disk calls', () => {
  const program = `await call(disk, 'open', 'main.mjs', 'existing').catch((error) => console.log(error.cause?.code ?? error.code));`;
  const flags = ['--permission', '--allow-worker', '--allow-fs-read=*', '--no-warnings'];
  expect(run(program, ...flags)).toBe('ERR_ACCESS_DENIED');
});

it('a Worker that has parked many files closes no descriptor of the application when it ends', () => {
  const program = `if (isMainThread) {
      const worker = new Worker(new URL(import.meta.url));
      const [result] = await once(worker, 'message');
      const descriptors = Array.from({ length: 300 }, () => fs.openSync('main.mjs'));
      await worker.terminate();
      for (const descriptor of descriptors) fs.fstatSync(descriptor);
      console.log(result);
    } else {
      const files = [];
      for (let i = 0; i < 200; i++) {
        files.push(await call(disk, 'open', 'file-' + i, 'create'));
        await call(files[i], 'writeAt', 0, Uint8Array.of(i));
        files[i].park();
      }
      let intact = 0;
      for (const [i, file] of files.entries()) if ((await call(file, 'readAt', 0, 1))[0] === i && file.readNow(0, 1)[0] === i) intact++;
      for (const file of files) await call(file, 'close');
      parentPort.on('message', () => {}).postMessage(intact + ' files, threads: ' + threadCount);
    }`;
  expect(run(program)).toBe('200 files, threads: 1');
});
