/*
 * A segment's object is one byte for its codec, followed by the frames of its entries: 0 for plain frames,
 * and 1 for frames in gzip.
 */
import {
  type CompressorCallback,
  DecodeError,
  type Entry,
  EntryKind,
  fromHex,
  type Hasher,
  joinFrames,
  payloadOf,
  SmaltiError,
  toHex,
} from '@smalti/core';
import { FRAME_HEADER_BYTES, Framer, MAX_PAYLOAD_BYTES } from '@smalti/core/internal';
import { decodeOutcome } from '@smalti/core-internal';
import type { ArchiveClient, ArchivePorts } from './archive-client.ts';
import { type Segment, segmentKey, shortName } from './log-layout.ts';

/** A segment holds at most this many bytes of frames, unless its only entry is larger. */
export const SEGMENT_BYTES = 4 * 1024 * 1024;
const MAX_FRAMES_BYTES = FRAME_HEADER_BYTES + MAX_PAYLOAD_BYTES;
/** The first byte of a segment, which names its compression. */
const [PLAIN, GZIP] = [0, 1];

/** The parts of a segment's key that its entries do not determine. */
export type SegmentPlace = Pick<Segment, 'layout' | 'cluster' | 'parent' | 'leadMs' | 'isStart'>;

/** Returns true if a segment must end with this entry, so that the keys show where checkpoints lie. */
export function endsSegment(entry: Entry): boolean {
  return entry.kind === EntryKind.marker || agreedCheckpointOf(entry) !== null;
}

export function computeSegmentId(parent: string, frames: Uint8Array, hasher: Hasher): string {
  return toHex(hasher.sha256(fromHex(parent), frames)).slice(0, 16);
}

/** Encodes one or more consecutive entries. */
export async function encodeSegment(
  entries: readonly Entry[],
  place: SegmentPlace,
  { hasher, compressor }: ArchivePorts,
): Promise<{ readonly segment: Segment; readonly object: Uint8Array }> {
  const [first, last] = [entries[0] as Entry, entries.at(-1) as Entry];
  const frames = joinFrames(entries);
  const packed = compressor
    ? await runCompressor((done) => compressor.compress('deflate', frames, done))
    : null;
  const body = packed !== null && packed.length < frames.length ? packed : frames;
  const object = new Uint8Array(1 + body.length);
  object[0] = body === frames ? PLAIN : GZIP;
  object.set(body, 1);
  const segment = {
    ...place,
    first: first.index,
    last: last.index,
    firstTime: first.stamp,
    lastTime: last.stamp,
    id: computeSegmentId(place.parent, frames, hasher),
    checksum: hasher.crc32(object).toString(16).padStart(8, '0'),
    agreed: agreedCheckpointOf(last),
    hasSkip: entries.some(({ kind }) => kind === EntryKind.skip),
    bytes: object.length,
    isCold: false,
  };
  return { segment, object };
}

/**
 * Reads the entries of a segment, and verifies them against its key.
 * @throws SmaltiError `ARCHIVE_FAILED`; `STORAGE_CORRUPT`, whose `details.segment` is the segment's first
 * index.
 */
export async function readSegment(
  client: ArchiveClient,
  segment: Segment,
  signal: AbortSignal,
): Promise<readonly Entry[]> {
  const { cluster, first, last, parent, id } = segment;
  const { hasher } = client.ports;
  const length = 1 + Math.min(segment.bytes, MAX_FRAMES_BYTES);
  const object = await client.get(segmentKey(segment), { offset: 0, length }, signal);
  const frames = object && (await decompressFrames(object, client.ports));
  try {
    const isIntact = frames !== null && computeSegmentId(parent, frames, hasher) === id;
    const entries = isIntact ? new Framer(cluster, hasher).open(frames) : [];
    if (entries.length === last - first + 1 && entries.every(({ index }, i) => index === first + i))
      return entries;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
  const message = `${client.location}: the log entries ${first} to ${last} are missing or corrupt in ${segmentKey(segment)}`;
  throw new SmaltiError('STORAGE_CORRUPT', message, { details: { segment: first } });
}

async function decompressFrames(
  object: Uint8Array,
  { compressor }: ArchivePorts,
): Promise<Uint8Array | null> {
  const body = object.subarray(1);
  if (object[0] !== GZIP) return object[0] === PLAIN ? body : null;
  if (compressor === undefined)
    throw new SmaltiError(
      'BAD_OPTION',
      'the archived log is compressed: give the ArchiveClient a compressor',
    );
  return await runCompressor((done) => compressor.decompress('deflate', body, MAX_FRAMES_BYTES, done));
}

/** Resolves with the compressor's result, or with null if it fails. */
function runCompressor(start: (done: CompressorCallback) => void): Promise<Uint8Array | null> {
  return new Promise((resolve) => start((error, bytes) => resolve(error === null ? bytes : null)));
}

function agreedCheckpointOf(entry: Entry): Segment['agreed'] {
  if (entry.kind !== EntryKind.outcome) return null;
  try {
    const outcome = decodeOutcome(payloadOf(entry));
    return outcome.verdict === 'agreed' ? { index: outcome.marker, name: shortName(outcome) } : null;
  } catch {
    // Replicas ignore an outcome that they cannot decode.
    return null;
  }
}
