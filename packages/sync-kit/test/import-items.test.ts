import { createHash } from 'node:crypto';
import { setImmediate as turn } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import {
  type Anchor,
  type AnyStateMachine,
  type ChunkName,
  cursor,
  type Hasher,
  SmaltiError,
  type SnapshotItem,
  type StoreCallback,
  type SyncProgress,
  type SyncSession,
  type SyncSessionContext,
  toClusterId,
  toGroupId,
} from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import { CheckpointCutter, itemSource } from '@smalti/raft/internal';
import { describe, expect, it } from 'vitest';
import { type AsyncSessionContext, asyncSession, type ImportedSection, importItems } from '../src/index.ts';

const KIB = 1024;
const hasher = {
  sha256: (bytes: Uint8Array) => createHash('sha256').update(bytes).digest(),
  crc32: (bytes: Uint8Array) => crc32(bytes),
} as unknown as Hasher;

const item = (number: number, bytes = 100): SnapshotItem => ({
  key: new TextEncoder().encode(String(number).padStart(6, '0')),
  value: new Uint8Array(bytes).fill(number),
});
const makeItems = (count: number, bytes?: number) => Array.from({ length: count }, (_, i) => item(i, bytes));

/** Cuts a checkpoint as a node does. */
function makeCheckpoint(machine: readonly SnapshotItem[], format = DEFAULT_CHECKPOINT_FORMAT) {
  const sections = new Map([
    ['birth', [{ key: new Uint8Array(), value: Uint8Array.of(1) }]],
    ['machine', machine],
    ['sessions', []],
  ]);
  const at = cursor(2, 50);
  const cutter = new CheckpointCutter({
    header: {
      format,
      cluster: toClusterId('a'.repeat(32)),
      group: toGroupId('b'.repeat(64)),
      anchor: at,
      time: 0,
      machine: { signature: 'test', version: 1 },
      configuration: Uint8Array.of(1),
    },
    sections: new Map([...sections].map(([name, items]) => [name, itemSource(items)])),
    hasher,
  });
  const chunks = new Map<ChunkName, Uint8Array>();
  while (cutter.result === null)
    for (const { name, bytes } of cutter.step(1024 * KIB)) chunks.set(name, bytes);
  const { name: root, bytes } = cutter.result;
  const withMachine = (items: ImportedSection[1]) =>
    new Map<string, ImportedSection[1]>(sections).set('machine', items);
  return {
    anchor: { at, root },
    rootChunk: chunks.get(root) as Uint8Array,
    sections,
    withMachine,
    chunks,
    bytes,
  };
}

type Cx = AsyncSessionContext<AnyStateMachine, never>;

/**
 * Hosts an async session, and records what it stores. The test moves the clock, and can hold back the
 * callbacks.
 */
class Host {
  now = 0;
  readonly stored = new Set<ChunkName>();
  readonly putBytes: number[] = [];
  readonly installs: Anchor[] = [];
  readonly reports: SyncProgress[] = [];
  readonly leases: { root: ChunkName | null; until: number; released: boolean }[] = [];
  onPut = (done: StoreCallback): void => void setImmediate(done, null);
  onInstall = this.onPut;
  keepsCheckpoints = true;
  readonly #anchor: Anchor | null;
  #session: SyncSession<AnyStateMachine, never> | undefined;
  #context = {} as SyncSessionContext<AnyStateMachine, never>;

  constructor(anchor: Anchor | null) {
    this.#anchor = anchor;
  }

  run(work: (cx: Cx) => Promise<void>): Promise<void> {
    const snapshots = {
      lease: (root: ChunkName | null, until: number) => {
        const lease = { root, until, released: false };
        this.leases.push(lease);
        return {
          renew: (end: number) => Object.assign(lease, this.now < lease.until && { until: end }),
          release: () => Object.assign(lease, { released: true }),
        };
      },
      put: (chunks: ReadonlyMap<ChunkName, Uint8Array>, done: StoreCallback) => {
        for (const name of chunks.keys()) this.stored.add(name);
        this.putBytes.push([...chunks.values()].reduce((sum, { length }) => sum + length, 0));
        this.onPut(done);
      },
    };
    this.#context = {
      anchor: this.#anchor,
      hasher,
      snapshots: this.keepsCheckpoints ? snapshots : null,
      clock: { now: () => this.now },
      timing: { heartbeatMs: 100, electionMs: 1000 },
      wakeAfter: () => {},
      start: (task: (signal: AbortSignal) => Promise<unknown>) => task(new AbortController().signal),
      report: (progress: SyncProgress) => this.reports.push(progress),
      install: (anchor: Anchor, done: StoreCallback) => {
        this.installs.push(anchor);
        this.onInstall(done);
      },
    } as never;
    return new Promise((resolve, reject) => {
      this.#session = asyncSession(async (cx) => {
        await work(cx).then(resolve, reject);
        return cursor(0, 0);
      });
      this.#session.poll(this.#context);
    });
  }

  async advance(seconds: number): Promise<void> {
    for (let i = 0; i < seconds; i++) {
      await turn();
      this.now += 1000;
      this.#session?.poll(this.#context);
    }
    await turn();
  }

  end(): void {
    this.#session?.close?.({ sendTo: () => false });
  }
}

