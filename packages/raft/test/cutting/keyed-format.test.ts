import { ByteWriter, type ChunkName, fromHex, textCodec, toHex } from '@smalti/core';
import {
  type CheckpointFormat,
  checkFormat,
  encodeRoot,
  nameOfChunk,
  reach,
  toChunkName,
  verifyCheckpoint,
} from '@smalti/core/checkpoint';
import {
  ChunkKind,
  checkChunk,
  decodeChunk,
  type InnerChunk,
  type LastKey,
  mayHaveChildren,
  type NodeRef,
  writeChild,
} from '@smalti/core/internal';
import { simHasher } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { decodeMarker, encodeMarker } from '../../src/cutting/marker.ts';
import { cutAll, cutTree, item, runWalk, SMALL_FORMAT, ViewStore } from './fixtures.ts';

const KEYED: CheckpointFormat = { ...SMALL_FORMAT, version: 2 };
const UNCONVERTED = { fromKey: toHex(item(45).key), minBytes: 300, targetBytes: 400 };
const PARTIAL: CheckpointFormat = { ...KEYED, unconverted: UNCONVERTED };

describe('the bytes of format 2', () => {
  /** Returns the root and the top node of a tree with three levels, in hex. */
  function cutSample(format: CheckpointFormat) {
    const { checkpoint, chunks } = cutAll({ machine: Array.from({ length: 80 }, (_, i) => item(i)) }, format);
    const top = chunks.get(checkpoint.root.sections[0]?.top as ChunkName) as Uint8Array;
    expect(decodeChunk(top)).toMatchObject({ level: 2, isKeyed: true });
    return { root: toHex(chunks.get(checkpoint.name) as Uint8Array), top: toHex(top) };
  }

  it.each([
    ['finished', KEYED, '010280028003800400'],
    ['partial', PARTIAL, '01028002800380040e6b65793a30303030303030303435ac029003'],
  ])('never change for the marker of a %s conversion', (_, format, hex) => {
    expect(toHex(encodeMarker({ format }))).toBe(hex);
    expect(decodeMarker(fromHex(hex))).toStrictEqual({ format });
  });

  it('never change for empty, long and split keys, and for nodes that overflow', () => {
    const lengths = [6, 31, 32, 63, 64, 65, 600];
    const items = Array.from({ length: 300 }, (_, i) => ({
      key: textCodec.encode(
        i === 0
          ? ''
          : String(i)
              .padStart(6, '0')
              .padEnd(lengths[i % 7] as number),
      ),
      value: new Uint8Array(i % 3 === 0 ? 500 : 100),
    }));
    const keyed = { ...KEYED, targetBytes: 500 };
    const partial = { ...keyed, unconverted: { ...UNCONVERTED, fromKey: toHex(textCodec.encode('00017')) } };
    expect([keyed, partial].map((format) => cutTree(items, format).tree.top)).toMatchInlineSnapshot(`
      [
        "e0bab35413a8d147d8aaac808df113f7f5aaa31cdb8b122fdb807eb89582444e",
        "b80371fd68e50066d4bb1bfbd5fc3195e75fa2dda78914b86f1fd4a85d5d10e4",
      ]
    `);
  });

  it('never change for a converted tree', () => {
    expect(cutSample(KEYED)).toMatchInlineSnapshot(`
      {
        "root": "0502800280038004002063336333633363336333633363336333633363336333633363336333633363334061316131613161316131613161316131613161316131613161316131613161316131613161316131613161316131613161316131613161316131613161316131e8070380d095ffbc310e746573742f7368656c7665732f31020a77686f20636f756e747301076d616368696e6550ea4bab02ffa972a9c6ddde3f1919cc6d2380d1d18dfc287ac044a9c94c98db1ba9c7",
        "top": "060231ab3bea4fdaed7cb2f64cd88346c8154d87543d819bd43a238929a08b59ec071ce2193a12eb1e3d6b65793a3030303030303030323738d2396c28edd239d6704dd48a01fc2c5630ea501dc144990003dac9535925d012c1103ab82d4a856b65793a30303030303030303435a7a080bde59886249403a31ff9466ae49a4b5a65e8dc7702a46ff39b80581d0a18ca163a1103cabe6b65793a30303030303030303639686ac575accf6023cce9aeaf8dbb36ea9d233c9bbc8c23e21f4fc6ed1c89085b0aa309395032d1a76b65793a30303030303030303739",
      }
    `);
  });

  it('never change for a partly converted tree', () => {
    expect(cutSample(PARTIAL)).toMatchInlineSnapshot(`
      {
        "root": "05028002800380040e6b65793a30303030303030303435ac0290032063336333633363336333633363336333633363336333633363336333633363334061316131613161316131613161316131613161316131613161316131613161316131613161316131613161316131613161316131613161316131613161316131e8070380d095ffbc310e746573742f7368656c7665732f31020a77686f20636f756e747301076d616368696e6550984a2a456e7be6a695eb269d22cf542fc452ad354081df1fca0a8f78d8bb647f3481",
        "top": "060231ab3bea4fdaed7cb2f64cd88346c8154d87543d819bd43a238929a08b59ec071ce2193a12eb1e3d6b65793a3030303030303030323738d2396c28edd239d6704dd48a01fc2c5630ea501dc144990003dac9535925d012c1103ab82d4a856b65793a3030303030303030343528f7837af23dcec7e60be1a44762a7b4b159fa0100194c79ed10773c3797fc3f1ede1a0086f494360a79243520ab8bc2853a5b2422fe5d6ff65922227318a93c8d00baa404e10300",
      }
    `);
  });
});

