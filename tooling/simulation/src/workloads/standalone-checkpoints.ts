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
  DamagedChunk,
  decodeFormat,
  decodeRoot,
  encodeFormat,
  encodeRoot,
} from '@smalti/core/checkpoint';
import { type CheckpointOutcome, decodeOutcome, encodeOutcome } from '@smalti/core-internal';
import { nodeHasher } from '@smalti/platform-node';
import { decodeMarker, encodeMarker, itemSource } from '@smalti/raft/internal';
import { type SimRandom, simHasher } from '@smalti/simulator';
import { areSameItems, fuzzDecoder } from '../standalone/byte-fuzzing.ts';
import { ChunkStore, type LoadedCheckpoint } from '../standalone/checkpoints/chunk-store.ts';
import { invalidRequests } from '../standalone/checkpoints/invalid-requests.ts';
import { INVALID_TREES, storeInvalidTree } from '../standalone/checkpoints/invalid-trees.ts';
import { checkMessageCodec } from '../standalone/checkpoints/messages.ts';
import type { Workload } from './workload.ts';

const SMALL_FORMAT: CheckpointFormat = { version: 1, minBytes: 256, targetBytes: 384, maxBytes: 512 };
const LARGE_FORMAT: CheckpointFormat = {
  version: 1,
  minBytes: 1024,
  targetBytes: 64 * 1024,
  maxBytes: 128 * 1024,
};
/** The fraction of states that have an unusually large value. */
const LONG_ITEM_SHARE = 1 / 16;
const LONG_ITEMS: readonly SnapshotItem[] = [{ key: new Uint8Array(1), value: new Uint8Array(300_000) }];

/**
 * A program without a group stores its state as checkpoints. It copies and reads checkpoints, and is also
 * given invalid ones.
 */
export const standaloneCheckpoints: Workload = {
  name: 'checkpoints by themselves',
  share: 1 / 8,
  everyMs: [500, 2_000],
  act: ({ world: { oracle }, random }) => {
    try {
      random.pick(SCENARIOS)(random);
    } catch (error) {
      const { name, message } = error as Error;
      oracle.violate('checkpoints work without a group', `${name}: ${message}`);
    }
  },
};

type Sections = ReadonlyMap<string, readonly SnapshotItem[]>;

