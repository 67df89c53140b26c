import { existsSync } from 'node:fs';
import { lstat, readdir } from 'node:fs/promises';
import { join, relative, resolve, sep } from 'node:path';
import type { LogStore } from '@smalti/core';
import {
  DirectoryStores,
  divergedFiles,
  divergenceAlarm,
  isLogFile,
  KEYSPACE_SIGNATURE,
  NODE_FILES,
  NODE_FOLDERS,
  NODE_LOCK,
  NodePlugins,
  type Plugins,
  readRestoredCluster,
  readSuccessor,
  recordedMachine,
  refuseUnfinished,
  type Successor,
} from '@smalti/node/internal';
import { findHolder } from '@smalti/platform-node';
import { awaitStore } from '../data-directory/await-store.ts';
import type { ProgressCallback } from '../terminal/progress.ts';
import { damageFinding, type Finding, noteFinding, toDamageFinding } from './finding.ts';
import { type CheckpointReport, type OpenedCheckpoints, readCheckpoints } from './read-checkpoints.ts';
import { type GroupReport, readGroup, readLog, readOwner } from './read-log.ts';

const BLOCK_BYTES = 512;

/** The disk space that a node's files take, in bytes. */
export interface DiskUsage {
  readonly log: number;
  readonly checkpoints: number;
  /** The space of files that do not belong to the node. */
  readonly other: number;
}

/** The contents of a node's directory. */
export interface NodeReport {
  readonly directory: string;
  /** The id of the owning node; null if it cannot be determined. */
  readonly node: string | null;
  /** The process that holds the directory's lock, such as `process 12 on alpha`; null if there is none. */
  readonly usedBy: string | null;
  readonly groups: readonly GroupReport[];
  readonly checkpoints: readonly CheckpointReport[];
  /**
   * The new cluster that was recovered from this directory, if the directory's original cluster was
   * abandoned.
   */
  readonly successor: Successor | null;
  readonly space: DiskUsage;
  readonly findings: readonly Finding[];
}

/** The log is read twice: once when its store opens, and once entry by entry. */
const LOG_READ_PASSES = 2;

/**
 * Reports the contents and the integrity of a node's directory. It only reads and takes no lock, so a node
 * may run, start or stop meanwhile.
 * @throws the system's error if the directory cannot be read.
 */
export async function examineNode(
  directory: string,
  onProgress: ProgressCallback,
  plugins?: Plugins,
): Promise<NodeReport> {
  const before = await findHolder(directory, NODE_LOCK);
  const first = await examineDirectory(directory, onProgress, plugins);
  const holder = before ?? (await findHolder(directory, NODE_LOCK));
  if (holder === null) return first;
  const usedBy = holder.name;
  if (!holder.isSeen) {
    const text = `${directory}: was locked by ${usedBy}, which may still be using it, unless this directory is a copy`;
    return { ...first, usedBy, findings: [...first.findings, noteFinding('STORAGE_LOCKED', text)] };
  }
  if (!first.findings.some(({ weight }) => weight === 'damage')) return { ...first, usedBy };
  if (existsSync(join(directory, NODE_FILES.storeRecord))) {
    // Nothing guarantees that a plugin's files are consistent while the plugin writes them.
    const advice = 'the node was writing, so stop it and run doctor again to be certain';
    return {
      ...first,
      usedBy,
      findings: first.findings.map((each) =>
        each.code === 'DIVERGED' ? each : noteFinding(each.code, `${each.message}; ${advice}`),
      ),
    };
  }
  // Data that is being written can look corrupt, so keep only the findings that a second pass confirms.
  const seen = new Set(first.findings.map(({ message }) => message));
  const second = await examineDirectory(directory, onProgress, plugins);
  return { ...second, usedBy, findings: second.findings.filter(({ message }) => seen.has(message)) };
}

async function examineDirectory(
  directory: string,
  onProgress: ProgressCallback,
  plugins?: Plugins,
): Promise<NodeReport> {
  const findings: Finding[] = [];
  const [space, successor] = [await measureSpace(directory), await readSuccessor(directory)];
  await refuseUnfinished(directory).catch((error: unknown) => findings.push(toDamageFinding(error)));
  await readRestoredCluster(directory).catch((error: unknown) => findings.push(toDamageFinding(error)));
  if (successor !== null) findings.push(abandonedFinding(directory, successor));
  const alarm = divergenceAlarm(directory, await divergedFiles(directory));
  if (alarm !== null) findings.push(damageFinding('DIVERGED', alarm));
  const owner = await readOwner(directory, findings);
  const all = LOG_READ_PASSES * space.log + space.checkpoints;
  let done = 0;
  const wasRead = (bytes: number): void => {
    done += bytes;
    onProgress(Math.min(done, all), all);
  };
  const stores = new DirectoryStores(directory, new NodePlugins(plugins), { readOnly: 'shared', wasRead });
  let log: LogStore | null = null;
  let checkpoints: OpenedCheckpoints | null = null;
  const groups: GroupReport[] = [];
  try {
    log = owner === null ? null : await readLog(directory, owner, stores, findings);
    checkpoints = await readCheckpoints(directory, owner, log?.groups ?? [], stores, findings);
    for (const group of log?.groups ?? []) {
      const report = await readGroup(log as LogStore, group, checkpoints, findings);
      if (report !== null) groups.push(withRecordedMachine(report, directory));
    }
  } finally {
    await closeAll(checkpoints?.store, log).finally(() => stores.release());
  }
  const node = owner?.node ?? checkpoints?.owner.node ?? null;
  return {
    directory,
    node,
    usedBy: null,
    groups,
    checkpoints: checkpoints?.reports ?? [],
    successor,
    space,
    findings: findings.map((each) => ({ ...each, message: stores.withOriginalPaths(each.message) })),
  };
}

async function closeAll(...stores: readonly (Pick<LogStore, 'close'> | null | undefined)[]): Promise<void> {
  for (const store of stores) if (store != null) await awaitStore((closed) => store.close(closed));
}

function abandonedFinding(directory: string, { cluster, data }: Successor): Finding {
  const text =
    `${resolve(directory)}: its cluster was abandoned: smalti recover created cluster ${cluster} from it, in ` +
    `${data}. Nodes refuse to start here`;
  return noteFinding('STORAGE_FOREIGN', text);
}

/**
 * Without a checkpoint, the name of a custom state machine is known only from the record in the data
 * directory.
 */
function withRecordedMachine(report: GroupReport, directory: string): GroupReport {
  const signature = report.machine.signature ?? recordedMachine(directory);
  return signature === KEYSPACE_SIGNATURE ? report : { ...report, machine: { ...report.machine, signature } };
}

/**
 * Measures a node's directory. Files that are removed meanwhile are not counted.
 * @throws the system's error if the directory cannot be read.
 */
async function measureSpace(directory: string): Promise<DiskUsage> {
  const space = { log: 0, checkpoints: 0, other: 0 };
  for (const each of await readdir(directory, { withFileTypes: true, recursive: true })) {
    if (!each.isFile()) continue;
    const kind = classifyFile(relative(directory, each.parentPath), each.name);
    const found = await lstat(join(each.parentPath, each.name)).catch(() => null);
    if (found !== null) space[kind] += found.blocks * BLOCK_BYTES;
  }
  return space;
}

function classifyFile(folder: string, name: string): keyof DiskUsage {
  if (folder.split(sep)[0] === NODE_FOLDERS.checkpoints) return 'checkpoints';
  return folder === '' && isLogFile(name) ? 'log' : 'other';
}
