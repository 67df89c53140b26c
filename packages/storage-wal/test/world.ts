import {
  type Cursor,
  cursor,
  type Entry,
  EntryKind,
  type GroupId,
  type GroupLog,
  type HardState,
  type Index,
  type LogStore,
  type LogWrite,
  type MemberKey,
  NO_HARD_STATE,
  type SmaltiError,
  type StoreCallback,
  type Term,
  toClusterId,
  toGroupId,
  toPeerId,
} from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { type SimNode, Simulation, simHasher } from '@smalti/simulator';
import { expect } from 'vitest';
import { openWal, type WalOptions } from '../src/index.ts';

export const NODE = toPeerId('n1');
export const GROUP = toGroupId('a1'.repeat(32));
export const OTHER_GROUP = toGroupId('b2'.repeat(32));
export const VOTE = `n2@${'0f'.repeat(16)}` as MemberKey;
export const OTHER_VOTE = `n3@${'1e'.repeat(16)}` as MemberKey;

const framer = new Framer(toClusterId('c3'.repeat(16)), simHasher);

/** Segments that are small enough for a test to fill many. */
export const SMALL_SEGMENTS: WalOptions = { segmentBytes: 8 * 1024 };

/** Returns entries `first` to `last` of a term, each with a distinct payload. */
export function entries(first: number, last: number, term = 1, payloadBytes = 20): Entry[] {
  const drafts = [];
  for (let index = first; index <= last; index++) {
    const payload = new Uint8Array(payloadBytes).map((_, i) => (index * 31 + term * 17 + i) & 0xff);
    drafts.push({ kind: EntryKind.command, payload });
  }
  return framer.seal(drafts, first as Index, term as Term, term * 1000);
}

export function configuration(index: number, term = 1): Entry {
  const [entry] = framer.seal(
    [{ kind: EntryKind.configuration, payload: new Uint8Array([index]) }],
    index as Index,
    term as Term,
    term * 1000,
  );
  return entry as Entry;
}

export function hard(term: number, vote: MemberKey | null = null, commit = 0, doubt = false): HardState {
  return { term: term as Term, vote, commit: commit as Index, doubt };
}

export { cursor, NO_HARD_STATE };

/** Records the result of a callback. */
export class CallbackResult<T> {
  error: SmaltiError | null = null;
  value: T | undefined;
  settled = false;

  readonly done: StoreCallback<T> = (error, value) => {
    if (this.settled) throw new Error('told twice');
    this.settled = true;
    this.error = error;
    this.value = value;
  };
}

/** A simulated node with a store, on virtual time. */
export class World {
  readonly sim: Simulation;
  readonly node: SimNode;
  readonly options: WalOptions;

  constructor(seed: number | string = 1, options: WalOptions = SMALL_SEGMENTS, capacity?: number) {
    this.sim = new Simulation({ seed });
    this.node = this.sim.node('n1', capacity === undefined ? {} : { disk: { capacity } });
    this.options = options;
  }

  /** Runs the simulation until the callback is called, and returns its result. */
  wait<T>(submit: (done: StoreCallback<T>) => void): T {
    const reported = this.awaitCallback(submit);
    if (reported.error !== null) throw reported.error;
    return reported.value as T;
  }

  awaitCallback<T>(submit: (done: StoreCallback<T>) => void): CallbackResult<T> {
    const reported = new CallbackResult<T>();
    submit(reported.done);
    if (!this.sim.runUntilSync(() => reported.settled, 600_000)) throw new Error('never told');
    return reported;
  }

  waitError<T>(submit: (done: StoreCallback<T>) => void): SmaltiError {
    const reported = this.awaitCallback(submit);
    if (reported.error === null) throw new Error('no error');
    return reported.error;
  }

  opening(node = NODE): (done: StoreCallback<LogStore | null>) => void {
    return (done) => openWal({ ...this.node.ports, node, options: this.options }, done);
  }

  open(): LogStore {
    return this.wait(this.opening()) as LogStore;
  }

  openLog(store: LogStore, group: GroupId = GROUP): GroupLog {
    return this.wait<GroupLog>((done) => store.openGroup(group, done));
  }

  write(log: GroupLog, write: LogWrite): void {
    this.wait<void>((done) => log.write(write, done));
  }

  /** Reads entries from the log, by default all of them. */
  read(
    log: GroupLog,
    first: number = log.base.index + 1,
    last: number = log.last.index,
    bytes = 1e9,
  ): readonly Entry[] {
    return this.wait((done) => log.read(first as Index, last as Index, bytes, done));
  }

  /** Expects every call of a store and its log to fail with this code, and to change nothing. */
  expectRefusals(store: LogStore, log: GroupLog, code: string): void {
    const { base, last, hardState, bytes } = log;
    const errors = [
      this.waitError<void>((done) =>
        log.write({ entries: entries(last.index + 1, last.index + 1, 99) }, done),
      ),
      this.waitError<void>((done) => log.prunePrefix(last.index, done)),
      this.waitError<void>((done) => log.resetTo(last, hardState, null, done)),
      this.waitError<void>((done) => log.probe(100, done)),
      this.waitError((done) => log.read(last.index, last.index, 100, done)),
      this.waitError((done) => store.openGroup(toGroupId('c3'.repeat(32)), done)),
    ];
    expect(errors.map((error) => error.code)).toEqual(errors.map(() => code));
    expect([log.base, log.last, log.hardState, log.bytes]).toEqual([base, last, hardState, bytes]);
  }

  /** Ends the process, and opens the store again. */
  reopen(how: 'kill' | 'crash' = 'crash'): LogStore {
    if (how === 'kill') this.node.kill();
    else this.node.crash({ keep: 'nothing' });
    this.node.restart();
    return this.open();
  }
}

/** Returns `index:term` for each entry, and verifies its frame. */
export function show(list: readonly Entry[]): string[] {
  return list.map((entry) => {
    if (!framer.verify(entry)) throw new Error(`the frame of ${entry.index} is damaged`);
    return `${entry.index}:${entry.term}`;
  });
}

export function showCursor(at: Cursor): string {
  return `${at.index}:${at.term}`;
}
