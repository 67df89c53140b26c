import {
  type ChunkName,
  type Clock,
  type Cursor,
  type Pacer,
  type SmaltiError,
  type SnapshotItem,
  type SnapshotSpan,
  silentMeter,
  toClusterId,
  toGroupId,
} from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import { Simulation } from '@smalti/simulator';
import { MemorySnapshotStore } from '@smalti/storage-memory';
import { describe, expect, it } from 'vitest';
import type { CapturedState } from '../../src/checkpoints/capture.ts';
import { CheckpointWriter } from '../../src/checkpoints/writer/checkpoint-writer.ts';
import { type CheckpointBase, CheckpointCutter } from '../../src/cutting/checkpoint-cutter.ts';

const MIB = 1024 * 1024;
const FULL_EVERY_MS = 1_000_000;

function at(index: number): Cursor {
  return { index, term: 1 } as Cursor;
}

function createHarness({
  bytesPerSecond = 64 * MIB,
  capacity = Number.POSITIVE_INFINITY,
  pacer = undefined as Pacer | undefined,
  isMemoryShort = (): boolean => false,
} = {}) {
  const sim = new Simulation();
  const { ports } = sim.node('n');
  /** The time spent within one event, which is the cost of reading items. */
  const spent = { ms: 0, peak: 0 };
  const clock: Clock = {
    now: () => ports.clock.now() + spent.ms,
    wallNow: () => ports.clock.wallNow(),
    setTimer: (delayMs, fire) => ports.clock.setTimer(delayMs, fire),
  };
  const store = new MemorySnapshotStore({ ...ports, capacity });
  const under = { puts: 0, peak: 0, bytes: 0, released: 0, memory: new Set<ArrayBufferLike>() };
  const watched: typeof store = Object.create(store, {
    put: {
      value: (chunks: ReadonlyMap<ChunkName, Uint8Array>, done: (error: SmaltiError | null) => void) => {
        under.puts += 1;
        under.peak = Math.max(under.peak, under.puts);
        for (const { buffer } of chunks.values()) under.memory.add(buffer);
        under.bytes = Math.max(
          under.bytes,
          [...chunks.values()].reduce((sum, { length }) => sum + length, 0),
        );
        store.put(chunks, (error) => {
          under.puts -= 1;
          done(error);
        });
      },
    },
    manifests: { value: () => store.manifests() },
    lease: { value: (root: ChunkName | null, until: number) => store.lease(root, until) },
    commit: { value: (...args: Parameters<typeof store.commit>) => store.commit(...args) },
  });
  const seen = {
    stored: [] as number[],
    failed: [] as string[],
    notes: [] as string[],
    faults: [] as string[],
  };
  const writer = new CheckpointWriter({
    context: {
      platform: { ...ports, clock, scheduler: { ...ports.scheduler, pacer }, meter: silentMeter } as never,
      note: (_, text) => seen.notes.push(text),
      fail: ({ code }) => seen.faults.push(code),
      wake: () => {},
    },
    pager: null,
    store: watched,
    bytesPerSecond,
    isMemoryShort,
    fullEveryMs: FULL_EVERY_MS,
    isAgreed: () => false,
    onStored: ({ anchor }) => seen.stored.push(anchor.index),
    onFailed: (_, why) => seen.failed.push(why),
  });
  const captured = (
    index: number,
    bytes: number,
    itemMs: (at: number) => number = () => 0,
  ): CapturedState => {
    const length = Math.ceil(bytes / 1024);
    const items = (from: number, to: number): readonly SnapshotItem[] => {
      for (let i = from; i < to; i++) spent.ms += itemMs(i);
      return Array.from({ length: to - from }, (_, i) => {
        const number = String(from + i).padStart(8, '0');
        return { key: Buffer.from(number), value: Buffer.from(`${index}-${number}`.padEnd(1016, '.')) };
      });
    };
    const header = {
      format: DEFAULT_CHECKPOINT_FORMAT,
      cluster: toClusterId('c'.repeat(32)),
      group: toGroupId('d'.repeat(64)),
      anchor: at(index),
      time: 0,
      machine: { signature: 'list', version: 1 },
      configuration: new Uint8Array(0),
    };
    const sections = new Map([['machine', { length, items }]]);
    const checkpoint = { header, sections, hasher: ports.hasher };
    return { at: at(index), checkpoint, release: () => (under.released += 1) };
  };
  const take = (of: CapturedState): void => {
    writer.enqueue(of);
    writer.startNext();
  };
  return { sim, store, writer, captured, take, seen, under, spent };
}

