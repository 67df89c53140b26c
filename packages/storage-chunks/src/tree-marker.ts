import { type ChunkName, DamagedChunk, reach } from '@smalti/core';
import { type Steps, TimeSlice } from '@smalti/core/steps';
import type { ChunkIndex, Row } from './chunk-index.ts';
import { type Environment, TURN_MS } from './files/environment.ts';
import type { PackFiles } from './files/pack-files.ts';

/** The maximum number of chunks checked in one turn of the event loop. */
const MAX_CHUNKS_PER_TURN = 5000;

/** The first chunk that makes a tree incomplete, and the index rows of the stored chunks that were visited. */
export interface IncompleteTree {
  readonly chunk: ChunkName;
  readonly why: string;
  readonly rows: readonly Row[];
}

/** Waits between two time slices. `workedMs` is the duration of the last slice, and `readBytes` is the size of the chunks read after it. */
export type Pause = (workedMs: number, readBytes: number) => Steps<void>;

/**
 * Checks that every chunk reachable from `root` is stored. If so, flags each as whole in the index's current generation and returns null.
 * The flag is also the garbage collector's mark. Subtrees that already have the flag are skipped. Without `pause`, the walk is not paced.
 */
export function* markTree(
  { env, index, files }: { readonly env: Environment; readonly index: ChunkIndex; readonly files: PackFiles },
  root: ChunkName,
  pause?: Pause,
): Steps<IncompleteTree | null> {
  const { generation } = index;
  const timeSlice = new TimeSlice(env.clock, env.scheduler, { ms: TURN_MS, most: MAX_CHUNKS_PER_TURN });
  function* rest(workedMs: number, readBytes = 0): Steps<void> {
    yield* pause?.(workedMs, readBytes) ?? timeSlice.rest();
    timeSlice.begin();
  }
  // Keep index rows rather than names, because there can be hundreds of thousands of chunks. A row is reused meanwhile only after its
  // chunk was lost. That starts a new generation, in which the flags set here count for nothing.
  const rows: Row[] = [];
  let incomplete: IncompleteTree | null = null;
  try {
    const search = reach(root, env.hasher, (name) => index.isWhole(name, generation));
    for (let step = search.next(); step.done !== true; ) {
      if ('names' in step.value) {
        for (const chunk of step.value.names) {
          const row = index.find(chunk);
          if (row === null) incomplete ??= { chunk, why: 'is missing', rows };
          else rows.push(row);
        }
        if (timeSlice.did(step.value.names.length)) yield* rest(timeSlice.elapsedMs);
        step = search.next();
      } else {
        const { get } = step.value;
        const workedMs = timeSlice.elapsedMs;
        const answers: readonly (Uint8Array | null)[] = yield* files.read(get);
        const chunk = get[answers.indexOf(null)];
        if (chunk !== undefined) incomplete ??= { chunk, why: 'is damaged', rows };
        // Verifying the chunks just read has already used up this time slice.
        const readBytes = answers.reduce((sum, bytes) => sum + (bytes?.length ?? 0), 0);
        yield* rest(workedMs, readBytes);
        step = search.next(answers);
      }
    }
  } catch (error) {
    if (!(error instanceof DamagedChunk)) throw error;
    incomplete ??= { chunk: error.part, why: `does not belong to this checkpoint: ${error.message}`, rows };
  }
  if (incomplete !== null) return incomplete;
  // Flag children before their parents, because a concurrent walk skips the subtree of a flagged chunk.
  for (const row of rows.reverse()) {
    if (timeSlice.did(1)) yield* rest(timeSlice.elapsedMs);
    if (index.packOf(row) === null) return { chunk: index.nameOf(row), why: 'is damaged', rows };
    index.setWhole(row, generation);
  }
  return null;
}
