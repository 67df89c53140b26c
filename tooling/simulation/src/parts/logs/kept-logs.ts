import {
  type GroupId,
  type GroupLog,
  type Index,
  type LogStore,
  offset,
  type SmaltiError,
  type StoreCallback,
  toGroupId,
  toPeerId,
} from '@smalti/core';
import { openWal, type WalOptions } from '@smalti/storage-wal';
import { check, type StandaloneProgram } from '../standalone-program.ts';
import { drawChange, drawEntries, next } from './draw-change.ts';
import {
  type Change,
  type Content,
  changed,
  entriesText,
  lastOf,
  NOTHING,
  promisesText,
  submit,
  textOf,
} from './log-model.ts';

/** The owner of the store. */
export const OWNER = toPeerId('alone');
/** Small limits, so that there are many segments. */
export const SMALL: WalOptions = { segmentBytes: 8 * 1024, maxBatchBytes: 4 * 1024 };

const GROUPS = 3;
const ALL_BYTES = 1e9;

export function groupOf(number: number): GroupId {
  return toGroupId(number.toString(16).padStart(64, '0'));
}

/** Opens the program's log store. */
export function opening(
  { ports }: StandaloneProgram,
  options = SMALL,
): (done: StoreCallback<LogStore | null>) => void {
  return (done) => openWal({ ...ports, node: OWNER, options }, done);
}

/** A store with several logs, together with a model of their expected contents. */
export class KeptLogs {
  readonly #program: StandaloneProgram;
  #store: LogStore | null = null;
  #logs: readonly GroupLog[] = [];
  /** The acknowledged contents. */
  #kept: readonly Content[] = Array.from({ length: GROUPS }, () => NOTHING);
  /** The contents before the last write. */
  #before = this.#kept;
  /** The contents after each in-flight change. */
  #underWay: (readonly Content[])[] = [];
  /**
   * The contents after each change that the disk rejected. Until a later change is durable, a restart may find a rejected change on disk
   * anyway.
   */
  #doubtful: (readonly Content[])[] = [];

  /** Opens the store. */
  constructor(program: StandaloneProgram) {
    this.#program = program;
    this.open();
  }

