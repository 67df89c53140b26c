import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { Server, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { DiskError, DiskLock } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { findHolder, openDisk } from '../src/index.ts';
import { findLiveHolder } from '../src/internal.ts';

let folder: string;
const children: ChildProcess[] = [];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'smalti-lock-'));
});
afterEach(() => {
  for (const child of children.splice(0)) child.kill('SIGKILL');
  rmSync(folder, { recursive: true, force: true });
});

async function lock(path = folder): Promise<DiskLock> {
  const disk = await openDisk(path);
  return new Promise((resolve, reject) => {
    disk.lock('lock', (error, held) => (error === null ? resolve(held) : reject(error)));
  });
}

/** Without SQLite, a process takes only the socket lock. */
const WITHOUT_SQLITE = ['--no-experimental-sqlite'];

/** Returns a program that tries to take the lock, prints the result and keeps running. */
function lockingProgram(setUp = ''): string {
  const index = join(import.meta.dirname, '..', 'src', 'index.ts');
  return `${setUp};
    const { openDisk } = await import(${JSON.stringify(index)});
    const disk = await openDisk(${JSON.stringify(folder)});
    disk.lock('lock', (error) => console.log(error === null ? 'held' : error.code));
    setInterval(() => {}, 1000);`;
}

async function lockElsewhere(
  flags: readonly string[] = [],
  setUp = '',
): Promise<{ child: ChildProcess; answer: string; warnings: () => string }> {
  const child = spawn(process.execPath, [...flags, '--input-type=module', '-e', lockingProgram(setUp)], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  children.push(child);
  let warnings = '';
  child.stderr?.on('data', (data) => {
    warnings += data;
  });
  const answer = await new Promise<string>((resolve) =>
    child.stdout?.once('data', (data) => resolve(String(data).trim())),
  );
  return { child, answer, warnings: () => warnings };
}

it('has one holder per process, even through another path to the folder (H35)', async () => {
  const held = await lock();
  const other = `${folder}-link`;
  symlinkSync(folder, other);
  for (const path of [folder, other]) {
    const error = await lock(path).catch((thrown: DiskError) => thrown);
    expect(error).toMatchObject({ code: 'locked' });
    expect((error as DiskError).message).toContain(`process ${process.pid} on`);
  }
  rmSync(other);
  await new Promise<void>((resolve) => held.release(() => resolve()));
  const again = await lock();
  await new Promise<void>((resolve) => again.release(() => resolve()));
});

it('names the process that holds it, and is free as soon as that is killed (H35)', async () => {
  const { child, answer } = await lockElsewhere();
  expect(answer).toBe('held');
  const error = await lock().catch((thrown: DiskError) => thrown);
  expect((error as DiskError).message).toContain(`process ${child.pid} on`);
  const gone = new Promise((resolve) => child.once('exit', resolve));
  child.kill('SIGKILL');
  await gone;
  const held = await lock();
  await new Promise<void>((resolve) => held.release(() => resolve()));
});

it('goes to exactly one of several processes that ask at once', async () => {
  const answers = await Promise.all(Array.from({ length: 4 }, () => lockElsewhere()));
  expect(answers.map(({ answer }) => answer).sort()).toEqual(['held', 'locked', 'locked', 'locked']);
});

it('is not shared with a process without SQLite, whichever comes first', async () => {
  const held = await lock();
  expect((await lockElsewhere(WITHOUT_SQLITE)).answer).toBe('locked');
  await new Promise<void>((resolve) => held.release(() => resolve()));
  const { child, answer } = await lockElsewhere(WITHOUT_SQLITE);
  expect(answer).toBe('held');
  const error = await lock().catch((thrown: DiskError) => thrown);
  expect(error).toMatchObject({
    code: 'locked',
    message: expect.stringContaining(`process ${child.pid} on`),
  });
});

describe.runIf(process.platform === 'linux').each([
  { host: 'with flock', path: process.env.PATH },
  { host: 'without flock', path: '/nowhere' },
])('on a host $host', ({ path }) => {
  const lockFile = '.smalti-lock.flock';
  /** Gives a process abstract sockets of its own, as a network namespace does. */
  const IN_CONTAINER = `const net = await import('node:net');
    const { listen } = net.Server.prototype;
    net.Server.prototype.listen = function (options, done) {
      return listen.call(this, { ...options, path: options.path.replace('\\0', '\\0' + process.pid) }, done);
    }`;

  beforeEach(() => {
    vi.stubEnv('PATH', path);
    return () => void vi.unstubAllEnvs();
  });

  it('keeps another container out after the holder has read its own directory', async () => {
    const held = await lock();
    const entries = readdirSync(folder, { withFileTypes: true });
    expect(entries.map(({ name }) => name).sort()).toEqual(['.smalti-lock', lockFile, 'lock']);
    for (const entry of entries) if (entry.isFile()) readFileSync(join(folder, entry.name));
    expect((await lockElsewhere([], IN_CONTAINER)).answer).toBe('locked');
    // A refused process must leave the lock intact for the next one.
    expect((await lockElsewhere([], IN_CONTAINER)).answer).toBe('locked');
    await new Promise((resolve) => held.release(resolve));
    expect(readdirSync(folder)).toEqual(['.smalti-lock']);
    expect((await lockElsewhere([], IN_CONTAINER)).answer).toBe('held');
  });

  it.each([
    ['cannot be started', `throw Object.assign(new Error('spawn EAGAIN'), { code: 'EAGAIN' })`],
    ['is killed', `return spawn('/bin/sh', ['-c', 'kill -9 $$'], options)`],
  ])('fails for now, and takes no weaker lock, if it needs flock and that %s', async (_, failure) => {
    const setUp = `const { default: processes } = await import('node:child_process');
      const { spawn } = processes;
      processes.spawn = (program, args, options) => { ${failure} };
      (await import('node:module')).syncBuiltinESMExports()`;
    expect((await lockElsewhere(['--no-experimental-ffi'], setUp)).answer).toBe('full');
    expect(readdirSync(folder)).toEqual(['.smalti-lock']);
  });

  it("leaves the next holder's marker alone after its directory was moved", async () => {
    const moved = await lock(join(folder, 'data'));
    renameSync(join(folder, 'data'), join(folder, 'old'));
    const held = await lock(join(folder, 'data'));
    await new Promise((resolve) => moved.release(resolve));
    expect(readdirSync(join(folder, 'data'))).toContain(lockFile);
    await new Promise((resolve) => held.release(resolve));
  });

  it('is free once a holder in another container is killed', async () => {
    const { child } = await lockElsewhere([], IN_CONTAINER);
    child.kill('SIGKILL');
    await once(child, 'close');
    expect(readdirSync(folder)).toContain(lockFile);
    const held = await lock();
    await new Promise((resolve) => held.release(resolve));
    expect(readdirSync(folder)).toEqual(['.smalti-lock']);
  });

  it('tells another thread from this one, and is free once that thread is terminated', async () => {
    const source = new URL(
      `data:text/javascript,${encodeURIComponent(lockingProgram().replace(/import\("/, '$&file://'))}`,
    );
    const thread = new Worker(source, { stdout: true });
    await once(thread.stdout, 'data');
    const name = expect.stringContaining('another thread of this process');
    expect(await findLiveHolder(folder, 'lock')).toEqual({ name, isThisThread: false });
    await thread.terminate();
    const held = await lock();
    expect(await findLiveHolder(folder, 'lock')).toMatchObject({ isThisThread: true });
    await new Promise((resolve) => held.release(resolve));
  });
});

it('is taken although the socket of the last holder closes late, as in a child that is starting', async () => {
  const listen = vi.spyOn(Server.prototype, 'listen');
  onTestFinished(() => listen.mockRestore());
  listen.mockImplementationOnce(function (this: Server) {
    process.nextTick(() => this.emit('error', Object.assign(new Error('in use'), { code: 'EADDRINUSE' })));
    return this;
  });
  const held = await lock();
  await new Promise((resolve) => held.release(resolve));
});

it('warns only if the file system has no locks', async () => {
  for (const [flags, warning] of [
    [
      WITHOUT_SQLITE,
      `${folder} cannot be locked on its disk (this Node.js has no node:sqlite: use a build that includes it`,
    ],
    [[], ''],
  ] as const) {
    const { child, answer, warnings } = await lockElsewhere(flags);
    expect(answer).toBe('held');
    const ended = new Promise((resolve) => child.once('close', resolve));
    child.kill('SIGKILL');
    await ended;
    if (warning === '') expect(warnings()).toBe('');
    else expect(warnings()).toContain(warning);
  }
});

it('does not appear in directory listings', async () => {
  const held = await lock();
  const disk = await openDisk(folder);
  const names = () =>
    new Promise((resolve) => {
      disk.list('', (_, found) => resolve(found));
    });
  expect(await names()).toEqual(['lock']);
  await new Promise<void>((resolve) => held.release(() => resolve()));
  expect(await names()).toEqual([]);
});

it('can be inspected without acquiring it', async () => {
  expect(await findHolder(folder, 'lock')).toBeNull();
  expect(readdirSync(folder)).toEqual([]);
  const held = await lock();
  const name = expect.stringContaining(`process ${process.pid} on `);
  expect(await findHolder(folder, 'lock')).toEqual({ name, isSeen: true });
  await new Promise((resolve) => held.release(resolve));
  expect(await findHolder(folder, 'lock')).toBeNull();
  // A holder on another machine may or may not still be running.
  writeFileSync(join(folder, 'lock'), 'process 7 on another-machine\n');
  expect(await findHolder(folder, 'lock')).toEqual({ name: 'process 7 on another-machine', isSeen: false });
});

it('names the cause if this process may not use Unix sockets', async () => {
  function refuse<T extends Server | Socket>(this: T): T {
    process.nextTick(() =>
      this.emit('error', Object.assign(new Error('injected'), { code: 'EAFNOSUPPORT' })),
    );
    return this;
  }
  vi.spyOn(Server.prototype, 'listen').mockImplementation(refuse<Server>);
  vi.spyOn(Socket.prototype, 'connect').mockImplementation(refuse<Socket>);
  onTestFinished(() => void vi.restoreAllMocks());
  await expect(lock()).rejects.toThrow('Unix sockets');
  expect(await findHolder(folder, 'lock')).toEqual({
    name: expect.stringContaining('Unix sockets'),
    isSeen: true,
  });
});
