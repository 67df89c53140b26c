/*
 * This file injects disk faults for the compliance tests of a store that runs in a child process.
 * `strace` delays or fails the store's system calls, and `prlimit` makes its writes fail. If the needed
 * program does not work on this system, the test case is skipped.
 */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, type Stats, statSync } from 'node:fs';
import { open, readFile, rm, writeFile } from 'node:fs/promises';
import { join, relative, sep } from 'node:path';
import type { StoreCallback } from '@smalti/core';
import { type DiskControl, PARTIAL_WRITE_BYTES, SYNCS_BEFORE_FAILURE } from '../suite/disk-control.ts';
import { skip } from '../suite/skip.ts';
import type { ChildStore } from './child-store.ts';
import { afterPowerLoss, parseTrace, type SystemCall, TRACED_CALLS } from './power-loss.ts';

const SYNC_CALLS = 'fsync,fdatasync,msync';
const READ_CALLS = 'read,readv,pread64,preadv';
/**
 * Syncs are delayed by this many microseconds, so that a store which does not wait for its sync acknowledges
 * first.
 */
const SYNC_DELAY_US = 50_000;
const BACKGROUND_MS = 10_000;
const MAX_FILE_BYTES = 2 ** 31 - 1;

/** The processes that use a {@link RealDisk}. */
export interface StoreProcesses {
  newest(): ChildStore;
  killAll(): Promise<void>;
}

/**
 * The directory of a store in a child process. Its faults act on system calls, so they also reach a native
 * library.
 */
export class RealDisk implements DiskControl {
  readonly directory: string;
  readonly backgroundMs = BACKGROUND_MS;
  /** The command and arguments under which the next child process runs, or an empty list. */
  launcher: readonly string[] = [];
  readonly #traceFile: string;
  readonly #processes: StoreProcesses;

  /** @param directory a path without symbolic links, as a trace shows it. */
  constructor(directory: string, processes: StoreProcesses) {
    this.directory = directory;
    this.#traceFile = `${directory}.trace`;
    this.#processes = processes;
  }

  async readFiles(): Promise<ReadonlyMap<string, Uint8Array>> {
    return new Map(
      [...(await this.#contents())].map(([path, bytes]) => [relative(this.directory, path), bytes]),
    );
  }

  async flipBit(path: string, offset: number): Promise<void> {
    const file = await open(join(this.directory, path), 'r+');
    try {
      const { buffer } = await file.read(Buffer.alloc(1), 0, 1, offset);
      await file.write(Buffer.of(buffer.readUInt8() ^ 1), 0, 1, offset);
    } finally {
      await file.close();
    }
  }

  async usedBytes(): Promise<number> {
    // The holes of a sparse file occupy nothing.
    return this.#list().reduce((sum, [, { size, blocks }]) => sum + Math.min(size, blocks * 512 || size), 0);
  }

  preparePowerLoss(): void {
    this.#trace(
      `--trace=${TRACED_CALLS}`,
      `--inject=${SYNC_CALLS}:delay_enter=${SYNC_DELAY_US}`,
      // A trace cannot see into io_uring, so libraries must fall back to ordinary calls.
      '--inject=io_uring_setup:error=ENOSYS',
    );
  }

  async losePowerAfter(submit: (done: StoreCallback) => void, prepare?: () => Promise<void>): Promise<void> {
    const start = this.#calls().length;
    const before = await this.#contents();
    await prepare?.();
    await this.#processes.newest().killAfter(submit);
    await this.repair();
    const after = await this.#contents();
    if ([...after.values()].every(({ length }) => length === 0))
      skip('the store keeps no files in its directory');
    const left = afterPowerLoss(before, after, this.#calls(), start);
    for (const path of after.keys()) if (!left.has(path)) await rm(path);
    for (const [path, bytes] of left) if (path.startsWith(this.directory + sep)) await writeFile(path, bytes);
  }

  async failWrites(when: 'at once' | 'partway'): Promise<void> {
    const largest = Math.max(0, ...this.#list().map(([, { size }]) => size));
    const limit = when === 'at once' ? 0 : largest + PARTIAL_WRITE_BYTES;
    const child = this.#processes.newest();
    child.isDiskFailing = true;
    runOrSkip('prlimit', [`--pid=${child.pid}`, `--fsize=${limit}`, '--core=0']);
  }

  failSyncs(): () => number {
    this.#trace(
      `--trace=${SYNC_CALLS}`,
      `--inject=${SYNC_CALLS}:error=EIO:when=${SYNCS_BEFORE_FAILURE + 1}+`,
    );
    // Some systems cannot sync a directory, so portable stores ignore that error.
    return () =>
      this.#calls().filter(({ path, result }) => result.includes('EIO') && !statOf(path)?.isDirectory())
        .length;
  }

  failReads(paths: readonly string[]): void {
    const only = paths.map((path) => `--trace-path=${join(this.directory, path)}`);
    this.#trace(`--trace=${READ_CALLS}`, `--inject=${READ_CALLS}:error=EIO`, ...only);
  }

  async repair(): Promise<void> {
    await this.#processes.killAll();
    this.launcher = [];
  }

  async remove(): Promise<void> {
    for (const path of [this.directory, this.#traceFile]) await rm(path, { recursive: true, force: true });
  }

  #trace(...options: readonly string[]): void {
    const args = ['-f', '--seccomp-bpf', '-qq', '-y', '-xx', '-s0', '-o', this.#traceFile, ...options];
    runOrSkip('strace', [...args, 'true']);
    // With -D, the store remains the direct child, which the harness can kill.
    this.launcher = ['strace', '-D', ...args];
  }

  #calls(): SystemCall[] {
    return parseTrace(readFileSync(this.#traceFile, 'utf8'));
  }

  /** Lists the files by absolute path. A running store may delete one at any time. */
  #list(): (readonly [string, Stats])[] {
    return readdirSync(this.directory, { recursive: true, encoding: 'utf8' })
      .sort()
      .flatMap((name) => {
        const path = join(this.directory, name);
        const stats = statOf(path);
        return stats?.isFile() ? [[path, stats] as const] : [];
      });
  }

  async #contents(): Promise<Map<string, Uint8Array>> {
    const files = new Map<string, Uint8Array>();
    for (const [path, { size }] of this.#list()) {
      if (size > MAX_FILE_BYTES) skip(`${path} has ${size} bytes: configure smaller files for the test`);
      try {
        files.set(path, await readFile(path));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      }
    }
    return files;
  }
}

function statOf(path: string): Stats | undefined {
  return statSync(path, { throwIfNoEntry: false });
}

function runOrSkip(program: string, args: readonly string[]): void {
  const { error, status, stderr } = spawnSync(program, args, { encoding: 'utf8' });
  if (status !== 0)
    skip(`this case needs Linux with ${program}, which failed: ${error?.message ?? stderr.trim()}`);
}
