import type { Database } from '../../operation/database.ts';
import { coarseExpiry } from '../../operation/system/coarse-expiry.ts';
import { newToken } from '../../operation/system/token.ts';
import { decodeExpiry, encodeExpiry } from '../../storage/entries/number-text.ts';
import { alarmOf, setAlarm } from '../jobs/alarms.ts';
import { createdAt } from '../jobs/job-record.ts';
import { PackedReader, packedText } from '../jobs/packed-text.ts';
import { StoredPart } from '../jobs/stored-part.ts';
import type { BatchView, RunReference } from './views.ts';

/** This hash has the newest run of each name. */
const NAMES_KEY = '#batches';
/** This hash has the record of each run, oldest first. */
export const RUNS_KEY = '#batch-runs';
const MEMBERS_PREFIX = '#batch-members';
export const RESULTS_PREFIX = '#batch-results';
const HELD_PREFIX = '#batch-held';

/**
 * A run is kept this long after the last job that refers to it, unless it was opened and still awaits its
 * held job.
 */
const KEEP_RUN_MS = 3_600_000;
/** A result that would take the results of its run beyond this size is dropped. */
const MAX_RUN_RESULT_BYTES = 64 * 1024 * 1024;

/** The count to which each state of a member belongs. The order is the stored format. */
const COUNTER_BY_STATE = {
  unfinished: 'unfinished',
  returnedNothing: 'completed',
  completed: 'completed',
  dead: 'failed',
  cancelled: 'failed',
} as const;
export type MemberState = keyof typeof COUNTER_BY_STATE;
const MEMBER_STATES = Object.keys(COUNTER_BY_STATE) as MemberState[];

export interface Member {
  readonly state: MemberState;
  readonly queue: string;
}

export interface HeldJobEntry {
  readonly id: string;
  readonly queue: string;
  /** The job is not due before this group time, even if it is released earlier. */
  readonly due: number;
  /** The date from which `due` was computed, or 0. */
  readonly date: number;
}

/**
 * A run is decided when a job stops waiting for it, for whatever reason. It then ends with its last member. A
 * cancelled run has ended at once. A released run is a decided one whose held job was allowed to start.
 */
const [OPEN, DECIDED, CANCELLED, RELEASED] = [0, 1, 2, 3];
/** A run whose held job was released before this activation is only decided, and accepts late members. */
const RECORDS_RELEASE_SINCE = 7;

/** A run's record. The properties are stored in this order. */
function decodeRun(text: string) {
  const reader = new PackedReader(text);
  return {
    name: reader.text(),
    unfinished: reader.number(),
    completed: reader.number(),
    failed: reader.number(),
    /** The number of live and dead jobs whose links name the run. */
    references: reader.number(),
    phase: reader.number(),
    /** 1 while the held jobs of a cancelled run are being removed. */
    isCancelling: reader.number(),
    /**
     * The retention of a run that `openbatch` has started. Other runs have 0, which is not stored, as in
     * machine version 6.
     */
    keepMs: reader.number(),
  };
}

type RunRecord = ReturnType<typeof decodeRun>;

/**
 * One run of a batch: its members, their counts, and the jobs that wait for it. Every method takes constant
 * work, and none changes a job. It only sets the run's alarm, and a later tick releases the held jobs. So a
 * transaction can complete the last member and add further ones. An instance caches nothing, because one
 * operation may reach a run through several jobs.
 */
export class BatchRun {
  readonly id: number;
  readonly members: StoredPart;
  /** The result of each `completed` member, unless it was dropped. */
  readonly results: StoredPart;
  readonly #system: Database;
  readonly #runField: string;
  readonly #runs: StoredPart;
  readonly #heldJobs: StoredPart;

  constructor(system: Database, id: number) {
    this.id = id;
    this.#system = system;
    this.#runField = encodeExpiry(id);
    this.#runs = new StoredPart(system, RUNS_KEY, 'hash');
    this.members = new StoredPart(system, MEMBERS_PREFIX + this.#runField, 'hash');
    this.results = new StoredPart(system, RESULTS_PREFIX + this.#runField, 'hash');
    this.#heldJobs = new StoredPart(system, HELD_PREFIX + this.#runField, 'hash');
  }

  /** @param field names the run in {@link RUNS_KEY}, and in its alarm. */
  static at(system: Database, field: string): BatchRun {
    return new BatchRun(system, Number(decodeExpiry(field, 0)));
  }

  /** Tickets grant names, so a run of another batch is not found. */
  static find(system: Database, { name, run }: RunReference): BatchRun | null {
    const found = new BatchRun(system, run || Number(runsByName(system).text(name) ?? 0));
    return name !== '' && found.record.name === name ? found : null;
  }

  static start(system: Database, name: string, keepMs = 0): BatchRun {
    const run = new BatchRun(system, newToken(system));
    runsByName(system).set(name, String(run.id));
    run.#update((record) => {
      record.name = name;
      record.keepMs = keepMs;
    });
    return run;
  }

