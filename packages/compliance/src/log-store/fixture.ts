import {
  type Entry,
  type GroupId,
  type GroupLog,
  type HardState,
  type LogStore,
  type StoreCallback,
  toIndex,
} from '@smalti/core';
import { type ControlledHarness, DISK_CONTROL, type DiskControl } from '../suite/disk-control.ts';
import { ComplianceError, check, same } from '../suite/expect.ts';
import type { StoreFiles } from '../suite/refusal.ts';
import { skip } from '../suite/skip.ts';
import { NODE, testGroupId } from './entries.ts';
import type { LogStoreAbility, LogStoreHarness } from './harness.ts';
import {
  type Change,
  configurationsOf,
  formatEntry,
  formatLog,
  type GroupState,
  lastCursor,
  submit,
  termOf,
  termStarts,
} from './model.ts';

const MAX_INDEX = toIndex(Number.MAX_SAFE_INTEGER);

/** Wraps a log store's calls in promises, for the cases. */
export class LogStoreFixture {
  readonly harness: LogStoreHarness;
  readonly abilities: readonly LogStoreAbility[];
  /** Whether the store keeps its data after it is closed. */
  readonly canReopen: boolean;
  readonly #disk: DiskControl | undefined;

  constructor(harness: LogStoreHarness, abilities: readonly LogStoreAbility[]) {
    this.harness = harness;
    this.abilities = abilities;
    this.canReopen = abilities.includes('reopen');
    this.#disk = (harness as Partial<ControlledHarness>)[DISK_CONTROL];
  }

  /** The control of the store's disk. Skips the case if the harness has none. */
  get disk(): DiskControl {
    return this.#disk ?? skip('this case needs the harness of childProcessLogStore or simulatedLogStore');
  }

  /** The store's files. Skips the case if the harness cannot reach them. */
  get files(): Required<StoreFiles> {
    if (this.#disk !== undefined) return this.#disk;
    return this.abilities.includes('files')
      ? (this.harness as Required<StoreFiles>)
      : skip('not declared: files');
  }

  open(): Promise<LogStore> {
    return this.harness.drive(this.harness.open(NODE));
  }

  /** Opens the store and the log of one group. */
  async openLog(group: GroupId = testGroupId(1)): Promise<{ store: LogStore; log: GroupLog }> {
    const store = await this.open();
    return { store, log: await this.openGroup(store, group) };
  }

  openGroup(store: LogStore, group: GroupId): Promise<GroupLog> {
    return this.call<GroupLog>((done) => store.openGroup(group, done));
  }

  close(store: LogStore): Promise<void> {
    return this.call((done) => store.close(done));
  }

  /** Applies changes one at a time, waiting for each to complete. */
  async apply(log: GroupLog, ...changes: readonly Change[]): Promise<void> {
    for (const change of changes) await this.call((done) => submit(log, change, done));
  }

  read(
    log: GroupLog,
    first: number,
    last: number,
    maxBytes = Number.MAX_SAFE_INTEGER,
  ): Promise<readonly Entry[]> {
    return this.call<readonly Entry[]>((done) => log.read(toIndex(first), toIndex(last), maxBytes, done));
  }

  readAll(log: GroupLog): Promise<readonly Entry[]> {
    return this.read(log, 1, MAX_INDEX);
  }

  /** Asserts that everything observable about the log matches `state`. */
  async expect(log: GroupLog, state: GroupState): Promise<void> {
    this.expectVisible(log, state);
    same(
      hardStateTuple(log.hardState),
      hardStateTuple(state.hardState),
      'the hard state (term, vote, commit, doubt)',
    );
    same(formatLog(log.base, await this.readAll(log)), formatLog(state.base, state.entries), 'the log');
  }

  /** Asserts that the log's getters, except the hard state, match `state`. */
  expectVisible(log: GroupLog, state: GroupState): void {
    const last = lastCursor(state);
    same([log.base.index, log.base.term], [state.base.index, state.base.term], 'base');
    same([log.last.index, log.last.term], [last.index, last.term], 'last');
    same(
      log.terms.map(({ first, term }) => [first, term]),
      termStarts(state).map(({ first, term }) => [first, term]),
      'terms',
    );
    same(log.configurations.map(formatEntry), configurationsOf(state).map(formatEntry), 'configurations');
    for (const index of [0, state.base.index - 1, state.base.index, last.index, last.index + 1]) {
      if (index >= 0) same(log.termAt(toIndex(index)), termOf(state, index), `termAt(${index})`);
    }
    for (const { index, term } of state.entries) same(log.termAt(index), term, `termAt(${index})`);
  }

  /** Submits an operation and runs until it calls back. The callback must run once, and not synchronously. */
  call<T = void>(submitted: (done: StoreCallback<T>) => void): Promise<T> {
    const answer = new Promise<T>((resolve, reject) => {
      let within = true;
      submitted((error, value) => {
        if (within) reject(new ComplianceError('a callback was called synchronously'));
        else if (error !== null) reject(error);
        else resolve(value);
      });
      within = false;
    });
    return this.harness.drive(answer);
  }
}

/** Returns the hard state as an array, so that comparisons ignore key order. */
export function hardStateTuple({ term, vote, commit, doubt }: HardState): unknown[] {
  return [term, vote, commit, doubt];
}

/** Asserts that `work` synchronously throws an error called `name`. */
export function throwsSync(work: () => void, name: string, what: string): void {
  try {
    work();
  } catch (error) {
    check((error as Error).name === name, `${what} should throw ${name}, but threw ${String(error)}`);
    return;
  }
  throw new ComplianceError(`${what} should throw ${name}, but did not`);
}
