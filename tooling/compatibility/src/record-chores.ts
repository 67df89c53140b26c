import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { freePort, until } from '@smalti/integration-tests/processes';
import type { StoredChores } from '../released/0.7.0/library/service.ts';
import { LIBRARY_0_7, LibraryProcess } from './library-process.ts';
import { TOKEN, WAIT_TIMEOUT_MS } from './recorded-group.ts';
import { type Release, releasedProgram } from './released.ts';
import type { Observation } from './surface/observation.ts';
import { observeOperators } from './surface/operators.ts';
import { mustRun } from './surface/run.ts';

/** The facts about the service of release 0.7.0, which has held and repeating tasks. */
export interface ChoresFacts {
  /** The state in the backup and the dump. */
  readonly checkpoint: StoredChores;
  /** The state in the data directory and at the end of the archive. */
  readonly log: StoredChores;
  readonly surface: Observation;
}

/**
 * Writes the service as the directory `chores`, and as `chores.backup`, `chores.jsonl` and `chores-archive`.
 * The archive `forked-archive` also has the histories of two copies of the directory, and a cluster that was
 * restored from the archive.
 */
export async function recordChores(release: Release, scratch: string, folder: string): Promise<ChoresFacts> {
  const [library, program] = [LIBRARY_0_7.on(release, scratch), releasedProgram(release, scratch)];
  const [data, http] = [join(folder, 'chores'), `127.0.0.1:${await freePort()}`];
  const [archive, forked] = [`${data}-archive`, join(folder, 'forked-archive')];
  const smalti = (...words: string[]) => mustRun(program, ...words);
  const untilArchived = async (index: number): Promise<void> => {
    const isArchived = async (): Promise<boolean> => {
      const response = await fetch(`http://${http}/status`, {
        headers: { authorization: `Bearer ${TOKEN}` },
      });
      return ((await response.json()) as { archive: { logIndex: number } }).archive.logIndex >= index;
    };
    await until('the archive has the whole log', isArchived, WAIT_TIMEOUT_MS);
  };

  await using writer = new LibraryProcess(library);
  await writer.call('open', { data, http, archive });
  const checkpoint = await writer.call('store', 'checkpoint');
  await smalti('backup', `${data}.backup`, '--http', http);
  await smalti('dump', `${data}.jsonl`, '--http', http);
  const log = await writer.call('store', 'log');
  await untilArchived(await writer.call('applied'));
  await writer.kill();

  cpSync(archive, forked, { recursive: true });
  for (const name of ['first', 'second']) cpSync(data, join(scratch, name), { recursive: true });
  const config = join(library.path, '..', 'service.ts');
  await smalti('restore', archive, '--data', join(scratch, 'restored'), '--config', config, '--hold-tasks');
  for (const name of ['first', 'second', 'restored']) {
    await using copy = new LibraryProcess(library);
    await copy.call('open', { data: join(scratch, name), http, archive: forked });
    await copy.call('write', name);
    await copy.call('checkpoint');
    await untilArchived(await copy.call('applied'));
  }

  return { checkpoint, log, surface: await observeOperators(library, program, folder) };
}
