import { type VerifiedArchive, verifyArchive } from '@smalti/backup';
import { nodeHasher } from '@smalti/platform-node';
import { ELSEWHERE, type Failure, tellFailure } from '../client/index.ts';
import { ExitCode, type Output } from '../program/index.ts';
import { withProgress } from '../progress/index.ts';
import type { BackupSettings, VerifySettings } from '../settings/index.ts';
import { fetchArchive } from './fetch-archive.ts';
import { FileSource } from './file-source.ts';
import { PartFile } from './part-file.ts';
import { showSummary, summaryOf } from './summary.ts';

/**
 * Gets a backup from the first node that has one, verifies it, and gives it its name. Gives what the process ends with.
 *
 * @throws SmaltiError if the file cannot be written, or what came is damaged; then there is no file.
 */
export async function runBackup(settings: BackupSettings, output: Output): Promise<number> {
  const { file, force, json } = settings;
  const into = await PartFile.begin(file, force);
  try {
    const failure = await fetchFromAny(settings, into, output);
    if (failure !== null) return tellFailure(failure, json, output);
    await into.sync();
    const verified = await verifyFile(into.part, json, output);
    await into.finish(force);
    tell(file, 'backed up and verified', verified, json, output);
    return ExitCode.done;
  } finally {
    await into.discard();
  }
}

/**
 * Looks at every byte of a backup. Gives what the process ends with.
 *
 * @throws SmaltiError `STORAGE_CORRUPT`, `STORAGE_FOREIGN`, `STORAGE_VERSION`, `STORAGE_ACCESS`.
 */
export async function runVerify({ file, json }: VerifySettings, output: Output): Promise<number> {
  const verified = await verifyFile(file, json, output);
  tell(file, 'whole', verified, json, output);
  return ExitCode.done;
}

/** Gets the newest checkpoint that one of the nodes has. A new group has none until somebody asks for one. */
async function fetchFromAny(
  settings: BackupSettings,
  into: PartFile,
  output: Output,
): Promise<Failure | null> {
  const { failure, without } = await fetchFrom(settings, into, output);
  if (failure === null || settings.fresh || without.length === 0) return failure;
  if (!settings.json) output.error('there is no checkpoint yet: the group takes one\n');
  await into.restart();
  const taken = await fetchFrom({ ...settings, http: without, fresh: true }, into, output);
  return taken.failure;
}

interface Fetched {
  /** Why the last node that was asked gave none, or null. */
  readonly failure: Failure | null;
  /** Nodes that had no checkpoint. */
  readonly without: readonly string[];
}

/** A backup is only read: whatever one node could not do, the next is asked for. */
async function fetchFrom(
  { http, fresh, token, password = null, tls = null, timeoutMs, json }: BackupSettings,
  into: PartFile,
  output: Output,
): Promise<Fetched> {
  let failure: Failure | null = null;
  const without: string[] = [];
  for (const address of http) {
    if (failure !== null) {
      if (!json) output.error(`${failure.code} ${failure.message}; ${address} is asked\n`);
      await into.restart();
    }
    const credentials = { token, password, tls };
    failure = await withProgress(`from ${address}`, json ? null : output, (progress) =>
      fetchArchive(address, { fresh, credentials, timeoutMs, progress }, into),
    );
    if (failure?.code === 'NO_CHECKPOINT') without.push(address);
    if (failure === null || !(ELSEWHERE.has(failure.code) || ALSO.has(failure.code))) break;
  }
  return { failure, without };
}

/** What is not known of a change, and does no harm here. */
const ALSO: ReadonlySet<string> = new Set(['NO_ANSWER', 'NO_CHECKPOINT', 'OVERLOADED', 'TIMEOUT']);

async function verifyFile(file: string, json: boolean, output: Output): Promise<VerifiedArchive> {
  const source = await FileSource.open(file);
  try {
    return await withProgress('verifying', json ? null : output, (progress) =>
      verifyArchive(source, { hasher: nodeHasher, progress }),
    );
  } finally {
    await source.close();
  }
}

function tell(file: string, what: string, verified: VerifiedArchive, json: boolean, output: Output): void {
  const summary = summaryOf(file, verified);
  output.out(json ? `${JSON.stringify(summary, null, 2)}\n` : `${file}: ${what}\n${showSummary(summary)}`);
}
