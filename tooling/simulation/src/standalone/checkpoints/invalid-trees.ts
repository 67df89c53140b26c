import { ByteWriter, type ChunkName, fromHex, textCodec } from '@smalti/core';
import {
  type CheckpointHeader,
  encodeRoot,
  MAX_ITEM_BYTES,
  SEGMENT_BOUNDS,
  type Tree,
} from '@smalti/core/checkpoint';
import type { ChunkStore } from './chunk-store.ts';

/** A Merkle tree built by a buggy program: all hashes are correct, but something else is wrong. */
interface InvalidTree {
  readonly tree: Tree;
  /** The chunk that is invalid for its position. */
  readonly badChunk: ChunkName;
  /** True if each chunk is valid on its own, so that only a full read detects the error. Default false. */
  readonly needsFullRead?: boolean;
}

/** A chunk and the size of its subtree, including itself. */
interface WrittenChunk {
  readonly name: ChunkName;
  readonly items: number;
  readonly bytes: number;
}

const CHUNK_KINDS = { leaf: 1, inner: 2, segment: 3, segments: 4, root: 5, keyedInner: 6, none: 9 } as const;

/** Writes chunks in the correct layout without validating their contents. */
class ChunkWriter {
  readonly #store: ChunkStore;
  readonly maxBytes: number;

  constructor(store: ChunkStore, maxBytes: number) {
    this.#store = store;
    this.maxBytes = maxBytes;
  }

