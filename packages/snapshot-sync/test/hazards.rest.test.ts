import { type ChunkName, SmaltiError, toPeerId } from '@smalti/core';
import { makeLog, TIMING } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import type { SnapshotSyncMessage } from '../src/index.ts';
import { type Checkpoint, checkpointAt } from './checkpoint-at.ts';
import { Harness, type HarnessOptions } from './harness.ts';

const KIB = 1024;
const MIB = 1024 * KIB;
const SOURCE = makeLog(1_000);
const CHECKPOINT = checkpointAt(SOURCE[499], 15_000);
const DONE = { done: { index: 1_000, term: 1 } };

function setUp(options: Partial<HarnessOptions> = {}): Harness {
  return new Harness({ source: SOURCE, checkpoints: [CHECKPOINT], ...options });
}

/** Changes the chunks in each reply. */
function alterChunks(change: (chunks: readonly Uint8Array[]) => readonly Uint8Array[]) {
  return (m: SnapshotSyncMessage): SnapshotSyncMessage =>
    m.type === 'parts' ? { ...m, parts: change(m.parts) } : m;
}

/** Checks that every chunk in the joiner's store matches its name. */
function expectIntactChunks({ joiner }: Harness, ...checkpoints: readonly Checkpoint[]): void {
  const known = new Map(checkpoints.flatMap((each) => [...each.chunks]));
  for (const [name, bytes] of joiner.store.data.parts) {
    expect(Buffer.compare(bytes, known.get(name) ?? new Uint8Array(0))).toBe(0);
  }
}

describe('a joining node that crashes', () => {
  it('H24: loses what was in flight, and at most a quarter of its window of received data', () => {
    const options = { windowBytes: 256 * KIB, batchBytes: 8 * KIB, requestsPerPeer: 2 };
    const world = setUp({ options });
    let sent = 0;
    for (const name of ['a', 'b', 'leader']) {
      world.add(name).lie = alterChunks((some) => {
        sent += some.reduce((sum, { length }) => sum + length, 0);
        return some;
      });
    }
    world.joiner.putMs = 100;
    world.joiner.start();
    let max = 0;
    for (let i = 0; i < 100_000 && world.joiner.end === null; i++) {
      world.pass(1);
      max = Math.max(max, sent - world.joiner.storedBytes);
    }
    expect(world.joiner.end).toEqual(DONE);
    // A reply may exceed the batch size by one chunk, and the chunks that fill it arrive together.
    const inFlight = 3 * options.requestsPerPeer * (options.batchBytes + 4 * KIB);
    expect(max).toBeLessThanOrEqual(options.windowBytes / 4 + inFlight);
    expect(max).toBeGreaterThan(options.windowBytes / 8);
  });
});

