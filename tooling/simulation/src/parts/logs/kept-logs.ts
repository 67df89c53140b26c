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
import { check, type LoneProgram } from '../lone-program.ts';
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

/** Whose store it is. */
export const OWNER = toPeerId('alone');
/** So small that there are many segments. */
export const SMALL: WalOptions = { segmentBytes: 8 * 1024, maxBatchBytes: 4 * 1024 };

const GROUPS = 3;
const ALL_BYTES = 1e9;

export function groupOf(number: number): GroupId {
  return toGroupId(number.toString(16).padStart(64, '0'));
}

/** Opens the store of that program. */
export function opening(
  { ports }: LoneProgram,
  options = SMALL,
): (done: StoreCallback<LogStore | null>) => void {
  return (done) => openWal({ ...ports, node: OWNER, options }, done);
}

/** A store with some logs, next to what has to be in them. */
export class KeptLogs {
  readonly #program: LoneProgram;
  #store: LogStore | null = null;
  #logs: readonly GroupLog[] = [];
  /** What was acknowledged. */
  #kept: readonly Content[] = Array.from({ length: GROUPS }, () => NOTHING);
  /** What was there before the last thing that was written. */
  #before = this.#kept;
  /** After each change that is under way. */
  #underWay: (readonly Content[])[] = [];
  /** After changes that were refused by a disk: a start may find them, until a later one is durable. */
  #doubtful: (readonly Content[])[] = [];

  /** It is open. */
  constructor(program: LoneProgram) {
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

  /** Opens it, and compares. */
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
      `a log by itself is\n${text}\nafter a start, and what may be there is\n${words}`,
    );
    this.#kept = match;
    this.#underWay = [];
    this.#doubtful = [];
  }

  /**
   * Opens it after something was damaged. It may be refused, as damaged. Else all has to be there, or all but the last change, and
   * then in doubt; whatever it is, no vote is forgotten.
   *
   * @returns the refusal, or null.
   */
  openDamaged(): SmaltiError | null {
    const before = this.#program.files;
    const { error, value } = this.#program.ask(opening(this.#program));
    if (error !== null) {
      const { location } = this.#program.node.disk;
      const isNamed = error.code === 'STORAGE_CORRUPT' && error.details.location === location;
      check(isNamed, `a damaged log is refused with ${error.code}: ${error.message}`);
      check(this.#program.files === before, 'a damaged log that is refused is left as it is');
      return error;
    }
    this.#store = value as LogStore;
    this.#logs = openLogs(this.#program, this.#store);
    const found = contentsOf(this.#program, this.#logs);
    const text = found.map(entriesText).join('\n');
    const isWhole = text === this.#kept.map(entriesText).join('\n');
    const isDoubted = found.some(({ hardState }) => hardState.doubt);
    const isCut = isDoubted && text === this.#before.map(entriesText).join('\n');
    check(isWhole || isCut, `a damaged log is believed to be\n${text}\nand was\n${allText(this.#kept)}`);
    const promises = found.map(promisesText).join();
    check(promises === this.#kept.map(promisesText).join(), `a damaged log has promised ${promises}`);
    this.#kept = found;
    this.#before = found;
    return null;
  }

  /** Submits a change to one of them. */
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
      check(this.#underWay.shift() === after, `a ${change.kind} is told out of order`);
      if (isWritten(change, content)) this.#before = this.#kept;
      if (isWritten(change, content) && change.kind !== 'prune') this.#doubtful = [];
      this.#kept = after;
    });
  }

  /**
   * Adds an entry to the first of them, of so many bytes. With `commits` it says so in the same write, in a term of its own, as the
   * only voter of a group may. Returns why the disk refuses it, or null.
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
    check(isDone, 'every change of a log is told');
  }

  /** One change after the other, each durable before the next. */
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

/** False if a store need not write anything for that. */
function isWritten(change: Change, { base }: Content): boolean {
  if (change.kind === 'write') return Object.keys(change.write).length > 0;
  return change.kind === 'reset' || change.through > base.index;
}

function openLogs(program: LoneProgram, store: LogStore): readonly GroupLog[] {
  return Array.from({ length: GROUPS }, (_, i) =>
    program.call<GroupLog>((done) => store.openGroup(groupOf(i + 1), done)),
  );
}

/** What logs say of themselves, with all of their entries. */
function contentsOf(program: LoneProgram, logs: readonly GroupLog[]): readonly Content[] {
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
