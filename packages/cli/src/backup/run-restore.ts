import { join } from 'node:path';
import { type RestorePoint, restoreBackup, type Target } from '@smalti/backup';
import { isBackup } from '@smalti/backup/internal';
import { type Entry, EntryKind, payloadOf, SmaltiError, toNetworkId } from '@smalti/core';
import type { CheckpointRoot } from '@smalti/core/checkpoint';
import { decodeMachineVersion, versionsOf } from '@smalti/core-internal';
import type { TaskSummary } from '@smalti/machine/internal/offline';
import {
  auditCreation,
  declaredMachine,
  deriveGroupIds,
  finishRestore,
  type GroupKeys,
  machineMismatch,
  PORTLESS_KEY,
  refuseUsed,
  type UnfinishedRestore,
  UsageError,
} from '@smalti/node/internal';
import { nodeHasher } from '@smalti/platform-node';
import { appendArchived, bootstrapFromCheckpoint, continueFromCheckpoint, type Founding } from '@smalti/raft';
import { STORE_PATHS } from '@smalti/raft/internal';
import { BackupFile, type Stdin } from '../backup-file/backup-file.ts';
import { awaitStore } from '../data-directory/await-store.ts';
import { NewNode } from '../data-directory/new-node.ts';
import {
  type CreatedNode,
  REPEATED_INDEXES_NOTICE,
  startInstructions,
} from '../data-directory/start-instructions.ts';
import { rootOfDump, storeRows } from '../dump/dump-checkpoint.ts';
import { DumpReader } from '../dump/dump-reader.ts';
import { indexStampFor } from '../dump/index-stamp.ts';
import { checkHoldFlag, DueTasksError, inspectTasks, showTasks } from '../dump/restored-tasks.ts';
import type { RestoreSettings } from '../settings/backup-settings.ts';
import { ExitCode, type Output } from '../terminal/output.ts';
import { type ProgressCallback, withProgress } from '../terminal/progress.ts';
import { ArchiveSource, signal } from './archive-source.ts';

/** A smaller calendar offset of the old cluster's time is gone before the new cluster has started. */
const CLOCK_TOLERANCE_MS = 1_000;

/** A node under construction, and its initial checkpoint. */
interface RestoredNode extends Target {
  readonly node: NewNode;
  /** The root of the checkpoint in the backup, which belongs to the old cluster. */
  readonly old: CheckpointRoot;
  readonly checkpoint: Founding;
  /** The state in an archive; null for a file. */
  readonly point: RestorePoint | null;
  /** The term in the `old` root of a dump is made up, and its indexes have no entries. */
  readonly isDump?: boolean;
  /** The calendar offset in the header of a dump. */
  readonly leadMs?: number | null;
}

interface RestoreResult extends RestoredNode {
  readonly tasks: TaskSummary | null;
}

/** The three kinds of source share these steps. */
interface RestoreJob {
  readonly settings: RestoreSettings;
  warn(message: string): void;
  /** Refuses a state that does not fit the configured machine or key. */
  check(old: CheckpointRoot): Promise<void>;
  /** Locks the data directory, and opens its stores. `runRestore` closes them. */
  createNode(): Promise<NewNode>;
}

/**
 * Restores a backup or a dump as the first node of a new cluster. A backup file is verified before anything
 * is written. An archive is verified while it is read. No node can start in the directory until the restore
 * is complete. Returns the exit code.
 * @param watchInterrupts is called before a dump is stored. An interrupt, like any failure of a dump, removes
 * what the command has created.
 * @throws UsageError if tasks are due, and no flag decides on them.
 * @throws SmaltiError `STORAGE_LOCKED` if the directory is in use; `STORAGE_FOREIGN` if it is not empty, or
 * the backup belongs to another state machine; `STORAGE_CORRUPT` if the backup is corrupt; `STORAGE_*`.
 */