it('a format with an invalid frontier is refused', () => {
  expect(() => checkFormat({ ...PARTIAL, version: 1 })).toThrow('cannot have unconverted nodes');
  for (const fromKey of ['', 'a', 'AB', '00'.repeat(1025)])
    expect(() => checkFormat({ ...KEYED, unconverted: { ...UNCONVERTED, fromKey } })).toThrow(
      'invalid unconverted.fromKey',
    );
  expect(() => checkFormat({ ...KEYED, unconverted: { ...UNCONVERTED, targetBytes: 512 } })).toThrow(
    'chunk sizes',
  );
});

describe('the check of a chunk', () => {
  const CRC = 7;
  const whole = (key: string): LastKey => ({
    key: textCodec.encode(key),
    crc: CRC,
    isTruncated: false,
    isSealed: true,
  });
  const truncated = (key: string): LastKey => ({ ...whole(key), isTruncated: true });
  const LONGEST = 'k'.repeat(64);

  /** Checks an inner node whose children have these keys. */
  function checkInner(
    keys: readonly (LastKey | undefined)[],
    format: CheckpointFormat,
    lastKeyCrc?: number,
    isKeyed = true,
  ) {
    const writer = new ByteWriter().u8(isKeyed ? ChunkKind.keyedInner : ChunkKind.inner).u8(1);
    for (const last of keys)
      writeChild(writer, { name: toChunkName('0'.repeat(64)), items: 1, bytes: 1, last }, isKeyed);
    const chunk = writer.finish();
    const totals = { items: keys.length, bytes: chunk.length + keys.length };
    const name = nameOfChunk(chunk, simHasher);
    return checkChunk(chunk, { kind: 'node', name, level: 1, ...totals, lastKeyCrc }, format, simHasher);
  }

  /** Returns the leaf of a tree with one item, and its description. */
  function cutLeaf(itemBytes: number): { chunk: Uint8Array; ref: NodeRef } {
    const { tree, chunks } = cutTree([item(1, 0, itemBytes)], KEYED);
    const name = tree.top as ChunkName;
    return {
      chunk: chunks.get(name) as Uint8Array,
      ref: { kind: 'node', name, level: 0, items: 1, bytes: tree.bytes },
    };
  }

  it('accepts the empty key, equal truncated keys, and entries past the frontier', () => {
    const { below } = checkInner(
      [whole(''), whole(LONGEST), truncated(LONGEST), truncated(LONGEST), undefined],
      PARTIAL,
    );
    expect(below).toMatchObject([CRC, CRC, CRC, CRC, undefined].map((lastKeyCrc) => ({ lastKeyCrc })));
  });

  it.each([
    ['a keyed node in checkpoint format 1', [whole('a')], SMALL_FORMAT],
    ['an entry without a key in checkpoint format 2', [whole('a'), undefined], KEYED],
    ['a keyed node has no key', [undefined], PARTIAL],
    ['a key follows an entry without a key', [undefined, whole('a')], PARTIAL],
    ['a key follows an entry without a key', [whole('a'), undefined, whole('b')], PARTIAL],
    ['a key of 65 bytes', [whole(`${LONGEST}k`)], KEYED],
    ['a key is truncated to 1 bytes instead of 64', [truncated('a')], KEYED],
    ['children are not sorted by key', [whole('b'), whole('a')], KEYED],
    ['children are not sorted by key', [truncated(LONGEST), whole(LONGEST)], KEYED],
  ])('refuses an inner node: %s (%#)', (message, keys, format) => {
    expect(() => checkInner(keys, format)).toThrow(message);
  });

  it('refuses a node of format 1 in a converted tree', () => {
    expect(() => checkInner([undefined], KEYED, undefined, false)).toThrow('an entry without a key');
  });

  it('refuses a node that does not end with the key of its entry', () => {
    const message = 'does not end with the key that its parent lists';
    expect(() => checkInner([whole('a')], KEYED, CRC + 1)).toThrow(message);
    expect(() => checkInner([undefined], PARTIAL, CRC, false)).toThrow(message);
    const { chunk, ref } = cutLeaf(100);
    expect(() => checkChunk(chunk, { ...ref, lastKeyCrc: CRC }, KEYED, simHasher)).toThrow(message);
  });

  it.each([
    [508, 0],
    [509, 1],
  ])('knows from its entry that the leaf of an item of %i bytes has %i children', (itemBytes, count) => {
    const { chunk, ref } = cutLeaf(itemBytes);
    expect(checkChunk(chunk, ref, KEYED, simHasher).below).toHaveLength(count);
    expect(mayHaveChildren(ref, KEYED)).toBe(count > 0);
  });
});

