import type { SmaltiError } from '@smalti/core';
import { open, read, type Steps, size } from '@smalti/core/steps';
import { corrupt } from '../errors.ts';
import type { Environment } from '../files/environment.ts';
import { type Segment, toSegment } from '../files/segment-files.ts';
import { type Batch, readBatch, readBatchHead } from '../format/batch.ts';
import type { SegmentRecord } from '../format/records.ts';
import { SECTOR_BYTES, SectorReader } from '../format/sector.ts';
import { segmentName } from '../format/segment-name.ts';
import { checkSegmentRecord } from './replay.ts';

/** A segment whose header is intact. */
export interface StartedSegment {
  readonly segment: Segment;
  readonly head: Batch;
  readonly record: SegmentRecord;
}

/** The segments of a directory. */
export interface SegmentChain {
  /** The segments that make up the log, oldest first. Each names its predecessor. */
  readonly chain: readonly StartedSegment[];
  /** Unneeded segments that an interrupted removal left behind. */
  readonly leftOver: readonly Segment[];
  /**
   * Segments after the end of the chain. Each is only preallocated, or has a header whose write was
   * interrupted by a power loss.
   */
  readonly notBegun: readonly Segment[];
}

/**
 * Opens all segments and determines which of them make up the log.
 *
 * @param reached a segment that is known to have been started, or 0. That segment may be missing if a later
 * one was started, because `reached` can come from a hard-state slot that was written before the segment's
 * removal.
 * @throws SmaltiError `STORAGE_CORRUPT`; DiskError.
 */
export function* openSegments(
  env: Environment,
  numbers: readonly number[],
  reached: number,
): Steps<SegmentChain> {
  const all: { segment: Segment; begun: StartedSegment | null }[] = [];
  for (const number of [...numbers].sort((a, b) => a - b)) {
    const file = yield* open(env.disk, segmentName(number), 'existing');
    const segment = toSegment(env, number, file, yield* size(file));
    all.push({ segment, begun: yield* readHead(env, segment) });
  }
  const byNumber = new Map(all.map(({ segment, begun }) => [segment.number, begun]));
  const chain: StartedSegment[] = [];
  let next = all.findLast(({ begun }) => begun !== null)?.begun ?? null;
  if (reached > (next?.segment.number ?? 0) && !numbers.includes(reached)) {
    throw corrupt(env.disk.location, segmentName(reached), 0, 'the file is missing');
  }
  if (next === null) throw noSegmentError(env, numbers[0]);
  while (next !== null) {
    chain.unshift(next);
    const { previous } = next.record;
    const before = byNumber.get(previous);
    if (before === null) {
      throw corrupt(env.disk.location, segmentName(previous), 0, 'the beginning of the segment is damaged');
    }
    next = before ?? null;
  }
  const used = new Set(chain.map(({ segment }) => segment.number));
  const last = Math.max(...used);
  const unused = all.map(({ segment }) => segment).filter(({ number }) => !used.has(number));
  return {
    chain,
    leftOver: unused.filter(({ number }) => number < last),
    notBegun: unused.filter(({ number }) => number > last),
  };
}

function* readHead(env: Environment, segment: Segment): Steps<StartedSegment | null> {
  const first = new SectorReader(yield* read(segment.file, 0, SECTOR_BYTES), segment.salt, env.hasher);
  const sectors = readBatchHead(first, 0)?.sectors ?? 0;
  if (sectors === 0 || sectors * SECTOR_BYTES > segment.bytes) return null;
  const bytes = yield* read(segment.file, 0, sectors * SECTOR_BYTES);
  const head = readBatch(new SectorReader(bytes, segment.salt, env.hasher), 0, env.hasher);
  if (head === null) return null;
  const where = { location: env.disk.location, segment: segment.number, offset: 0 };
  return { segment, head, record: checkSegmentRecord(head, env.identity, where) };
}

function noSegmentError(env: Environment, number: number | undefined): SmaltiError {
  return corrupt(env.disk.location, segmentName(number ?? 1), 0, 'the log has no readable segment');
}