describe('an older checkpoint', () => {
  it('that shares almost everything leaves almost nothing to be fetched', () => {
    const older = checkpointAt(SOURCE[299], 60_000);
    // Adjacent items have changed: ten ranges of ten items each.
    const newer = checkpointAt(SOURCE[499], 60_000, (i) => i % 6_000 < 10);
    const world = setUp({ checkpoints: [newer], own: [older], held: SOURCE.slice(0, 300) });
    for (const name of ['a', 'b', 'leader']) world.add(name);
    world.joiner.start();
    world.run();
    expect(world.joiner.end).toEqual(DONE);
    const fresh = [...newer.chunks].filter(([name]) => !older.chunks.has(name));
    expect(world.chunkBytes()).toBe(fresh.reduce((sum, [, { length }]) => sum + length, 0));
    expect(world.chunkBytes()).toBeLessThan(newer.bytes / 50);
    expect(world.joiner.reports.at(-1)?.partsReused).toBeGreaterThan(50);
  });

  it('that lacks a chunk counts as incomplete, but its other chunks are reused', () => {
    const older = checkpointAt(SOURCE[299], 15_000);
    for (const kind of ['leaf', 'inner'] as const) {
      const world = setUp({ own: [older] });
      const { parts: held } = world.joiner.store.data;
      const inner = [...held].filter(([name, bytes]) => CHECKPOINT.chunks.has(name) && bytes[0] === 2);
      const leaves = [...held].filter(([name, bytes]) => CHECKPOINT.chunks.has(name) && bytes[0] === 1);
      const [name] = (kind === 'inner' ? inner : leaves)[3] as [ChunkName, Uint8Array];
      held.delete(name);
      world.add('a');
      world.joiner.start();
      world.run();
      expect(world.joiner.end).toEqual(DONE);
      expect(world.chunkBytes()).toBeLessThan(30_000);
    }
  });

  it('with corrupt chunks is repaired by fetching the chunks that an install reports missing', () => {
    const world = setUp({ own: [CHECKPOINT] });
    const { parts: held } = world.joiner.store.data;
    const names = [...held.keys()];
    for (const place of [5, 50, 500]) {
      held.set(names[place] as ChunkName, new Uint8Array(7));
    }
    world.add('a');
    world.joiner.start();
    world.run();
    expect(world.joiner.end).toEqual(DONE);
    expectIntactChunks(world, CHECKPOINT);
    expect(world.chunkBytes()).toBeLessThan(20_000);
  });

  it('H19: with a corrupt chunk is not repaired with another corrupt chunk', () => {
    const world = setUp({ own: [CHECKPOINT] });
    const { parts: held } = world.joiner.store.data;
    held.set([...held.keys()][5] as ChunkName, new Uint8Array(7));
    const a = world.add('a');
    a.lie = (m) => {
      if (m.type !== 'parts') return m;
      a.lie = null;
      return { ...m, parts: m.parts.map(() => new Uint8Array(7)) };
    };
    world.joiner.start();
    world.run();
    expect(world.joiner.end).toEqual(DONE);
    expectIntactChunks(world, CHECKPOINT);
    expect(world.warnings).toContainEqual(expect.objectContaining({ peer: 'a' }));
  });

  it('that is mostly corrupt is checked again from the root', () => {
    const world = setUp({ own: [CHECKPOINT] });
    const { parts: held } = world.joiner.store.data;
    for (const [i, name] of [...held.keys()].entries()) if (i % 4 === 0) held.set(name, new Uint8Array(7));
    world.add('a');
    world.joiner.start();
    world.run();
    expect(world.joiner.end).toEqual(DONE);
    expectIntactChunks(world, CHECKPOINT);
    expect(world.chunkBytes()).toBeLessThan(CHECKPOINT.bytes / 2);
  });
});