describe('chunking', () => {
  it('follows its rate limit, and releases the captured state', async () => {
    const { sim, writer, captured, take, seen, under } = createHarness({ bytesPerSecond: MIB / 2 });
    take(captured(5, 2 * MIB));
    await sim.runFor(3_500);
    expect(seen.stored).toEqual([]);
    expect(writer.progress?.bytes).toBeGreaterThan(1.5 * MIB);
    expect(writer.progress?.bytes).toBeLessThan(2 * MIB);
    await sim.runFor(1_500);
    expect(seen.stored).toEqual([5]);
    expect([writer.progress, under.released]).toEqual([null, 1]);
  });

  it('H20: writes one batch of chunks at a time, and has two in memory', async () => {
    const { sim, captured, take, seen, under } = createHarness();
    take(captured(5, 4 * MIB));
    await sim.runFor(10_000);
    expect(seen.stored).toEqual([5]);
    expect(under.peak).toBe(1);
    expect(under.bytes).toBeLessThanOrEqual(1.1 * MIB);
    expect(under.bytes).toBeGreaterThan(MIB / 2);
    // The batches alternate between two sets of buffers.
    const memory = [...under.memory].reduce((sum, { byteLength }) => sum + byteLength, 0);
    expect(memory).toBeLessThan(2.6 * MIB);
  });

  it('releases the current and the waiting state when memory is short', async () => {
    const { sim, writer, captured, take, seen, under } = createHarness({ bytesPerSecond: MIB });
    take(captured(5, 8 * MIB));
    take(captured(6, 8 * MIB));
    await sim.runFor(100);
    writer.freeMemory('no memory');
    expect([seen.failed, under.released]).toEqual([['no memory', 'no memory'], 2]);
    writer.freeMemory('no memory');
    await sim.runFor(10_000);
    take(captured(7, MIB));
    await sim.runFor(10_000);
    expect([seen.failed.length, seen.stored]).toEqual([2, [7]]);
  });

  it('never blocks for ten milliseconds, however expensive the machine’s items are', async () => {
    const { sim, captured, take, seen, spent } = createHarness();
    // Items may become more expensive at any time.
    take(captured(5, 2 * MIB, (i) => (i < 1024 ? 0.001 : 1)));
    let max = 0;
    let before = spent.ms;
    while (seen.stored.length === 0) {
      expect(sim.step()).toBe(true);
      await sim.settle();
      max = Math.max(max, spent.ms - before);
      before = spent.ms;
    }
    expect(spent.ms).toBeGreaterThan(1_000);
    expect(max).toBeLessThan(10);
  });

  it('reports its time to the pacer, and pauses as long as the pacer requires', async () => {
    const slices: number[] = [];
    const { sim, captured, take, seen, spent } = createHarness({
      pacer: { worked: (ms) => slices.push(ms), waitMs: () => 3 * (slices.at(-1) ?? 0) },
    });
    const began = sim.now;
    take(captured(5, MIB, () => 1));
    while (seen.stored.length === 0) {
      expect(sim.step()).toBe(true);
      await sim.settle();
    }
    expect(slices.reduce((sum, ms) => sum + ms)).toBeCloseTo(spent.ms);
    expect((sim.now - began) / spent.ms).toBeCloseTo(3, 1);
  });

  it('ignores its rate limit and the pacer once writes wait for its memory', async () => {
    let isShort = false;
    const { sim, captured, take, seen } = createHarness({
      bytesPerSecond: 64 * 1024,
      pacer: { worked() {}, waitMs: () => 500 },
      isMemoryShort: () => isShort,
    });
    take(captured(5, 4 * MIB));
    await sim.runFor(3_000);
    expect(seen.stored).toEqual([]);
    isShort = true;
    await sim.runFor(1_000);
    expect(seen.stored).toEqual([5]);
  });

  it('chunks one state while the newest one waits, and releases those that were replaced', async () => {
    const { sim, writer, captured, take, seen, under } = createHarness({ bytesPerSecond: MIB });
    take(captured(5, 2 * MIB));
    take(captured(6, 1024));
    take(captured(7, 1024));
    expect([writer.progress?.at.index, writer.waiting?.index, under.released]).toEqual([5, 7, 1]);
    await sim.runFor(5_000);
    expect(seen.stored).toEqual([5, 7]);
    expect(under.released).toBe(3);
  });

  it('releases cancelled states, and all states when it is closed', async () => {
    const { sim, writer, captured, take, seen, under } = createHarness({ bytesPerSecond: MIB });
    take(captured(5, 8 * MIB));
    take(captured(6, 8 * MIB));
    await sim.runFor(100);
    writer.cancel(at(5));
    expect([writer.progress?.at.index, under.released]).toEqual([6, 1]);
    take(captured(7, 1024));
    await sim.runFor(100);
    writer.close();
    take(captured(8, 1024));
    await sim.runFor(60_000);
    expect([seen.stored, under.released]).toEqual([[], 4]);
  });

  it('waits for space on a full disk, without harm', async () => {
    const { sim, store, captured, take, seen, under } = createHarness({ capacity: MIB });
    take(captured(5, 2 * MIB));
    await sim.runFor(60_000);
    expect([seen.stored, seen.faults]).toEqual([[], []]);
    expect(seen.notes).toEqual([expect.stringContaining('the disk is full')]);
    store.capacity = Number.POSITIVE_INFINITY;
    await sim.runFor(10_000);
    expect([seen.stored, under.released]).toEqual([[5], 1]);
  });

  it('keeps its stored chunks, however long it takes', async () => {
    const { sim, captured, take, seen } = createHarness({ bytesPerSecond: 16 * 1024 });
    take(captured(5, 4 * MIB));
    await sim.runFor(600_000);
    expect([seen.stored, seen.failed]).toEqual([[5], []]);
  });

  it('stops the node if the disk has failed', async () => {
    const { sim, store, captured, take, seen, under } = createHarness();
    take(captured(5, 4 * MIB));
    await sim.runFor(10);
    store.fail();
    await sim.runFor(1_000);
    expect([seen.faults, under.released]).toEqual([['STORAGE_FAILED'], 1]);
  });

  it('stops the node if the disk fails under a cancelled checkpoint', async () => {
    const { sim, store, writer, captured, take, seen, under } = createHarness();
    take(captured(5, 4 * MIB));
    while (under.puts === 0) {
      expect(sim.step()).toBe(true);
      await sim.settle();
    }
    writer.cancel(at(5));
    store.fail();
    await sim.runFor(1_000);
    expect([seen.faults, seen.failed]).toEqual([['STORAGE_FAILED'], []]);
  });

  it('restarts if its chunks were collected, as happens after a long suspension of the process', async () => {
    const { sim, store, captured, take, seen } = createHarness({ bytesPerSecond: MIB });
    take(captured(5, 4 * MIB));
    await sim.runFor(2_000);
    expect(store.data.parts.size).toBeGreaterThan(0);
    store.data.parts.clear();
    await sim.runFor(10_000);
    expect(seen.stored).toEqual([5]);
    expect(store.manifests()).toHaveLength(1);
  });

  it('leaves a checkpoint alone that is agreed on and was installed meanwhile', async () => {
    const { sim, store, captured, take, seen } = createHarness();
    take(captured(4, 1024));
    await sim.runFor(100);
    const [other] = store.manifests();
    if (other === undefined) throw new Error('nothing was cut');
    const installed = { ...other, anchor: at(5), agreed: true };
    store.commit(installed, () => {});
    take(captured(5, MIB));
    await sim.runFor(1_000);
    expect(seen.stored).toEqual([4, 5]);
    expect(store.manifests()).toEqual([other, installed]);
  });

  it('fails only the checkpoint if the state cannot be read', async () => {
    const { sim, captured, take, seen, under } = createHarness();
    const bad = captured(5, 1024);
    const items = (): never => {
      throw new Error('no items today');
    };
    const sections = new Map([['machine', { length: 1, items }]]);
    take({ ...bad, checkpoint: { ...bad.checkpoint, sections } });
    await sim.runFor(100);
    expect(seen.failed).toEqual([expect.stringContaining('no items today')]);
    expect([seen.faults, under.released]).toEqual([[], 1]);
    take(captured(6, 1024));
    await sim.runFor(100);
    expect(seen.stored).toEqual([6]);
  });
});