  get record(): RunRecord {
    return decodeRun(this.#runs.text(this.#runField) ?? '');
  }

  /** True if the next member that is put by name starts a new run. */
  get hasEnded(): boolean {
    const { phase, unfinished } = this.record;
    return /* mark: cancel-ends-run */ phase === CANCELLED || (phase !== OPEN && unfinished === 0);
  }

  get isCancelled(): boolean {
    return this.record.phase === CANCELLED;
  }

  /** True if a held job was released, and no member has been requeued since. */
  get isReleased(): boolean {
    return this.record.phase === RELEASED;
  }

  /** The group time of the last change, rounded up to a second. Only a run without references has one. */
  get idleSince(): number {
    return alarmOf(this.#system, this.#runField, 'batch') - retentionOf(this.record);
  }

  get view(): BatchView {
    const { name, unfinished, completed, failed } = this.record;
    const bytesOf = (prefix: string): number => this.#system.memoryOf(prefix + this.#runField) ?? 0;
    return {
      name,
      run: this.id,
      createdAt: createdAt(this.#runField),
      unfinished,
      completed,
      failed,
      held: this.#heldJobs.size,
      hasEnded: this.hasEnded,
      isCancelled: this.isCancelled,
      bytes: bytesOf(MEMBERS_PREFIX) + bytesOf(RESULTS_PREFIX) + bytesOf(HELD_PREFIX),
    };
  }

  /** The held job that was put first. */
  get firstHold(): HeldJobEntry | null {
    const id = this.#heldJobs.content?.at(0)?.[0];
    if (id === undefined) return null;
    const reader = new PackedReader(this.#heldJobs.text(id) ?? '');
    return { id, queue: reader.text(), due: reader.number(), date: reader.number() };
  }

  member(id: string): Member {
    const reader = new PackedReader(this.members.text(id) ?? '');
    return { state: MEMBER_STATES[reader.number()] as MemberState, queue: reader.text() };
  }

  /** Adds unfinished members, each of which refers to the run. */
  addMembers(queue: string, ids: readonly string[]): void {
    const text = packedText(MEMBER_STATES.indexOf('unfinished'), queue);
    this.members.change((members) => members.setAll(ids.map((id) => [id, text])));
    this.#update((record) => {
      record.unfinished += ids.length;
      record.references += ids.length;
    });
  }

  /** @param references is added to the number of references. */
  moveMember(id: string, state: MemberState, references: 0 | -1, result = ''): void {
    const before = this.member(id);
    this.members.set(id, packedText(MEMBER_STATES.indexOf(state), before.queue));
    if (result !== '' && (this.results.content?.bytes ?? 0) + result.length <= MAX_RUN_RESULT_BYTES)
      this.results.set(id, result);
    this.#update((record) => {
      record[COUNTER_BY_STATE[before.state]]--;
      record[COUNTER_BY_STATE[state]]++;
      record.references += references;
      // A requeued member may add further members.
      if (state === 'unfinished' && record.phase === RELEASED)
        record.phase = /* mark: requeue-reopens */ DECIDED;
    });
  }

  addReferences(count: number): void {
    this.#update((record) => {
      record.references += count;
    });
  }

  hold({ id, queue, due, date }: HeldJobEntry): void {
    this.#heldJobs.set(id, packedText(queue, due, date));
    if (this.#heldJobs.size === 1) /* mark: hold-sets-alarm */ this.renewAlarm();
  }

  /** Does nothing if the job is not held. */
  endHold(id: string): void {
    if (this.#heldJobs.text(id) === undefined) return;
    this.#heldJobs.delete(id);
    this.#update((record) => {
      if (record.phase === OPEN) record.phase = DECIDED;
      if (this.#heldJobs.size === 0) record.isCancelling = 0;
    });
  }

  /** Records that a held job was allowed to start, so that it can no longer wait for a new member. */
  markReleased(): void {
    if (this.#system.activation < /* mark: records-release-since */ RECORDS_RELEASE_SINCE) return;
    this.#update((record) => {
      if (record.phase === DECIDED) record.phase = RELEASED;
    });
  }

  /**
   * Keeps the run from ending until another job has waited for it, so that the puts of one producer do not
   * fall into two runs.
   */
  reopen(): void {
    this.#update((record) => {
      record.phase = OPEN;
    });
  }

  /**
   * From now on, the run cancels the jobs that it holds, until none is left. A run without jobs drops its
   * results.
   */
  cancel(): void {
    this.#update((record) => {
      if (record.references === 0) this.results.clear();
      record.phase = CANCELLED;
      record.isCancelling = Number(this.#heldJobs.size > 0);
    });
  }

  remove(): void {
    const [names, { name }] = [runsByName(this.#system), this.record];
    if (names.text(name) === String(this.id)) names.delete(name);
    /* mark: removes-members */ this.members.clear();
    this.results.clear();
    this.#runs.delete(this.#runField);
    setAlarm(this.#system, this.#runField, Number.POSITIVE_INFINITY, 'batch');
  }

  /**
   * The alarm is due at once if held jobs can be decided. A run without references has an alarm for its
   * removal. Other runs have none.
   */
  renewAlarm(record = this.record): void {
    const { unfinished, isCancelling, references } = record;
    const { time } = this.#system;
    const canDecide =
      /* mark: awaited-members */ (unfinished === 0 || isCancelling === 1) && this.#heldJobs.size > 0;
    const removal =
      /* mark: run-references */ references === 0
        ? coarseExpiry(time + retentionOf(record))
        : Number.POSITIVE_INFINITY;
    setAlarm(this.#system, this.#runField, canDecide ? time : removal, 'batch');
  }

  #update(change: (record: RunRecord) => void): void {
    const { record } = this;
    change(record);
    const parts = Object.values(record);
    if (record.keepMs === 0) parts.pop();
    this.#runs.set(this.#runField, packedText(...parts));
    this.renewAlarm(record);
  }
}

/** Returns how long a run without references is kept after its last change, in milliseconds. */
function retentionOf({ keepMs, phase }: RunRecord): number {
  return keepMs > 0 && phase === OPEN
    ? /* mark: opened-retention */ keepMs
    : /* mark: run-retention */ KEEP_RUN_MS;
}

function runsByName(system: Database): StoredPart {
  return new StoredPart(system, NAMES_KEY, 'hash');
}