  get store(): LogStore {
    check(this.#store !== null, 'the store is open');
    return this.#store;
  }

  get logs(): readonly GroupLog[] {
    return this.#logs;
  }

  /** Opens the store and compares it with the model. */
  open(): void {
    this.#store = this.#program.call(opening(this.#program)) as LogStore;
    this.#logs = openLogs(this.#program, this.#store);
    const found = contentsOf(this.#program, this.#logs);
    const text = allText(found);
    const allowed = [this.#kept, ...this.#underWay, ...this.#doubtful];
    const match = allowed.find((contents) => allText(contents) === text);
    const words = allowed.map(allText).join('\n-- or --\n');
    check(
      match !== undefined,
      `after a start, a standalone log is\n${text}\nbut the allowed contents are\n${words}`,
    );
    this.#kept = match;
    this.#underWay = [];
    this.#doubtful = [];
  }

  /**
   * Opens the store after corruption. Opening may fail because of the damage. Otherwise the store must either have all changes, or lack
   * only the last change and report that entries may be lost (doubt). No vote may be lost in any case.
   *
   * @returns the error, or null.
   */
  openDamaged(): SmaltiError | null {
    const before = this.#program.files;
    const { error, value } = this.#program.ask(opening(this.#program));
    if (error !== null) {
      const { location } = this.#program.node.disk;
      const isNamed = error.code === 'STORAGE_CORRUPT' && error.details.location === location;
      check(isNamed, `a damaged log is refused with ${error.code}: ${error.message}`);
      check(this.#program.files === before, 'a damaged log that is refused is unchanged');
      return error;
    }
    this.#store = value as LogStore;
    this.#logs = openLogs(this.#program, this.#store);
    const found = contentsOf(this.#program, this.#logs);
    const text = found.map(entriesText).join('\n');
    const isWhole = text === this.#kept.map(entriesText).join('\n');
    const isDoubted = found.some(({ hardState }) => hardState.doubt);
    const isCut = isDoubted && text === this.#before.map(entriesText).join('\n');
    check(isWhole || isCut, `a damaged log is read as\n${text}\nbut was\n${allText(this.#kept)}`);
    const promises = found.map(promisesText).join();
    check(promises === this.#kept.map(promisesText).join(), `a damaged log has the hard state ${promises}`);
    this.#kept = found;
    this.#before = found;
    return null;
  }

  /** Submits a change to one of the logs. */
  change(): void {
    const { random } = this.#program;
    const now = this.#underWay.at(-1) ?? this.#kept;
    const number = random.below(GROUPS);
    const content = now[number] as Content;
    const change = drawChange(random, content);
    const after = now.with(number, changed(content, change));
    this.#underWay.push(after);
    submit(this.#logs[number] as GroupLog, change, (error) => {
      check(error === null, `a ${change.kind} is refused: ${error?.message}`);
      check(this.#underWay.shift() === after, `a ${change.kind} completes out of order`);
      if (isWritten(change, content)) this.#before = this.#kept;
      if (isWritten(change, content) && change.kind !== 'prune') this.#doubtful = [];
      this.#kept = after;
    });
  }

  /**
   * Appends an entry of this size to the first log. With `commits`, the same write starts a new term and commits the entry, as a
   * sole voter may. Returns the disk's error, or null.
   */
  append(bytes: number, commits = false): SmaltiError | null {
    const [content] = this.#kept as readonly [Content];
    const [log] = this.#logs as readonly [GroupLog];
    const { hardState } = content;
    const { index, term } = lastOf(content);
    const entries = drawEntries(this.#program.random, index + 1, 1, term, bytes);
    const promise = {
      term: next(Math.max(term, hardState.term)),
      vote: null,
      commit: offset(index, 1),
      doubt: false,
    };
    const write = commits ? { entries, hardState: promise } : { entries };
    const after = this.#kept.with(0, changed(content, { kind: 'write', write }));
    const { error } = this.#program.ask((done) => log.write(write, done));
    if (error === null) {
      this.#before = this.#kept;
      this.#kept = after;
      this.#doubtful = [];
      return null;
    }
    this.#doubtful.push(after);
    return error;
  }

  /** Waits until every change is durable. */
  complete(): void {
    const isDone = this.#program.sim.runUntilSync(() => this.#underWay.length === 0, 60_000);
    check(isDone, 'every change of a log completes');
  }

  /** Makes changes one at a time, waiting for each to be durable. */
  grow(changes: number): void {
    for (let i = 0; i < changes; i++) {
      this.change();
      this.complete();
    }
  }

  close(): void {
    this.#program.call((done) => this.store.close(done));
    this.#store = null;
  }
}

/** Returns false if the change requires no disk write. */
function isWritten(change: Change, { base }: Content): boolean {
  if (change.kind === 'write') return Object.keys(change.write).length > 0;
  return change.kind === 'reset' || change.through > base.index;
}

function openLogs(program: StandaloneProgram, store: LogStore): readonly GroupLog[] {
  return Array.from({ length: GROUPS }, (_, i) =>
    program.call<GroupLog>((done) => store.openGroup(groupOf(i + 1), done)),
  );
}

/** Reads the state and all entries of each log. */
function contentsOf(program: StandaloneProgram, logs: readonly GroupLog[]): readonly Content[] {
  return logs.map((log) => {
    const { base, last, hardState } = log;
    const entries = program.call<Content['entries']>((done) =>
      log.read((base.index + 1) as Index, last.index, ALL_BYTES, done),
    );
    return { base, entries, hardState };
  });
}

function allText(contents: readonly Content[]): string {
  return contents.map(textOf).join('\n');
}