export async function runRestore(
  settings: RestoreSettings,
  { keys, warning }: GroupKeys,
  output: Output,
  stdin?: Stdin,
  watchInterrupts?: () => AbortSignal,
): Promise<number> {
  const { file, data, json } = settings;
  await checkHoldFlag(settings);
  await refuseUsed(data);
  if (warning !== null) output.error(`${settings.keyFile}: ${warning}\n`);
  const warn = (message: string): void => output.error(`warning: ${message}\n`);
  const source = (await ArchiveSource.open(settings, warn)) ?? (await BackupFile.openInput(file, stdin));
  const name = source instanceof ArchiveSource ? source.location : file;
  const named = { ...settings, file: name };
  const begun: NewNode[] = [];
  const held: UnfinishedRestore[] = [];
  const job: RestoreJob = {
    settings: named,
    warn,
    async check(old) {
      await checkMachine(named, old.machine);
      if (settings.group === undefined) checkKey(settings, old, warn);
      else if (settings.group !== old.group)
        warn(
          `--group differs from the backup's group ${old.group}. That is right only if the program's key, machine or strategies have changed`,
        );
    },
    async createNode() {
      const { node, directory } = await NewNode.begin({ ...settings, newGroup: settings.group }, keys, warn);
      held.push(directory);
      begun.push(node);
      return node;
    },
  };
  let restored: RestoreResult;
  let discards = false;
  try {
    try {
      restored = await withProgress('restoring', json ? null : output, async (progress) => {
        if (source instanceof ArchiveSource) return await restoreArchive(job, source, progress);
        if (await isBackup(source)) return await restoreFile(job, source, progress);
        discards = true;
        return await restoreDump(job, source, progress, watchInterrupts);
      });
    } finally {
      if (source instanceof BackupFile) await source.close();
      for (const each of begun) await each.close();
    }
    await finishRestore(data);
    discards = false;
    const { cluster } = restored.node.founder;
    await auditCreation(data, settings.id, {
      order: 'restore',
      detail: `restore ${name} as cluster ${cluster}`,
    });
  } catch (error) {
    discards ||= error instanceof DueTasksError;
    throw error;
  } finally {
    for (const { release, discard } of held)
      await (discards ? discard().catch((error) => warn(`cannot empty ${data}: ${error}`)) : release());
  }
  const fromArchive = source instanceof ArchiveSource ? file : undefined;
  printResult({ ...named, fromArchive }, restored, output);
  if (source instanceof ArchiveSource && !json) output.error(lossWarning(restored));
  return ExitCode.done;
}

function restoreArchive(
  job: RestoreJob,
  archive: ArchiveSource,
  progress: ProgressCallback,
): Promise<RestoreResult> {
  return archive.read(async ({ download, point, history, lastGroupTime }) => {
    if (lastGroupTime > Date.now() + CLOCK_TOLERANCE_MS) job.warn(fencingTokenWarning(lastGroupTime));
    const target = await beginCopy(job, download.root, point);
    const all = download.bytes + point.logBytes;
    await download.restore(target, (done) => progress(done, all));
    return await writeLog(job, target, history, (done) => progress(download.bytes + done, all));
  });
}

async function restoreFile(
  job: RestoreJob,
  backup: BackupFile,
  progress: ProgressCallback,
): Promise<RestoreResult> {
  const begin = (old: CheckpointRoot) => beginCopy(job, old, null);
  return await writeLog(job, await restoreBackup(backup, { hasher: nodeHasher, progress, begin }));
}

