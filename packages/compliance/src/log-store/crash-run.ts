import type { GroupLog, HardState, LogStore } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { check } from '../suite/expect.ts';
import { NODE, testGroupId } from './entries.ts';
import { hardStateTuple, type LogStoreFixture } from './fixture.ts';
import { applyChange, type Change, EMPTY, formatEntry, formatLog, type GroupState, submit } from './model.ts';

/** Tracks the changes to one group's log since the store was opened. */
export class ExpectedLog {
  /** The states after 0, 1, 2, … submitted changes. */
  #states: GroupState[];
  /** The number of changes that have completed. */
  #completedCount = 0;
  #submittedChanges: Change[] = [];

  constructor(state: GroupState) {
    this.#states = [state];
  }

  get current(): GroupState {
    return this.#states.at(-1) as GroupState;
  }

  get inFlight(): number {
    return this.#states.length - 1 - this.#completedCount;
  }

  /** Submits a change, and checks that changes complete in order and without errors. */
  submit(log: GroupLog, change: Change, problems: string[]): void {
    this.#states.push(applyChange(this.current, change));
    this.#submittedChanges.push(change);
    const number = this.#states.length - 1;
    submit(log, change, (error) => {
      if (error !== null) problems.push(`change ${number} failed: ${error.code}: ${error.message}`);
      if (number !== this.#completedCount + 1)
        problems.push(`change ${number} completed after change ${this.#completedCount}`);
      this.#completedCount = number;
    });
  }

  /**
   * Asserts that the recovered log holds all completed changes, followed by a prefix of the later changes,
   * each applied atomically. The hard state may be ahead of the log because it is stored twice, but never
   * behind the completed changes. Tracking then continues from the recovered state.
   */
  async checkRecovered(fixture: LogStoreFixture, log: GroupLog): Promise<void> {
    const entries = await fixture.readAll(log);
    const found = formatLog(log.base, entries);
    const allowed = this.#states.slice(this.#completedCount);
    const match = allowed.find(({ base, entries }) => formatLog(base, entries) === found);
    check(match !== undefined, this.#describeMismatch(found, allowed));
    const hardState = this.#recoverHardState(log.hardState, allowed);
    // Check through the log's getters that the configurations match the recovered entries.
    fixture.expectVisible(log, match);
    this.#states = [{ ...match, hardState }];
    this.#completedCount = 0;
    this.#submittedChanges = [];
  }

  #recoverHardState(found: HardState, allowed: readonly GroupState[]): HardState {
    const shown = (hardState: HardState): string => JSON.stringify(hardStateTuple(hardState).slice(0, 2));
    const states = allowed.map(({ hardState }) => hardState);
    const ballot = states.some((state) => shown(state) === shown(found));
    const words = states.map((state) => JSON.stringify(hardStateTuple(state))).join(' or ');
    check(
      ballot,
      `term and vote are ${shown(found)} after a crash, but the allowed values are ${words} (H5)`,
    );
    const commit = states.some((state) => state.commit === found.commit);
    check(commit, `the commit index is ${found.commit} after a crash, but the allowed values are ${words}`);
    const doubt = found.doubt || states.some((state) => !state.doubt);
    check(doubt, 'a durable doubt flag was lost in a crash (H42)');
    return found;
  }

  #describeMismatch(found: string, allowed: readonly GroupState[]): string {
    const lines = allowed.map((state, i) => {
      const change = i === 0 ? null : this.#submittedChanges[this.#completedCount + i - 1];
      return `  ${formatLog(state.base, state.entries)}${change ? ` (after a ${describeChange(change)} in flight)` : ''}`;
    });
    return `after a crash the log is\n  ${found}\nbut the allowed logs are\n${lines.join('\n')}`;
  }
}

/** Runs several groups on one storage medium through crashes and recoveries. */
export class CrashRun {
  readonly random: SimRandom;
  readonly #fixture: LogStoreFixture;
  readonly #expectedLogs: ExpectedLog[];
  readonly #problems: string[] = [];
  #logs: GroupLog[] = [];
  #store: LogStore | undefined;

  constructor(fixture: LogStoreFixture, seed: number, groups: number) {
    this.random = new SimRandom(`crash run ${seed}`);
    this.#fixture = fixture;
    this.#expectedLogs = Array.from({ length: groups }, () => new ExpectedLog(EMPTY));
  }

  /** Returns a group's state, including all submitted changes. */
  state(group: number): GroupState {
    return (this.#expectedLogs[group] as ExpectedLog).current;
  }

  get inFlight(): number {
    return this.#expectedLogs.reduce((sum, { inFlight }) => sum + inFlight, 0);
  }

  /** Opens the store, and checks that the recovered contents are a state that the contract allows. */
  async open(): Promise<void> {
    const before = this.#store?.identity;
    this.#store = await this.#fixture.open();
    const { identity } = this.#store;
    check(
      before === undefined || before.incarnation === identity.incarnation,
      'the incarnation is different after a crash',
    );
    this.#logs = [];
    for (const [number, expected] of this.#expectedLogs.entries()) {
      const log = await this.#fixture.openGroup(this.#store, testGroupId(number));
      await expected.checkRecovered(this.#fixture, log);
      this.#logs.push(log);
    }
  }

  submit(group: number, change: Change): void {
    (this.#expectedLogs[group] as ExpectedLog).submit(this.#logs[group] as GroupLog, change, this.#problems);
  }

  /** Runs exactly until all submitted changes have completed. */
  async complete(): Promise<void> {
    for (let passed = 0; this.inFlight > 0; passed++) {
      check(passed < 100_000, `${this.inFlight} changes never completed`);
      await this.#fixture.harness.pass(1);
    }
  }

  async crash(): Promise<void> {
    check(this.#problems.length === 0, this.#problems.join('; '));
    await this.#fixture.harness.crash(this.random.uint32());
  }

  /** Starts to open the store, and crashes after `steps` steps. */
  async crashWhileOpening(steps: number): Promise<void> {
    const opening = this.#fixture.harness.open(NODE);
    opening.catch(() => {});
    await this.#fixture.harness.pass(steps);
    await this.#fixture.harness.crash(this.random.uint32());
  }
}

function describeChange(change: Change): string {
  if (change.kind === 'prune') return `prune to ${change.through}`;
  if (change.kind === 'reset') return `reset to ${change.cursor.index}@${change.cursor.term}`;
  const { truncateFrom, entries = [] } = change.write;
  const cut = truncateFrom === undefined ? '' : ` from ${truncateFrom}`;
  return `write${cut} of ${entries.map(formatEntry).join(' ') || 'no entries'}`;
}
