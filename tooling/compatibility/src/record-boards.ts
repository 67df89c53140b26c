import { join } from 'node:path';
import { freeAddress } from '@smalti/config/free-port';
import type { StoredBoard } from '../released/0.8.0/library/service.ts';
import { LIBRARY_0_8, LibraryProcess } from './library-process.ts';
import { type Release, releasedProgram } from './released.ts';
import { observeIndexes } from './surface/indexes.ts';
import type { Observation } from './surface/observation.ts';
import { mustRun } from './surface/run.ts';

/** The facts about the service of release 0.8.0, which has indexes and an action with a rate. */
export interface BoardsFacts {
  /** This board is in the checkpoint, the backup and the dump. */
  readonly checkpoint: StoredBoard;
  /** This board is only in the log of the data directory. */
  readonly log: StoredBoard;
  readonly surface: Observation;
}

/** Writes the service as the directory `boards`, and as `boards.backup` and `boards.jsonl`. */
export async function recordBoards(release: Release, scratch: string, folder: string): Promise<BoardsFacts> {
  const [library, program] = [LIBRARY_0_8.on(release, scratch), releasedProgram(release, scratch)];
  const [data, http] = [join(folder, 'boards'), await freeAddress()];
  await using writer = new LibraryProcess(library);
  await writer.call('open', { data, http });
  const checkpoint = await writer.call('store', 'checkpoint');
  await mustRun(program, 'backup', `${data}.backup`, '--http', http);
  await mustRun(program, 'dump', `${data}.jsonl`, '--http', http);
  const log = await writer.call('store', 'log');
  await writer.kill();
  return { checkpoint, log, surface: await observeIndexes(library, program) };
}
