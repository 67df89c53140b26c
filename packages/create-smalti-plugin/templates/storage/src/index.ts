import {
  type Cursor,
  type Disk,
  type DiskCallback,
  type DiskFile,
  type DiskLock,
  fromHex,
  type GroupId,
  type HardState,
  jsonCodec,
  type LogStore,
  NO_HARD_STATE,
  type OpenMode,
  ORIGIN,
  readFrames,
  SmaltiError,
  type StoreIdentity,
  toHex,
} from '@smalti/core';
import { type LogChange, type LogMedium, outlineOf, type StoreOver, storeOver } from '@smalti/core/storage';

/**
 * The file's contents as JSON. Entries, including configuration entries, are stored as the hex of their
 * frames.
 */
interface Saved {
  readonly identity: StoreIdentity | null;
  readonly record: string;
  readonly logs: Readonly<Record<GroupId, SavedLog>>;
}
interface SavedLog {
  readonly base: Cursor;
  readonly configuration: string;
  readonly hardState: HardState;
  readonly entries: readonly string[];
}
const EMPTY: SavedLog = { base: ORIGIN, configuration: '', hardState: NO_HARD_STATE, entries: [] };
const savedCodec = jsonCodec<Saved>();

/**
 * The options that this store uses, out of those that a node passes to `plugins.logStore`. A database would
 * use `directory` or `file`.
 */
export interface StoreOptions extends Omit<StoreOver, 'plugin'> {
  readonly disk: Disk;
}

/**
 * Opens a node's log store. `storeOver` adds batching, the order of callbacks and the check of the owner to
 * the medium.
 */
export async function openStore({ disk, ...given }: StoreOptions): Promise<LogStore> {
  // Lock first: a second process must not even read the data.
  const lock = await ask<DiskLock>((done) => disk.lock('lock', done)).catch(({ message }: Error) => {
    throw new SmaltiError('STORAGE_LOCKED', `${disk.location}: ${message}`);
  });
  return await storeOver(fileMedium(disk, lock), { ...given, plugin: { name: 'tiny', version: '0.1.0' } });
}

/**
 * Keeps all logs in one file. Every commit replaces the file, so a crash leaves either the old or the new
 * version.
 */
function fileMedium(disk: Disk, lock: DiskLock): LogMedium {
  let saved: Saved = { identity: null, record: '', logs: {} };
  return {
    location: disk.location,
    async load() {
      saved = (await readSaved(disk)) ?? saved;
      const { identity, record, logs } = saved;
      const outlines = Object.entries(logs).map(([group, log]) => {
        const configuration = readFrames(fromHex(log.configuration))[0] ?? null;
        const entries = readFrames(fromHex(log.entries.join('')));
        // For a database cursor, pass an asynchronous iterable and await the result.
        return outlineOf({ ...log, group: group as GroupId, configuration }, entries);
      });
      return identity && { identity, record: fromHex(record), logs: outlines };
    },
    // The changes must be atomic, and durable when the promise resolves.
    async commit(changes) {
      const next = changes.reduce(after, saved);
      await replaceSaved(disk, next);
      saved = next;
    },
    async read(group, first, last) {
      const { base, entries } = saved.logs[group] ?? EMPTY;
      return readFrames(fromHex(entries.slice(first - base.index - 1, last - base.index).join('')));
    },
    makeRoom: (bytes) => writeNew(disk, new Uint8Array(bytes)),
    close: () => ask<void>((done) => lock.release(done)),
  };
}

/** Returns the contents to save after a change. */
function after(saved: Saved, change: LogChange): Saved {
  if (change.kind === 'identity') return { ...saved, identity: change.identity };
  if (change.kind === 'record') return { ...saved, record: toHex(change.bytes) };
  const log = logAfter(saved.logs[change.group] ?? EMPTY, change);
  return { ...saved, logs: { ...saved.logs, [change.group]: log } };
}

function logAfter(log: SavedLog, change: LogChange): SavedLog {
  const { base, entries } = log;
  switch (change.kind) {
    case 'append':
      return { ...log, entries: [...entries, ...change.entries.map(({ frame }) => toHex(frame))] };
    case 'truncate':
      return { ...log, entries: entries.slice(0, change.from - base.index - 1) };
    case 'hard-state':
      return { ...log, hardState: change.hardState };
    case 'base': {
      const left = entries.slice(Math.max(0, change.base.index - base.index));
      const configuration = change.configuration === null ? '' : toHex(change.configuration.frame);
      return { ...log, base: change.base, configuration, entries: left };
    }
    default:
      return log;
  }
}

async function readSaved(disk: Disk): Promise<Saved | null> {
  const names = await ask<readonly string[]>((done) => disk.list('', done));
  if (!names.includes('store')) return null;
  const file = await ask<DiskFile>((done) => disk.open('store', 'existing', done));
  const size = await ask<number>((done) => file.size(done));
  const bytes = await ask<Uint8Array>((done) => file.readAt(0, size, done));
  await ask<void>((done) => file.close(done));
  return savedCodec.decode(bytes);
}

/**
 * Writes a new file and renames it over the old one. The rename is durable only after the directory is
 * synced.
 */
async function replaceSaved(disk: Disk, saved: Saved): Promise<void> {
  await writeNew(disk, savedCodec.encode(saved));
  await ask<void>((done) => disk.rename('new', 'store', done));
  await ask<void>((done) => disk.syncDirectory('', done));
}

async function writeNew(disk: Disk, bytes: Uint8Array): Promise<void> {
  const open = (mode: OpenMode) => ask<DiskFile>((done) => disk.open('new', mode, done));
  const file = await open('existing').catch(() => open('create'));
  await ask<void>((done) => file.truncate(0, done));
  await ask<void>((done) => file.writeAndSync(0, bytes, done));
  await ask<void>((done) => file.close(done));
}

function ask<T>(submit: (done: DiskCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => submit((e, value) => (e ? reject(e) : resolve(value))));
}