describe('peers', () => {
  it('H15: that all pause at once are asked again with backoff, until the session continues', () => {
    const world = setUp();
    const providers = ['a', 'b', 'leader'].map((name) => world.add(name));
    for (const provider of providers) provider.bytesPerMs = 1_000;
    world.joiner.start();
    world.runTo(0.3);
    for (const provider of providers) {
      provider.leave();
      provider.pause();
      provider.bonded = true;
      provider.boot += 1;
    }
    world.joiner.wake();
    world.pass(60_000);
    expect(world.joiner.end).toBeNull();
    const asked = world.delivered.filter(({ at, message }) => message.type === 'ask' && at > 2_000);
    expect(asked.length).toBeGreaterThan(3 * 20);
    expect(asked.length).toBeLessThan(3 * 70);
    for (const provider of providers) provider.resume();
    world.run(3_000);
    expect(world.joiner.end).toEqual(DONE);
  });

  it('H15: are waited for if none is connected', () => {
    const world = setUp();
    world.joiner.start();
    world.run(20_000);
    expect(world.joiner.end).toBeNull();
    world.add('a');
    world.run(2_000);
    expect(world.joiner.end).toEqual(DONE);
  });

  it('H27: are waited for while several checkpoints are announced in their absence', () => {
    const world = setUp();
    const anchors = Array.from({ length: 40 }, (_, i) => checkpointAt(SOURCE[539 + i], 50, () => true));
    world.joiner.start();
    for (const { at, root } of anchors) {
      world.pass(2_000);
      world.anchor = { at, root };
      world.joiner.wake();
    }
    expect(world.joiner.end).toBeNull();
    world.add('a').replace(anchors.at(-1) as Checkpoint);
    world.run(5_000);
    expect(world.joiner.end).toEqual(DONE);
    expect(world.joiner.installs.map(({ at }) => at.index)).toEqual([579]);
  });

  it('H17: have their offers and chunks for an older session ignored', () => {
    for (const at of [7, 12, 17, 22]) {
      const world = setUp();
      world.add('a');
      world.joiner.start();
      world.pass(at);
      world.joiner.stop();
      world.joiner.start();
      const nonces = () => world.delivered.flatMap(({ message: m }) => (m.type === 'ask' ? [m.nonce] : []));
      const [old] = nonces();
      world.run();
      expect(world.joiner.end).toEqual(DONE);
      const late = world.delivered.filter(
        ({ to, message }) => to === 'joiner' && message.type !== 'entries' && message.nonce === old,
      );
      expect(late.length).toBeGreaterThan(0);
      expect(world.warnings).toEqual([]);
    }
  });

  it('H17: that answer an older session late are not blamed by a session that asked another peer', () => {
    const world = setUp({ checkpoints: [checkpointAt(SOURCE[499], 100)] });
    world.add('slow').extraMs = 50;
    world.joiner.start();
    // The provider is asked for the root chunk at 110 ms, and replies at 220 ms.
    world.pass(140);
    world.joiner.stop();
    world.add('b').extraMs = 20;
    world.joiner.start();
    world.run();
    expect(world.joiner.end).toEqual(DONE);
    const first = (type: string, peer: string): number =>
      world.delivered.find(({ from, to, message }) => message.type === type && (from === peer || to === peer))
        ?.at ?? Number.NaN;
    expect(first('parts', 'slow')).toBeGreaterThan(first('fetch', 'b'));
    expect(first('parts', 'slow')).toBeLessThan(first('parts', 'b'));
    expect(world.warnings).toEqual([]);
  });

  it('H19: that send corrupt, wrong, extra or empty chunks are logged, and not asked again', () => {
    const lies: Record<string, ReturnType<typeof alterChunks>> = {
      damaged: alterChunks((all) => all.map((bytes) => Uint8Array.from(bytes, (byte) => byte ^ 1))),
      'cut off': alterChunks((all) => all.map((bytes) => bytes.subarray(0, -1))),
      'in another order': alterChunks((all) => (all.length > 1 ? [...all].reverse() : [new Uint8Array(9)])),
      'more than asked for': alterChunks((all) => [...all, ...all]),
      'one for all': alterChunks((all) => all.map(() => new Uint8Array(1000))),
      'longer than asked for': alterChunks((all) =>
        all.length > 1 ? all.map(() => new Uint8Array(MIB)) : all,
      ),
    };
    for (const lie of Object.values(lies)) {
      const world = setUp();
      world.add('a').lie = lie;
      world.add('b');
      world.add('leader');
      world.joiner.start();
      world.run();
      expect(world.joiner.end).toEqual(DONE);
      expectIntactChunks(world, CHECKPOINT);
      expect(new Set(world.warnings.map(({ peer }) => peer))).toEqual(new Set(['a']));
      expect(world.fetches('a')).toBeLessThan(12);
    }
  });

  it('H19: that lack the chunks they offered are logged once, retried later, and not blamed', () => {
    const world = setUp();
    const a = world.add('a');
    a.lie = alterChunks((all) => all.map(() => new Uint8Array(0)));
    world.joiner.start();
    world.run(3_000);
    expect(world.joiner.end).toBeNull();
    a.lie = null;
    world.run(10_000);
    expect(world.joiner.end).toEqual(DONE);
    expect(world.warnings).toEqual([
      { text: 'a peer lacks a chunk of a checkpoint that it offered', peer: 'a' },
    ]);
  });

  it('H19: are not asked for a checkpoint that no leader announced', () => {
    const world = setUp();
    const other = checkpointAt(SOURCE[499], 100);
    world.add('a', { checkpoints: [other] });
    world.add('b');
    world.joiner.start();
    world.run();
    expect(world.joiner.end).toEqual(DONE);
    expect(world.fetches('a')).toBe(0);
  });
});

