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
interface Counterfeit {
  readonly tree: Tree;
  /** The chunk that is invalid for its position. */
  readonly wrong: ChunkName;
  /** True if each chunk is valid on its own, so that only a full read detects the error. Default false. */
  readonly looksRight?: boolean;
}

/** A chunk and the size of its subtree, including itself. */
interface WrittenChunk {
  readonly name: ChunkName;
  readonly items: number;
  readonly bytes: number;
}

const KINDS = { leaf: 1, inner: 2, segment: 3, segments: 4, root: 5, none: 9 } as const;

/** Writes chunks in the correct layout without validating their contents. */
class ChunkWriter {
  readonly #shelf: ChunkStore;
  readonly maxBytes: number;

  constructor(store: ChunkStore, maxBytes: number) {
    this.#shelf = store;
    this.maxBytes = maxBytes;
  }

  chunk(kind: keyof typeof KINDS, ...pieces: readonly Uint8Array[]): WrittenChunk {
    const writer = new ByteWriter().u8(KINDS[kind]);
    for (const piece of pieces) writer.raw(piece);
    const bytes = writer.finish().slice();
    return { name: this.#shelf.put(bytes), items: 1, bytes: bytes.length };
  }

  leaf(...entries: readonly Uint8Array[]): WrittenChunk {
    return { ...this.chunk('leaf', ...entries), items: entries.length };
  }

  /** Builds a Merkle tree leaf for one item that is split across several chunks. The leaf states the correct byte count for those chunks. */
  leafOver(length: number, top: WrittenChunk): WrittenChunk {
    const leaf = this.leaf(split(length, top.name));
    const segments = Math.ceil(length / (SEGMENT_BOUNDS * this.maxBytes - 1));
    const list = segments > 1 ? 1 + segments * 32 : 0;
    return { ...leaf, bytes: leaf.bytes + list + segments + length };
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

function item(key: string, value = 'value'): Uint8Array {
  const bytes = textCodec.encode(key);
  return new ByteWriter()
    .varint(2 * bytes.length)
    .raw(bytes)
    .text(value)
    .finish();
}

function split(length: number, top: ChunkName): Uint8Array {
  return new ByteWriter().u8(1).varint(length).raw(fromHex(top)).finish();
}

/** Encodes an item for splitting: the key length, the key and the value. */
function encoded(keyLength: number, length: number): Uint8Array {
  return new ByteWriter()
    .u32(keyLength)
    .raw(new Uint8Array(length - 4).fill(7))
    .finish();
}

/** Builds an invalid Merkle tree whose top chunk is the invalid one. */
function alone(top: WrittenChunk): Counterfeit {
  return { tree: treeOf(top), wrong: top.name };
}

function treeOf({ name, items, bytes }: WrittenChunk): Tree {
  return { top: name, items, bytes };
}

function below(top: WrittenChunk, { name }: WrittenChunk): Counterfeit {
  return { tree: treeOf(top), wrong: name };
}

/** Every way in which a tree with correct hashes can be invalid. */
export const COUNTERFEITS: Readonly<Record<string, (press: ChunkWriter) => Counterfeit>> = {
  'a chunk of no kind': (press) => alone(press.chunk('none', item('a'))),
  'a root within a tree': (press) => alone(press.chunk('root', item('a'))),
  'a segment that is the top': (press) => alone(press.chunk('segment', item('a'))),
  'items in another order': (press) => alone(press.leaf(item('b'), item('a'))),
  'an entry of no kind': (press) => alone(press.leaf(Uint8Array.of(3))),
  'an item beyond all bounds': (press) =>
    alone(press.leaf(split(MAX_ITEM_BYTES + 1, press.chunk('segment').name))),
  'an inner node as low as leaves': (press) => alone(press.inner(0, press.leaf(item('a')))),
  'a child with nothing below it': (press) =>
    alone(press.inner(1, { ...press.leaf(item('a')), items: 0 }, press.leaf(item('b')))),
  'more items than there are': (press) => {
    const leaf = press.leaf(item('a'));
    return alone({ ...leaf, items: 2 });
  },
  'more bytes than there are': (press) => {
    const leaf = press.leaf(item('a'));
    return alone({ ...leaf, bytes: leaf.bytes + 1 });
  },
  'a leaf that is longer than any': (press) => alone(press.leaf(item('a', 'x'.repeat(press.maxBytes)))),
  'a leaf two levels below': (press) => {
    const leaf = press.leaf(item('a'));
    return below(press.inner(2, leaf), leaf);
  },
  'leaves in another order': (press) => {
    const [first, second] = [press.leaf(item('b')), press.leaf(item('a'))];
    return { ...below(press.inner(1, first, second), second), looksRight: true };
  },
  'leaves cut elsewhere': (press) => {
    const top = press.inner(1, press.leaf(item('a')), press.leaf(item('b')));
    return { ...alone(top), looksRight: true };
  },
  'a short item that is split': (press) => alone(press.leafOver(9, press.chunk('segment', encoded(1, 9)))),
  'a segment without bytes': (press) => {
    const segment = press.chunk('segment');
    return below(press.leafOver(press.maxBytes, segment), segment);
  },
  'a segment that is too short': (press) => {
    const segment = press.chunk('segment', encoded(1, press.maxBytes));
    return below(press.leafOver(press.maxBytes + 1, segment), segment);
  },
  'a leaf in the place of a segment': (press) => {
    const leaf = press.leaf(item('a'));
    return below(press.leafOver(press.maxBytes, leaf), leaf);
  },
  'a segment in the place of a list': (press) => {
    const segment = press.chunk('segment', encoded(1, 9));
    return below(press.leafOver(SEGMENT_BOUNDS * press.maxBytes, segment), segment);
  },
  'a list of one segment': (press) => {
    const list = press.chunk('segments', fromHex(press.chunk('segment').name));
    return below(press.leafOver(SEGMENT_BOUNDS * press.maxBytes, list), list);
  },
  'a list that lacks a segment': (press) => {
    const name = fromHex(press.chunk('segment').name);
    const list = press.chunk('segments', name, name);
    return below(press.leafOver(2 * SEGMENT_BOUNDS * press.maxBytes, list), list);
  },
  'a split item whose key goes beyond it': (press) => {
    const segment = press.chunk('segment', encoded(press.maxBytes, press.maxBytes));
    return { ...below(press.leafOver(press.maxBytes, segment), segment), looksRight: true };
  },
  'an item that is split though a leaf has room': (press) => {
    const length = press.maxBytes / 2;
    const segment = press.chunk('segment', encoded(1, length));
    return { ...below(press.leafOver(length, segment), segment), looksRight: true };
  },
};

/** Stores a checkpoint with the given kind of invalid Merkle tree in the chunk store. @returns the checkpoint's root hash and its defect. */
export function counterfeit(
  make: (press: ChunkWriter) => Counterfeit,
  header: CheckpointHeader,
  store: ChunkStore,
): Omit<Counterfeit, 'tree'> & { readonly root: ChunkName } {
  const { tree, wrong, looksRight = false } = make(new ChunkWriter(store, header.format.maxBytes));
  const root = store.put(encodeRoot({ ...header, sections: [{ name: 'machine', ...tree }] }));
  return { root, wrong, looksRight };
}
