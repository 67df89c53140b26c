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
import { drawChange, drawEntries, nextTerm } from './draw-change.ts';
import {
  applyChange,
  type Change,
  type Content,
  EMPTY_LOG,
  formatEntries,
  formatHardState,
  lastOf,
  submit,
} from './log-model.ts';
import { check, type StandaloneProgram } from './standalone-program.ts';

/** The owner of the store. */
export const OWNER = toPeerId('alone');
/** Small limits, so that there are many segments. */
export const SMALL_LIMITS: WalOptions = { segmentBytes: 8 * 1024, maxBatchBytes: 4 * 1024 };

const GROUP_COUNT = 3;
const UNLIMITED_BYTES = 1e9;

export function groupOf(number: number): GroupId {
  return toGroupId(number.toString(16).padStart(64, '0'));
}

/** Opens the program's log store. */
export function openStore({ ports }: StandaloneProgram): (done: StoreCallback<LogStore | null>) => void {
  return (done) => openWal({ ...ports, node: OWNER, options: SMALL_LIMITS }, done);
}

/** A store with several logs, together with a model of their expected contents. */
export class ModelledLogs {
  readonly #program: StandaloneProgram;
  readonly store: LogStore;
  readonly logs: readonly GroupLog[];
  /** The acknowledged contents. */
  #ackedContents: readonly Content[] = Array.from({ length: GROUP_COUNT }, () => EMPTY_LOG);
  /** The contents before the last write. */
  #beforeLastWrite = this.#ackedContents;

  /** Opens a new store. */
  constructor(program: StandaloneProgram) {
    this.#program = program;
    this.store = program.call(openStore(program)) as LogStore;
    this.logs = openLogs(program, this.store);
  }

  /**
   * Opens the store after corruption. Opening may fail because of the damage. Otherwise the store must either
   * have all changes, or lack only the last change and report that entries may be lost (doubt). No vote may
   * be lost in any case.
   *
   * @returns the error, or null.
   */
  openDamaged(): SmaltiError | null {
    const before = this.#program.diskFingerprint;
    const { error, value } = this.#program.tryCall(openStore(this.#program));
    if (error !== null) {
      const { location } = this.#program.node.disk;
      const isNamed = error.code === 'STORAGE_CORRUPT' && error.details.location === location;
      check(isNamed, `a damaged log is refused with ${error.code}: ${error.message}`);
      check(this.#program.diskFingerprint === before, 'a damaged log that is refused is unchanged');
      return error;
    }
    const found = readContents(this.#program, openLogs(this.#program, value as LogStore));
    const text = found.map(formatEntries).join('\n');
    const isWhole = text === this.#ackedContents.map(formatEntries).join('\n');
    const isDoubted = found.some(({ hardState }) => hardState.doubt);
    const isCut = isDoubted && text === this.#beforeLastWrite.map(formatEntries).join('\n');
    check(
      isWhole || isCut,
      `a damaged log is read as\n${text}\nbut was\n${this.#ackedContents.map(formatEntries).join('\n')}`,
    );
    const promises = found.map(formatHardState).join();
    check(
      promises === this.#ackedContents.map(formatHardState).join(),
      `a damaged log has the hard state ${promises}`,
    );
    return null;
  }

  /**
   * Appends an entry of this size to the first log. With `commits`, the same write starts a new term and
   * commits the entry, as a sole voter may.
   */
  append(bytes: number, commits: boolean): void {
    const [content] = this.#ackedContents as readonly [Content];
    const { hardState } = content;
    const { index, term } = lastOf(content);
    const entries = drawEntries(this.#program.random, index + 1, 1, term, bytes);
    const promise = {
      term: nextTerm(Math.max(term, hardState.term)),
      vote: null,
      commit: offset(index, 1),
      doubt: false,
    };
    this.#apply(0, { kind: 'write', write: commits ? { entries, hardState: promise } : { entries } });
  }

  /** Makes random changes one at a time. */
  applyRandomChanges(changes: number): void {
    const { random } = this.#program;
    for (let i = 0; i < changes; i++) {
      const number = random.below(GROUP_COUNT);
      this.#apply(number, drawChange(random, this.#ackedContents[number] as Content));
    }
  }

  close(): void {
    this.#program.call((done) => this.store.close(done));
  }

  /** Changes one of the logs, and waits until the change is durable. */
  #apply(number: number, change: Change): void {
    const content = this.#ackedContents[number] as Content;
    this.#program.call((done) => submit(this.logs[number] as GroupLog, change, done));
    if (needsWrite(change, content)) this.#beforeLastWrite = this.#ackedContents;
    this.#ackedContents = this.#ackedContents.with(number, applyChange(content, change));
  }
}

/** Returns false if the change requires no disk write. */
function needsWrite(change: Change, { base }: Content): boolean {
  if (change.kind === 'write') return Object.keys(change.write).length > 0;
  return change.kind === 'reset' || change.through > base.index;
}

function openLogs(program: StandaloneProgram, store: LogStore): readonly GroupLog[] {
  return Array.from({ length: GROUP_COUNT }, (_, i) =>
    program.call<GroupLog>((done) => store.openGroup(groupOf(i + 1), done)),
  );
}

/** Reads the state and all entries of each log. */
function readContents(program: StandaloneProgram, logs: readonly GroupLog[]): readonly Content[] {
  return logs.map((log) => {
    const { base, last, hardState } = log;
    const entries = program.call<Content['entries']>((done) =>
      log.read((base.index + 1) as Index, last.index, UNLIMITED_BYTES, done),
    );
    return { base, entries, hardState };
  });
}
