import { AsyncLocalStorage, createHook } from 'node:async_hooks';
import { getEventListeners, once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import threads, { type WorkerOptions } from 'node:worker_threads';
import { withFullPool } from '@smalti/config/full-pool';
import { needs } from '@smalti/config/requirements';
import { type DiskCallback, type DiskError, type DiskFile, toHex } from '@smalti/core';
import { afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { type NodeDiskOptions, nodeHasher, openDisk } from '../src/index.ts';
import { replaceTimers } from '../src/real-timers.ts';
import { MAX_UNCLAIMED_MS, startThreadsEarly } from '../src/threads/early-threads.ts';
import type { HashedBytes } from '../src/threads/system-calls.ts';
import {
  completeDiskCall,
  examinePath,
  MAX_IDLE_MS,
  MAX_THREADS,
  ThreadClaim,
} from '../src/threads/thread-claim.ts';

beforeAll(() => replaceTimers(globalThis));

vi.mock('node:fs', { spy: true });

/**
 * A mock of `node:fs` does not reach a thread, so each thread runs these helpers and `faults` before its
 * program.
 */
const FAULT_HELPERS = `
  const fs = require('node:fs');
  const { gate } = require('node:worker_threads').workerData;
  const replaceOnce = (name, fake) => {
    const real = fs[name];
    fs[name] = (...args) => ((fs[name] = real), fake(real, ...args));
  };
  const failOnce = (name, code) => replaceOnce(name, () => { throw Object.assign(new Error(code), { code }); });
  const hangOnce = (name) => replaceOnce(name, (real, ...args) => (Atomics.wait(gate, 0, 0), real(...args)));`;
const BYTES = Uint8Array.of(1, 2, 3);
const gate = new Int32Array(new SharedArrayBuffer(4));
const workers: threads.Worker[] = [];
const files: DiskFile[] = [];
let faults: string | Error;
let folder: string;

threads.Worker = class extends threads.Worker {
  constructor(program: string | URL, options?: WorkerOptions) {
    if (faults instanceof Error) throw faults;
    super(`{${FAULT_HELPERS}${faults}}${program}`, {
      ...options,
      workerData: { ...options?.workerData, gate },
    });
    workers.push(this);
  }
};

const replyPorts: threads.MessagePort[] = [];
threads.MessageChannel = class extends threads.MessageChannel {
  constructor() {
    super();
    replyPorts.push(this.port1);
  }
};

function endHang(): void {
  Atomics.store(gate, 0, 1);
  Atomics.notify(gate, 0);
}

function call<T>(submit: (done: DiskCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => submit((error, value) => (error ? reject(error) : resolve(value))));
}

async function createFile(options: NodeDiskOptions = {}): Promise<DiskFile> {
  const disk = await openDisk(folder, options);
  const file = await call<DiskFile>((done) => disk.open(`file-${files.length}`, 'create', done));
  files.push(file);
  return file;
}

const write = (file: DiskFile, bytes = BYTES, offset = 0) =>
  call((done) => file.writeAndSync(offset, bytes, done));
const read = (file: DiskFile) => call<Uint8Array>((done) => file.readAt(0, 9, done));
const errorCode = (work: Promise<unknown>) =>
  work.then(
    () => null,
    (error: DiskError) => error.code,
  );

async function expectPool(file: DiskFile): Promise<void> {
  vi.mocked(fs.fdatasync).mockClear();
  await write(file);
  expect(fs.fdatasync).toHaveBeenCalledOnce();
  expect(file.readNow?.(0, 9)).toEqual(BYTES);
}

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] });
  folder = fs.mkdtempSync(join(tmpdir(), 'smalti-thread-'));
  faults = '';
  gate[0] = 0;
  workers.length = 0;
});

afterEach(async () => {
  endHang();
  for (const file of files.splice(0)) await errorCode(call((done) => file.close(done)));
  vi.advanceTimersByTime(MAX_IDLE_MS);
  vi.useRealTimers();
  fs.rmSync(folder, { recursive: true });
});