function drawHeader(random: SimRandom, format = SMALL_FORMAT): CheckpointHeader {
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

function drawItems(random: SimRandom, max: number): SnapshotItem[] {
  return Array.from({ length: random.below(max) }, (_, i) => ({
    key: textCodec.encode(`key ${1_000 + i}`),
    value: random.bytes(random.pick([0, 20, 20, 20, 200, 700, 3_000])),
  }));
}

/** Returns a later version of a state, with some items changed or removed. */
function drawNextState(items: readonly SnapshotItem[], random: SimRandom): SnapshotItem[] {
  return items
    .filter(() => random.chance(0.95))
    .map((item) => (random.chance(0.05) ? { ...item, value: random.bytes(20) } : item));
}

/** Chunks two states, fetches the second into a store that has the first, and checks that it is intact. */
function checkRoundTrip(random: SimRandom): void {
  const isLong = random.chance(LONG_ITEM_SHARE);
  const machine = isLong ? LONG_ITEMS : drawItems(random, 50);
  const before: Sections = new Map([
    ['notes', drawItems(random, 3)],
    ['machine', machine],
  ]);
  const after: Sections = new Map([...before].map(([name, items]) => [name, drawNextState(items, random)]));
  // Chunking gives the same result on any platform and with any step size.
  const from = new ChunkStore(random.chance(0.2) && !isLong ? simHasher : nodeHasher);
  const to = new ChunkStore(nodeHasher);
  const header = drawHeader(random, isLong ? LARGE_FORMAT : SMALL_FORMAT);
  const old = writeSections(to, header, before);
  const isOld = captureStoredChunks(to);
  const cut = writeSections(from, header, after, random.pick([100, 4_000, Number.POSITIVE_INFINITY]));
  to.fetch(cut, from, random, random.chance(0.5) ? isOld : () => false);
  checkContents(from.read(cut), header, after);
  checkContents(to.read(cut), header, after);
  checkContents(to.read(old), header, before);
  if (writeSections(new ChunkStore(nodeHasher), header, after) !== cut)
    throw new Error('equal states have different roots');
}

/**
 * Returns a function that tests whether a chunk was in the store at the time of this call. The store holds
 * only complete checkpoints, so each chunk's subtree is present too.
 */
function captureStoredChunks(store: ChunkStore): (name: ChunkName) => boolean {
  const names = new Set(store.names);
  return (name) => names.has(name);
}

function writeSections(
  store: ChunkStore,
  header: CheckpointHeader,
  sections: Sections,
  bytes?: number,
): ChunkName {
  const sources = new Map([...sections].map(([name, items]) => [name, itemSource(items)]));
  return store.writeCheckpoint(header, sources, bytes).name;
}

function checkContents(
  { root, items }: LoadedCheckpoint,
  { anchor, time }: CheckpointHeader,
  sections: Sections,
): void {
  const expected = [...sections].sort(([a], [b]) => (a < b ? -1 : 1)).flatMap(([, some]) => some);
  if (!areSameItems(items, expected))
    throw new Error(`the ${items.length} items that were read differ from those written`);
  if (root.anchor.index !== anchor.index || root.time !== time) throw new Error('the root differs');
}

/**
 * Checks a checkpoint written by a buggy program. Reading it must identify the invalid chunk, and in most
 * cases fetching it must do so too.
 */
function checkInvalidTree(random: SimRandom): void {
  const what = random.pick(Object.keys(INVALID_TREES));
  const store = new ChunkStore(nodeHasher);
  const make = INVALID_TREES[what] as (typeof INVALID_TREES)[string];
  const { root, badChunk, needsFullRead } = storeInvalidTree(make, drawHeader(random), store);
  const blamed = (work: () => unknown): ChunkName | null => {
    try {
      work();
      return null;
    } catch (error) {
      if (error instanceof DamagedChunk) return error.part;
      throw error;
    }
  };
  const read = blamed(() => store.read(root));
  if (read !== badChunk) throw new Error(`${what}: ${read} is blamed, not ${badChunk}`);
  const fetched = blamed(() => new ChunkStore(nodeHasher).fetch(root, store, random, () => false));
  if (fetched !== (needsFullRead ? null : badChunk))
    throw new Error(`${what}: ${fetched} is blamed on arrival`);
  if (blamed(() => store.read(badChunk)) !== badChunk) throw new Error(`${what} is accepted as a root`);
  if (blamed(() => new ChunkStore(nodeHasher).read(root)) !== root) throw new Error('a missing root is read');
}

/** Checks the checkpoint encodings against corrupted bytes. */
function fuzzEncodings(random: SimRandom): void {
  const { format, ...header } = drawHeader(random);
  const top = new ChunkStore(nodeHasher).put(random.bytes(8));
  const outcome: CheckpointOutcome = { verdict: 'agreed', marker: header.anchor.index, root: top };
  const sections = ['machine', 'sessions'].map((name) => ({ name, top, items: 1, bytes: 100 }));
  fuzzDecoder({ encode: encodeFormat, decode: decodeFormat }, format, random);
  fuzzDecoder({ encode: encodeMarker, decode: decodeMarker }, { format }, random);
  fuzzDecoder({ encode: encodeOutcome, decode: decodeOutcome }, outcome, random);
  fuzzDecoder({ encode: encodeRoot, decode: decodeRoot }, { ...header, format, sections }, random);
}

/** Checks that impossible checkpoints are rejected before they have any effect. */
function checkInvalidRequests(random: SimRandom): void {
  for (const [what, ask] of Object.entries(invalidRequests(drawHeader(random)))) {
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
function serveCheckpoint(random: SimRandom): void {
  checkMessageCodec(new ChunkStore(nodeHasher).put(random.bytes(8)), random);
}

const SCENARIOS = [
  checkRoundTrip,
  checkRoundTrip,
  checkInvalidTree,
  checkInvalidTree,
  fuzzEncodings,
  checkInvalidRequests,
  serveCheckpoint,
];
