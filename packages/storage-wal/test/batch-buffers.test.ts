import { type DiskCallback, type DiskFile, declareBorrower, type LogStore } from '@smalti/core';
import { simHasher } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { openWal } from '../src/index.ts';
import { entries, NODE, show, World } from './world.ts';

type Wrap = <F extends (...args: never[]) => unknown>(method: F) => F;
const undeclared: Wrap = (method) => method;

/**
 * Writes three large batches. Returns the arrays that the disk has received, with copies of their contents.
 */
function writeLargeBatches(wrapWrite: Wrap, wrapCrc: Wrap) {
  const world = new World(1, { segmentBytes: 512 * 1024 });
  const { ports } = world.node;
  const writes: { bytes: Uint8Array; copy: Uint8Array }[] = [];
  const open = ports.disk.open.bind(ports.disk);
  ports.disk.open = (path, mode, done) =>
    open(path, mode, (error, file: DiskFile) => {
      if (error === null) {
        const write = file.writeAndSync.bind(file);
        file.writeAndSync = wrapWrite((offset: number, bytes: Uint8Array, written: DiskCallback) => {
          if (bytes.length > 70_000) writes.push({ bytes, copy: bytes.slice() });
          write(offset, bytes, written);
        });
      }
      done(error, file);
    });
  const hasher = {
    ...simHasher,
    crc32: wrapCrc((bytes: Uint8Array, seed?: number) => simHasher.crc32(bytes, seed)),
  };
  const store = world.wait<LogStore | null>((done) =>
    openWal({ ...ports, hasher, node: NODE, options: world.options }, done),
  );
  const log = world.openLog(store as LogStore);
  for (const [i, size] of [90_000, 80_001, 85_000].entries())
    world.write(log, { entries: entries(i + 1, i + 1, 1, size) });
  expect(show(world.read(world.openLog(world.reopen())))).toEqual(['1:1', '2:1', '3:1']);
  return writes;
}

describe('large batches', () => {
  it('share one buffer, and have the same bytes as in new buffers', () => {
    const pooled = writeLargeBatches(declareBorrower, declareBorrower);
    expect(new Set(pooled.map(({ bytes }) => bytes.buffer)).size).toBe(1);
    const fresh = writeLargeBatches(undeclared, undeclared);
    expect(pooled.map(({ copy }) => simHasher.sha256(copy))).toEqual(
      fresh.map(({ copy }) => simHasher.sha256(copy)),
    );
  });

  it.each([
    ['disk', undeclared, declareBorrower],
    ['hasher', declareBorrower, undeclared],
  ])('never change once they are passed to a %s that is no borrower', (_, wrapWrite, wrapCrc) => {
    const writes = writeLargeBatches(wrapWrite, wrapCrc);
    expect(writes.map(({ bytes, copy }) => Buffer.compare(bytes, copy))).toEqual([0, 0, 0]);
  });
});
