import { type VerifiedBackup, verifyBackup } from '@smalti/backup';
import { isBackup } from '@smalti/backup/internal';
import { EntryKind, payloadOf } from '@smalti/core';
import { decodeMachineVersion } from '@smalti/core-internal';
import { nodeHasher } from '@smalti/platform-node';
import { BackupFile, type Stdin } from '../backup-file/backup-file.ts';
import { type BackupSummary, showSummary, summarizeBackup } from '../backup-file/summary.ts';
import { describeDump } from '../dump/dump-format.ts';
import { verifyDump } from '../dump/dump-reader.ts';
import type { Failure } from '../requests/http-request.ts';
import { printFailure } from '../requests/print-failure.ts';
import type { BackupSettings, VerifySettings } from '../settings/backup-settings.ts';
import { jsonText, showDuration } from '../terminal/format.ts';
import { ExitCode, type Output } from '../terminal/output.ts';
import { withProgress } from '../terminal/progress.ts';
import { showList } from './archive-list.ts';
import { type ArchivedState, ArchiveSource, signal } from './archive-source.ts';
import { openDestination, type Stdout } from './destination.ts';
import { type BackupRequest, fetchBackup, fetchCheckpointStatus } from './fetch-backup.ts';

/**
 * How long each node waits for a majority before the next one is asked. That is enough for an
 * election.
 */
const QUORUM_WAIT_MS = 5_000;
/** Failures caused by the command-line arguments, for which asking another node does not help. */
const USAGE_FAILURES: ReadonlySet<string> = new Set([
  'UNAUTHORIZED',
  'PROTECTED_MODE',
  'TLS_REQUIRED',
  'BAD_REQUEST',
  'BAD_OPTION',
]);
/** Transfer failures. They do not prove that an up-to-date backup is impossible. */
const TRANSFER_FAILURES: ReadonlySet<string> = new Set(['UNREACHABLE', 'NO_ANSWER', 'OVERLOADED']);

/**
 * Downloads a backup, verifies it and delivers it. The backup holds everything that was acknowledged before
 * the call. If no node can take such a checkpoint, the command fails, unless `allowStale` asks for the
 * newest existing one. Returns the exit code.
 *
 * @throws SmaltiError if the destination cannot be written, or the download is corrupt; no backup file is
 * left in that case.
 */
export async function runBackup(
  settings: BackupSettings,
  output: Output,
  stdout: Stdout = process.stdout,
): Promise<number> {
  const { file, force, json } = settings;
  const destination = await openDestination(file, force, stdout);
  const messages = destination.isStdout ? { ...output, out: output.error } : output;
  try {
    const staged = await destination.stage();
    const { failure, stale } = await download(settings, staged, messages);
    if (failure !== null && !stale) {
      const mayHaveOlder =
        !settings.allowStale && !USAGE_FAILURES.has(failure.code) && !TRANSFER_FAILURES.has(failure.code);
      const advice = mayHaveOlder
        ? '. --allow-stale accepts an older checkpoint, which can lack acknowledged writes'
        : '';
      return printFailure({ ...failure, message: failure.message + advice }, json, messages);
    }
    const summary = summarizeBackup(file, await verify(staged, json, messages));
    await withProgress('writing', json ? null : messages, (progress) => destination.deliver(progress));
    if (failure === null) printSummary(summary, 'backed up and verified', json, messages);
    else {
      const ageMs = Math.max(0, Date.now() - summary.time);
      messages.error(
        `smalti: warning: this backup is ${showDuration(ageMs)} old: it lacks all writes after index ${summary.index} ` +
          `(${new Date(summary.time).toISOString()}), because no node could take a new checkpoint: ${failure.message}\n`,
      );
      printSummary(
        { ...summary, stale, ageMs },
        `stale backup, ${showDuration(ageMs)} old, verified`,
        json,
        messages,
      );
    }
    return ExitCode.done;
  } finally {
    await destination.close();
  }
}

/**
 * Verifies every byte of a backup, or every line of a dump. Returns the exit code.
 *
 * @throws SmaltiError `STORAGE_CORRUPT`, `STORAGE_FOREIGN`, `STORAGE_VERSION`, `STORAGE_ACCESS`,
 * `ARCHIVE_FAILED`.
 */