it.each([
  ['key', (last: LastKey) => ({ ...last, key: item(0).key })],
  ['sealed flag', (last: LastKey) => ({ ...last, isSealed: !last.isSealed })],
])('the verification of a checkpoint refuses a wrong %s under correct hashes', (_, falsify) => {
  const { checkpoint, chunks } = cutAll({ machine: Array.from({ length: 80 }, (_, i) => item(i)) }, KEYED);
  const stored = new Map(chunks);
  const store = (bytes: Uint8Array): ChunkName => {
    const name = nameOfChunk(bytes, simHasher);
    stored.set(name, bytes);
    return name;
  };
  const sections = checkpoint.root.sections.map((section) => {
    const top = decodeChunk(chunks.get(section.top as ChunkName) as Uint8Array) as InnerChunk;
    const writer = new ByteWriter().u8(ChunkKind.keyedInner).u8(top.level);
    for (const [i, { name, items, bytes, last }] of top.children.entries())
      writeChild(writer, { name, items, bytes, last: i === 0 ? falsify(last as LastKey) : last }, true);
    return { ...section, top: store(writer.finish()) };
  });
  const walk = verifyCheckpoint(store(encodeRoot({ ...checkpoint.root, sections })), simHasher);
  expect(() => runWalk(walk, (name) => stored.get(name) ?? null)).toThrow('wrong chunk boundaries');
});

it('a walk decodes only the names of new chunks, if the caller knows the others by their bytes', () => {
  const items = Array.from({ length: 200 }, (_, i) => item(i));
  const earlier = cutAll({ machine: items }, PARTIAL).chunks;
  const { checkpoint, chunks } = cutAll({ machine: items.toSpliced(150, 1).toSpliced(20, 1) }, PARTIAL);
  const decoded = new Set<ChunkName>();
  const listed = new Set<ChunkName>();
  const known = (name: ChunkName): boolean => {
    decoded.add(name);
    return earlier.has(name);
  };
  const search = reach(checkpoint.name, simHasher, known, (bytes, offset) =>
    earlier.has(toChunkName(toHex(bytes.subarray(offset, offset + 32)))),
  );
  for (let step = search.next(); step.done !== true;) {
    const { value } = step;
    if ('names' in value) for (const name of value.names) listed.add(name);
    step = search.next('get' in value ? value.get.map((name) => chunks.get(name) ?? null) : undefined);
  }
  const added = new Set([...chunks.keys()].filter((name) => !earlier.has(name)));
  expect({ decoded, listed }).toEqual({ decoded: added, listed: added });
});

it('a get reads at most two chunks on average, in a state that is 150 times as large as the cache', () => {
  const [count, gets] = [10_000, 500];
  const value = new Uint8Array(4_000);
  const items = Array.from({ length: count }, (_, i) => ({
    key: Buffer.from(String(i).padStart(36, '0')),
    value,
  }));
  const store = new ViewStore((count * value.length) / 150);
  const view = store.open(items, { version: 2, minBytes: 2_048, targetBytes: 4_096, maxBytes: 32_768 });
  for (let i = 0; i < gets; i++) {
    const rank = simHasher.crc32(textCodec.encode(`get ${i}`)) % count;
    expect(view.seek(items[rank]?.key as Uint8Array).rank).toBe(rank);
  }
  expect(store.views.coldReads / gets).toBeLessThanOrEqual(2);
});
