import { type Entry, type GroupId, type Index, offset } from '@smalti/core';
import type { Steps } from '@smalti/core/steps';
import type { FrameReader } from '../files/frame-reader.ts';
import type { SegmentFiles } from '../files/segment-files.ts';
import type { CopyRecord } from '../format/records.ts';
import type { GroupState } from '../group/group-state.ts';
import type { SegmentUse } from '../group/segment-use.ts';
import type { Operation } from './operation.ts';

/** The maximum bytes of entries copied in one batch, unless a single entry is larger. */
const SLICE_BYTES = 1024 * 1024;
/**
 * Live entries are not copied out of old segments until the garbage exceeds the size of this many segments.
 */
const SPARE_SEGMENTS = 4;
/** The maximum space amplification: bytes of segments per byte of live entries. */
const MAX_SPREAD = 2.5;

/**
 * Removes old segments that hold no live entries. If entries of a rarely written group keep the oldest
 * segment alive, the housekeeper copies them to the end of the log.
 *
 * It never copies more bytes than were newly written. Without this limit, a log whose segments cannot be
 * filled well, because of large headers or large writes, would be copied forever without shrinking.
 */
export class Housekeeper {
  readonly #segments: SegmentFiles;
  readonly #groups: ReadonlyMap<GroupId, GroupState>;
  readonly #segmentUse: SegmentUse;
  readonly #reader: FrameReader;
  /**
   * The bytes that may still be copied. After a restart, the volume of earlier writes is unknown, so the
   * whole log may be copied once.
   */
  #copyBudgetBytes = Number.POSITIVE_INFINITY;

  constructor(
    segments: SegmentFiles,
    groups: ReadonlyMap<GroupId, GroupState>,
    use: SegmentUse,
    reader: FrameReader,
  ) {
    this.#segments = segments;
    this.#groups = groups;
    this.#segmentUse = use;
    this.#reader = reader;
  }

  /**
   * Called between batches with the bytes written since the last call. Returns the copies to write now, or
   * null.
   */
  work(written: number): Steps<readonly Operation[]> | null {
    const segments = this.#segments;
    this.#copyBudgetBytes = Math.min(this.#copyBudgetBytes + written, segments.bytes);
    while (segments.oldest !== segments.current && !this.#segmentUse.isUsed(segments.oldest.number)) {
      this.#segmentUse.forget(segments.oldest.number);
      segments.dropOldest();
    }
    if (segments.count <= SPARE_SEGMENTS || this.#copyBudgetBytes <= 0) return null;
    const wanted = this.#segmentUse.total * MAX_SPREAD + SPARE_SEGMENTS * (segments.bytes / segments.count);
    return segments.bytes > wanted ? this.#copySlice(segments.oldest.number) : null;
  }

  *#copySlice(segment: number): Steps<readonly Operation[]> {
    const operations: Operation[] = [];
    let bytes = 0;
    for (const state of this.#groups.values()) {
      for (const { first, count, size } of runsIn(state, segment, SLICE_BYTES - bytes)) {
        const entries = yield* this.#reader.read(state.index, first, count);
        operations.push(createCopyOperation(state, entries, size));
        bytes += size;
      }
      if (bytes >= SLICE_BYTES) break;
    }
    this.#copyBudgetBytes -= bytes;
    return operations;
  }
}

interface EntryRun {
  readonly first: Index;
  count: number;
  size: number;
}

/** Returns a group's entries in `segment` as runs of consecutive indices, up to about `limit` bytes. */
function runsIn({ index }: GroupState, segment: number, limit: number): EntryRun[] {
  const runs: EntryRun[] = [];
  let total = 0;
  for (let i = 0; i < index.count && total < limit; i++) {
    const at = offset(index.first, i);
    if (index.segmentOf(at) !== segment) continue;
    const size = index.lengthOf(at);
    const run = runs.at(-1);
    if (run !== undefined && run.first + run.count === at) {
      run.count += 1;
      run.size += size;
    } else runs.push({ first: at, count: 1, size });
    total += size;
  }
  return runs;
}

function createCopyOperation(state: GroupState, entries: readonly Entry[], frameBytes: number): Operation {
  const first = entries[0]?.index ?? (0 as Index);
  const record: CopyRecord = { kind: 'copy', group: state.group, first, count: entries.length, frameBytes };
  return {
    group: state.group,
    record,
    frames: entries.map(({ frame }) => frame),
    frameBytes,
    apply: (segment, place) =>
      state.copy(
        record,
        entries.map(({ frame }) => frame.length),
        segment,
        place,
      ),
    revert: () => {},
    done: () => {},
  };
}