  chunk(kind: keyof typeof CHUNK_KINDS, ...pieces: readonly Uint8Array[]): WrittenChunk {
    const writer = new ByteWriter().u8(CHUNK_KINDS[kind]);
    for (const piece of pieces) writer.raw(piece);
    const bytes = writer.finish().slice();
    return { name: this.#store.put(bytes), items: 1, bytes: bytes.length };
  }

  leaf(...entries: readonly Uint8Array[]): WrittenChunk {
    return { ...this.chunk('leaf', ...entries), items: entries.length };
  }

  /**
   * Builds a Merkle tree leaf for one item that is split across several chunks. The leaf states the correct
   * byte count for those chunks.
   */
  splitItemLeaf(length: number, top: WrittenChunk): WrittenChunk {
    const leaf = this.leaf(encodeSplitEntry(length, top.name));
    const segments = Math.ceil(length / (SEGMENT_BOUNDS * this.maxBytes - 1));
    const list = segments > 1 ? 1 + segments * 32 : 0;
    return { ...leaf, bytes: leaf.bytes + list + segments + length };
  }

  /** Builds a keyed inner node above one leaf for each key. The entry of an empty key has no key. */
  keyedInner(...keys: readonly string[]): WrittenChunk {
    const writer = new ByteWriter().u8(1);
    let below = 0;
    for (const key of keys) {
      const { name, items, bytes } = this.leaf(inlineEntry(key));
      below += bytes;
      writer.raw(fromHex(name)).varint(items).varint(bytes);
      writer.varint(key === '' ? 0 : 1 + 4 * key.length);
      if (key !== '') writer.u32(0).raw(textCodec.encode(key));
    }
    const node = this.chunk('keyedInner', writer.finish());
    return { ...node, items: keys.length, bytes: node.bytes + below };
  }

  inner(level: number, ...children: readonly WrittenChunk[]): WrittenChunk {
    const pieces = children.map(({ name, items, bytes }) =>
      new ByteWriter().raw(fromHex(name)).varint(items).varint(bytes).finish(),
    );
    const node = this.chunk('inner', Uint8Array.of(level), ...pieces);
    const sum = (of: (child: WrittenChunk) => number): number =>
      children.reduce((all, each) => all + of(each), 0);
    return { ...node, items: sum(({ items }) => items), bytes: node.bytes + sum(({ bytes }) => bytes) };
  }
}

function inlineEntry(key: string, value = 'value'): Uint8Array {
  const bytes = textCodec.encode(key);
  return new ByteWriter()
    .varint(2 * bytes.length)
    .raw(bytes)
    .text(value)
    .finish();
}

function encodeSplitEntry(length: number, top: ChunkName): Uint8Array {
  return new ByteWriter().u8(1).varint(length).raw(fromHex(top)).finish();
}

/** Encodes an item for splitting: the key length, the key and the value. */
function encodeItem(keyLength: number, length: number): Uint8Array {
  return new ByteWriter()
    .u32(keyLength)
    .raw(new Uint8Array(length - 4).fill(7))
    .finish();
}

/** Builds an invalid Merkle tree whose top chunk is the invalid one. */
function badAtTop(top: WrittenChunk): InvalidTree {
  return { tree: treeOf(top), badChunk: top.name };
}

function treeOf({ name, items, bytes }: WrittenChunk): Tree {
  return { top: name, items, bytes };
}

function badBelowTop(top: WrittenChunk, { name }: WrittenChunk): InvalidTree {
  return { tree: treeOf(top), badChunk: name };
}

/** Every way in which a tree with correct hashes can be invalid. */
export const INVALID_TREES: Readonly<Record<string, (builder: ChunkWriter) => InvalidTree>> = {
  'a chunk of no kind': (builder) => badAtTop(builder.chunk('none', inlineEntry('a'))),
  'a root within a tree': (builder) => badAtTop(builder.chunk('root', inlineEntry('a'))),
  'a segment that is the top': (builder) => badAtTop(builder.chunk('segment', inlineEntry('a'))),
  'items in another order': (builder) => badAtTop(builder.leaf(inlineEntry('b'), inlineEntry('a'))),
  'an entry of no kind': (builder) => badAtTop(builder.leaf(Uint8Array.of(3))),
  'an item beyond all bounds': (builder) =>
    badAtTop(builder.leaf(encodeSplitEntry(MAX_ITEM_BYTES + 1, builder.chunk('segment').name))),
  'an inner node as low as leaves': (builder) => badAtTop(builder.inner(0, builder.leaf(inlineEntry('a')))),
  'a keyed node without a key': (builder) => badAtTop(builder.keyedInner('')),
  'a key after an entry without one': (builder) => badAtTop(builder.keyedInner('', 'a')),
  'keyed children in another order': (builder) => badAtTop(builder.keyedInner('b', 'a')),
  'a child with nothing below it': (builder) =>
    badAtTop(
      builder.inner(1, { ...builder.leaf(inlineEntry('a')), items: 0 }, builder.leaf(inlineEntry('b'))),
    ),
  'more items than there are': (builder) => {
    const leaf = builder.leaf(inlineEntry('a'));
    return badAtTop({ ...leaf, items: 2 });
  },
  'more bytes than there are': (builder) => {
    const leaf = builder.leaf(inlineEntry('a'));
    return badAtTop({ ...leaf, bytes: leaf.bytes + 1 });
  },
  'a leaf that is longer than any': (builder) =>
    badAtTop(builder.leaf(inlineEntry('a', 'x'.repeat(builder.maxBytes)))),
  'a leaf two levels below': (builder) => {
    const leaf = builder.leaf(inlineEntry('a'));
    return badBelowTop(builder.inner(2, leaf), leaf);
  },
  'leaves in another order': (builder) => {
    const [first, second] = [builder.leaf(inlineEntry('b')), builder.leaf(inlineEntry('a'))];
    return { ...badBelowTop(builder.inner(1, first, second), second), needsFullRead: true };
  },
  'leaves cut elsewhere': (builder) => {
    const top = builder.inner(1, builder.leaf(inlineEntry('a')), builder.leaf(inlineEntry('b')));
    return { ...badAtTop(top), needsFullRead: true };
  },
  'a short item that is split': (builder) =>
    badAtTop(builder.splitItemLeaf(9, builder.chunk('segment', encodeItem(1, 9)))),
  'a segment without bytes': (builder) => {
    const segment = builder.chunk('segment');
    return badBelowTop(builder.splitItemLeaf(builder.maxBytes, segment), segment);
  },
  'a segment that is too short': (builder) => {
    const segment = builder.chunk('segment', encodeItem(1, builder.maxBytes));
    return badBelowTop(builder.splitItemLeaf(builder.maxBytes + 1, segment), segment);
  },
  'a leaf in the place of a segment': (builder) => {
    const leaf = builder.leaf(inlineEntry('a'));
    return badBelowTop(builder.splitItemLeaf(builder.maxBytes, leaf), leaf);
  },
  'a segment in the place of a list': (builder) => {
    const segment = builder.chunk('segment', encodeItem(1, 9));
    return badBelowTop(builder.splitItemLeaf(SEGMENT_BOUNDS * builder.maxBytes, segment), segment);
  },
  'a list of one segment': (builder) => {
    const list = builder.chunk('segments', fromHex(builder.chunk('segment').name));
    return badBelowTop(builder.splitItemLeaf(SEGMENT_BOUNDS * builder.maxBytes, list), list);
  },
  'a list that lacks a segment': (builder) => {
    const name = fromHex(builder.chunk('segment').name);
    const list = builder.chunk('segments', name, name);
    return badBelowTop(builder.splitItemLeaf(2 * SEGMENT_BOUNDS * builder.maxBytes, list), list);
  },
  'a split item whose key goes beyond it': (builder) => {
    const segment = builder.chunk('segment', encodeItem(builder.maxBytes, builder.maxBytes));
    return { ...badBelowTop(builder.splitItemLeaf(builder.maxBytes, segment), segment), needsFullRead: true };
  },
  'an item that is split though a leaf has room': (builder) => {
    const length = builder.maxBytes / 2;
    const segment = builder.chunk('segment', encodeItem(1, length));
    return { ...badBelowTop(builder.splitItemLeaf(length, segment), segment), needsFullRead: true };
  },
};

/**
 * Stores a checkpoint with the given kind of invalid Merkle tree in the chunk store.
 * @returns the checkpoint's root hash and its defect.
 */
export function storeInvalidTree(
  make: (builder: ChunkWriter) => InvalidTree,
  header: CheckpointHeader,
  store: ChunkStore,
): Omit<InvalidTree, 'tree'> & { readonly root: ChunkName } {
  const { tree, badChunk, needsFullRead = false } = make(new ChunkWriter(store, header.format.maxBytes));
  const root = store.put(encodeRoot({ ...header, sections: [{ name: 'machine', ...tree }] }));
  return { root, badChunk, needsFullRead };
}
