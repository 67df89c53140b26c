import { join } from 'node:path';
import { readFacts } from './recorded-group.ts';
import {
  type Release,
  recordedFile,
  recordJson,
  releasedProgram,
  scratchFolder,
  unpack,
} from './released.ts';
import { run } from './surface/run.ts';

/** A reading has the backups that `smalti verify --json` listed or selected in a recorded archive. */
export interface Reading {
  /** The archive's folder among the release's unpacked files. */
  readonly archive: string;
  readonly flags: readonly string[];
  readonly code: number;
  /** The parsed output, or null after a failure. */
  readonly result: unknown;
  /** The warnings or the error. */
  readonly error: string;
}

/** Runs `smalti verify` on an archive in `folder`. The reading has `FOLDER` in place of that path. */
export async function readArchive(
  program: string,
  folder: string,
  archive: string,
  flags: readonly string[],
): Promise<Reading> {
  const { code, out, error } = await run(program, ['verify', join(folder, archive), '--json', ...flags]);
  const result = code === 0 ? JSON.parse(out.replaceAll(folder, 'FOLDER')) : null;
  return { archive, flags, code, result, error: error.replaceAll(folder, 'FOLDER') };
}

/** Reads the default state of an archive, its list, and each of several histories. */
async function readHistories(program: string, folder: string, archive: string): Promise<Reading[]> {
  const list = await readArchive(program, folder, archive, ['--list']);
  const listed = list.result as { cluster: string; history: string }[];
  const clusters = new Map(listed.map(({ history, cluster }) => [history, cluster]));
  const readings = [list, await readArchive(program, folder, archive, [])];
  for (const [history, cluster] of clusters.size > 1 ? clusters : [])
    readings.push(await readArchive(program, folder, archive, ['--cluster', cluster, '--history', history]));
  return readings;
}

/** Unpacks the files of a release that contain archives. */
export function unpackArchives(release: Release, folder: string): void {
  for (const name of ['data.tar.gz', 'members.tar.gz']) unpack(recordedFile(release, name), folder);
}

/** Records what the release's command lists and selects in its archives. */
export async function recordReadings(release: Release): Promise<void> {
  using scratch = scratchFolder();
  unpackArchives(release, scratch.path);
  const program = releasedProgram(release, scratch.path);
  const readings: Reading[] = [];
  for (const archive of ['archive', 'converting-archive', 'chores-archive', 'forked-archive'])
    readings.push(...(await readHistories(program, scratch.path, archive)));
  const { point } = readFacts(release);
  if (point !== undefined)
    readings.push(
      await readArchive(program, scratch.path, 'archive', ['--to', new Date(point.time).toISOString()]),
    );
  recordJson(release, 'readings', readings);
}
