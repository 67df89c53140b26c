import { constants, fstatSync, type Stats } from 'node:fs';
import { type FileHandle, lstat, open, readlink, realpath, rename, rm, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { UsageError } from '@smalti/node/internal';
import { syncFolder } from '@smalti/platform-node';
import { BackupFile, toWriteError } from '../backup-file/backup-file.ts';
import type { ResultStream } from '../terminal/result-stream.ts';

/** How long to wait for a named pipe to get a reader, and how often to check for a reader. */
const PIPE_READER_WAIT_MS = 5_000;
const PIPE_READER_POLL_MS = 50;

/** The standard output of the process. */
export interface Stdout extends Partial<Pick<ResultStream, 'isTTY' | 'movedFile'>> {
  readonly fd?: number;
  write(bytes: Uint8Array, done: (error?: Error | null) => void): unknown;
}

/**
 * The destination of a backup. The backup is downloaded to a staging file and verified there, so the
 * destination never receives a corrupt backup.
 */
export interface Destination {
  /** Returns the staging file. A stream creates it on the first call. */
  stage(): Promise<BackupFile>;
  /** True if the backup goes to standard output, which must then carry nothing else. */
  readonly isStdout: boolean;
  /** Writes bytes that need no verification. A stream receives them at once, and a file with `deliver`. */
  write(bytes: Uint8Array): Promise<void>;
  /**
   * Delivers the staged backup.
   * @throws SmaltiError `STORAGE_FULL`, `STORAGE_ACCESS`.
   */
  deliver(progress: (done: number, all: number) => void): Promise<void>;
  /** Removes what was staged. */
  close(): Promise<void>;
}

/**
 * Opens the destination that the user named. A file is replaced atomically, a link is followed, and a pipe or
 * a device is written to.
 *
 * @throws UsageError if the destination must not be written; SmaltiError `STORAGE_ACCESS`.
 */
export async function openDestination(name: string, force: boolean, stdout: Stdout): Promise<Destination> {
  const found = name === '-' ? null : await statOrNull(name);
  if (name === '-' || (found !== null && isStdoutFile(found, stdout))) {
    if (stdout.isTTY === true)
      throw new UsageError('FILE', name, 'is a terminal; redirect the output, or give a file name');
    const write = (bytes: Uint8Array): Promise<void> =>
      new Promise((done, fail) => void stdout.write(bytes, (error) => (error ? fail(error) : done())));
    return streamDestination('standard output', true, { write, close: async () => {} });
  }
  if (found?.isDirectory()) throw new UsageError('FILE', name, 'is a directory; give a file name');
  if (found?.isBlockDevice() && !force)
    throw new UsageError('FILE', name, 'is a block device; overwrite it with --force');
  if (found === null || found.isFile()) return await fileDestination(name, force);
  const handle = await (found.isFIFO() ? openPipe(name) : open(name, constants.O_WRONLY)).catch(
    (error: unknown) => {
      throw error instanceof UsageError ? error : toWriteError(name, error);
    },
  );
  return streamDestination(name, false, {
    write: (bytes) => handle.writeFile(bytes),
    close: () => handle.close(),
  });
}

/** @throws UsageError if writing the destination would replace the file `source`. */
export async function refuseOverwriting(source: string, name: string): Promise<void> {
  if (name === '-') return;
  const read =
    source === '-' ? fstatSync(0, { bigint: true }) : await stat(source, { bigint: true }).catch(() => null);
  if (read === null || !read.isFile()) return;
  // This refuses a loop of links.
  await statOrNull(name);
  for (const path of [name, `${await followLinks(name)}.part`]) {
    const written = await stat(path, { bigint: true }).catch(() => null);
    if (written?.dev === read.dev && written.ino === read.ino)
      throw new UsageError('FILE', name, `would overwrite the source ${source}; choose another name`);
  }
}

/** The backup is named `NAME.part` until it is complete and on disk. */
async function fileDestination(name: string, force: boolean): Promise<Destination> {
  const file = await followLinks(name);
  const temporary = `${file}.part`;
  const checkFile = async (): Promise<void> => {
    if ((await isRegularFile(file)) && !force) {
      throw new UsageError('FILE', name, 'already exists; choose another name, or replace it with --force');
    }
  };
  await checkFile();
  // Remove a file left by an interrupted run, because reusing it would keep its old permissions.
  if (await isRegularFile(temporary)) await rm(temporary).catch(() => {});
  const staged = await BackupFile.create(temporary);
  return {
    stage: async () => staged,
    isStdout: false,
    write: (bytes) => staged.append(bytes),
    async deliver() {
      await staged.sync();
      await staged.close();
      await checkFile();
      try {
        await rename(temporary, file);
        await syncFolder(dirname(file));
      } catch (error) {
        throw toWriteError(file, error);
      }
    },
    async close() {
      await staged.close();
      await rm(temporary).catch(() => {});
    },
  };
}

function streamDestination(
  name: string,
  isStdout: boolean,
  stream: { write(bytes: Uint8Array): Promise<void>; close(): Promise<void> },
): Destination {
  let staged: BackupFile | null = null;
  const write = (bytes: Uint8Array): Promise<void> =>
    stream.write(bytes).catch((error: unknown) => Promise.reject(toWriteError(name, error)));
  return {
    async stage() {
      staged ??= await BackupFile.temporary('the downloaded backup');
      return staged;
    },
    isStdout,
    write,
    async deliver(progress) {
      if (staged === null) return;
      let done = 0;
      for await (const bytes of staged.pieces()) {
        await write(bytes);
        done += bytes.length;
        progress(done, staged.length);
      }
    },
    async close() {
      await staged?.close();
      await stream.close();
    },
  };
}

/** Opens a named pipe. A plain open would block forever if no reader comes. */
async function openPipe(name: string): Promise<FileHandle> {
  for (let waitedMs = 0; waitedMs < PIPE_READER_WAIT_MS; waitedMs += PIPE_READER_POLL_MS) {
    try {
      const probe = await open(name, constants.O_WRONLY | constants.O_NONBLOCK);
      return await open(name, constants.O_WRONLY).finally(() => probe.close());
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENXIO') throw error;
    }
    await sleep(PIPE_READER_POLL_MS);
  }
  throw new UsageError('FILE', name, 'is a pipe without a reader; start the reader first');
}

/**
 * Returns the path that a chain of links ends at, even if nothing exists there yet. `statOrNull` has already
 * refused a loop.
 */
async function followLinks(name: string): Promise<string> {
  const target = await readlink(name).catch(() => null);
  return target === null ? name : await followLinks(resolve(await realpath(dirname(name)), target));
}

/**
 * Returns false if nothing exists at the path.
 * @throws UsageError if something other than a regular file exists there.
 */
async function isRegularFile(path: string): Promise<boolean> {
  const found = await lstat(path).catch(() => null);
  if (found === null || found.isFile()) return found !== null;
  throw new UsageError(
    'FILE',
    path,
    'is not a regular file and is never replaced; remove it, or choose another name',
  );
}

function statOrNull(name: string): Promise<Stats | null> {
  return stat(name).catch((error: NodeJS.ErrnoException) =>
    error.code === 'ENOENT' ? null : Promise.reject(toWriteError(name, error)),
  );
}

/** Recognizes other names of standard output, such as `/dev/stdout`. */
function isStdoutFile({ dev, ino }: Stats, { fd, movedFile }: Stdout): boolean {
  const opened = fd === undefined ? undefined : fstatSync(fd);
  return ino !== 0 && [opened, movedFile].some((each) => each?.dev === dev && each.ino === ino);
}
