import { DiskError, invariant } from '@smalti/core';
import type { Chooser } from './crash-choice.ts';
import { SectorFile } from './sector-file.ts';

/** A directory, with its entries as processes see them and as they are on disk. */
export class Folder {
  names = new Map<string, Folder | SectorFile>();
  durable = new Map<string, Folder | SectorFile>();
}

type Inode = Folder | SectorFile;

/** A create, rename or unlink that is not yet durable in all the directories it affects. */
interface NameChange {
  readonly id: number;
  readonly path: string;
  /** The affected directories that have not been synced since the change. */
  readonly unsynced: Set<Folder>;
  /** The entry that a create or rename adds. */
  readonly appears?: { readonly folder: Folder; readonly name: string };
  /** The entry that an unlink or rename removes. */
  readonly disappears?: { readonly folder: Folder; readonly name: string };
  readonly inode: Inode;
}

/**
 * The directory tree of a disk. It is synchronous and injects no faults. A change is durable once its
 * directories are synced.
 */
export class Namespace {
  root = new Folder();
  #unsyncedChanges: NameChange[] = [];
  #lastChangeId = 0;

  /** The id of the latest change. A directory sync submitted now covers all changes up to it. */
  get lastChange(): number {
    return this.#lastChangeId;
  }

  /** @throws DiskError `missing`, or `denied` if it is a folder. */
  file(path: string): SectorFile {
    const { folder, name } = this.#resolvePath(path);
    const inode = folder.names.get(name);
    if (inode === undefined) throw new DiskError('missing', path, `${path} does not exist`);
    if (inode instanceof Folder) throw new DiskError('denied', path, `${path} is a folder`);
    return inode;
  }

  /** @throws DiskError `missing`, or `denied` if it is a file. */
  folder(path: string): Folder {
    let folder = this.root;
    for (const name of path === '' ? [] : path.split('/')) {
      const next = folder.names.get(name);
      if (next === undefined) throw new DiskError('missing', path, `the folder ${path} does not exist`);
      if (!(next instanceof Folder)) throw new DiskError('denied', path, `${path} is not a folder`);
      folder = next;
    }
    return folder;
  }

  /** @throws DiskError `exists`, or the error from looking up the parent directory. */
  create<T extends Inode>(path: string, inode: T): T {
    const { folder, name } = this.#resolvePath(path);
    if (folder.names.has(name)) throw new DiskError('exists', path, `${path} exists`);
    folder.names.set(name, inode);
    this.#addChange({ path, unsynced: new Set([folder]), appears: { folder, name }, inode });
    return inode;
  }

  /** @throws DiskError `missing`; `denied` if a folder is in the way. */
  rename(from: string, to: string): void {
    const source = this.#resolvePath(from);
    const target = this.#resolvePath(to);
    const inode = source.folder.names.get(source.name);
    if (inode === undefined) throw new DiskError('missing', from, `${from} does not exist`);
    const there = target.folder.names.get(target.name);
    if (there === inode) return;
    if (there !== undefined && (there instanceof Folder || inode instanceof Folder)) {
      throw new DiskError('denied', to, `${to} already exists`);
    }
    source.folder.names.delete(source.name);
    target.folder.names.set(target.name, inode);
    const unsynced = new Set([source.folder, target.folder]);
    this.#addChange({ path: to, unsynced, appears: target, disappears: source, inode });
  }

  /** @throws DiskError `missing`, or `denied` if it is a folder. */
  unlink(path: string): void {
    const inode = this.file(path);
    const disappears = this.#resolvePath(path);
    disappears.folder.names.delete(disappears.name);
    this.#addChange({ path, unsynced: new Set([disappears.folder]), disappears, inode });
  }

  /** Applies a successful directory sync, which covers the changes up to `upTo`. */
  commit(folder: Folder, upTo: number): void {
    this.#unsyncedChanges = this.#unsyncedChanges.filter((change) => {
      if (change.id <= upTo) change.unsynced.delete(folder);
      if (change.unsynced.size > 0) return true;
      makeDurable(change);
      return false;
    });
  }

  /**
   * Applies a power loss: `choose` keeps or drops each unsynced directory change, and each file's unsynced
   * data.
   */
  crash(choose: Chooser): void {
    for (const change of this.#unsyncedChanges) {
      if (choose({ kind: 'name', path: change.path }, 2) === 1) makeDurable(change);
    }
    this.#unsyncedChanges = [];
    for (const [path, inode] of walk(this.root, 'durable')) {
      if (inode instanceof Folder) inode.names = new Map(inode.durable);
      else inode.crash(path, choose);
    }
  }

  /** Every file, by path, as processes see them. */
  files(): Map<string, SectorFile> {
    const found = new Map<string, SectorFile>();
    for (const [path, inode] of walk(this.root, 'names'))
      if (inode instanceof SectorFile) found.set(path, inode);
    return found;
  }

  clone(): Namespace {
    const copies = new Map<Inode, Inode>();
    const copyOf = <T extends Inode>(inode: T): T => {
      const known = copies.get(inode);
      if (known !== undefined) return known as T;
      const copy = inode instanceof Folder ? new Folder() : (inode as SectorFile).clone();
      copies.set(inode, copy);
      if (inode instanceof Folder && copy instanceof Folder) {
        for (const [name, inner] of inode.names) copy.names.set(name, copyOf(inner));
        for (const [name, inner] of inode.durable) copy.durable.set(name, copyOf(inner));
      }
      return copy as T;
    };
    const clone = new Namespace();
    clone.root = copyOf(this.root);
    clone.#lastChangeId = this.#lastChangeId;
    clone.#unsyncedChanges = this.#unsyncedChanges.map((change) => ({
      ...change,
      unsynced: new Set([...change.unsynced].map(copyOf)),
      inode: copyOf(change.inode),
      ...(change.appears && { appears: { ...change.appears, folder: copyOf(change.appears.folder) } }),
      ...(change.disappears && {
        disappears: { ...change.disappears, folder: copyOf(change.disappears.folder) },
      }),
    }));
    return clone;
  }

  #addChange(change: Omit<NameChange, 'id'>): void {
    this.#unsyncedChanges.push({ id: ++this.#lastChangeId, ...change });
  }

  #resolvePath(path: string): { folder: Folder; name: string } {
    const slash = path.lastIndexOf('/');
    const name = path.slice(slash + 1);
    if (name === '' || name === '.' || name === '..') invariant(false, `"${path}" is not a file name`);
    return { folder: this.folder(slash < 0 ? '' : path.slice(0, slash)), name };
  }
}

/**
 * Makes a change durable to the extent that it still applies, because the earlier changes that it depends on
 * may have been lost.
 */
function makeDurable({ appears, disappears, inode }: NameChange): void {
  if (disappears !== undefined && disappears.folder.durable.get(disappears.name) === inode) {
    disappears.folder.durable.delete(disappears.name);
  }
  appears?.folder.durable.set(appears.name, inode);
}

function* walk(folder: Folder, names: 'names' | 'durable', prefix = ''): Generator<[string, Inode]> {
  yield [prefix, folder];
  for (const [name, inode] of [...folder[names]].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const path = prefix === '' ? name : `${prefix}/${name}`;
    if (inode instanceof Folder) yield* walk(inode, names, path);
    else yield [path, inode];
  }
}