export async function runVerify(settings: VerifySettings, output: Output, stdin?: Stdin): Promise<number> {
  const { file, json } = settings;
  const archive = await ArchiveSource.open(settings, (message) => output.error(`warning: ${message}\n`));
  if (archive !== null) {
    if (settings.list) output.out(await showList(archive, json, output));
    else printSummary(await verifyArchived(archive, settings, output), 'whole', json, output);
    return ExitCode.done;
  }
  const source = await BackupFile.openInput(file, stdin);
  try {
    if (await isBackup(source))
      printSummary(summarizeBackup(file, await verify(source, json, output)), 'whole', json, output);
    else {
      const dump = await withProgress('verifying', json ? null : output, (progress) =>
        verifyDump(source, progress),
      );
      output.out(json ? jsonText({ file, ...dump }) : `${file}: a whole dump with ${describeDump(dump)}\n`);
    }
  } finally {
    await source.close();
  }
  return ExitCode.done;
}

interface DownloadResult {
  /** Why there is no current backup, or null if there is one. */
  readonly failure: Failure | null;
  /** True if an older checkpoint was downloaded instead. */
  readonly stale: boolean;
  /** The node that has sent the backup, if one has. */
  readonly address: string;
}

/**
 * Asks every node for a current backup before it accepts an older one: the first node may merely be
 * partitioned from the others.
 */
export async function download(
  settings: BackupSettings,
  into: BackupFile,
  output: Output,
): Promise<DownloadResult> {
  const { http, fresh, allowStale, token, password = null, tls = null, timeoutMs, json } = settings;
  const credentials = { token, password, tls };
  const quorumTimeoutMs = fresh ? timeoutMs : Math.min(timeoutMs, QUORUM_WAIT_MS);
  const fetchFrom = async (address: string, take: BackupRequest['take']): Promise<Failure | null> => {
    await into.clear();
    return await withProgress(`from ${address}`, json ? null : output, (progress) =>
      fetchBackup(address, { take, credentials, timeoutMs, progress }, into),
    );
  };
  const refusals = new Map<string, Failure>();
  let failure: Failure | null = null;
  for (const address of http) {
    if (failure !== null && !json) output.error(`${failure.code} ${failure.message}; trying ${address}\n`);
    failure = await fetchFrom(address, { quorumTimeoutMs });
    if (failure === null || USAGE_FAILURES.has(failure.code)) return { failure, stale: false, address };
    if (!TRANSFER_FAILURES.has(failure.code)) refusals.set(address, failure);
  }
  const candidates = await Promise.all(
    [...(allowStale ? refusals : [])].map(async ([address, refusal]) => {
      const newest = (await fetchCheckpointStatus(address, credentials, timeoutMs))?.newest;
      return { address, refusal, index: newest?.marker ?? 0 };
    }),
  );
  for (const { address, refusal } of candidates.toSorted((a, b) => b.index - a.index)) {
    if ((await fetchFrom(address, null)) === null) return { failure: refusal, stale: true, address };
  }
  return { failure, stale: false, address: '' };
}

function verify(source: BackupFile, json: boolean, output: Output): Promise<VerifiedBackup> {
  return withProgress('verifying', json ? null : output, (progress) =>
    verifyBackup(source, { hasher: nodeHasher, progress }),
  );
}

function verifyArchived(
  archive: ArchiveSource,
  { json, to }: VerifySettings,
  output: Output,
): Promise<BackupSummary> {
  const verify = async ({ download, point }: ArchivedState): Promise<BackupSummary> => {
    const summary = summarizeBackup(archive.location, download);
    const checkpoint = { index: summary.index, term: summary.term, time: point.time };
    let { term, machine } = summary;
    await withProgress('verifying', json ? null : output, async (progress) => {
      const all = download.bytes + point.logBytes;
      await download.verify((done) => progress(done, all));
      for await (const entries of point.entries(signal, (done) => progress(download.bytes + done, all))) {
        const raised = entries.findLast(({ kind }) => kind === EntryKind.version);
        if (raised !== undefined) machine = { ...machine, version: decodeMachineVersion(payloadOf(raised)) };
        term = entries.at(-1)?.term ?? term;
      }
    });
    const { index, time, logBytes: bytes } = point;
    return {
      ...summary,
      parts: download.parts,
      ...(to !== undefined && { index, term, time, machine, checkpoint }),
      ...(bytes > 0 && { log: { index, time, bytes } }),
    };
  };
  return archive.read(verify, true);
}

function printSummary(summary: BackupSummary, headline: string, json: boolean, output: Output): void {
  output.out(
    json ? `${JSON.stringify(summary, null, 2)}\n` : `${summary.file}: ${headline}\n${showSummary(summary)}`,
  );
}
