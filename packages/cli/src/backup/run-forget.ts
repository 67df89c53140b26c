import { type ForgetPlan, planForget } from '@smalti/backup/internal';
import { toClusterId } from '@smalti/core';
import { formatBytes } from '@smalti/core-internal';
import { UsageError } from '@smalti/node/internal';
import type { ForgetSettings } from '../settings/backup-settings.ts';
import { jsonText } from '../terminal/format.ts';
import { ExitCode, type Output } from '../terminal/output.ts';
import { openArchiveClient, showRange, signal } from './archive-source.ts';

/**
 * Shows which objects belong only to one history of a cluster, or to its layout 1, and deletes them if `yes`
 * is set. Returns the exit code.
 * @throws UsageError; SmaltiError `BAD_OPTION` if the history is not found or still written,
 * `ARCHIVE_FAILED`, `STORAGE_VERSION`.
 */
export async function runForget(settings: ForgetSettings, output: Output): Promise<number> {
  const { file, cluster, history, yes, stopped = false, json } = settings;
  const client = await openArchiveClient(settings, (message) => output.error(`warning: ${message}\n`));
  if (client === null)
    throw new UsageError(
      'LOCATION',
      file,
      'is not a directory or an s3:// URL; give the --archive location of the nodes',
    );
  const { location } = client;
  const plan = await planForget(
    client,
    toClusterId(cluster),
    history === null ? 'old-layout' : { history },
    signal,
  );
  const { keys, bytes, sharedBytes, ranges } = plan;
  const subject = `${history === null ? 'layout 1' : `history ${history}`} of cluster ${cluster}`;
  const print = (text: string): void => (json ? undefined : output.out(`${text}\n`));
  print(`${location}: ${subject}\n${showPlan(plan)}`);
  for (const warning of plan.warnings) output.error(`warning: ${warning}\n`);
  if (yes) {
    if (history !== null)
      print('checking that no node still writes this history, which can take three minutes');
    await plan.run(signal, stopped);
  }
  print(yes ? `deleted ${subject}` : 'nothing was deleted; add --yes to delete these objects permanently');
  if (json)
    output.out(jsonText({ location, cluster, history, deleted: yes, bytes, sharedBytes, ranges, keys }));
  return ExitCode.done;
}

function showPlan({ keys, bytes, sharedBytes, ranges }: ForgetPlan): string {
  return [
    ...ranges.map((range) => `  covers     ${showRange(range)}`),
    `  to delete  ${keys.length} ${keys.length === 1 ? 'object' : 'objects'}, ${formatBytes(bytes)}`,
    `  to keep    ${formatBytes(sharedBytes)} that other histories need`,
  ].join('\n');
}
