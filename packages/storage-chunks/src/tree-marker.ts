import type { ChunkName } from '@smalti/core';
import { DamagedChunk, reach } from '@smalti/core/checkpoint';
import { type Steps, TimeSlice } from '@smalti/core/steps';
import type { ChunkIndex } from './chunk-index.ts';
import { RowList } from './chunk-table.ts';
import { type Environment, TURN_MS } from './files/environment.ts';
import type { PackFiles } from './files/pack-files.ts';

/** The maximum number of chunks checked in one turn of the event loop. */
const MAX_CHUNKS_PER_TURN = 5000;

/**
 * The first chunk that makes a tree incomplete, and the index rows of the stored chunks that were visited.
 */
export interface IncompleteTree {
  readonly chunk: ChunkName;
  readonly why: string;
  readonly rows: RowList;
  /** The inner nodes that could not be read, so that their subtrees were not visited. */
  readonly lostParents: readonly ChunkName[];
}

/**
 * Waits between two time slices. `workedMs` is the duration of the last slice, and `readBytes` is the size of
 * the chunks read after it.
 */
export type Pause = (workedMs: number, readBytes: number) => Steps<void>;

interface MarkOptions {
  /** A subtree that was found complete in this index generation, or a later one, is skipped. */
  readonly generation: number;
  /** Without it, the walk is not paced. */
  readonly pause?: Pause | undefined;
  /**
   * The bytes of inner nodes that the store lacks. They let the walk go on, but the tree stays incomplete.
   */
  readonly spares?: ReadonlyMap<ChunkName, Uint8Array | null>;
}

/**
 * Checks that every chunk reachable from `root` is stored, and reads the unreadable ones again. If all are
 * there, flags each as complete in `generation` and returns null. A flag with the generation of a collection
 * round is also that round's mark.
 */
export function* markTree(
  { env, index, files }: { readonly env: Environment; readonly index: ChunkIndex; readonly files: PackFiles },
  root: ChunkName,
  { generation, pause, spares }: MarkOptions,
): Steps<IncompleteTree | null> {
  const timeSlice = new TimeSlice(env.clock, env.scheduler, { ms: TURN_MS, most: MAX_CHUNKS_PER_TURN });
  function* rest(workedMs: number, readBytes = 0): Steps<void> {
    yield* pause?.(workedMs, readBytes) ?? timeSlice.rest();
    timeSlice.begin();
  }
  // Keep index rows rather than names, because there can be millions of chunks. A row is reused meanwhile
  // only after its chunk was lost. That starts a new generation, in which the flags set here count for
  // nothing.
  const rows = new RowList();
  const lostParents: ChunkName[] = [];
  let incomplete: IncompleteTree | null = null;
  let checkedInPlace = 0;
  function* read(names: readonly ChunkName[]): Steps<(Uint8Array | null)[]> {
    const answers = yield* files.read(names);
    const chunk = names[answers.indexOf(null)];
    if (chunk !== undefined)
      incomplete ??= { chunk, why: index.has(chunk) ? 'cannot be read' : 'is damaged', rows, lostParents };
    return answers;
  }
  /**
   * Most chunks are readable leaves. They are checked within their parent's bytes, so that no string or
   * object is made for one.
   */
  function checkInPlace(bytes: Uint8Array, offset: number, isChildless: boolean): boolean {
    const row = index.findAt(bytes, offset);
    if (row === null) return false;
    if (index.completeIn(row) >= generation) return true;
    if (!isChildless || index.isUnreadable(row)) return false;
    rows.push(row);
    checkedInPlace += 1;
    return true;
  }
  try {
    const search = reach(root, env.hasher, (name) => index.isComplete(name, generation), checkInPlace);
    for (let step = search.next(); step.done !== true;) {
      if ('names' in step.value) {
        const unreadable: ChunkName[] = [];
        for (const chunk of step.value.names) {
          const row = index.find(chunk);
          if (row === null) incomplete ??= { chunk, why: 'is missing', rows, lostParents };
          else rows.push(row);
          if (row !== null && index.isUnreadable(row)) unreadable.push(chunk);
        }
        if (unreadable.length > 0) yield* read(unreadable);
        if (timeSlice.did(step.value.names.length + checkedInPlace)) yield* rest(timeSlice.elapsedMs);
        checkedInPlace = 0;
        step = search.next();
      } else {
        const { get } = step.value;
        const workedMs = timeSlice.elapsedMs;
        const answers = (yield* read(get)).map(
          (bytes, i) => bytes ?? spares?.get(get[i] as ChunkName) ?? null,
        );
        lostParents.push(...get.filter((_, i) => answers[i] === null));
        // Verifying the chunks just read has already used up this time slice.
        const readBytes = answers.reduce((sum, bytes) => sum + (bytes?.length ?? 0), 0);
        yield* rest(workedMs, readBytes);
        step = search.next(answers);
      }
    }
  } catch (error) {
    if (!(error instanceof DamagedChunk)) throw error;
    lostParents.push(error.part);
    incomplete ??= {
      chunk: error.part,
      why: `does not belong to this checkpoint: ${error.message}`,
      rows,
      lostParents,
    };
  }
  if (incomplete !== null) return incomplete;
  // Reading the clock costs more than flagging a row.
  const rowsPerReading = Math.ceil(MAX_CHUNKS_PER_TURN / 100);
  // Flag children before their parents, because a concurrent walk skips the subtree of a flagged chunk.
  for (let at = rows.length - 1; at >= 0; at--) {
    const row = rows.get(at);
    if (at % rowsPerReading === 0 && timeSlice.did(rowsPerReading)) yield* rest(timeSlice.elapsedMs);
    if (index.packOf(row) === null) return { chunk: index.nameOf(row), why: 'is damaged', rows, lostParents };
    index.setComplete(row, generation);
  }
  return null;
}
