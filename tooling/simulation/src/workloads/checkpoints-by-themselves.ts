import {
  type ChunkName,
  cursor,
  DecodeError,
  InvariantError,
  type SnapshotItem,
  textCodec,
  toClusterId,
  toGroupId,
} from '@smalti/core';
import {
  type CheckpointFormat,
  type CheckpointHeader,
  type CheckpointOutcome,
  DamagedChunk,
  decodeFormat,
  decodeMarker,
  decodeOutcome,
  decodeRoot,
  encodeFormat,
  encodeMarker,
  encodeOutcome,
  encodeRoot,
  itemSource,
} from '@smalti/core/checkpoint';
import { nodeHasher } from '@smalti/platform-node';
import { type SimRandom, simHasher } from '@smalti/simulator';
import { areSameItems, readChanged } from '../parts/changed-bytes.ts';
import { ChunkStore, type ReadCheckpoint } from '../parts/cutting/chunk-store.ts';
import { COUNTERFEITS, counterfeit } from '../parts/cutting/counterfeits.ts';
import { impossible } from '../parts/cutting/impossible.ts';
import { exchangeMessages } from '../parts/cutting/messages.ts';
import type { Workload } from './workload.ts';

const SMALL: CheckpointFormat = { version: 1, minBytes: 256, targetBytes: 384, maxBytes: 512 };
const LARGE: CheckpointFormat = { version: 1, minBytes: 1024, targetBytes: 64 * 1024, maxBytes: 128 * 1024 };
/** The fraction of states that have an unusually large value. */
const LONG = 1 / 16;
const LONG_ITEMS: readonly SnapshotItem[] = [{ key: new Uint8Array(1), value: new Uint8Array(300_000) }];

/** A program without a group stores its state as checkpoints. It copies and reads checkpoints, and is also given invalid ones. */
export const checkpointsByThemselves: Workload = {
  name: 'checkpoints by themselves',
  share: 1 / 8,
  everyMs: [500, 2_000],
  act: ({ world: { truth }, random }) => {
    try {
      random.pick(SCENARIOS)(random);
    } catch (error) {
      const { name, message } = error as Error;
      truth.violate('checkpoints work without a group', `${name}: ${message}`);
    }
  },
};

type Sections = ReadonlyMap<string, readonly SnapshotItem[]>;

function headerOf(random: SimRandom, format = SMALL): CheckpointHeader {
  return {
    format,
    cluster: toClusterId('c3'.repeat(16)),
    group: toGroupId('a1'.repeat(32)),
    anchor: cursor(1 + random.below(9), 1 + random.below(1_000)),
    time: random.below(1_000_000),
    machine: { signature: 'seeds/shelf/1', version: 1 },
    configuration: textCodec.encode('nobody counts'),
  };
}

function drawItems(random: SimRandom, most: number): SnapshotItem[] {
  return Array.from({ length: random.below(most) }, (_, i) => ({
    key: textCodec.encode(`key ${1_000 + i}`),
    value: random.bytes(random.pick([0, 20, 20, 20, 200, 700, 3_000])),
  }));
}

/** Returns a later version of a state, with some items changed or removed. */
function later(items: readonly SnapshotItem[], random: SimRandom): SnapshotItem[] {
  return items
    .filter(() => random.chance(0.95))
    .map((item) => (random.chance(0.05) ? { ...item, value: random.bytes(20) } : item));
}

/** Chunks two states, fetches the second into a store that has the first, and checks that it is intact. */
function keep(random: SimRandom): void {
  const isLong = random.chance(LONG);
  const machine = isLong ? LONG_ITEMS : drawItems(random, 50);
  const before: Sections = new Map([
    ['notes', drawItems(random, 3)],
    ['machine', machine],
  ]);
  const after: Sections = new Map([...before].map(([name, items]) => [name, later(items, random)]));
  // Chunking gives the same result on any platform and with any step size.
  const from = new ChunkStore(random.chance(0.2) && !isLong ? simHasher : nodeHasher);
  const to = new ChunkStore(nodeHasher);
  const header = headerOf(random, isLong ? LARGE : SMALL);
  const old = cutInto(to, header, before);
  const isOld = whatIsBelow(to);
  const cut = cutInto(from, header, after, random.pick([100, 4_000, Number.POSITIVE_INFINITY]));
  to.fetch(cut, from, random, random.chance(0.5) ? isOld : () => false);
  judge(from.read(cut), header, after);
  judge(to.read(cut), header, after);
  judge(to.read(old), header, before);
  if (cutInto(new ChunkStore(nodeHasher), header, after) !== cut)
    throw new Error('equal states have different roots');
}

