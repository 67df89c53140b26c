import type { Dirent } from 'node:fs';
import { access, readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { BackupReader, verifyBackup } from '@smalti/backup';
import { SmaltiError } from '@smalti/core';
import { byName, type Plugins, showsNodeDirectory, UsageError } from '@smalti/node/internal';
import { nodeHasher } from '@smalti/platform-node';
import { chunkFiles } from '@smalti/storage-chunks';
import { BackupFile } from '../backup-file/backup-file.ts';
import { type BackupSummary, summarizeBackup } from '../backup-file/summary.ts';
import { FileName, isNonEmptyFile } from '../local-cluster/layout.ts';
import { type Marker, readMarker } from '../local-cluster/marker.ts';
import type { ProgressCallback } from '../terminal/progress.ts';
import { examineNode, type NodeReport } from './examine-node.ts';
import { type Finding, toDamageFinding } from './finding.ts';

/**
 * Runs one phase of the examination, such as the check of one node, and shows its progress under the label
 * `what`.
 */
export type RunPhase = <T>(what: string, work: (onProgress: ProgressCallback) => Promise<T>) => Promise<T>;

/** The result of examining a path. */
export interface Report {
  readonly path: string;
  readonly nodes: readonly NodeReport[];
  readonly backups: readonly BackupSummary[];
  /** The findings that do not belong to a node. */
  readonly findings: readonly Finding[];
}

/**
 * Examines the data directory of one or several nodes, or backups, without changing anything.
 * @throws UsageError, describing what was found instead, if the path holds no Smalti data; SmaltiError
 * `STORAGE_ACCESS` if it cannot be read.
 */
export async function examine(path: string, section: RunPhase, plugins?: Plugins): Promise<Report> {
  const found = await explainReadErrors(path, () => stat(path));
  if (!found.isDirectory()) return await examineFile(path, section);
  const names = await explainReadErrors(path, () => readdir(path, { withFileTypes: true }));
  if (names.some((each) => chunkFiles.holdsData(each.name))) {
    const rule = `contains only the checkpoints of a node; give the parent directory, ${dirname(path)}`;
    throw new UsageError('PATH', path, rule);
  }
  if (names.some((each) => showsNodeDirectory(each.name)))
    return createReport(path, { nodes: [await examineNodeFolder(path, section, plugins)] });
  const folders = await foldersOfNodes(path, names);
  if (folders.length > 0 || names.some((each) => each.name === FileName.marker))
    return await examineNodes(path, folders, section, plugins);
  return await examineBackups(path, names, section);
}

function createReport(path: string, fields: Partial<Report>): Report {
  return { path, nodes: [], backups: [], findings: [], ...fields };
}

async function examineNodeFolder(folder: string, section: RunPhase, plugins?: Plugins): Promise<NodeReport> {
  return await explainReadErrors(folder, () =>
    section(`reading ${folder}`, (onProgress) => examineNode(folder, onProgress, plugins)),
  );
}

async function foldersOfNodes(path: string, names: readonly Dirent[]): Promise<readonly string[]> {
  const folders: string[] = [];
  for (const each of names.toSorted((a, b) => byName(a.name, b.name))) {
    if (!each.isDirectory()) continue;
    const folder = join(path, each.name);
    const within = await readdir(folder).catch(() => []);
    if (within.some(showsNodeDirectory)) folders.push(folder);
  }
  return folders;
}

/** Examines a folder of node directories, whether `smalti start` or a user created it. */
async function examineNodes(
  path: string,
  folders: readonly string[],
  section: RunPhase,
  plugins?: Plugins,
): Promise<Report> {
  const findings: Finding[] = [];
  let marker: Marker | null = null;
  try {
    if (await exists(join(path, FileName.marker))) marker = await readMarker(path);
  } catch (error) {
    findings.push(toDamageFinding(error));
  }
  const nodes: NodeReport[] = [];
  for (const folder of folders) nodes.push(await examineNodeFolder(folder, section, plugins));
  if (marker !== null && nodes.length > 0 && !(await isNonEmptyFile(join(path, FileName.key)))) {
    const where = join(path, FileName.key);
    const text = `${where} is missing or empty, but ${nodes[0]?.node} has data; restore the key file`;
    findings.push(toDamageFinding(new SmaltiError('STORAGE_FOREIGN', text)));
  }
  return createReport(path, { nodes, findings });
}

async function examineFile(path: string, section: RunPhase): Promise<Report> {
  try {
    return createReport(path, { backups: [await verifyBackupFile(path, section)] });
  } catch (error) {
    if (!(error instanceof SmaltiError)) throw error;
    if (error.code !== 'STORAGE_FOREIGN') return createReport(path, { findings: [toDamageFinding(error)] });
    const isOfNode = (await readdir(dirname(path))).some(
      (name) => showsNodeDirectory(name) || chunkFiles.holdsData(name),
    );
    const rule = isOfNode
      ? `is a file inside a data directory; give the directory, ${dirname(path)}`
      : 'is neither a Smalti backup nor a data directory';
    throw new UsageError('PATH', path, rule);
  }
}

async function examineBackups(path: string, names: readonly Dirent[], section: RunPhase): Promise<Report> {
  const backups: BackupSummary[] = [];
  const findings: Finding[] = [];
  for (const file of names.filter((each) => each.isFile()).map((each) => join(path, each.name))) {
    if (!(await isBackup(file))) continue;
    try {
      backups.push(await verifyBackupFile(file, section));
    } catch (error) {
      findings.push(toDamageFinding(error));
    }
  }
  if (backups.length + findings.length > 0) return createReport(path, { backups, findings });
  // An unreadable folder may be a node's directory, so report that first.
  for (const folder of names.filter((each) => each.isDirectory()).map((each) => join(path, each.name)))
    await explainReadErrors(folder, () => readdir(folder));
  const some = names.slice(0, 3).map(({ name }) => name);
  const rule =
    some.length === 0
      ? 'is empty: a node that starts there is a new node'
      : `contains no Smalti data, only ${some.join(', ')}; give a data directory or a backup`;
  throw new UsageError('PATH', path, rule);
}

/** Checks only the start of the file, so a backup that is corrupt further on still counts. */
async function isBackup(file: string): Promise<boolean> {
  const source = await BackupFile.open(file).catch(() => null);
  if (source === null) return false;
  try {
    await BackupReader.open(source, nodeHasher);
    return true;
  } catch (error) {
    return error instanceof SmaltiError && error.code !== 'STORAGE_FOREIGN';
  } finally {
    await source.close();
  }
}

async function verifyBackupFile(file: string, section: RunPhase): Promise<BackupSummary> {
  const source = await BackupFile.open(file);
  try {
    const verified = await section(`verifying ${file}`, (progress) =>
      verifyBackup(source, { hasher: nodeHasher, progress }),
    );
    return summarizeBackup(file, verified);
  } finally {
    await source.close();
  }
}

async function exists(path: string): Promise<boolean> {
  return await access(path).then(
    () => true,
    () => false,
  );
}

/** Translates system errors into messages for the user. */
async function explainReadErrors<T>(path: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENOTDIR')
      throw new UsageError('PATH', path, 'does not exist; give a data directory or a backup');
    if (code !== 'EACCES' && code !== 'EPERM') throw error;
    const text = `${path}: cannot be read (${code}); run this command as its owner or as root`;
    throw new SmaltiError('STORAGE_ACCESS', text, { cause: error });
  }
}
