import { chunksOfDownload, openBackup } from '@smalti/backup/internal';
import { onAbort, SmaltiError } from '@smalti/core';
import type { CheckpointRoot } from '@smalti/core/checkpoint';
import { definedNameOf } from '@smalti/machine/internal/offline';
import { UsageError } from '@smalti/node/internal';
import { nodeHasher } from '@smalti/platform-node';
import { StateSection } from '@smalti/raft/internal';
import { BackupFile } from '../backup-file/backup-file.ts';
import { type DumpSummary, describeDump, writeDump } from '../dump/dump-format.ts';
import { type ReplayedState, replayHandlers, replayWrites, type StoredState } from '../dump/stored-state.ts';
import { type Failure, sendRequest } from '../requests/http-request.ts';
import { printFailure } from '../requests/print-failure.ts';
import type { BackupSettings, BackupSource, DumpSettings } from '../settings/backup-settings.ts';
import { cell } from '../terminal/format.ts';
import { ExitCode, type Output } from '../terminal/output.ts';
import { type ProgressCallback, withProgress } from '../terminal/progress.ts';
import { ArchiveSource, signal } from './archive-source.ts';
import { type Destination, openDestination, refuseOverwriting, type Stdout } from './destination.ts';
import { download } from './run-backup.ts';
import { checkMachine } from './run-restore.ts';

/** A node has this long to report the calendar offset, which a dump can do without. */
const STATUS_TIMEOUT_MS = 5_000;

interface DumpJob {
  readonly settings: DumpSettings;
  readonly destination: Destination;
  readonly output: Output;
}

interface DumpSource extends StoredState {
  readonly location: string;
  /** Returns the calendar offset, given the group time after the last entry. */
  leadAt(time: number): number | null;
}

/**
 * Writes the rows of a service or a defined machine as JSON lines. Returns the exit code.
 * @throws UsageError; SmaltiError `STORAGE_*`, `ARCHIVE_FAILED`, `MACHINE_FAILED`. No file is left, and a
 * stream lacks its end line.
 */
export async function runDump(
  settings: DumpSettings,
  streams: Output,
  stdout: Stdout = process.stdout,
  interrupt: AbortSignal = signal,
): Promise<number> {
  const { file, from, force, json } = settings;
  if (!('http' in from)) await refuseOverwriting(from.file, file);
  const destination = await openDestination(file, force, stdout);
  const output = destination.isStdout ? { ...streams, out: streams.error } : streams;
  const job = { settings, destination, output };
  try {
    const result = await new Promise<DumpSummary | Failure>((resolve, reject) => {
      // The process exits soon after an interrupt, which ends the abandoned work.
      const stop = () =>
        reject(new SmaltiError('ABORTED', 'the dump was interrupted: run the command again'));
      if (interrupt.aborted) return stop();
      const work = 'http' in from ? dumpCluster(job, from) : dumpOffline(job, from);
      void work.then(resolve, reject).finally(onAbort([interrupt], stop));
    });
    if ('code' in result) return printFailure(result, json, output);
    await destination.deliver(() => {});
    output.out(
      json
        ? `${JSON.stringify({ file, ...result }, null, 2)}\n`
        : `${file}: dumped ${describeDump(result)}\n`,
    );
    return ExitCode.done;
  } finally {
    await destination.close();
  }
}

async function dumpCluster(job: DumpJob, nodes: BackupSettings): Promise<DumpSummary | Failure> {
  const backup = await BackupFile.temporary("the cluster's checkpoint");
  try {
    const { failure, address } = await download(nodes, backup, job.output);
    if (failure !== null) return failure;
    const { token, password = null, tls = null } = nodes;
    const request = { method: 'GET', path: '/status?digest=none', body: null, isForOperator: true } as const;
    const status = await sendRequest(address, request, { token, password, tls }, STATUS_TIMEOUT_MS);
    const leadMs = status.ok ? status.body.calendarLeadMs : null;
    return await dumpBackup(job, backup, typeof leadMs === 'number' ? leadMs : null);
  } finally {
    await backup.close();
  }
}

async function dumpOffline(job: DumpJob, from: BackupSource): Promise<DumpSummary> {
  const archive = await ArchiveSource.open(from, (message) => job.output.error(`warning: ${message}\n`));
  if (archive === null) {
    const backup = await BackupFile.openInput(from.file);
    return await dumpBackup(job, backup, null).finally(() => backup.close());
  }
  return await archive.read(({ download: checkpoint, point }) =>
    dumpSource(job, async (progress) => ({
      location: archive.location,
      root: checkpoint.root,
      chunks: chunksOfDownload(checkpoint),
      skips: await point.skips(signal),
      entries: () => point.entries(signal, (done) => progress(done, point.logBytes, 'reading the log')),
      leadAt: (time) => Math.max(0, time - point.time),
    })),
  );
}

function dumpBackup(job: DumpJob, backup: BackupFile, leadMs: number | null): Promise<DumpSummary> {
  return dumpSource(job, async (progress) => {
    const { root, chunks } = await openBackup(backup, { hasher: nodeHasher, progress });
    return { location: backup.name, root, chunks, skips: [], entries: () => [], leadAt: () => leadMs };
  });
}

function dumpSource(
  { settings, destination, output }: DumpJob,
  open: (progress: ProgressCallback) => Promise<DumpSource>,
): Promise<DumpSummary> {
  return withProgress('verifying', settings.json ? null : output, async (progress) => {
    const source = await open(progress);
    const { cluster, group, sections } = source.root;
    const name = requireDefinedName(source.location, source.root);
    const expected = sections.find((each) => each.name === StateSection.machine)?.items ?? 0;
    return await replayWrites(source, '', async (logged) => {
      const { unappliedCommand } = logged;
      const { version, activation, index, time, rows } =
        unappliedCommand === null ? logged : await replayWithConfig(settings, source, unappliedCommand);
      const header = {
        name,
        version,
        cluster,
        group,
        index,
        time,
        leadMs: source.leadAt(time),
        ...(activation > 0 && { activation }),
      };
      const counts = await writeDump(header, rows, (bytes, done) => {
        progress(done, done > expected ? 0 : expected, 'writing rows', 'entries');
        return destination.write(bytes);
      });
      return { ...header, counts: Object.fromEntries(counts) };
    });
  });
}

function requireDefinedName(location: string, { machine: { signature } }: CheckpointRoot): string {
  const name = definedNameOf(signature);
  if (name !== null) return name;
  const text = `${location} holds the state machine ${cell(signature)}, but only the maps of defineService and defineMachine can be dumped: use smalti backup, or smalti export for the keyspace`;
  throw new SmaltiError('STORAGE_FOREIGN', text);
}

async function replayWithConfig(
  { machine }: DumpSettings,
  source: DumpSource,
  command: string,
): Promise<ReplayedState> {
  const { location, root } = source;
  if (typeof machine !== 'function') {
    const rule = `must name a module whose machine is the application's definition, because the archived log has the command ${cell(command)} of defineMachine, which only its handler can apply. Without that module, --at ${root.anchor.index} dumps the checkpoint before that command`;
    throw new UsageError('--config', undefined, rule);
  }
  await checkMachine({ file: location, machine }, root.machine);
  return await replayHandlers(source, machine()).catch((error: unknown) => {
    if (!(error instanceof SmaltiError) || error.code !== 'MACHINE_FAILED') throw error;
    const text = `${location}: ${error.message}. Use the code that the cluster ran, or --to ${Number(error.details.index) - 1} for the state before that entry`;
    throw new SmaltiError(error.code, text, { cause: error });
  });
}