describe('the thread of a disk', () => {
  it('starts and makes every call while the pool is full', needs('linux'), async () => {
    const disk = await openDisk(folder);
    await withFullPool(async () => {
      await call((done) => disk.makeDirectory('sub', done));
      const file = await call<DiskFile>((done) => disk.open('sub/a', 'create', done));
      await call((done) => file.allocate(100, done));
      for (let i = 0; i < 8; i++) await write(file);
      await call((done) => file.writeAt(3, BYTES.subarray(1), done));
      await call((done) => file.truncate(6, done));
      await call((done) => file.sync(done));
      expect(await call((done) => file.size(done))).toBe(6);
      file.park?.();
      expect(await read(file)).toEqual(Uint8Array.of(1, 2, 3, 2, 3, 0));
      expect(file.readNow?.(0, 3)).toEqual(BYTES);
      await call((done) => disk.rename('sub/a', 'b', done));
      expect(await examinePath('stat', join(folder, 'b'))).toMatchObject({ size: 6n, isDirectory: false });
      await call((done) => disk.unlink('b', done));
      await expect(examinePath('lstat', join(folder, 'b'))).rejects.toMatchObject({ code: 'ENOENT' });
      expect(await examinePath('readdir', folder)).toEqual(['sub']);
      await call((done) => file.close(done));
      await call((done) => disk.syncDirectory('', done));
      expect(await call((done) => disk.list('', done))).toEqual(['sub']);
    });
  });

  it('is not delayed by a sync of another disk', async () => {
    const log = await createFile();
    faults = `hangOnce('fdatasyncSync')`;
    const checkpoint = write(await createFile()).then(() => 'checkpoint');
    expect(await Promise.race([checkpoint, write(log).then(() => 'log')])).toBe('log');
  });

  it('starts on demand, stays while a file is open, serves the next disk, and ends when idle', async () => {
    await openDisk(folder);
    await examinePath('readdir', folder);
    expect(workers).toHaveLength(0);
    for (let i = 0; i < 2; i++) {
      const file = await createFile();
      vi.advanceTimersByTime(MAX_IDLE_MS);
      await write(file);
      await call((done) => file.close(done));
    }
    expect(workers).toHaveLength(1);
    vi.advanceTimersByTime(MAX_IDLE_MS);
    await once(workers[0] as threads.Worker, 'exit');
  });

  it('does not keep the process alive while it ends', async () => {
    const handles: { hasRef(): boolean }[] = [];
    const hook = createHook({
      init(_id, type, _trigger, resource: (typeof handles)[number]) {
        if (type === 'WORKER') handles.push(resource);
      },
    }).enable();
    const file = await createFile().finally(() => hook.disable());
    await call((done) => file.close(done));
    vi.advanceTimersByTime(MAX_IDLE_MS);
    expect(handles.map((handle) => handle.hasRef())).toEqual([false]);
    await once(workers[0] as threads.Worker, 'exit');
  });

  it('makes a synced write without a message, and before the queued calls', async () => {
    faults = `hangOnce('ftruncateSync')`;
    const file = await createFile();
    file.truncate(9, () => {});
    const queued = read(file);
    const post = vi.spyOn(workers[0] as threads.Worker, 'postMessage');
    void write(file);
    expect(post).not.toHaveBeenCalled();
    endHang();
    expect((await queued).subarray(0, 3)).toEqual(BYTES);
  });

  it('makes overlapping and large writes, and leaves their buffers to the caller', async () => {
    const file = await createFile();
    const bytes = Buffer.alloc(2_000_000, 'seven b');
    await Promise.all([
      write(file, bytes.subarray(20), 20),
      write(file, bytes.subarray(10, 20), 10),
      write(file, bytes.subarray(0, 10)),
    ]);
    expect(fs.readFileSync(join(folder, file.path)).equals(bytes)).toBe(true);
  });

  it("calls back in each caller's async context, and does not keep that of the first", async () => {
    const request = new AsyncLocalStorage<string>();
    const disk = await openDisk(folder);
    const contextOf = (name: string, submit: (done: () => void) => void) =>
      new Promise((resolve) => request.run(name, submit, () => resolve(request.getStore())));
    const beforeStart = ['a', 'b'].map((name) => contextOf(name, (done) => disk.list('', done)));
    const ofThread = contextOf('listener', (done) => replyPorts.at(-1)?.once('message', done));
    expect(await Promise.all([...beforeStart, ofThread])).toEqual(['a', 'b', undefined]);
    const file = await createFile();
    expect(await contextOf('c', (done) => file.writeAndSync(0, BYTES, done))).toBe('c');
  });

  it('completes a chain of calls within one turn on request, and gives up on a hung call', async () => {
    faults = "hangOnce('fdatasyncSync')";
    const file = await createFile();
    expect(completeDiskCall(60_000)).toBe(false);
    const events: unknown[] = [];
    file.writeAndSync(0, BYTES, (error) => {
      events.push(error);
      file.readAt(0, 9, (_, bytes) => events.push(bytes));
    });
    expect([completeDiskCall(1), events]).toEqual([false, []]);
    endHang();
    while (completeDiskCall(60_000));
    expect(events).toEqual([null, BYTES]);
  });

  it('lets the event loop turn during a chain of calls', async () => {
    // The thread opens the gate when it runs out of calls, so each reply arrives while the previous callback
    // runs.
    faults = `const { wait } = Atomics;
      Atomics.wait = (signals, at, count) => (Atomics.store(gate, 0, count), Atomics.notify(gate, 0), wait(signals, at, count))`;
    const file = await createFile();
    const events: string[] = [];
    // The two calls of the probe and the opening precede these calls.
    for (let count = 4; count < 10; count++) {
      const size = call((done) => file.size(done));
      for (let seen = 0; seen < count; seen = Atomics.load(gate, 0)) Atomics.wait(gate, 0, seen);
      setImmediate(() => events.push('turn'));
      await size;
      events.push('reply');
    }
    expect(events.join()).not.toContain('reply,reply,reply');
  });
});