describe('incremental checkpoints', () => {
  const [SPANS, SPAN_ITEMS] = [100, 20];

  /** A state with one version number per span. It counts the items that are read. */
  function state() {
    const world = createHarness();
    const versions = Array.from({ length: SPANS }, () => 0);
    const spans: SnapshotSpan[] = versions.map(() => ({ length: SPAN_ITEMS }));
    const corrupt = (span: number): void => {
      versions[span] = (versions[span] ?? 0) + 1;
    };
    const write = (span: number): void => {
      corrupt(span);
      spans[span] = { length: SPAN_ITEMS };
    };
    let last: CapturedState;
    /** Takes a checkpoint, and returns the share of the items that it read. */
    const checkpoint = async (index: number, time = 0, after = (): void => {}): Promise<number> => {
      let read = 0;
      const items = (from: number, to: number): SnapshotItem[] => {
        read += to - from;
        return Array.from({ length: to - from }, (_, i) => ({
          key: Buffer.from(String(from + i).padStart(8, '0')),
          value: Buffer.from(String(versions[Math.floor((from + i) / SPAN_ITEMS)]).padEnd(100, '.')),
        }));
      };
      const { checkpoint: empty, ...rest } = world.captured(index, 0);
      const sections = new Map([['machine', { length: SPANS * SPAN_ITEMS, items, spans: () => spans }]]);
      last = { ...rest, checkpoint: { ...empty, header: { ...empty.header, time }, sections } };
      world.take(last);
      after();
      await world.sim.runFor(1_000);
      return read / (SPANS * SPAN_ITEMS);
    };
    /** Replaces the state with the last checkpoint, whose load records a base. */
    const load = (): void => {
      const cutter = new CheckpointCutter(last.checkpoint);
      cutter.step(Number.POSITIVE_INFINITY);
      world.writer.reset();
      world.writer.continueFrom({
        anchor: { at: last.at, root: cutter.result?.name as ChunkName },
        root: last.checkpoint.header,
        takeBase: () => cutter.base as CheckpointBase,
      });
    };
    return { ...world, write, corrupt, checkpoint, load };
  }

  it('read only what has changed, and everything once in each period', async () => {
    const { write, checkpoint, seen } = state();
    expect(await checkpoint(1)).toBe(1);
    write(40);
    expect(await checkpoint(2, FULL_EVERY_MS - 1)).toBeLessThan(0.06);
    expect(await checkpoint(3, FULL_EVERY_MS)).toBeGreaterThanOrEqual(1);
    expect(await checkpoint(4, FULL_EVERY_MS + 1)).toBeLessThan(0.03);
    expect([seen.stored, seen.notes]).toEqual([[1, 2, 3, 4], []]);
  });

  it('report data that changed without a write, and stay off until the state is replaced', async () => {
    const { writer, corrupt, checkpoint, seen } = state();
    await checkpoint(1);
    corrupt(40);
    await checkpoint(2, FULL_EVERY_MS);
    expect(seen.notes).toEqual([
      expect.stringContaining('the state at 2 has data that changed without a write'),
    ]);
    expect(await checkpoint(3, FULL_EVERY_MS)).toBe(1);
    writer.reset();
    expect(await checkpoint(4, FULL_EVERY_MS)).toBe(1);
    expect(await checkpoint(5, FULL_EVERY_MS)).toBeLessThan(0.03);
  });

  it('follow a load, until the period of the loaded checkpoint ends', async () => {
    const { write, checkpoint, load, seen } = state();
    await checkpoint(1, FULL_EVERY_MS);
    load();
    write(40);
    expect(await checkpoint(2, 2 * FULL_EVERY_MS - 1)).toBeLessThan(0.06);
    load();
    expect(await checkpoint(3, 2 * FULL_EVERY_MS)).toBeGreaterThanOrEqual(1);
    expect([seen.stored, seen.notes]).toEqual([[1, 2, 3], []]);
  });

  it('fall back to a full pass if the loaded checkpoint was collected', async () => {
    const { store, checkpoint, load, seen } = state();
    await checkpoint(1);
    load();
    store.data.parts.clear();
    expect(await checkpoint(2)).toBeGreaterThanOrEqual(1);
    expect([seen.stored, seen.failed]).toEqual([[1, 2], []]);
  });

  it('include the changes of a checkpoint that was cancelled', async () => {
    const { writer, write, checkpoint, seen } = state();
    await checkpoint(1);
    write(40);
    await checkpoint(2, 0, () => writer.cancel());
    // A pass that reads the whole state would report a difference.
    await checkpoint(3, FULL_EVERY_MS);
    expect([seen.stored, seen.notes]).toEqual([[1, 3], []]);
  });

  it('reuse no chunks of a checkpoint that was abandoned', async () => {
    const { writer, checkpoint, store } = state();
    await checkpoint(1);
    writer.cancel(store.manifests()[0]?.anchor);
    expect(await checkpoint(2)).toBe(1);
  });

  it('fall back to a full pass if the store has lost a reused chunk', async () => {
    const { store, checkpoint, seen } = state();
    await checkpoint(1);
    store.data.parts.clear();
    expect(await checkpoint(2)).toBeGreaterThanOrEqual(1);
    expect([seen.stored, seen.failed]).toEqual([[1, 2], []]);
  });
});