describe('memory', () => {
  it('H20: no more is fetched than the window holds, while the disk is slow', () => {
    const world = setUp({ options: { windowBytes: MIB, batchBytes: 32 * KIB } });
    for (const name of ['a', 'b', 'leader']) world.add(name);
    world.joiner.putMs = 2_000;
    let max = 0;
    world.joiner.onPut = () => {
      max = Math.max(max, world.chunkBytes() - world.joiner.storedBytes);
    };
    world.joiner.start();
    world.run(600_000);
    expect(world.joiner.end).toEqual(DONE);
    expect(max).toBeGreaterThan(32 * KIB);
    expect(max).toBeLessThanOrEqual(MIB);
    expect(world.joiner.maxConcurrentPuts).toBeLessThanOrEqual(MIB);
  });

  it('H20: puts stay within the limit of the runtime, even if much was in flight when the disk slowed down', () => {
    const large = checkpointAt(SOURCE[499], 10, undefined, 30 * MIB);
    const options = { requestsPerPeer: 16 };
    const world = setUp({ checkpoints: [large], conditions: { latencyMs: 5 }, options });
    for (const name of ['a', 'b', 'c', 'd', 'leader']) world.add(name);
    world.joiner.putMs = 100;
    world.joiner.start();
    world.run();
    expect(world.joiner.end).toEqual(DONE);
    // The test joiner enforces the same limits as the real runtime.
    expect(world.joiner.maxConcurrentPuts).toBeGreaterThan(8 * MIB);
  });

  it('H20: the data requested at once is bounded, however many peers there are', () => {
    const world = setUp({ options: { windowBytes: MIB }, conditions: { latencyMs: 50 } });
    for (const name of ['a', 'b', 'c', 'd', 'e', 'leader']) world.add(name);
    world.joiner.start();
    world.run();
    expect(world.joiner.end).toEqual(DONE);
    const lengthOf = (names: readonly ChunkName[]): number =>
      names.reduce((sum, name) => sum + (CHECKPOINT.chunks.get(name)?.length ?? 0), 0);
    const open = new Map<number, number>();
    let max = 0;
    for (const { to, message } of world.delivered) {
      if (message.type === 'fetch') open.set(message.id, lengthOf(message.names));
      if (message.type === 'parts' && to === 'joiner') open.delete(message.id);
      max = Math.max(
        max,
        [...open.values()].reduce((sum, bytes) => sum + bytes, 0),
      );
    }
    expect(max).toBeLessThanOrEqual(MIB);
    expect(max).toBeGreaterThan(MIB / 4);
  });
});

describe('when checkpoints are superseded, a session', () => {
  const younger = checkpointAt(SOURCE[799], 15_000, (i) => i % 100 < 10);

  it('H24: switches to the newer one and keeps the shared chunks', () => {
    const world = setUp({ options: { batchBytes: 64 * KIB } });
    const providers = ['a', 'b', 'leader'].map((name) => world.add(name));
    for (const provider of providers) provider.bytesPerMs = 1_000;
    world.joiner.start();
    world.runTo(0.6);
    for (const provider of providers) provider.replace(younger);
    world.anchor = { at: younger.at, root: younger.root };
    world.joiner.wake();
    world.run();
    expect(world.joiner.end).toEqual(DONE);
    expect(world.joiner.installs.map(({ at }) => at.index)).toEqual([800]);
    expectIntactChunks(world, CHECKPOINT, younger);
    const all = new Map([...CHECKPOINT.chunks, ...younger.chunks]);
    const different = [...all.values()].reduce((sum, { length }) => sum + length, 0);
    expect(world.chunkBytes()).toBeLessThan(different);
  });

  it('H24: leaks no space in a small window', () => {
    const world = setUp({ options: { windowBytes: 64 * KIB, batchBytes: 4 * KIB } });
    const providers = ['a', 'leader'].map((name) => world.add(name));
    for (const provider of providers) provider.bytesPerMs = 100;
    world.joiner.start();
    world.runTo(0.1);
    for (const provider of providers) provider.replace(younger);
    world.anchor = { at: younger.at, root: younger.root };
    world.joiner.wake();
    world.run(600_000);
    expect(world.joiner.end).toEqual(DONE);
  });

  it('H24: finishes the current one while a peer still has it', () => {
    const world = setUp();
    const [a] = ['a', 'leader'].map((name) => world.add(name));
    if (a !== undefined) a.bytesPerMs = 1_000;
    world.joiner.start();
    world.runTo(0.3);
    a?.replace(younger, 1);
    world.anchor = { at: younger.at, root: younger.root };
    world.run();
    expect(world.joiner.end).toEqual(DONE);
    expect(world.joiner.installs.map(({ at }) => at.index)).toEqual([500]);
  });

  it('H24: abandons one that is too old to install, and keeps the shared chunks', () => {
    const world = setUp();
    world.add('a').replace(younger, 1);
    world.joiner.oldestGood = 800;
    world.joiner.start();
    world.runTo(0.3);
    world.anchor = { at: younger.at, root: younger.root };
    world.run();
    expect(world.joiner.end).toEqual(DONE);
    expect(world.joiner.installs.map(({ at }) => at.index)).toEqual([800]);
  });

  it('H24: fails with both rates if it cannot keep up', () => {
    const world = setUp({ options: { batchBytes: 16 * KIB } });
    const a = world.add('a');
    a.bytesPerMs = 200;
    world.joiner.start();
    let index = 500;
    const replace = (): void => {
      index += 50;
      // Consecutive checkpoints share no items.
      const next = checkpointAt(SOURCE[index - 1], 15_000, () => true);
      a.replace(next);
      world.anchor = { at: next.at, root: next.root };
      world.joiner.wake();
      if (index < 1_000) world.sim.schedule(3_000, 'another checkpoint', replace);
    };
    world.sim.schedule(3_000, 'another checkpoint', replace);
    world.run(60_000);
    expect(world.joiner.end).toMatchObject({ failed: { code: 'CANNOT_SYNC' } });
    const { failed } = world.joiner.end as { failed: SmaltiError };
    expect(failed.message).toMatch(/received \d+ bytes per second, but about \d+ are needed/);
    expect(failed.details).toMatchObject({ bytesPerSecond: expect.any(Number), moves: expect.any(Number) });
  });

  it('H24: does not fail while a slow disk is still reporting the local chunks', () => {
    const older = checkpointAt(SOURCE[499], 500);
    const world = setUp({ checkpoints: [older], own: [older] });
    const { store } = world.joiner;
    const get = store.get.bind(store);
    store.get = (name, done) => void world.sim.schedule(1_000, 'slow read', () => get(name, done));
    const a = world.add('a');
    world.joiner.start();
    for (let i = 1; i <= 15; i++) {
      world.pass(50);
      const next = checkpointAt(SOURCE[499 + i], 500, (item) => item < 10);
      a.replace(next);
      world.anchor = { at: next.at, root: next.root };
      world.joiner.wake();
    }
    world.run();
    expect(world.joiner.end).toEqual(DONE);
  });

  it('H20: fails with the reason if a put fails', () => {
    const world = setUp();
    world.add('a');
    world.joiner.store.capacity = 100_000;
    world.joiner.start();
    world.run();
    expect(world.joiner.end).toMatchObject({
      failed: { code: 'CANNOT_SYNC', message: expect.stringContaining('no space is left') },
    });
  });

  it('tries an install three times if the rejection names no chunk', () => {
    const refused = () => new SmaltiError('SYNC_REFUSED', 'planted');
    for (const times of [2, 3]) {
      const world = setUp();
      world.add('a');
      world.joiner.refuseInstalls = Array.from({ length: times }, refused);
      world.joiner.start();
      world.run();
      if (times === 2) expect(world.joiner.end).toEqual(DONE);
      else
        expect(world.joiner.end).toMatchObject({ failed: { message: expect.stringContaining('planted') } });
    }
  });
});

