import { often } from '@smalti/config/thorough';
import { type ChunkName, type DiskFile, SmaltiError, type SnapshotStore, textCodec } from '@smalti/core';
import { nameOfChunk } from '@smalti/core/checkpoint';
import { nodeHasher } from '@smalti/platform-node';
import { type CrashChoice, SimRandom } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import {
  decodeIndex,
  encodeEntry,
  encodeIndex,
  forEachListed,
  listChunks,
} from '../src/format/index-file.ts';
import type { ChunksOptions } from '../src/index.ts';
import { World } from './world.ts';

type Chunk = readonly [ChunkName, Uint8Array];

/** A pack holds four chunks of `chunk`, in two batches. Nothing is collected. */
const OPTIONS: ChunksOptions = { packBytes: 64 * 1024, batchBytes: 32 * 1024, graceMs: 86_400_000 };
const [PACK, INDEX] = ['pack-0000000001', 'index-0000000001'];

function chunk(label: string | number, length = 16 * 1024): Chunk {
  const bytes = new Uint8Array(length).fill(7);
  bytes.set(textCodec.encode(`chunk ${label}.`));
  return [nameOfChunk(bytes, nodeHasher), bytes];
}

/** These fill two packs, and begin a third. */
const CHUNKS = Array.from({ length: 9 }, (_, i) => chunk(i));
const [FIRST, SECOND] = CHUNKS as [Chunk, Chunk];

/** A node that has put some chunks, and can restart. */
class Node extends World {
  readonly disk = this.node.disk;
  store!: SnapshotStore;

  static with(chunks: readonly Chunk[], options = OPTIONS): Node {
    const node = new Node();
    node.start(options);
    node.put(chunks);
    return node;
  }

  /** Starts a new process, and returns the number of bytes that it reads to open the store. */
  start(options = OPTIONS): number {
    let bytes = 0;
    this.node.restart();
    const stop = this.disk.onOperation(({ kind, length }, stage) => {
      if (kind === 'read' && stage === 'applied') bytes += length;
    });
    this.store = this.open(options);
    stop();
    return bytes;
  }

  put(chunks: readonly Chunk[]): void {
    this.call((done) => this.store.put(new Map(chunks), done));
  }

  get([name]: Chunk): Uint8Array | null {
    return this.call<Uint8Array | null>((done) => this.store.get(name, done));
  }

  /** Returns the positions of the chunks that the store lacks, and checks that it can read all others. */
  lacks(chunks: readonly Chunk[]): number[] {
    return chunks.flatMap(([name, bytes], i) => {
      if (!this.store.has(name)) return i;
      expect(Buffer.compare(this.store.getNow?.(name) ?? Buffer.of(), bytes), `chunk ${i}`).toBe(0);
      return [];
    });
  }

  indexes(): string[] {
    return this.disk.paths().filter((path) => path.startsWith('index'));
  }

  damage([, bytes]: Chunk, pack = PACK): void {
    this.disk.corrupt(pack, Buffer.from(this.disk.contents(pack)).indexOf(bytes) + 100);
  }

  replace(path: string, bytes: Uint8Array): void {
    if (this.disk.paths().includes(path)) this.disk.remove(path);
    const file = this.sim.call<DiskFile>((done) => this.disk.open(path, 'create', done));
    this.sim.call<void>((done) => file.writeAndSync(0, bytes, done));
  }
}