/**
 * Returns a function that tests whether a chunk was in the store at the time of this call. The store holds only complete checkpoints, so
 * each chunk's subtree is present too.
 */
function whatIsBelow(shelf: ChunkStore): (name: ChunkName) => boolean {
  const names = new Set(shelf.names);
  return (name) => names.has(name);
}

function cutInto(shelf: ChunkStore, header: CheckpointHeader, sections: Sections, bytes?: number): ChunkName {
  const sources = new Map([...sections].map(([name, items]) => [name, itemSource(items)]));
  return shelf.cut(header, sources, bytes).name;
}

function judge(
  { root, items }: ReadCheckpoint,
  { anchor, time }: CheckpointHeader,
  sections: Sections,
): void {
  const expected = [...sections].sort(([a], [b]) => (a < b ? -1 : 1)).flatMap(([, some]) => some);
  if (!areSameItems(items, expected))
    throw new Error(`the ${items.length} items that were read differ from those written`);
  if (root.anchor.index !== anchor.index || root.time !== time) throw new Error('the root differs');
}

/**
 * Checks a checkpoint written by a buggy program. Reading it must identify the invalid chunk, and in most cases fetching it must do so
 * too.
 */
function refuseCounterfeit(random: SimRandom): void {
  const what = random.pick(Object.keys(COUNTERFEITS));
  const shelf = new ChunkStore(nodeHasher);
  const make = COUNTERFEITS[what] as (typeof COUNTERFEITS)[string];
  const { root, wrong, looksRight } = counterfeit(make, headerOf(random), shelf);
  const blamed = (work: () => unknown): ChunkName | null => {
    try {
      work();
      return null;
    } catch (error) {
      if (error instanceof DamagedChunk) return error.part;
      throw error;
    }
  };
  const read = blamed(() => shelf.read(root));
  if (read !== wrong) throw new Error(`${what}: ${read} is blamed, not ${wrong}`);
  const fetched = blamed(() => new ChunkStore(nodeHasher).fetch(root, shelf, random, () => false));
  if (fetched !== (looksRight ? null : wrong)) throw new Error(`${what}: ${fetched} is blamed on arrival`);
  if (blamed(() => shelf.read(wrong)) !== wrong) throw new Error(`${what} is accepted as a root`);
  if (blamed(() => new ChunkStore(nodeHasher).read(root)) !== root) throw new Error('a missing root is read');
}

/** Checks the checkpoint encodings against corrupted bytes. */
function refuseChanged(random: SimRandom): void {
  const { format, ...header } = headerOf(random);
  const top = new ChunkStore(nodeHasher).put(random.bytes(8));
  const outcome: CheckpointOutcome = { verdict: 'agreed', marker: header.anchor.index, root: top };
  const sections = ['machine', 'sessions'].map((name) => ({ name, top, items: 1, bytes: 100 }));
  readChanged({ encode: encodeFormat, decode: decodeFormat }, format, random);
  readChanged({ encode: encodeMarker, decode: decodeMarker }, { format }, random);
  readChanged({ encode: encodeOutcome, decode: decodeOutcome }, outcome, random);
  readChanged({ encode: encodeRoot, decode: decodeRoot }, { ...header, format, sections }, random);
}

/** Checks that impossible checkpoints are rejected before they have any effect. */
function refuseImpossible(random: SimRandom): void {
  for (const [what, ask] of Object.entries(impossible(headerOf(random)))) {
    try {
      ask();
    } catch (error) {
      if ([RangeError, InvariantError, DecodeError].some((refusal) => error instanceof refusal)) continue;
      throw error;
    }
    throw new Error(`${what} is taken`);
  }
}

/** Serves a checkpoint to others over the program's own transport. */
function serve(random: SimRandom): void {
  exchangeMessages(new ChunkStore(nodeHasher).put(random.bytes(8)), random);
}

const SCENARIOS = [keep, keep, refuseCounterfeit, refuseCounterfeit, refuseChanged, refuseImpossible, serve];
