import { type ChunkName, cursor, toIndex, toTerm } from '@smalti/core';
import type { SimRandom } from '@smalti/simulator';
import { type SnapshotSyncMessage, snapshotSync } from '@smalti/snapshot-sync';
import { decodedOrNull, mutateBytes } from '../byte-fuzzing.ts';

const codec = snapshotSync().messages(1);
const tryDecode = (bytes: Uint8Array) => decodedOrNull(() => codec.decode(bytes));
const FUZZ_ROUNDS = 16;

/** More checkpoints than a node may offer in one message, whatever limits a run uses. */
const TOO_MANY_OFFERS = 17;

function messagesAbout(root: ChunkName, random: SimRandom): readonly SnapshotSyncMessage[] {
  const [nonce, id] = [1 + random.below(1_000), 1 + random.below(300)];
  const at = { index: toIndex(1 + random.below(500)), term: toTerm(2) };
  return [
    { type: 'ask', nonce },
    { type: 'offer', nonce, checkpoints: [{ at, root, bytes: random.below(10_000) }] },
    { type: 'fetch', nonce, id, names: [root, root], maxBytes: 4_096 },
    { type: 'parts', nonce, id, parts: [random.bytes(20), random.bytes(3)] },
    { type: 'lease', nonce, at, root, release: random.chance(0.5) },
    { type: 'entries', message: { type: 'ask', nonce } },
  ];
}

/** Returns well-encoded messages whose contents are invalid. */
function invalidMessagesAbout(root: ChunkName): readonly SnapshotSyncMessage[] {
  const offered = { at: cursor(1, 1), root, bytes: 1 };
  const half = root.slice(0, 32) as ChunkName;
  return [
    { type: 'ask', nonce: 0 },
    { type: 'offer', nonce: 1, checkpoints: new Array(TOO_MANY_OFFERS).fill(offered) },
    { type: 'offer', nonce: 1, checkpoints: [{ ...offered, root: half }] },
    { type: 'fetch', nonce: 1, id: 1, names: [], maxBytes: 1 },
    { type: 'fetch', nonce: 1, id: 1, names: [root, half], maxBytes: 1 },
    { type: 'parts', nonce: 1, id: 1, parts: [] },
  ];
}

/**
 * Checks that snapshot sync messages round-trip over a custom transport, and that invalid ones are rejected.
 */
export function checkMessageCodec(root: ChunkName, random: SimRandom): void {
  const message = random.pick(messagesAbout(root, random));
  const bytes = codec.encode(message);
  const output = formatMessage(message);
  if (formatMessage(codec.decode(bytes)) !== output)
    throw new Error(`${output} is decoded as another message`);
  for (let i = 0; i < FUZZ_ROUNDS; i++) {
    const received = tryDecode(mutateBytes(bytes, random));
    if (received !== null && formatMessage(codec.decode(codec.encode(received))) !== formatMessage(received))
      throw new Error(`${formatMessage(received)} is decoded, but cannot be encoded`);
  }
  if (tryDecode(new Uint8Array(0)) !== null) throw new Error('empty input is decoded as a message');
  for (const invalid of invalidMessagesAbout(root)) {
    if (tryDecode(codec.encode(invalid)) !== null) throw new Error(`${formatMessage(invalid)} is taken`);
  }
}

function formatMessage(message: SnapshotSyncMessage): string {
  return JSON.stringify(message, (_, value) => (value instanceof Uint8Array ? [...value] : value));
}