describe('opening', () => {
  it('reads only the last pack, and all packs just once if they have no index', () => {
    const options = { ...OPTIONS, packBytes: 512 * 1024, batchBytes: 256 * 1024 };
    const chunks = Array.from({ length: 16 * 32 + 1 }, (_, i) => chunk(i));
    const stored = chunks.length * 16 * 1024;
    const node = Node.with(chunks, options);
    expect(node.start(options)).toBeLessThan(stored / 10);
    expect(node.indexes().length).toBe(16);
    for (const path of node.indexes()) node.disk.remove(path);
    expect(node.start(options)).toBeGreaterThan(stored);
    expect(node.start(options)).toBeLessThan(stored / 10);
    expect(node.lacks(chunks)).toEqual([]);
  });

  it('does not write an index again that is complete', () => {
    const node = Node.with(CHUNKS);
    node.disk.fail({ kind: 'create', path: INDEX });
    node.start();
    expect(node.disk.plannedFaults).toBe(1);
  });

  it('finds damage behind an index only with verifyAtOpen, and later starts remember it', () => {
    const node = Node.with(CHUNKS);
    node.damage(SECOND);
    node.start();
    expect(node.store.has(SECOND[0])).toBe(true);
    for (const verifyAtOpen of [true, false]) {
      node.start({ ...OPTIONS, verifyAtOpen });
      expect(node.lacks(CHUNKS)).toEqual([1]);
    }
  });

  it('lists a batch whose sync has failed, once it is durable', () => {
    const node = Node.with(CHUNKS.slice(0, 2));
    node.disk.fail({ kind: 'sync' });
    expect(() => node.put(CHUNKS.slice(2, 4))).toThrow('planned fault');
    node.start();
    node.put(CHUNKS.slice(4));
    const listed: string[] = [];
    const toText = (word: number): string => word.toString(16).padStart(8, '0');
    for (const { chunks } of decodeIndex(node.disk.contents(INDEX), 1, nodeHasher) ?? [])
      forEachListed(chunks, (name) => listed.push(Array.from(name, toText).join('')));
    expect(listed).toEqual(CHUNKS.slice(0, 4).map(([name]) => name));
    node.node.crash({ keep: 'nothing' });
    node.start();
    expect(node.lacks(CHUNKS.slice(0, 4))).toEqual([]);
  });
});