describe('threads that start early', () => {
  afterEach(() => void vi.advanceTimersByTime(MAX_UNCLAIMED_MS));

  it('serve the next disks, one each', async () => {
    startThreadsEarly(2);
    for (let i = 0; i < 2; i++) await write(await createFile());
    expect(workers).toHaveLength(2);
    await createFile();
    expect(workers).toHaveLength(3);
  });

  it('end if no disk takes them', async () => {
    startThreadsEarly(2);
    const file = await createFile();
    vi.advanceTimersByTime(MAX_UNCLAIMED_MS);
    await once(workers[1] as threads.Worker, 'exit');
    await write(file);
    await write(await createFile());
    expect(workers).toHaveLength(3);
  });

  it('leave the first places under a limit on threads to the thread pool', () => {
    const workersAtPoolCall: number[] = [];
    vi.mocked(fs.access).mockImplementationOnce(() => void workersAtPoolCall.push(workers.length));
    startThreadsEarly(2);
    expect([workersAtPoolCall, workers.length]).toEqual([[0], 2]);
  });

  it('give no warning of a failed start while no disk needs them', () => {
    using warn = vi.spyOn(process, 'emitWarning');
    faults = new Error('no threads');
    startThreadsEarly(1);
    expect(warn).not.toHaveBeenCalled();
  });

  it.each(['address space', 'data size'])('are left out under a limit on the %s', (name) => {
    const read = vi
      .mocked(fs.readFileSync)
      .mockReturnValue(`Max ${name}  ${2 ** 40}\nVmSize: 1 kB\nVmData: 1 kB`);
    startThreadsEarly(1);
    read.mockReset();
    expect(workers).toHaveLength(0);
  });
});

