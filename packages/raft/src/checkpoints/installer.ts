import { type Anchor, type Clock, type Manifest, SmaltiError, type SnapshotStore } from '@smalti/core';
import { call, run, type Steps } from '@smalti/core/steps';
import type { GenesisEntry } from '../founding/bootstrap.ts';
import type { Driver } from '../group/driver.ts';
import type { Applier } from '../machine/applier.ts';
import { CheckpointReader } from './checkpoint-reader.ts';
import { EarlyLoad } from './early-load.ts';
import { type LoadDeps, type Loaded, loadSteps } from './load.ts';

/** How long chunks stay leased for an install that makes no progress, in milliseconds. */
const LEASE_MS = 60_000;

/** The dependencies of the installer. */
export interface InstallerDeps extends Omit<LoadDeps, 'store'> {
  readonly store: SnapshotStore;
  readonly clock: Pick<Clock, 'now'>;
  readonly genesisEntry: GenesisEntry;
  readonly driver: Pick<Driver, 'syncSession' | 'mayInstall' | 'install'>;
  readonly applier: Pick<Applier, 'paused' | 'pause' | 'resume' | 'install'>;
  /** Returns why this node's own state may not be replaced by the checkpoint yet, or null. */
  refusal(anchor: Anchor): string | null;
  /** Called when the checkpoint has replaced the state, before any later entry is applied. */
  installed(loaded: Loaded): void;
  /** Called when the snapshot store has failed fatally. */
  fault(error: SmaltiError): void;
}

/**
 * Replaces the state with a checkpoint. A crash between any two steps is safe:
 *
 * 1. Read and verify the whole checkpoint, mostly while it is being fetched. Nothing has changed yet.
 * 2. Mark it as agreed in the store. From here on, a restart loads it and finishes the install.
 * 3. Reset the log to the checkpoint's position, in one durable write.
 * 4. Replace the state machine, the client sessions and the applied index in memory.
 */
export class Installer {
  readonly #deps: InstallerDeps;
  /** The load of the checkpoint that is being fetched. */
  #early: EarlyLoad | null = null;
  #busy = false;
  #closed = false;

  constructor(deps: InstallerDeps) {
    this.#deps = deps;
  }

  /** Starts loading a checkpoint while a session fetches its chunks. */
  expect(anchor: Anchor): EarlyLoad | null {
    if (this.#closed || this.#busy) return null;
    this.#early?.stop();
    this.#early = new EarlyLoad(anchor, this.#deps);
    return this.#early;
  }

  /**
   * Starts an install for the sync session with this epoch. That session's leader announced the checkpoint. Returns the reason for a
   * refusal, or null.
   * If it returns null, `done` is called once unless the session ends first. A missing or damaged chunk gives `SYNC_REFUSED` with
   * `details.part`; other errors are passed on. A refused install leaves the state unchanged. `progressed` is called for each chunk that
   * is read.
   */
  install(
    epoch: number,
    anchor: Anchor,
    done: (error: SmaltiError | null) => void,
    progressed?: () => void,
  ): string | null {
    const refusal = this.#refusal(epoch, anchor);
    if (refusal !== null) return refusal;
    this.#busy = true;
    const { store, clock } = this.#deps;
    const lease = store.lease(anchor.root, clock.now() + LEASE_MS);
    let renewAt = clock.now() + LEASE_MS / 4;
    const onRead = (): void => {
      progressed?.();
      if (clock.now() < renewAt) return;
      renewAt = clock.now() + LEASE_MS / 4;
      lease.renew(clock.now() + LEASE_MS);
    };
    run(this.#steps(epoch, anchor, onRead), (error) => {
      lease.release();
      this.#busy = false;
      if (error?.code === 'STORAGE_FAILED') this.#deps.fault(error as SmaltiError);
      if (!this.#isOver(epoch)) done(error === null ? null : refused(error as SmaltiError));
    });
    return null;
  }

  close(): void {
    this.#closed = true;
    this.#early?.stop();
  }

  *#steps(epoch: number, anchor: Anchor, onRead: () => void): Steps<void> {
    const deps = this.#deps;
    const get: SnapshotStore['get'] = (name, done) => {
      onRead();
      deps.store.get(name, done);
    };
    const reader = new CheckpointReader({ ...deps, store: { get } }, anchor, () => this.#isOver(epoch));
    const early = this.#early?.anchor.root === anchor.root ? yield* this.#early.take(onRead) : null;
    this.#early = null;
    const loaded = early ?? (yield* loadSteps(reader, anchor, deps.machine));
    let isTaken = false;
    try {
      this.#check(epoch, loaded, reader.title);
      yield* call<void>((done) => deps.store.commit(manifestOf(loaded), done));
      this.#check(epoch, loaded, reader.title);
      yield* this.#begin(epoch, loaded);
      isTaken = true;
    } finally {
      if (!isTaken) loaded.machine.release();
    }
    deps.applier.install(loaded);
    deps.installed(loaded);
    deps.applier.resume();
  }

  /** Resets the log with applying paused, so that no entry is applied to the wrong state. */
  *#begin(epoch: number, { anchor, configuration, root }: Loaded): Steps<void> {
    const { applier, driver } = this.#deps;
    const wasPaused = applier.paused;
    applier.pause();
    try {
      yield* call<void>((done) => {
        const why = driver.install(epoch, anchor, configuration, root.time, (error) =>
          done(error, undefined),
        );
        if (why !== null) done(new SmaltiError('SYNC_REFUSED', why), undefined);
      });
    } catch (error) {
      if (!wasPaused) applier.resume();
      throw error;
    }
  }

  #check(epoch: number, { anchor, genesisEntry: { genesis } }: Loaded, title: string): void {
    const { cluster } = this.#deps.genesisEntry.genesis;
    const isOurs = genesis.cluster === cluster;
    const why = isOurs
      ? this.#refusalOfShell(epoch, anchor)
      : `${title} belongs to cluster ${genesis.cluster}`;
    if (why !== null) throw new SmaltiError('SYNC_REFUSED', why);
  }

  #refusal(epoch: number, anchor: Anchor): string | null {
    return this.#busy ? 'an install is already in progress' : this.#refusalOfShell(epoch, anchor);
  }

  #refusalOfShell(epoch: number, anchor: Anchor): string | null {
    if (this.#closed) return 'the group was closed';
    return this.#deps.driver.mayInstall(epoch, anchor) ?? this.#deps.refusal(anchor);
  }

  #isOver(epoch: number): boolean {
    return this.#closed || this.#deps.driver.syncSession?.epoch !== epoch;
  }
}

function manifestOf({ anchor, root, bytes }: Loaded): Manifest {
  return { anchor: anchor.at, root: anchor.root, format: root.format.version, bytes, agreed: true };
}

/** Converts the error for a missing or damaged chunk into a refusal that names the chunk, so that the session can fetch it again. */
function refused(error: SmaltiError): SmaltiError {
  const isOfParts = error.code === 'STORAGE_CORRUPT' || error.code === 'STORAGE_RANGE';
  if (!isOfParts) return error;
  return new SmaltiError('SYNC_REFUSED', error.message, { cause: error, details: error.details });
}
