import {
  type CheckpointView,
  type ChunkName,
  cursor,
  type Manifest,
  type Snapshot,
  type SnapshotItem,
  textCodec,
  toClusterId,
  toGroupId,
} from '@smalti/core';
import {
  type CheckpointFormat,
  type CheckpointHeader,
  DEFAULT_CHECKPOINT_FORMAT,
  type Tree,
  TreeBuilder,
  type Walk,
  walkTree,
} from '@smalti/core/checkpoint';
import { simHasher } from '@smalti/simulator';
import { CheckpointCutter, type CutCheckpoint } from '../../src/cutting/checkpoint-cutter.ts';
import { itemSource } from '../../src/cutting/item-source.ts';
import { CheckpointViews } from '../../src/paging/checkpoint-views.ts';

export const FORMAT: CheckpointFormat = DEFAULT_CHECKPOINT_FORMAT;
/** A format with chunks so small that a few items produce a tree of several levels. */
export const SMALL_FORMAT: CheckpointFormat = { version: 1, minBytes: 256, targetBytes: 384, maxBytes: 512 };

export function header(format: CheckpointFormat = FORMAT): CheckpointHeader {
  return {
    format,
    cluster: toClusterId('c3'.repeat(16)),
    group: toGroupId('a1'.repeat(32)),
    anchor: cursor(3, 1000),
    time: 1_700_000_000_000,
    machine: { signature: 'test/shelves/1', version: 2 },
    configuration: textCodec.encode('who counts'),
  };
}

/** Returns pseudorandom bytes. The same seed produces the same bytes. */
export function seededBytes(length: number, seed: number): Uint8Array {
  let state = (seed * 2654435761 + 12345) >>> 0;
  return new Uint8Array(length).map(() => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return state >>> 24;
  });
}

/** Returns an item whose key and value together have 100 bytes by default. */
export function item(i: number, version = 0, bytes = 100): SnapshotItem {
  const key = textCodec.encode(`key:${String(i).padStart(10, '0')}`);
  return { key, value: seededBytes(bytes - key.length, i * 7919 + version) };
}

export type Chunks = Map<ChunkName, Uint8Array>;

export interface CutTree {
  readonly tree: Tree;
  readonly chunks: Chunks;
}

export function cutTree(items: readonly SnapshotItem[], format: CheckpointFormat = FORMAT): CutTree {
  const chunks: Chunks = new Map();
  const builder = new TreeBuilder(format, simHasher, ({ name, bytes }) => chunks.set(name, bytes));
  for (const each of items) for (const _ of builder.add(each));
  return { tree: builder.finish(), chunks };
}

export function cutAll(
  sections: Readonly<Record<string, readonly SnapshotItem[] | Pick<Snapshot, 'length' | 'items'>>>,
  format: CheckpointFormat = FORMAT,
  step: () => number = () => 4096,
): { readonly checkpoint: CutCheckpoint; readonly chunks: Chunks; readonly order: ChunkName[] } {
  const sources = Object.entries(sections).map(
    ([name, items]) => [name, Array.isArray(items) ? itemSource(items) : items] as const,
  );
  const cutter = new CheckpointCutter({
    header: header(format),
    sections: new Map(sources as never),
    hasher: simHasher,
  });
  const chunks: Chunks = new Map();
  const order: ChunkName[] = [];
  while (cutter.result === null) {
    for (const { name, bytes } of cutter.step(step())) {
      chunks.set(name, bytes);
      order.push(name);
    }
  }
  return { checkpoint: cutter.result, chunks, order };
}

/** Runs a walk to its end, and returns its result and the items. */
export function runWalk<T>(
  walk: Walk<T>,
  get: (name: ChunkName) => Uint8Array | null,
): { result: T; items: SnapshotItem[] } {
  const items: SnapshotItem[] = [];
  let step = walk.next();
  while (step.done !== true) {
    if ('items' in step.value) {
      items.push(...step.value.items);
      step = walk.next(undefined);
    } else {
      step = walk.next(step.value.get.map(get));
    }
  }
  return { result: step.value, items };
}

export function readItems({ tree, chunks }: CutTree, format: CheckpointFormat = FORMAT): SnapshotItem[] {
  return runWalk(walkTree(tree, format, simHasher), (name) => chunks.get(name) ?? null).items;
}

/** Returns the total size of the chunks that are in `after` but not in `before`. */
export function addedBytes(before: Chunks, after: Chunks): number {
  let bytes = 0;
  for (const [name, chunk] of after) if (!before.has(name)) bytes += chunk.length;
  return bytes;
}

export function bytesOf(chunks: Chunks): number {
  return addedBytes(new Map(), chunks);
}

export function formatItems(items: readonly SnapshotItem[]): string[] {
  return items.map(
    ({ key, value }) => `${Buffer.from(key).toString('hex')}=${Buffer.from(value).toString('hex')}`,
  );
}

/** The chunks of some checkpoints, and views of them. */
export class ViewStore {
  readonly chunks: Chunks = new Map();
  readonly manifests: Manifest[] = [];
  readonly leases: (ChunkName | null)[] = [];
  readonly views: CheckpointViews;

  constructor(cacheBytes = 1 << 24) {
    const lease = (root: ChunkName | null) => {
      this.leases.push(root);
      return { root, renew() {}, release: () => void this.leases.splice(this.leases.indexOf(root), 1) };
    };
    const getNow = (name: ChunkName) => this.chunks.get(name) ?? null;
    const store = { getNow, lease, manifests: () => this.manifests };
    this.views = new CheckpointViews({ store, hasher: simHasher, cacheBytes });
  }

  open(items: readonly SnapshotItem[], format = SMALL_FORMAT, isRepair = false): CheckpointView {
    const { checkpoint, chunks } = cutAll({ machine: items }, format);
    for (const [name, bytes] of chunks) this.chunks.set(name, bytes);
    return this.views.open(checkpoint, isRepair);
  }
}