describe('a failure on the thread', () => {
  it.each([
    ['fdatasyncSync', 'ENOSPC', ['full', null]],
    ['fdatasyncSync', 'EIO', ['io', 'io']],
    ['fdatasyncSync', 'ENOMEM', ['io', 'io']],
    ['writeSync', 'EDQUOT', ['full', null]],
    ['writeSync', 'EIO', ['io', null]],
    ['writeSync', 'ENOMEM', [null, null]],
  ])('of %s with %s makes that write and a queued one report %j', async (name, code, reported) => {
    faults = `failOnce('${name}', '${code}')`;
    const file = await createFile();
    // Both writes are too large for the shared memory, so they keep their order.
    const writes = [0, 1].map(() => errorCode(write(file, new Uint8Array(1_100_000))));
    expect(await Promise.all(writes)).toEqual(reported);
  });

  it('is permanent after a small write whose sync failed', async () => {
    faults = `failOnce('fdatasyncSync', 'EIO')`;
    const file = await createFile();
    expect(await errorCode(write(file))).toBe('io');
    expect(await errorCode(call((done) => file.sync(done)))).toBe('io');
  });

  it('is retried if the file is busy', async () => {
    faults = `failOnce('unlinkSync', 'EBUSY')`;
    fs.writeFileSync(join(folder, 'a'), '');
    const disk = await openDisk(folder);
    const removed = call((done) => disk.unlink('a', done));
    expect(await call((done) => disk.list('', done))).toEqual(['a']);
    vi.advanceTimersToNextTimer();
    await removed;
    expect(fs.readdirSync(folder)).toEqual([]);
  });

  it('is reported for a write without progress, but not for a short write or read', async () => {
    faults = `for (const name of ['writeSync', 'readSync'])
        replaceOnce(name, (real, file, bytes, at, length, offset) => real(file, bytes, at, 1, offset));
      replaceOnce('writeSync', () => 0)`;
    const file = await createFile();
    expect(await errorCode(write(file))).toBe('io');
    await write(file);
    expect(await read(file)).toEqual(BYTES);
  });

  it('of zlib lets its stream close, which would otherwise keep its buffer', async () => {
    faults = `const { prototype } = require('node:zlib').Gunzip;
      const { emit } = prototype;
      prototype.emit = function (name, ...args) {
        if (name === 'close') Atomics.add(gate, 0, 1);
        return emit.call(this, name, ...args);
      }`;
    const claim = new ThreadClaim(null, true);
    const gunzip = () => new Promise((resolve) => claim.call('zlib', ['gunzip', BYTES, {}], resolve));
    for (const error of await Promise.all([gunzip(), gunzip(), gunzip()]))
      expect(error).toMatchObject({ code: 'Z_DATA_ERROR' });
    await createFile();
    expect(gate[0]).toBe(3);
  });

  it('is reported in order with the other replies that the thread has sent before it died', async () => {
    faults = `failOnce('ftruncateSync', 'ENOSPC'); fs.fdatasyncSync = () => process.exit(7)`;
    const file = await createFile();
    // A port without a listener keeps its messages, so the exit overtakes them.
    const port = replyPorts.at(-1) as threads.MessagePort;
    for (const listener of getEventListeners(port, 'message')) port.off('message', listener as () => void);
    const codes: unknown[] = [];
    const calls = [
      call((done) => file.size(done)),
      call((done) => file.truncate(9, done)),
      call((done) => file.sync(done)),
    ];
    await Promise.all(calls.map(async (each) => codes.push(await errorCode(each))));
    expect(codes).toEqual([null, 'full', 'io']);
  });

  it('fails the pending and all later calls if the thread dies, until the files are closed', async () => {
    faults = 'fs.fdatasyncSync = () => process.exit(7)';
    const file = await createFile();
    const failure = { code: 'io', message: 'the disk thread has exited (exit code 7)' };
    await expect(write(file)).rejects.toMatchObject(failure);
    await expect(write(file)).rejects.toMatchObject(failure);
    await expect(read(file)).rejects.toMatchObject(failure);
    expect(() => file.readNow?.(0, 1)).toThrow(failure.message);
    await call((done) => file.close(done));
    faults = '';
    await write(await createFile());
    expect(workers).toHaveLength(2);
  });
});

