/*
 * This file lists the file and compression calls that a disk thread (`disk-thread.ts`) can make. It also
 * implements each call on the thread pool of Node.js, for callers that have no disk thread.
 */
import * as fs from 'node:fs';
import zlib from 'node:zlib';
import { nextTick } from '../real-timers.ts';

/** `stat` and `lstat` return these facts about a file. */
export interface FileFacts {
  readonly ino: bigint;
  readonly size: bigint;
  readonly isDirectory: boolean;
}

/** Pairs of a start and an exclusive end. */
export type ByteRanges = readonly (readonly [from: number, to: number])[];

/** The bytes of a read, and the SHA-256 in hex of the first of the requested ranges. */
export interface HashedBytes {
  readonly bytes: Uint8Array;
  readonly hashes: readonly string[];
}

/**
 * The blocking calls that both a disk thread and the thread pool can make. A read or a write may be short.
 */
export interface SystemCalls {
  open(path: string, flags: string, mode: number): number;
  close(descriptor: number): void;
  /** A disk thread hashes the ranges up to the first one that it has not read fully. The pool hashes none. */
  read(descriptor: number, length: number, offset: number, ranges: ByteRanges): HashedBytes;
  write(descriptor: number, bytes: Uint8Array, offset: number): number;
  writeZeros(descriptor: number, length: number, offset: number): number;
  size(descriptor: number): number;
  ftruncate(descriptor: number, length: number): void;
  fdatasync(descriptor: number): void;
  fsync(descriptor: number): void;
  mkdir(path: string, mode: number): void;
  readdir(path: string): string[];
  rename(from: string, to: string): void;
  unlink(path: string): void;
  stat(path: string): FileFacts;
  lstat(path: string): FileFacts;
  zlib(
    name: 'gzip' | 'gunzip' | 'zstdCompress' | 'zstdDecompress',
    bytes: Uint8Array,
    options: object,
  ): Uint8Array;
}

export type CallName = keyof SystemCalls;
export type CallArguments<Name extends CallName> = Parameters<SystemCalls[Name]>;
export type CallResult<Name extends CallName> = ReturnType<SystemCalls[Name]>;
/**
 * Receives the result of a call. On success, Node.js passes null as the error and Deno may pass undefined.
 */
export type Done<T> = (error: Error | null | undefined, value: T) => void;

const ZEROS = new Uint8Array(1024 * 1024);

const POOL_CALLS: { [Name in CallName]: (args: CallArguments<Name>, done: Done<CallResult<Name>>) => void } =
  {
    open: (args, done) => fs.open(...args, done),
    close: (args, done) => fs.close(...args, done),
    read([descriptor, length, offset], done) {
      const bytes = new Uint8Array(length);
      fs.read(descriptor, bytes, 0, length, offset, (error, count) =>
        done(error, { bytes: bytes.subarray(0, count), hashes: [] }),
      );
    },
    write: ([descriptor, bytes, offset], done) => fs.write(descriptor, bytes, 0, bytes.length, offset, done),
    writeZeros: ([descriptor, length, offset], done) =>
      fs.write(descriptor, length <= ZEROS.length ? ZEROS : new Uint8Array(length), 0, length, offset, done),
    size: (args, done) => fs.fstat(...args, (error, stats) => done(error, stats?.size)),
    ftruncate: (args, done) => fs.ftruncate(...args, done),
    fdatasync: (args, done) => fs.fdatasync(...args, done),
    fsync: (args, done) => fs.fsync(...args, done),
    mkdir: (args, done) => fs.mkdir(...args, (error) => done(error)),
    readdir: (args, done) => fs.readdir(...args, done),
    rename: (args, done) => fs.rename(...args, done),
    unlink: (args, done) => fs.unlink(...args, done),
    stat: (args, done) => fs.stat(...args, { bigint: true }, withFacts(done)),
    lstat: (args, done) => fs.lstat(...args, { bigint: true }, withFacts(done)),
    zlib([name, bytes, options], done) {
      try {
        const run: (bytes: Uint8Array, options: object, done: Done<Uint8Array>) => void = zlib[name];
        run(bytes, options, done);
      } catch (error) {
        nextTick(() => done(error as Error, undefined as never));
      }
    },
  };

function withFacts(done: Done<FileFacts>): Done<fs.BigIntStats> {
  return (error, stats) =>
    done(error, stats && { ino: stats.ino, size: stats.size, isDirectory: stats.isDirectory() });
}

/** Makes a call in the libuv thread pool. */
export function callInPool<Name extends CallName>(
  name: Name,
  args: CallArguments<Name>,
  done: Done<CallResult<Name>>,
): void {
  POOL_CALLS[name](args, done);
}
