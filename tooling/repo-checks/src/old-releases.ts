/** Keeps the knowledge of earlier releases inside the readers of their stored data. */
import type { Repository, Violation } from './repository.ts';

/** Matches a release in prose, but neither an address nor a quoted version. */
const RELEASE_PATTERN = /(?<![\d.'^])0\.[1-9]\d*\.0(?![\d'-]|\.\d)/;

/** In these files, a reader of today's format has a branch for stored data of an earlier release. */
const READERS: readonly string[] = [
  'cli/src/copy/copy-state.ts',
  'cli/src/doctor/show-report.ts',
  'cli/src/dump/dump-reader.ts',
  'keyspace/src/types/jobs/value-origin.ts',
  'keyspace/src/types/schedules/template.ts',
  'keyspace/src/types/schedules/views.ts',
  'machine/src/formats/raw-call.ts',
  'machine/src/indexes/catalog.ts',
  'machine/src/maps/machine-map.ts',
  'machine/src/tasks/tasks.ts',
  'node/src/settings/key-file.ts',
  'raft/src/ancestry/ancestry-in-log.ts',
  'raft/src/rollback/generation-record.ts',
].map((path) => `packages/${path}`);

export function checkOldReleases({ files }: Pick<Repository, 'files'>): Violation[] {
  return files.flatMap(({ path, text }) => {
    const isSource = /^(packages|apps)\/[^/]+\/src\//.test(path);
    if (!isSource || path.includes('/legacy/') || READERS.includes(path)) return [];
    const at = text.split('\n').findIndex((line) => RELEASE_PATTERN.test(line));
    const message =
      'names a release: describe the present rule, or move the reader of old data into a folder legacy/';
    return at === -1 ? [] : [{ path, line: at + 1, message }];
  });
}