describe('a hashed read', () => {
  const CONTENT = Uint8Array.from({ length: 100 }, (_, i) => i);
  const RANGES = [
    [0, 10],
    [20, 50],
    [50, 90],
  ] as const;
  const HASHES = RANGES.map(([from, to]) => toHex(nodeHasher.sha256(CONTENT.subarray(10 + from, 10 + to))));
  const readHashed = (file: DiskFile, hasher = nodeHasher) =>
    call<HashedBytes>((done) => file.readHashed?.(10, 90, RANGES, hasher, done));

  async function createFilled(options?: NodeDiskOptions, length = 100): Promise<DiskFile> {
    const file = await createFile(options);
    await write(file, CONTENT.subarray(0, length));
    return file;
  }

  it('does not stand for a readAt that was replaced on the prototype', async () => {
    using _spy = vi.spyOn(Object.getPrototypeOf(await createFilled()), 'readAt');
    const file = await createFilled();
    expect(file.readHashedFor).not.toBe(file.readAt);
  });

  it('gives the bytes and the hash of each range, also from a parked file', async () => {
    const file = await createFilled();
    expect(file.readHashedFor).toBe(file.readAt);
    expect(await readHashed(file)).toEqual({ bytes: CONTENT.slice(10), hashes: HASHES });
    file.park?.();
    for (let i = 0; i < 2; i++)
      expect(await readHashed(file)).toEqual({ bytes: CONTENT.slice(10), hashes: HASHES });
  });

  it('hashes no range that passes the end of the file', async () => {
    const file = await createFilled({}, 99);
    expect(await readHashed(file)).toEqual({ bytes: CONTENT.slice(10, 99), hashes: HASHES.slice(0, 2) });
  });

  it('reads on after a short read, and leaves the later ranges to the caller', async () => {
    faults = `replaceOnce('readSync', (real, file, bytes, at, length, offset) => real(file, bytes, at, 30, offset))`;
    const file = await createFilled();
    expect(await readHashed(file)).toEqual({ bytes: CONTENT.slice(10), hashes: HASHES.slice(0, 1) });
  });

  it('hashes nothing for a custom hasher, or without a thread', async () => {
    const unhashed = { bytes: CONTENT.slice(10), hashes: [] };
    expect(await readHashed(await createFilled(), { ...nodeHasher, sha256Hex: () => '' })).toEqual(unhashed);
    expect(await readHashed(await createFilled({ sync: 'pool' }))).toEqual(unhashed);
  });

  it('fails after an I/O error, if the thread dies, and once the file is closed', async () => {
    faults = `fs.readSync = () => process.exit(7); failOnce('readSync', 'EIO')`;
    const file = await createFilled();
    await expect(readHashed(file)).rejects.toMatchObject({ code: 'io', cause: { code: 'EIO' } });
    const failure = { code: 'io', message: 'the disk thread has exited (exit code 7)' };
    for (let i = 0; i < 2; i++) await expect(readHashed(file)).rejects.toMatchObject(failure);
    await call((done) => file.close(done));
    expect(await errorCode(readHashed(file))).toBe('closed');
  });

  it('delays a synced write on the same thread by one read at most', async () => {
    faults = `hangOnce('readSync')`;
    const file = await createFilled();
    const order: string[] = [];
    const reads = Array.from({ length: 8 }, () => readHashed(file).then(() => order.push('read')));
    const written = write(file).then(() => order.push('write'));
    endHang();
    await Promise.all([...reads, written]);
    expect(order.slice(0, 2)).toContain('write');
  });
});

describe('the pool makes the calls', () => {
  it('with an explicit mode, and for a read-only disk', async () => {
    await expectPool(await createFile({ sync: 'pool' }));
    const written = write(await createFile({ sync: 'inline' }));
    expect(fs.fdatasyncSync).toHaveBeenCalledOnce();
    await written;
    const disk = await openDisk(folder, { readOnly: true });
    expect(await call((done) => disk.list('', done))).toHaveLength(2);
    expect(workers).toHaveLength(0);
  });

  it('if the thread cannot start, with one warning', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    for (faults of [
      new Error('no threads'),
      `throw new Error('no memory')`,
      `failOnce('openSync', 'EMFILE')`,
    ])
      await expectPool(await createFile());
    faults = `hangOnce('openSync')`;
    const disk = await openDisk(folder);
    const names = call((done) => disk.list('', done));
    vi.advanceTimersByTime(10_000);
    expect(await names).toHaveLength(3);
    expect(warn.mock.calls).toEqual([
      [expect.stringContaining('(no threads)'), { type: 'SmaltiWarning', code: 'DISK_USES_POOL' }],
    ]);
  });

  it.each([
    ['are unknown here', 'fs.openSync = () => 999_999; fs.fstatSync = () => ({})'],
    ['are other files here', 'fs.fstatSync = () => ({ dev: -1, ino: -1 })'],
  ])('if the descriptors of the thread %s', async (_, given) => {
    faults = given;
    await expectPool(await createFile());
  });

  it.each([
    ['address space', 1_200],
    ['data size', 300],
  ])('of the disks whose threads may not fit the limit on the %s', async (name, unusedMiB) => {
    vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    const disks = [await openDisk(folder), await openDisk(folder)];
    const read = vi.mocked(fs.readFileSync);
    read.mockReturnValue(`Max ${name}  ${(unusedMiB + 1) * 2 ** 20}\nVmSize: 1024 kB\nVmData: 1024 kB`);
    const lists = disks.map((disk) => call((done) => disk.list('', done)));
    read.mockReset();
    expect(await Promise.all(lists)).toEqual([[], []]);
    expect(workers.map(({ resourceLimits }) => resourceLimits?.codeRangeSizeMb)).toEqual([16]);
  });

  it('of the disks beyond the limit of threads', async () => {
    for (let i = 0; i < MAX_THREADS; i++) await createFile();
    await expectPool(await createFile());
    expect(workers).toHaveLength(MAX_THREADS);
  });
});
