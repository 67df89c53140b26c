import { type FileHandle, open, readdir, rename, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { chunkSourceOf, writeBackup } from '@smalti/backup';
import { type ChunkName, type Manifest, SmaltiError, type SnapshotStore, type Timer } from '@smalti/core';
import { formatBytes } from '@smalti/core-internal';
import { syncFolder } from '@smalti/platform-node';
import { measureVolume } from '@smalti/platform-node/internal';
import type { DivergedStateSaver, Platform } from '@smalti/raft';
import { makeDirectory } from './create.ts';
import { DIVERGED_FILE_PATTERN, NODE_FOLDERS } from './layout.ts';

/**
 * The number of backups that are kept: the newest, and otherwise the oldest, which are closest to the cause.
 */
const MAX_BACKUPS = 3;
/** The free space that a backup must leave for the log. */
const MIN_FREE_BYTES = 64 * 1024 * 1024;
/** How often a raised alarm checks whether an operator has removed the files. */
const POLL_MS = 5_000;

type Ports = Pick<Platform, 'clock' | 'hasher' | 'logger'>;

/**
 * Saves diverged states as backup files in the data directory. The files are also the alarm, which therefore
 * survives restarts and ends when an operator moves them away. An empty `.partial` file is created first, so
 * that a restart finishes an interrupted save.
 */
export class DivergedStates implements DivergedStateSaver {
  readonly interrupted: readonly ChunkName[];
  /** Empty if the node has no data directory. */
  readonly #dataDir: string;
  readonly #store: SnapshotStore;
  readonly #ports: Ports;
  #fileNames: readonly string[];
  /** Describes a state that is not saved, which the files cannot show. */
  #failure: string | null = null;
  #timer: Timer | null = null;
  /** The file operations in flight. They run one after another. */
  #fileQueue: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  private constructor(data: string, names: readonly string[], store: SnapshotStore, ports: Ports) {
    this.#dataDir = data;
    this.#fileNames = names;
    this.#store = store;
    this.#ports = ports;
    this.interrupted = names
      .filter(isPartial)
      .map((name) => DIVERGED_FILE_PATTERN.exec(name)?.[2] as ChunkName);
  }

  /**
   * Raises the alarm again if the directory holds diverged states. `data` is empty for a node without a
   * directory.
   */
  static async open(data: string, store: SnapshotStore, ports: Ports): Promise<DivergedStates> {
    const states = new DivergedStates(data, data === '' ? [] : await divergedFiles(data), store, ports);
    states.#raiseAlarm();
    return states;
  }

  get alarm(): string | null {
    return this.#failure ?? divergenceAlarm(this.#dataDir, this.#fileNames);
  }

  save(manifest: Manifest, signal: AbortSignal): Promise<void> {
    return this.#enqueue(async () => {
      const before = this.alarm;
      try {
        if (this.#dataDir !== '') await this.#save(manifest, signal);
        this.#failure = this.#dataDir === '' ? lostStateText(manifest) : null;
      } catch (error) {
        this.#failure = failureText(manifest, error);
        throw error;
      } finally {
        if (this.#dataDir !== '') this.#fileNames = await divergedFiles(this.#dataDir, this.#fileNames);
        if (this.alarm !== before && !signal.aborted) this.#raiseAlarm();
      }
    });
  }

  /** Waits for the file operations in flight. Close the group first, which aborts a save. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#fileQueue;
  }

  #enqueue(task: () => Promise<void>): Promise<void> {
    const done = this.#fileQueue.then(task);
    this.#fileQueue = done.catch(() => {});
    return done;
  }

  async #save(manifest: Manifest, signal: AbortSignal): Promise<void> {
    const folder = join(this.#dataDir, NODE_FOLDERS.diverged);
    const stem = `${manifest.anchor.index}-${manifest.root}`;
    const [name, partial] = [`${stem}.backup`, join(folder, `${stem}.partial`)];
    await makeDirectory(folder, 'the folder');
    if (!(await divergedFiles(this.#dataDir)).includes(name)) {
      if (!(await this.#write(partial, manifest, signal))) return;
      await rename(partial, join(folder, name));
    }
    await syncFolder(folder);
    const others = (await divergedFiles(this.#dataDir)).filter((each) => each !== name && !isPartial(each));
    for (const surplus of others.slice(MAX_BACKUPS - 1)) {
      await rm(join(folder, surplus), { force: true });
      this.#ports.logger.warn(
        `deleted ${join(folder, surplus)}: only ${MAX_BACKUPS} diverged states are kept`,
      );
    }
  }

  /**
   * Writes a backup durably, or leaves the file empty. Returns false if the checkpoint is corrupt, so that no
   * retry can succeed.
   */
  async #write(path: string, manifest: Manifest, signal: AbortSignal): Promise<boolean> {
    const folder = join(this.#dataDir, NODE_FOLDERS.diverged);
    const file = await open(path, 'w', 0o600);
    try {
      await syncFolder(folder);
      const { free } = await measureVolume(folder);
      const neededBytes = manifest.bytes + MIN_FREE_BYTES;
      if (free < neededBytes)
        throw new Error(`${resolve(folder)} needs ${formatBytes(neededBytes - free)} more free space`);
      await this.#copyCheckpoint(manifest, file, signal);
      return true;
    } catch (error) {
      await file.truncate(0);
      if (!(error instanceof SmaltiError && error.code === 'STORAGE_CORRUPT')) throw error;
      const text = `the diverged state at entry ${manifest.anchor.index} is lost: its checkpoint is corrupt`;
      this.#ports.logger.error(text, { code: error.code, ...error.details });
      return false;
    } finally {
      await file.close();
    }
  }

  async #copyCheckpoint(manifest: Manifest, file: FileHandle, signal: AbortSignal): Promise<void> {
    // Restoring the file makes this the agreed state of a new cluster, and `verify` and `restore` accept no
    // other.
    const content = {
      manifest: { ...manifest, agreed: true },
      parts: chunkSourceOf(this.#store),
      hasher: this.#ports.hasher,
    };
    for await (const piece of writeBackup(content)) {
      signal.throwIfAborted();
      await file.writeFile(piece);
    }
    await file.sync();
  }

  #raiseAlarm(): void {
    const { alarm } = this;
    if (alarm !== null) this.#ports.logger.error(alarm, { code: 'DIVERGED' });
    this.#poll();
  }

  #poll(): void {
    if (this.#fileNames.length === 0 || this.#timer !== null || this.#isClosed) return;
    this.#timer = this.#ports.clock.setTimer(POLL_MS, () => {
      void this.#enqueue(async () => {
        this.#fileNames = await divergedFiles(this.#dataDir, this.#fileNames);
        if (this.alarm === null)
          this.#ports.logger.info('the diverged states were removed, which clears the alarm');
        this.#timer = null;
        this.#poll();
      });
    });
  }
}