async function restoreDump(
  job: RestoreJob,
  file: BackupFile,
  progress: ProgressCallback,
  watchInterrupts?: () => AbortSignal,
): Promise<RestoreResult> {
  const reader = new DumpReader(file, progress);
  try {
    const header = await reader.readHeader();
    const old = rootOfDump(header);
    await job.check(old);
    // A cluster whose clocks were never set has such a time too, so the dump is not refused.
    if (new Date(header.time).getUTCFullYear() === 1970)
      job.warn(
        `"time" in the dump's header is ${header.time}, which is in 1970, because it counts milliseconds. If it is in seconds, multiply it by 1000, empty the data directory, and restore again`,
      );
    await reader.readRows();
    // Until here, a signal can simply end the process, because the only files are unlinked ones.
    const interrupt = watchInterrupts?.();
    const node = await job.createNode();
    const checkInterrupt = (): void => {
      if (interrupt?.aborted)
        throw new SmaltiError('ABORTED', 'the restore was interrupted: run the command again');
    };
    const checkpoint = await storeRows(node, old, reader.sortedRows(), checkInterrupt);
    const target = {
      node,
      old,
      point: null,
      store: node.store,
      checkpoint,
      isDump: true,
      leadMs: header.leadMs,
    };
    const restored = await writeLog(job, target);
    checkInterrupt();
    return restored;
  } finally {
    await reader.close();
  }
}

/** Creates the node that receives the chunks of the old cluster's checkpoint. */
async function beginCopy(
  job: RestoreJob,
  old: CheckpointRoot,
  point: RestorePoint | null,
): Promise<RestoredNode> {
  await job.check(old);
  const node = await job.createNode();
  // Entries need their checkpoint's term and client sessions.
  const found = hasEntriesToReplay(point) ? continueFromCheckpoint : bootstrapFromCheckpoint;
  return { node, old, point, store: node.store, checkpoint: found(old, node.founder, nodeHasher) };
}

function hasEntriesToReplay(point: RestorePoint | null): point is RestorePoint {
  return point !== null && point.index > point.checkpoint.index;
}

/**
 * Starts the log where the committed checkpoint ends, copies the archived entries into it, and adds the hold
 * on tasks and the stamp of indexes.
 */
async function writeLog(
  { settings, warn }: RestoreJob,
  target: RestoredNode,
  history: string | null = null,
  progress?: (bytes: number) => void,
): Promise<RestoreResult> {
  const { node, old, checkpoint, point, isDump = false, leadMs = null } = target;
  let tasks: TaskSummary | null = null;
  async function* checked(batches: AsyncIterable<readonly Entry[]>): AsyncGenerator<readonly Entry[], void> {
    for await (const batch of batches) {
      for (const entry of batch.filter(({ kind }) => kind === EntryKind.version))
        await checkMachine(settings, { ...old.machine, version: decodeMachineVersion(payloadOf(entry)) });
      yield batch;
    }
  }
  const origin = { cluster: old.cluster, index: point?.index ?? old.anchor.index, history };
  await node.writeLog(origin, old.time, async (log) => {
    await awaitStore((done) =>
      log.resetTo(checkpoint.manifest.anchor, checkpoint.hardState, checkpoint.birth, done),
    );
    if (hasEntriesToReplay(point)) {
      const entries = {
        checkpoint: old,
        skips: await point.skips(signal),
        batches: checked(point.entries(signal, progress)),
      };
      await appendArchived(log, node.founder.cluster, entries, nodeHasher);
    }
    const stores = { log, checkpoints: node.store };
    const { summary, hold } = await inspectTasks(settings, stores, node.founder.cluster, warn);
    tasks = summary;
    const stamp = isDump
      ? null
      : await indexStampFor(
          {
            stores,
            cluster: node.founder.cluster,
            signature: old.machine.signature,
            old: { cluster: old.cluster, checkpointTerm: old.anchor.term },
          },
          warn,
        );
    return { leadMs, commands: [hold, stamp].filter((command) => command !== null) };
  });
  return { ...target, tasks };
}

/**
 * Rejects a backup that this state machine cannot read. Otherwise the problem would surface only when the
 * node starts.
 */