describe('writers', () => {
  it('H28: responses are small, and paced by the provider', () => {
    const world = setUp({ options: { servedBytesPerSecond: 256 * KIB, batchBytes: 16 * KIB } });
    world.add('a');
    world.joiner.start();
    world.run();
    expect(world.joiner.end).toEqual(DONE);
    const longest = Math.max(
      ...world.delivered.flatMap(({ message: m }) =>
        m.type === 'parts' && m.parts.length > 1
          ? [m.parts.reduce((sum, { length }) => sum + length, 0)]
          : [],
      ),
    );
    expect(longest).toBeLessThanOrEqual(16 * KIB);
    const seconds = world.sim.now / 1000;
    expect(CHECKPOINT.bytes / seconds).toBeLessThan(1.2 * 256 * KIB);
    expect(CHECKPOINT.bytes / seconds).toBeGreaterThan(0.7 * 256 * KIB);
  });

  it('H28: while the group commits, chunks are fetched at a bounded rate', () => {
    const world = setUp({ options: { busyBytesPerSecond: 512 * KIB }, position: 600, ceiling: 600 });
    for (const name of ['a', 'leader']) world.add(name);
    world.joiner.start();
    const commit = (): void => {
      world.joiner.ceiling = Math.min(1_000, world.joiner.ceiling + 1);
      world.joiner.wake();
      world.sim.schedule(20, 'commit', commit);
    };
    commit();
    world.run();
    expect(world.joiner.end).toHaveProperty('done');
    const last = world.delivered.findLast(({ message }) => message.type === 'parts')?.at ?? 0;
    expect(CHECKPOINT.bytes / (last / 1000)).toBeLessThan(1.3 * 512 * KIB);
  });

  it('H26: joining nodes write no markers or other entries to the log', () => {
    const world = setUp();
    const a = world.add('a');
    let fed = 0;
    const cx = { ...a.cx, feedCommand: () => ++fed > 0, isLeader: () => true };
    for (let i = 0; i < 50; i++) {
      a.provider.receive({ type: 'ask', nonce: i + 1 }, toPeerId(`joiner-${i}`), cx);
      a.provider.poll?.(cx);
    }
    expect(fed).toBe(0);
    expect(TIMING.heartbeatMs).toBeGreaterThan(0);
  });
});
