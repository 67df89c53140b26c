import {
  type Disk,
  type DiskCallback,
  DiskError,
  type DiskFile,
  type DiskLock,
  invariant,
  type OpenMode,
} from '@smalti/core';
import { SimRandom } from '../random/sim-random.ts';
import type { Scheduled } from '../time/simulation.ts';
import { type CrashChoice, toChooser } from './crash-choice.ts';
import { DiskFaults, type PlannedFault } from './disk-faults.ts';
import type { DiskOperation, DiskOperationKind, DiskStage } from './disk-operation.ts';
import { Namespace } from './namespace.ts';
import { ProcessDisk } from './process-disk.ts';
import { BLOCK_BYTES, type SectorFile } from './sector-file.ts';

/** The part of a `Simulation` that a disk needs. */
export interface DiskHost {
  /** Calls `run` after `delayMs` of virtual time. `label` names the event. */
  schedule(delayMs: number, label: string, run: () => void): Scheduled;
}

/**
 * A process that uses a disk, normally a `SimProcess`. Callbacks run in that process. A dead process can no
 * longer affect the disk.
 */
export interface DiskUser {
  /** True until the process has ended. */
  readonly alive: boolean;
  /** Calls `run` in the process after `delayMs` of virtual time. `label` names the event. */
  post(delayMs: number, label: string, run: () => void): Scheduled;
  /** Like `post`, but runs within the current event. */
  run(label: string, work: () => void): void;
}

/** The options of a {@link SimDisk}. All except `name` and `random` can be changed later. */
export interface SimDiskOptions {
  /** The name shown in messages and traces. The default is `disk:`. */
  readonly name?: string;
  /** The source of randomness for latencies, and for which sectors of a failed write reach the disk. */
  readonly random?: SimRandom;
  /**
   * Returns an operation's duration in milliseconds. The default is random: 0.1 to 1 for a sync, and 0.01 to
   * 0.1 otherwise.
   */
  readonly latency?: (operation: DiskOperation) => number;
  /** The number of bytes that the disk can hold, counted in allocated blocks. The default is unlimited. */
  readonly capacity?: number;
  /**
   * Models a copy-on-write file system such as btrfs: overwrites temporarily need free space, and so does
   * each new directory entry. The default is false.
   */
  readonly copyOnWrite?: boolean;
  /**
   * Makes file syncs succeed without making anything durable, to check that a test detects data loss. The
   * default is false.
   */
  readonly ignoreSync?: boolean;
  /** Like `ignoreSync`, but for directory syncs. The default is false. */
  readonly ignoreDirectorySync?: boolean;
}

interface PendingOperation {
  readonly user: DiskUser;
  readonly operation: DiskOperation;
  /** The operation's effect on the cache, or null if it has none. */
  readonly effect: (() => void) | null;
}

/** A disk operation to submit. `effect` applies it to the cache and returns its result. */
export interface Submission<T> {
  readonly kind: DiskOperationKind;
  readonly path: string;
  readonly offset?: number;
  readonly length?: number;
  /** True if the operation changes the cache when it is applied. */
  readonly changes?: boolean;
  readonly effect: () => T;
  /** Called instead of `effect` if a planned fault applies. */
  readonly failed?: () => void;
}

/**
 * A simulated disk with an exact crash model. A write reaches the cache when it completes. A sync makes
 * durable only the writes that had completed when it was submitted. A directory entry is durable once its
 * directory is synced. A power loss keeps or drops each unsynced 512-byte sector, file length and directory
 * change, and each operation in flight, as its {@link CrashChoice} decides.
 *
 * When this class is used directly as a `Disk`, it acts on behalf of a built-in process that dies on `crash`.
 * A node's code should use `node.ports.disk` instead, which belongs to the node's process.
 */
export class SimDisk implements Disk {
  readonly location: string;
  /** Returns an operation's duration in milliseconds. Replace it to simulate a slow disk. */
  latency: (operation: DiskOperation) => number;
  /** The number of bytes that the disk can hold. Lower it to simulate a full disk. */
  capacity: number;
  /** The current value of {@link SimDiskOptions.copyOnWrite}, which a test may change. */
  copyOnWrite: boolean;
  /** While true, file syncs succeed without making anything durable. */
  ignoreSync: boolean;
  /** While true, directory syncs succeed without making anything durable. */
  ignoreDirectorySync: boolean;
  readonly #host: DiskHost;
  readonly #random: SimRandom;
  readonly #faults = new DiskFaults();
  readonly #pending = new Set<PendingOperation>();
  readonly #listeners = new Set<(operation: DiskOperation, stage: DiskStage) => void>();
  readonly #locks = new Map<string, DiskUser>();
  readonly #openFiles = new Map<SectorFile, Set<DiskUser>>();
  #namespace = new Namespace();
  #operationCount = 0;
  #blockedSyncs: (() => void)[] | null = null;
  #nextWriteShift = 0;
  #defaultUser: DiskUser & { alive: boolean };
  #defaultView: ProcessDisk;