describe('an index', () => {
  it.each<[string, (node: Node, bytes: Uint8Array) => void]>([
    ['is empty', (node) => node.replace(INDEX, new Uint8Array(0))],
    ['is cut short', (node, bytes) => node.replace(INDEX, bytes.subarray(0, 112))],
    ['has a wrong name of a chunk', (node) => node.disk.corrupt(INDEX, 40)],
    ['belongs to another pack', (node) => node.replace(INDEX, node.disk.contents('index-0000000002'))],
    ['cannot be opened', (node) => node.disk.fail({ kind: 'open', path: INDEX, code: 'denied' })],
    ['cannot be read', (node) => node.disk.fail({ kind: 'read', path: INDEX })],
  ])('that %s loses no chunk, and is replaced', (_, spoil) => {
    const node = Node.with(CHUNKS);
    const bytes = node.disk.contents(INDEX);
    spoil(node, bytes);
    node.start();
    expect([node.lacks(CHUNKS), node.disk.contents(INDEX)]).toEqual([[], bytes]);
  });

  it('of an earlier pack with the same number and the same first batch is not believed', () => {
    const stale = Node.with(CHUNKS).disk.contents(INDEX);
    const chunks = CHUNKS.with(2, chunk('other'));
    const node = Node.with(chunks);
    node.replace(INDEX, stale);
    node.start();
    expect([node.lacks(chunks), node.lacks(CHUNKS)]).toEqual([[], [2]]);
  });

  it('hides no batch that was appended to its pack', () => {
    const stale = Node.with(CHUNKS).disk.contents(INDEX);
    const node = Node.with(CHUNKS, { ...OPTIONS, packBytes: 96 * 1024 });
    node.replace(INDEX, stale);
    node.start();
    expect(node.lacks(CHUNKS)).toEqual([]);
  });

  it('does not vouch for a pack that was cut short', () => {
    const node = Node.with(CHUNKS);
    node.replace(PACK, node.disk.contents(PACK).subarray(0, 60 * 1024));
    node.start();
    expect(node.lacks(CHUNKS)).toEqual([3]);
  });

  it('does not vouch for the last pack, and is removed if its pack is gone', () => {
    const node = Node.with(CHUNKS);
    for (const path of ['pack-0000000002', 'pack-0000000003']) node.disk.remove(path);
    node.damage(FIRST);
    node.start({ ...OPTIONS, packBytes: 1024 * 1024 });
    expect([node.lacks(CHUNKS.slice(0, 4)), node.indexes()]).toEqual([[0], []]);
  });

  it('is no obstacle in a directory from which an earlier release has removed all else', () => {
    const node = Node.with(CHUNKS);
    for (const path of node.disk.paths()) if (!path.startsWith('index')) node.disk.remove(path);
    node.start();
    expect(node.disk.paths()).toEqual(['identity', 'lock']);
  });

  it('that was unreadable does not bring back a pack that the scan found damaged', () => {
    const node = Node.with(CHUNKS);
    for (const each of CHUNKS.slice(0, 4)) node.damage(each);
    node.disk.fail({ kind: 'read', path: INDEX });
    for (let start = 0; start < 2; start++) node.start();
    expect(node.lacks(CHUNKS)).toEqual([0, 1, 2, 3]);
  });

  /** Returns a node whose first two packs both have the first four chunks, as after a killed compaction. */
  function withCopies(): Node {
    const node = Node.with([...['a', 'b', 'c', 'd'].map((label) => chunk(label)), ...CHUNKS]);
    node.replace(PACK, Node.with(CHUNKS).disk.contents(PACK));
    node.start();
    return node;
  }

  it('keeps an earlier copy of a chunk available for when the later copy is lost', () => {
    const node = withCopies();
    node.replace('pack-0000000002', new Uint8Array(0));
    node.start();
    expect(node.lacks(CHUNKS.slice(0, 4))).toEqual([]);
  });

  it('hides an earlier copy of a chunk for only one start if the later copy is damaged', () => {
    const node = withCopies();
    const last = CHUNKS[3] as Chunk;
    node.damage(last, 'pack-0000000002');
    node.start();
    expect(node.get(last)).toBeNull();
    node.call((done) => node.store.close(done));
    node.start();
    expect(node.lacks(CHUNKS)).toEqual([]);
  });

  it('does not make a put discard good bytes, and a put verifies a listed chunk only once', () => {
    const node = Node.with(CHUNKS);
    node.damage(SECOND);
    node.start();
    node.put(CHUNKS);
    node.collect(100);
    const { operations } = node.disk;
    node.put(CHUNKS);
    expect([node.disk.operations - operations, node.lacks(CHUNKS)]).toEqual([0, []]);
  });

  it('is removed with its pack', () => {
    const node = Node.with(CHUNKS, { ...OPTIONS, graceMs: 0 });
    expect(node.indexes().length).toBe(2);
    node.collect();
    expect(node.disk.paths()).toEqual(['identity', 'lock']);
  });

  it.each(['create', 'write', 'sync'] as const)(
    'is left to the next start if its %s finds the disk full',
    (kind) => {
      const node = Node.with([]);
      node.disk.fail({ kind, path: INDEX, code: 'full', times: 2 });
      node.put(CHUNKS);
      node.start();
      expect([node.lacks(CHUNKS), node.indexes()]).toEqual([[], ['index-0000000002']]);
      node.start();
      expect(node.indexes()).toContain(INDEX);
    },
  );

  it('has the format that release 0.5.0 wrote', () => {
    const sample = Buffer.from(
      `7069783107000000000200000900000000000000500100000403020101000000${'ab'.repeat(32)}440000002c0100001be6e021`,
      'hex',
    );
    const chunks = listChunks([{ name: 'ab'.repeat(32) as ChunkName, at: 68, bytes: new Uint8Array(300) }]);
    const batch = { at: 512, head: { sequence: 9, bodyBytes: 336, bodyCrc: 0x01_02_03_04 }, chunks };
    expect(Buffer.from(encodeIndex(7, [encodeEntry(batch)], nodeHasher))).toEqual(sample);
    expect(decodeIndex(Uint8Array.from(sample), 7, nodeHasher)).toEqual([batch]);
    expect(decodeIndex(sample, 8, nodeHasher)).toBeNull();
    for (let at = 0; at < sample.length; at++) {
      expect(decodeIndex(sample.subarray(0, at), 7, nodeHasher)).toBeNull();
      expect(decodeIndex(Uint8Array.from(sample).with(at, 0xee), 7, nodeHasher)).toBeNull();
    }
  });
});

describe('damage that a read has found', () => {
  it.each(['get', 'getNow'])('with %s is remembered after a power loss, and at later starts', (method) => {
    const node = Node.with(CHUNKS);
    node.start();
    node.damage(SECOND);
    expect(method === 'get' ? node.get(SECOND) : node.store.getNow?.(SECOND[0])).toBeNull();
    node.collect(100);
    node.node.crash({ keep: 'nothing' });
    for (let start = 0; start < 2; start++) {
      node.start();
      expect([node.lacks(CHUNKS), node.indexes().includes(INDEX)]).toEqual([[1], true]);
    }
    node.put([SECOND]);
    node.start();
    expect(node.lacks(CHUNKS)).toEqual([]);
  });

  it("is remembered at whichever step of writing the pack's index it is found", () => {
    for (let steps = 0, isDone = false; !isDone; steps++) {
      const node = Node.with(CHUNKS.slice(0, 2));
      node.damage(SECOND);
      let isPut = false;
      node.store.put(new Map(CHUNKS.slice(2, 5)), () => {
        isPut = true;
      });
      for (let i = 0; i < steps; i++) node.sim.step();
      isDone = isPut;
      expect(node.store.getNow?.(SECOND[0])).toBeNull();
      node.call((done) => node.store.close(done));
      node.start();
      expect(node.lacks(CHUNKS.slice(0, 5)), `after ${steps} steps`).toEqual([1]);
    }
  });

  it.each(['put', 'close'])('on a full disk is made durable by the next %s', (next) => {
    const node = Node.with(CHUNKS);
    node.start();
    node.damage(SECOND);
    node.disk.fail({ kind: 'unlink', code: 'full', times: 2 });
    node.get(SECOND);
    node.collect(100);
    expect(node.indexes()).toContain(INDEX);
    if (next === 'put') node.put([chunk('more')]);
    else node.call((done) => node.store.close(done));
    node.node.crash({ keep: 'nothing' });
    node.start();
    expect(node.lacks(CHUNKS)).toEqual([1]);
  });
});