const small = makeCheckpoint(makeItems(100));
const large = makeCheckpoint([...makeItems(1000, KIB), item(1000, 1024 * KIB)]);
const largeItems = large.sections.get('machine') ?? [];

function importing(
  checkpoint: typeof small,
  machine?: ImportedSection[1],
  host = new Host(checkpoint.anchor),
) {
  const sections = machine ? checkpoint.withMachine(machine) : checkpoint.sections;
  return { host, done: host.run((cx) => importItems(cx, cx.anchor, checkpoint.rootChunk, sections)) };
}

describe('importItems', () => {
  it('stores the chunks that a node cuts, in small batches, and installs them', async () => {
    const { host, done } = importing(large);
    await done;
    expect(host.stored).toEqual(new Set(large.chunks.keys()));
    expect(Math.max(...host.putBytes)).toBeLessThan(300 * KIB);
    expect(host.installs).toEqual([large.anchor]);
    expect(host.leases).toMatchObject([{ root: null, released: true }]);
    expect(host.reports[0]).toMatchObject({ phase: 'importing', bytesTotal: large.bytes });
    expect(host.reports.at(-1)).toMatchObject({ phase: 'installing', bytesDone: large.bytes });
  });

  it('rebuilds a checkpoint that is partly converted to format 2', async () => {
    const unconverted = {
      fromKey: Buffer.from(item(150).key).toString('hex'),
      minBytes: 2048,
      targetBytes: 3072,
    };
    const partial = makeCheckpoint(makeItems(300), { ...DEFAULT_CHECKPOINT_FORMAT, version: 2, unconverted });
    const { host, done } = importing(partial);
    await done;
    expect(host.stored).toEqual(new Set(partial.chunks.keys()));
    expect(host.installs).toEqual([partial.anchor]);
  });

  it('takes sections in any order from a stream that reuses its buffers', async () => {
    const buffer = Buffer.alloc(200);
    async function* reusing(items: readonly SnapshotItem[]) {
      for (const { key, value } of items) {
        buffer.set(key);
        buffer.set(value, 10);
        yield { key: buffer.subarray(0, key.length), value: buffer.subarray(10, 10 + value.length) };
      }
    }
    async function* sections() {
      for (const [name, items] of Array.from(small.sections).reverse()) yield [name, reusing(items)] as const;
    }
    const host = new Host(small.anchor);
    await host.run((cx) => importItems(cx, cx.anchor, small.rootChunk, sections()));
    expect(host.stored).toEqual(new Set(small.chunks.keys()));
  });

  it('installs an anchor that a newer one has replaced meanwhile', async () => {
    const host = new Host({ at: cursor(2, 90), root: large.anchor.root });
    await host.run((cx) => importItems(cx, small.anchor, small.rootChunk, small.sections));
    expect(host.installs).toEqual([small.anchor]);
  });

  it('reads no further while the disk is busy, and closes its source when the session ends', async () => {
    const source = { read: 0, closed: false };
    function* counted() {
      try {
        for (const each of largeItems) {
          source.read += 1;
          yield each;
        }
      } finally {
        source.closed = true;
      }
    }
    const host = new Host(large.anchor);
    host.onPut = () => {};
    const { done } = importing(large, counted(), host);
    await host.advance(3);
    expect(host.putBytes).toHaveLength(1);
    expect(source.read).toBeLessThan(520);
    host.end();
    await expect(done).rejects.toMatchObject({ code: 'CONTEXT_REVOKED' });
    await turn();
    expect(source.closed).toBe(true);
    expect(host).toMatchObject({ installs: [], leases: [{ released: true }] });
  });

  it('stops when the session ends while it waits for an item', async () => {
    let resume = (): void => {};
    let read = 0;
    async function* stalled() {
      await new Promise<void>((resolve) => {
        resume = resolve;
      });
      for (const each of makeItems(100)) {
        read += 1;
        yield each;
      }
    }
    const { host, done } = importing(small, stalled());
    await host.advance(1);
    host.end();
    await expect(done).rejects.toMatchObject({ code: 'CONTEXT_REVOKED' });
    resume();
    await turn();
    expect(read).toBe(1);
    expect(host).toMatchObject({ installs: [], putBytes: [], leases: [{ released: true }] });
  });

  it('reports the progress of a slow source, and keeps its lease until a slow install ends', async () => {
    const host = new Host(small.anchor);
    async function* slow() {
      for (const each of makeItems(100)) {
        await host.advance(2);
        yield each;
      }
    }
    const installing = new Promise<StoreCallback>((resolve) => {
      host.onInstall = resolve;
    });
    const { done } = importing(small, slow(), host);
    const installed = await installing;
    expect(new Set(host.reports.map(({ bytesDone }) => bytesDone)).size).toBeGreaterThan(3);
    await host.advance(200);
    expect(host.leases[0]?.until).toBeGreaterThan(host.now);
    expect(host.leases[0]?.released).toBe(false);
    installed(null);
    await done;
    expect(host.leases[0]?.released).toBe(true);
  });

  it("continues from the strategy's own report, and can follow a failed import", async () => {
    const host = new Host(small.anchor);
    const own = { phase: 'fetching', bytesDone: 7000, bytesTotal: null, partsReused: 0, remainingMs: null };
    const sources = new Map([['n1' as never, 3]]);
    await host.run(async (cx) => {
      cx.report({ ...own, peers: [], sources });
      await expect(importItems(cx, cx.anchor, small.rootChunk, [])).rejects.toThrow('is missing');
      await importItems(cx, cx.anchor, small.rootChunk, small.sections);
    });
    expect(host.reports.at(-1)).toMatchObject({ bytesDone: 7000 + small.bytes, sources });
    expect(host.installs).toEqual([small.anchor]);
  });

  it.each(['onPut', 'onInstall'] as const)('passes on the error of %s', async (hook) => {
    const full = new SmaltiError('STORAGE_FULL', 'the disk is full');
    const host = new Host(small.anchor);
    host[hook] = (done) => void setImmediate(done, full);
    await expect(importing(small, undefined, host).done).rejects.toBe(full);
    expect(host.installs).toHaveLength(hook === 'onPut' ? 0 : 1);
    expect(host.leases).toMatchObject([{ released: true }]);
  });

  it('refuses a node without checkpoints, and the context of a polled session', async () => {
    const host = Object.assign(new Host(small.anchor), { keepsCheckpoints: false });
    await expect(importing(small, undefined, host).done).rejects.toThrow('this node keeps no checkpoints');
    await expect(importItems({} as never, small.anchor, small.rootChunk, [])).rejects.toThrow('asyncSession');
  });
});