  constructor(host: DiskHost, options: SimDiskOptions = {}) {
    this.#host = host;
    this.location = options.name ?? 'disk:';
    this.#random = options.random ?? new SimRandom(this.location);
    const random = this.#random;
    this.latency =
      options.latency ??
      (({ kind }) =>
        kind === 'sync' || kind === 'syncDirectory' ? random.between(0.1, 1) : random.between(0.01, 0.1));
    this.capacity = options.capacity ?? Number.POSITIVE_INFINITY;
    this.copyOnWrite = options.copyOnWrite ?? false;
    this.ignoreSync = options.ignoreSync ?? false;
    this.ignoreDirectorySync = options.ignoreDirectorySync ?? false;
    this.#defaultUser = this.#newUser();
    this.#defaultView = new ProcessDisk(this, this.#defaultUser);
  }

  /** The number of operations submitted so far. */
  get operations(): number {
    return this.#operationCount;
  }

  /** The number of operations in flight. */
  get underWay(): number {
    return this.#pending.size;
  }

  /** The total size of the allocated blocks, including those of unlinked files that are still open. */
  get used(): number {
    let used = 0;
    for (const file of new Set([...this.#namespace.files().values(), ...this.#openFiles.keys()]))
      used += file.occupied;
    return used;
  }

  /** Returns the disk port for one process. Its handles and locks are released when the process dies. */
  forProcess(process: DiskUser): Disk {
    return new ProcessDisk(this, process);
  }

  /**
   * Calls `listener` before each operation, and again between its effect and its callback. Returns a function
   * that unsubscribes. The listener may crash the node, or crash this disk if the disk belongs to no node. If
   * it does so at the `submitted` stage, the crash treats the operation as in flight.
   */
  onOperation(listener: (operation: DiskOperation, stage: DiskStage) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Makes a future operation fail. The data covered by a failed sync is not made durable by any later sync.
   */
  fail(fault: PlannedFault): void {
    this.#faults.plan(fault);
  }

  /** The number of faults, planned with `fail`, that can still make an operation fail. */
  get plannedFaults(): number {
    return this.#faults.left;
  }

  /** Cancels all planned faults. */
  clearFaults(): void {
    this.#faults.clear();
  }

  /** Blocks all file syncs until `releaseSyncs` is called. */
  hangSyncs(): void {
    this.#blockedSyncs ??= [];
  }

  /** Completes the blocked syncs in order, and stops blocking new ones. */
  releaseSyncs(): void {
    const hanging = this.#blockedSyncs ?? [];
    this.#blockedSyncs = null;
    for (const complete of hanging) this.#host.schedule(0, `${this.location} released sync`, complete);
  }

  /** Simulates a power loss. All handles and locks are released, and operations in flight never call back. */
  crash(choice: CrashChoice): void {
    const choose = toChooser(choice);
    for (const { operation, effect } of this.#takePending(() => true)) {
      if (effect !== null && choose({ kind: 'pending', path: operation.path }, 2) === 1)
        applyIgnoringErrors(effect);
    }
    this.#namespace.crash(choose);
    this.#locks.clear();
    this.#openFiles.clear();
    this.#defaultUser.alive = false;
    this.#defaultUser = this.#newUser();
    this.#defaultView = new ProcessDisk(this, this.#defaultUser);
  }

  /**
   * Simulates the death of a process without a power loss. Its handles and locks are released, and the cache
   * survives. Each of its operations in flight randomly takes effect or not.
   */
  kill(process: DiskUser): void {
    for (const { effect } of this.#takePending(({ user }) => user === process)) {
      if (effect !== null && this.#random.chance(0.5)) applyIgnoringErrors(effect);
    }
    for (const [path, holder] of this.#locks) if (holder === process) this.#locks.delete(path);
    for (const [file, users] of this.#openFiles)
      if (users.delete(process) && users.size === 0) this.#openFiles.delete(file);
  }

  /** Erases the disk. No process may be using it. */
  format(): void {
    invariant(this.#pending.size === 0 && this.#locks.size === 0, `${this.location} is in use`);
    this.#namespace = new Namespace();
    this.#openFiles.clear();
    this.#nextWriteShift = 0;
  }

  /** Restores the contents of a copy made by `clone`. No process may be using this disk. */
  putBack(copy: SimDisk): void {
    this.format();
    this.#namespace = copy.#namespace.clone();
  }

  /**
   * Misdirects the next write by `byBytes` within its file (backwards if negative). The write still reports
   * success.
   */
  misdirect(byBytes: number): void {
    this.#nextWriteShift = byBytes;
  }

  /**
   * XORs the byte at `offset` of a file with `xor`, both in the cache and on the disk.
   * @throws DiskError `missing`.
   */
  corrupt(path: string, offset: number, xor = 1): void {
    this.#namespace.file(path).corrupt(offset, xor);
  }

  /**
   * Removes a file durably.
   * @throws DiskError `missing`, or `denied` if it is a directory.
   */
  remove(path: string): void {
    this.#namespace.unlink(path);
    const folder = this.#namespace.folder(path.split('/').slice(0, -1).join('/'));
    this.#namespace.commit(folder, this.#namespace.lastChange);
  }

  /**
   * Returns a file's contents as a process would read them now.
   * @throws DiskError `missing`.
   */
  contents(path: string): Uint8Array {
    const file = this.#namespace.file(path);
    return file.read(0, file.length);
  }

  /** Returns the sorted paths of all files. */
  paths(): readonly string[] {
    return [...this.#namespace.files().keys()];
  }

  /**
   * Returns an independent copy of this disk, including unsynced changes. No process is using the copy.
   * Operations in flight are not copied.
   */
  clone(host: DiskHost = this.#host, options: SimDiskOptions = {}): SimDisk {
    const copy = new SimDisk(host, {
      name: this.location,
      latency: this.latency,
      capacity: this.capacity,
      copyOnWrite: this.copyOnWrite,
      ...options,
    });
    copy.#namespace = this.#namespace.clone();
    return copy;
  }

  /**
   * Opens an existing file or creates a new one, according to `mode`, and passes it to `done`. It fails with
   * `missing` if the file to open does not exist, and with `exists` if the file to create already exists.
   */
  open(path: string, mode: OpenMode, done: DiskCallback<DiskFile>): void {
    this.#defaultView.open(path, mode, done);
  }

  /**
   * Creates a folder in an existing parent, or fails with `exists` if the name is taken. Its name is durable
   * after `syncDirectory` of its parent.
   */
  makeDirectory(path: string, done: DiskCallback): void {
    this.#defaultView.makeDirectory(path, done);
  }

  list(path: string, done: DiskCallback<readonly string[]>): void {
    this.#defaultView.list(path, done);
  }

  /** Renames a file, and replaces any file at `to`. The new name is durable after `syncDirectory`. */
  rename(from: string, to: string, done: DiskCallback): void {
    this.#defaultView.rename(from, to, done);
  }

  /** Removes a file's name, or fails with `missing`. The removal is durable after `syncDirectory`. */
  unlink(path: string, done: DiskCallback): void {
    this.#defaultView.unlink(path, done);
  }

  /** Makes the names that were created, renamed or unlinked in this folder durable. */
  syncDirectory(path: string, done: DiskCallback): void {
    this.#defaultView.syncDirectory(path, done);
  }

  lock(path: string, done: DiskCallback<DiskLock>): void {
    this.#defaultView.lock(path, done);
  }

  // The remaining members are for `ProcessDisk` and `SimFile`.

  /** @internal */
  get names(): Namespace {
    return this.#namespace;
  }

  /** @internal */
  get locks(): Map<string, DiskUser> {
    return this.#locks;
  }

  /** @internal Counts a user of a file, so that an unlinked file keeps its blocks while it is open. */
  opened(file: SectorFile, user: DiskUser): void {
    const users = this.#openFiles.get(file);
    if (users === undefined) this.#openFiles.set(file, new Set([user]));
    else users.add(user);
  }

  /** @internal */
  closed(file: SectorFile, user: DiskUser): void {
    const users = this.#openFiles.get(file);
    if (users?.delete(user) && users.size === 0) this.#openFiles.delete(file);
  }

  /** @internal Returns the actual offset of a write to `offset`, after any misdirection. */
  placeOf(offset: number): number {
    const place = Math.max(0, offset + this.#nextWriteShift);
    this.#nextWriteShift = 0;
    return place;
  }

  /** @internal Decides randomly whether a sector of a partly failed write is kept. */
  readonly keepsSector = (): boolean => this.#random.chance(0.5);

  /**
   * @internal
   * @throws DiskError `full` if there is no space for `bytes` more bytes of blocks.
   */
  reserve(path: string, bytes: number): void {
    // Check `used` last, because computing it visits every file.
    if (bytes === 0 || this.capacity === Number.POSITIVE_INFINITY || bytes + this.used <= this.capacity)
      return;
    throw new DiskError(
      'full',
      path,
      `no space for ${bytes} bytes of ${path}: ${this.used} of ${this.capacity} used`,
    );
  }

  /**
   * @internal
   * @throws DiskError `full` if a new directory entry needs space and there is none.
   */
  reserveName(path: string): void {
    if (this.copyOnWrite) this.reserve(path, BLOCK_BYTES);
  }

  /** @internal Submits an operation. `done` runs in the user's process, unless that process dies first. */
  submit<T>(user: DiskUser, submission: Submission<T>, done: DiskCallback<T>): void {
    if (!user.alive) return;
    const { kind, path, offset = 0, length = 0 } = submission;
    const operation: DiskOperation = { sequence: ++this.#operationCount, kind, path, offset, length };
    const pending: PendingOperation = {
      user,
      operation,
      effect: submission.changes ? submission.effect : null,
    };
    this.#pending.add(pending);
    this.#notifyListeners(operation, 'submitted');
    if (!this.#pending.has(pending)) return;
    const label = `${this.location} ${kind} ${path} ${offset} ${length}`;
    const apply = (): void => {
      if (this.#blockedSyncs !== null && kind === 'sync') this.#blockedSyncs.push(apply);
      else if (this.#pending.delete(pending)) this.#apply(user, operation, submission, done);
    };
    this.#host.schedule(this.latency(operation), label, apply);
  }

  /**
   * @internal Performs a read at once, in no simulated time. Listeners and planned faults treat it as any
   * other read, unless its process is dead.
   * @throws DiskError.
   */
  readNow(
    user: DiskUser,
    { kind, path, offset = 0, length = 0, effect }: Submission<Uint8Array>,
  ): Uint8Array {
    const bytes = effect();
    if (!user.alive) return bytes;
    const operation: DiskOperation = { sequence: ++this.#operationCount, kind, path, offset, length };
    this.#notifyListeners(operation, 'submitted');
    if (!user.alive) return bytes;
    const error = this.#faults.take(operation);
    this.#notifyListeners(operation, 'applied');
    if (error !== null) throw error;
    return bytes;
  }

  #apply<T>(
    user: DiskUser,
    operation: DiskOperation,
    submission: Submission<T>,
    done: DiskCallback<T>,
  ): void {
    let error = this.#faults.take(operation);
    let value: T | undefined;
    if (error !== null) {
      submission.failed?.();
    } else {
      try {
        value = submission.effect();
      } catch (caught) {
        if (!(caught instanceof DiskError)) throw caught;
        error = caught;
      }
    }
    this.#notifyListeners(operation, 'applied');
    user.run(`${operation.kind} done`, () => done(error, value as T));
  }

  #notifyListeners(operation: DiskOperation, stage: DiskStage): void {
    if (this.#listeners.size === 0) return;
    for (const listener of [...this.#listeners]) listener(operation, stage);
  }

  #takePending(which: (pending: PendingOperation) => boolean): PendingOperation[] {
    const taken = [...this.#pending].filter(which);
    for (const pending of taken) this.#pending.delete(pending);
    return taken;
  }

  #newUser(): DiskUser & { alive: boolean } {
    const host = this.#host;
    const user = {
      alive: true,
      post: (delayMs: number, label: string, run: () => void): Scheduled =>
        host.schedule(delayMs, `${this.location} ${label}`, () => {
          if (user.alive) run();
        }),
      run: (_label: string, work: () => void): void => {
        if (user.alive) work();
      },
    };
    return user;
  }
}

/**
 * Applies an interrupted operation, ignoring disk errors: an interrupted operation may have failed anyway.
 */
function applyIgnoringErrors(effect: () => void): void {
  try {
    effect();
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
  }
}