describe('a history that writes, rebuilds, distrusts and removes indexes', () => {
  const MORE = Array.from({ length: 5 }, (_, i) => chunk(`more ${i}`));
  const CRASHES: readonly ((seed: number) => CrashChoice)[] = [
    (seed) => ({ random: new SimRandom(seed), tornSectors: true }),
    () => ({ keep: 'nothing' }),
    () => ({ keep: 'everything' }),
  ];
  // The second pack has no index, one index has no pack, and the first pack has damage that no read has
  // found.
  const before = Node.with(CHUNKS);
  before.replace('index-0000000004', before.disk.contents('index-0000000002'));
  before.disk.remove('index-0000000002');
  before.damage(SECOND);

  /**
   * Runs the history until it ends or fails. `hasPut` shows whether the put that follows the damaged read was
   * acknowledged.
   */
  function live(prepare: (node: Node, hasPut: () => boolean) => void): void {
    const node = new Node();
    node.disk.putBack(before.disk);
    let hasPut = false;
    prepare(node, () => hasPut);
    try {
      node.start();
      node.get(SECOND);
      node.put(MORE);
      hasPut = true;
      node.call((done) => node.store.close(done));
    } catch (error) {
      if (!(error instanceof SmaltiError)) throw error;
    }
  }

  /**
   * Opens a copy of the disk after a crash, or after a kill if `crash` is null, and checks it before and
   * after a power loss.
   */
  function expectSound({ disk }: Node, hasPut: boolean, crash: CrashChoice | null, when: string): void {
    const node = new Node();
    node.disk.putBack(disk);
    for (const choice of [crash, { keep: 'nothing' } as const]) {
      if (choice !== null) node.node.crash(choice);
      node.start();
      expect(node.lacks(CHUNKS.filter((each) => each !== SECOND)), when).toEqual([]);
      const lacking = node.lacks(MORE);
      if (hasPut) expect([lacking, node.store.has(SECOND[0])], when).toEqual([[], false]);
    }
  }

  it('loses no chunk in a crash at any disk call', () => {
    const indexCalls = new Set<string>();
    live((node, hasPut) =>
      node.disk.onOperation(({ sequence, kind, path }, stage) => {
        if (path.startsWith('index')) indexCalls.add(kind);
        if (stage === 'submitted' || ['read', 'size', 'open', 'list'].includes(kind)) return;
        for (const crash of [null, ...CRASHES.slice(0, often(1, 3))])
          expectSound(node, hasPut(), crash?.(sequence) ?? null, `after call ${sequence} (${kind} ${path})`);
      }),
    );
    expect([...indexCalls].sort()).toEqual([
      'close',
      'create',
      'open',
      'read',
      'size',
      'sync',
      'unlink',
      'write',
    ]);
  });

  it.each(['io', 'full'] as const)(
    'loses no chunk if any call on an index or the directory fails with %s',
    (code) => {
      const calls: number[] = [];
      live(({ disk }) =>
        disk.onOperation(({ sequence, kind, path }, stage) => {
          if (stage === 'submitted' && (path.startsWith('index') || kind === 'syncDirectory'))
            calls.push(sequence);
        }),
      );
      expect(calls.length).toBeGreaterThan(15);
      for (const call of calls) {
        let check = (): void => {};
        live((node, hasPut) => {
          node.disk.onOperation(({ sequence, kind, path }, stage) => {
            if (sequence === call && stage === 'submitted') node.disk.fail({ kind, path, code });
          });
          check = () => expectSound(node, hasPut(), { keep: 'nothing' }, `call ${call}`);
        });
        check();
      }
    },
  );
});