export async function checkMachine(
  settings: Pick<RestoreSettings, 'file' | 'machine'>,
  { signature, version }: CheckpointRoot['machine'],
): Promise<void> {
  const { file } = settings;
  const machine = await declaredMachine(settings.machine);
  if (signature !== machine.signature) throw machineMismatch(file, signature, machine.signature);
  const { oldest, newest } = versionsOf(machine);
  if (oldest <= version && version <= newest) return;
  const message =
    `${file} has version ${version} of the state machine ${signature}, but this program supports versions ${oldest} to ` +
    `${newest}: use the program that created the backup`;
  throw new SmaltiError('STORAGE_FOREIGN', message, { details: { file } });
}

/**
 * A program without a key can open only a directory that was restored without one. A forgotten key must not
 * create such a directory.
 */
function checkKey(
  { keyFile, network }: RestoreSettings,
  old: CheckpointRoot,
  warn: (message: string) => void,
): void {
  const [keyless] = deriveGroupIds(toNetworkId(network), [PORTLESS_KEY], nodeHasher, old.machine.signature);
  if (keyFile === '' && old.group !== keyless) {
    const rule = `is missing: the backup comes from a group with a key, or from another network than ${network}; give the path of the file with the new group's key, or --group ${old.group} for a program with composeNode`;
    throw new UsageError('--key-file', undefined, rule);
  }
  if (keyFile !== '' && old.group === keyless)
    warn(
      'the backup comes from a group that began without a key. Ignore this if your nodes use a key now. For a program that has none, restore without --key-file and --listen',
    );
}

function lossWarning({ old, point }: RestoredNode): string {
  const [{ cluster }, { time }] = [old, point ?? old];
  const minutes = Math.max(0, Math.round((Date.now() - time) / 60_000));
  return (
    `warning: this is the state of cluster ${cluster} at ${new Date(time).toISOString()}, ${minutes} min ago. Later writes and lock ` +
    'grants are lost: stop the old cluster and its lock holders before you use the new one\n'
  );
}

function fencingTokenWarning(groupTime: number): string {
  return (
    `the old cluster's time had reached ${new Date(groupTime).toISOString()}, which is ahead of this machine's clock. The new ` +
    "cluster's fencing tokens can be lower than the old ones: reset the highest token that your resources remember"
  );
}

function printResult(
  settings: RestoreSettings & Pick<CreatedNode, 'fromArchive'>,
  { node, old, point, tasks, leadMs }: RestoreResult,
  output: Output,
): void {
  const { file, data, id, network, json } = settings;
  const { cluster, group, member } = node.founder;
  const { index, time } = point ?? { index: old.anchor.index, time: old.time - (leadMs ?? 0) };
  const facts = { file, data, network, cluster, group, index, time, ...member, ...(tasks && { tasks }) };
  if (json) output.out(`${JSON.stringify(facts, null, 2)}\n`);
  else {
    const made = `${data}: created ${id} of the new cluster ${cluster}, with the state at index ${index}\n`;
    const hint =
      settings.group === undefined && group !== old.group
        ? `the group has a new id. For a program with composeNode, empty the directory and restore with --group ${old.group}\n`
        : '';
    const steps = nextSteps({ ...settings, cluster }) + (tasks === null ? '' : showTasks(tasks));
    output.out(made + REPEATED_INDEXES_NOTICE + hint + steps);
  }
}

function nextSteps(node: RestoreSettings & CreatedNode): string {
  const { id, data, group, listen } = node;
  if (group !== undefined)
    return (
      `start the program as usual: ${id} on this directory, and its peers on empty ones. No node of the old cluster may run\n` +
      `the checkpoints are in ${join(data, STORE_PATHS.checkpoints)}; change checkpoints.directory if the program sets it\n` +
      `if the program's key is not the one with which the group began, give join the option group: '${group}'\n`
    );
  return listen === ''
    ? 'the node has no peer port: start the program as usual, with this directory as its option data\n'
    : startInstructions(node);
}
