import {
  CONTRACTS,
  type DiskLock,
  type GroupId,
  type GroupLog,
  invariant,
  type LogStore,
  type PluginDescriptor,
  SmaltiError,
  type StoreCallback,
  type StoreIdentity,
} from '@smalti/core';
import { call, run, type Steps } from '@smalti/core/steps';
import { FrameReader } from './files/frame-reader.ts';
import type { RecordFile } from './files/record-file.ts';
import { GroupState } from './group/group-state.ts';
import { WalGroupLog } from './group/wal-group-log.ts';
import type { Recovered } from './recovery/recover.ts';
import { Housekeeper } from './writing/housekeeper.ts';
import { Journal } from './writing/journal.ts';

const DESCRIPTOR: PluginDescriptor = Object.freeze({
  name: '@smalti/storage-wal',
  version: '0.10.0-dev',
  contract: 'log-store',
  contractVersion: CONTRACTS['log-store'],
});

/** A node's log store in one directory. Created by `openWal`. */
export class WalStore implements LogStore {
  readonly descriptor = DESCRIPTOR;
  readonly identity: StoreIdentity;
  readonly durable = true;
  readonly record: RecordFile;
  readonly #recovered: Recovered;
  readonly #lock: DiskLock;
  readonly #journal: Journal;
  readonly #reader: FrameReader;
  readonly #openGroups = new Set<GroupId>();
  /** The number of groups that are being created. */
  #groupsInCreation = 0;
  #closeCallbacks: StoreCallback[] | null = null;
  #isClosed = false;

  constructor(recovered: Recovered, record: RecordFile, lock: DiskLock) {
    const { env, segments, groups, use } = recovered;
    this.identity = env.identity;
    this.record = record;
    this.#recovered = recovered;
    this.#lock = lock;
    this.#journal = new Journal(recovered);
    this.#reader = new FrameReader(segments, env.hasher, env.disk.location);
    const housekeeper = new Housekeeper(segments, groups, use, this.#reader);
    this.#journal.housekeeping = (written) => housekeeper.work(written);
    segments.prepare();
    this.#journal.wake();
  }

  get groups(): readonly GroupId[] {
    return [...this.#recovered.groups.keys()];
  }

  openGroup(group: GroupId, done: StoreCallback<GroupLog>): void {
    invariant(!this.#openGroups.has(group), `the log of group ${group} is open at most once`);
    this.#openGroups.add(group);
    const state = this.#recovered.groups.get(group) ?? this.#newState(group);
    const log = new WalGroupLog({
      journal: this.#journal,
      reader: this.#reader,
      state,
      onClose: () => this.#openGroups.delete(group),
    });
    const isNew = !this.#recovered.groups.has(group);
    const { capacity } = this.#recovered.hardStateFile;
    const tooMany = isNew && this.#recovered.groups.size + this.#groupsInCreation >= capacity;
    const making = isNew && !tooMany ? 1 : 0;
    this.#groupsInCreation += making;
    const onOpened = (error: SmaltiError | null): void => {
      this.#groupsInCreation -= making;
      if (error !== null) this.#openGroups.delete(group);
      // On an error there is no log, but the callback's type cannot express that.
      done(error, error === null ? log : (undefined as unknown as GroupLog));
    };
    if (tooMany) {
      const message = `a store holds at most ${capacity} groups: give this node's other groups another directory`;
      this.#recovered.env.scheduler.endOfTurn(() => onOpened(new SmaltiError('STORAGE_RANGE', message)));
      return;
    }
    this.#journal.submit({
      group,
      record: isNew ? { kind: 'open', group } : null,
      frames: [],
      frameBytes: 0,
      apply: () => this.#recovered.groups.set(group, state),
      revert: () => {},
      done: onOpened,
    });
  }

  onFault(listener: (error: SmaltiError) => void): void {
    this.#journal.onFault(listener);
  }

  close(done: StoreCallback): void {
    const { scheduler } = this.#recovered.env;
    if (this.#isClosed) {
      scheduler.endOfTurn(() => done(null));
      return;
    }
    if (this.#closeCallbacks !== null) {
      this.#closeCallbacks.push(done);
      return;
    }
    const waiting = [done];
    this.#closeCallbacks = waiting;
    run(this.#shutDown(), (error) => {
      // All acknowledged writes are already durable, so a failure to close a file loses nothing.
      if (error !== null) this.#recovered.env.logger.warn('the log was not closed cleanly', { error });
      this.#isClosed = true;
      scheduler.endOfTurn(() => {
        for (const notify of waiting) notify(null);
      });
    });
  }

  #newState(group: GroupId): GroupState {
    return new GroupState(group, this.#recovered.use);
  }

  *#shutDown(): Steps<void> {
    yield* this.#journal.drain();
    yield* this.record.close();
    try {
      yield* this.#recovered.segments.close();
      yield* call<void>((closed) => this.#recovered.hardStateFile.close(() => closed(null, undefined)));
    } finally {
      yield* call<void>((released) => this.#lock.release((error) => released(error, undefined)));
    }
  }
}