describe('importItems installs nothing', () => {
  const items = makeItems(100);
  const machine = (given: ImportedSection[1]) => ({ sections: small.withMachine(given) });
  const later = { ...small.anchor, at: cursor(2, 51) };
  function* endless() {
    for (let i = 0; ; i++) yield item(i);
  }
  type Given = { announced: Anchor | null; anchor: Anchor | null; rootChunk: Uint8Array };

  it.each<[string, Partial<Given & { sections: Iterable<ImportedSection> }>, string]>([
    ['before a checkpoint is announced', { announced: null }, 'there is no agreed root'],
    ['without an anchor', { anchor: null }, 'no agreed root was given'],
    ['for a root of its own', { anchor: large.anchor, rootChunk: large.rootChunk }, 'is not an agreed root'],
    ['for another root chunk', { rootChunk: large.rootChunk }, 'root chunk does not match the anchor'],
    ['for a root at another position', { announced: later, anchor: later }, 'it was taken at'],
    ['if a section is missing', { sections: [...small.sections].slice(1) }, '"birth" is missing'],
    ['for an unknown section', { sections: [...small.sections, ['extra', []]] }, '"extra" is unknown'],
    ['for a repeated section', { sections: [...small.sections, ['birth', []]] }, '"birth" was given twice'],
    ['for unsorted items', machine([item(1), item(0)]), 'out of order: key 0x303030303030 came after'],
    ['for a repeated key', machine([item(0), item(0)]), '"machine" has items out of order'],
    ['for an item of text', machine([{ key: 'a', value: 'b' } as never]), 'is not a Uint8Array'],
    ['if an item is missing', machine(items.slice(0, -1)), 'it has 99 items instead of 100'],
    ['if a value differs', machine(items.with(7, { ...item(7), value: item(8).value })), 'its items hash to'],
    ['if the items never end', machine(endless()), '"machine" does not match its hash'],
  ])('%s', async (_, wrong, message) => {
    const { announced, anchor, rootChunk, sections } = { ...small, announced: small.anchor, ...wrong };
    const host = new Host(announced);
    await expect(host.run((cx) => importItems(cx, anchor, rootChunk, sections))).rejects.toMatchObject({
      code: 'SYNC_REFUSED',
      message: expect.stringContaining(message),
    });
    expect(host.installs).toEqual([]);
    expect(host.stored).not.toContain(small.anchor.root);
    expect(host.leases.filter(({ released }) => !released)).toEqual([]);
  });
});