/**
 * Lists the names of the diverged states in a data directory, by ascending log index. If the folder exists
 * but cannot be read, for example for lack of file descriptors, returns `lastKnown`.
 */
export async function divergedFiles(data: string, lastKnown: readonly string[] = []): Promise<string[]> {
  const names = await readdir(join(data, NODE_FOLDERS.diverged)).catch(({ code }: NodeJS.ErrnoException) =>
    code === 'ENOENT' || code === 'ENOTDIR' ? [] : lastKnown,
  );
  return names
    .filter((name) => DIVERGED_FILE_PATTERN.test(name))
    .sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10));
}

/**
 * Returns the text of the alarm for the names that {@link divergedFiles} returned, or null if there are none.
 */
export function divergenceAlarm(data: string, names: readonly string[]): string | null {
  if (names.length === 0) return null;
  const folder = resolve(data, NODE_FOLDERS.diverged);
  const entries = names.map((name) => Number.parseInt(name, 10)).join(', ');
  const saved = names.filter((name) => !isPartial(name)).map((name) => join(folder, name));
  const copy =
    saved.length === 0
      ? `No complete backup of its own state is in ${folder}`
      : `Its own state is saved in ${saved.join(', ')}`;
  return (
    `this node's state diverged from the majority at entry ${entries}, and the majority may be wrong. ${copy}. ` +
    'To clear this alarm, move the files of that folder out of the data directory'
  );
}

function isPartial(name: string): boolean {
  return name.endsWith('.partial');
}

function lostStateText({ anchor }: Manifest): string {
  return (
    `this node's state diverged from the majority at entry ${anchor.index}, and the majority may be wrong. Its own state was not saved, ` +
    'because it has no data directory. To clear this alarm, restart the node'
  );
}

function failureText({ anchor }: Manifest, error: unknown): string {
  return (
    `cannot save the state that diverged from the majority at entry ${anchor.index}: ${(error as Error).message}. Until that succeeds, ` +
    'this node installs no checkpoint, so it is not repaired, its log grows, and it may stop counting for a majority'
  );
}
