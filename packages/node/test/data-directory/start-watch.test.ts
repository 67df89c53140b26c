import { type DiskCallback, type DiskFile, silentLogger } from '@smalti/core';
import { nodeClock, nodeHasher } from '@smalti/platform-node';
import { replaceTimers } from '@smalti/platform-node/internal';
import { afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { StartWatch } from '../../src/data-directory/start-watch.ts';

beforeAll(() => replaceTimers(globalThis));

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function setUp(clock: typeof nodeClock | null = nodeClock) {
  const warn = vi.fn();
  const watch = new StartWatch('/data', clock, { ...silentLogger, warn });
  const pending: DiskCallback[] = [];
  const file = watch.trackFile({ sync: (done: DiskCallback): void => void pending.push(done) } as DiskFile);
  return { watch, warn, sync: () => file.sync(() => {}), finish: () => pending.shift()?.(null) };
}

describe('the watch over a start', () => {
  it('warns once of a hung disk, and is stalled until the disk responds', () => {
    const { watch, warn, sync, finish } = setUp();
    sync();
    vi.advanceTimersByTime(60_000);
    expect(watch.isStalled).toBe(true);
    expect(warn.mock.calls).toEqual([[expect.stringContaining('waiting for the data directory /data')]]);
    finish();
    expect(watch.isStalled).toBe(false);
    expect(vi.getTimerCount()).toBe(0);
  });

  it('passes a hashed read on, and watches it', () => {
    const { watch } = setUp();
    const readHashed = vi.fn<NonNullable<DiskFile['readHashed']>>();
    const done = vi.fn();
    watch.trackFile({ readHashed } as unknown as DiskFile).readHashed?.(1, 2, [[0, 2]], nodeHasher, done);
    vi.advanceTimersByTime(60_000);
    expect(watch.isStalled).toBe(true);
    expect(readHashed).toHaveBeenCalledExactlyOnceWith(1, 2, [[0, 2]], nodeHasher, expect.any(Function));
    const found = { bytes: new Uint8Array(2), hashes: [] };
    readHashed.mock.lastCall?.[4](null, found);
    expect([watch.isStalled, done.mock.calls]).toEqual([false, [[null, found]]]);
  });

  it('offers a hashed read only if it stands for the readAt of the file', () => {
    const { watch } = setUp();
    const readAt = vi.fn();
    const isOffered = (readHashedFor: unknown) => {
      const file = watch.trackFile({ readAt, readHashed: vi.fn(), readHashedFor } as unknown as DiskFile);
      return file.readHashedFor === file.readAt;
    };
    expect([readAt, vi.fn(), undefined].map(isOffered)).toEqual([true, false, false]);
  });

  it('raises no alarm as long as a slow step advances', () => {
    const { watch, warn, sync, finish } = setUp();
    void watch.during(new Promise(() => {}));
    for (let i = 0; i < 10; i++) {
      sync();
      vi.advanceTimersByTime(8_000);
      finish();
    }
    expect(warn).not.toHaveBeenCalled();
    vi.advanceTimersByTime(10_000);
    expect(warn).toHaveBeenCalledOnce();
  });

  it('has no timer on virtual time, or after the start', () => {
    setUp(null).sync();
    const { watch, sync } = setUp();
    sync();
    watch.close();
    sync();
    expect(vi.getTimerCount()).toBe(0);
  });
});
