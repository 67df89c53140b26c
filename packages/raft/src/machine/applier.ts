import {
  type AnyStateMachine,
  type ApplyContext,
  type Clock,
  type CommandEnvelope,
  type Cursor,
  decodeEnvelope,
  decodeTrusted,
  type Entry,
  EntryKind,
  type EntryName,
  encodeResults,
  FRAME_HEADER_BYTES,
  type Framer,
  type GroupId,
  type GroupLog,
  type Index,
  invariant,
  isKnownKind,
  isSnapshotStateMachine,
  type NetworkId,
  NO_RESULTS,
  nameOfEntry,
  ORIGIN,
  payloadOf,
  RejectCommand,
  type SessionFill,
  type SessionPlace,
  SessionTable,
  type SessionVerdict,
  SKIPPED_REASON,
  SmaltiError,
  UNWRITTEN_RESULTS,
  violated,
} from '@smalti/core';
import type { Platform } from '../api/options.ts';
import { resultBy, resultIn } from '../calls/command-results.ts';
import type { Commands } from '../calls/commands.ts';
import type { CommandResult, Request } from '../calls/request.ts';
import type { Loaded } from '../checkpoints/load.ts';
import type { Driver } from '../group/driver.ts';
import { resultsFor } from './handed-out.ts';
import { applyAll } from './machine-calls.ts';
import { type Part, RunAssembly } from './run-assembly.ts';
import type { SkipAt, SkipsInLog } from './skips-in-log.ts';
import { VersionInForce } from './version-in-force.ts';
import type { Watches } from './watches.ts';

/** Milliseconds of applying in one turn, and bytes read at once. */
const SLICE_MS = 8;
const READ_BYTES = 1024 * 1024;
/** The rest of a batch of expensive entries is left for a later turn after this time, so that heartbeats go on. */
const MAX_BATCH_MS = 50;

/** Where applying begins: a state, and the last entry in it. */
export interface AppliedState {
  readonly at: Cursor;
  readonly sessions: SessionTable;
}

/** Where a state machine has failed. */
export interface MachineFailure {
  readonly at: Cursor;
  /** The entry with the command at which it failed; null if a newer program is what is needed. */
  readonly command: EntryName | null;
}

/** What an applier works with, and tells. */
export interface ApplierParts {
  readonly machine: AnyStateMachine;
  /** Default: nothing was applied. */
  readonly from?: AppliedState;
  readonly framer: Framer;
  readonly names: { readonly group: GroupId; readonly network: NetworkId };
  readonly commands: Commands;
  readonly watches: Watches;
  readonly skipsInLog: SkipsInLog;
  readonly platform: Pick<Platform, 'clock' | 'scheduler'>;
  /** Gives committed entries that are in memory. */
  readonly driver: Pick<Driver, 'recent'>;
  readonly log: Pick<GroupLog, 'read'>;
  /** An entry of a strategy's own kind is applied: the machine is as it was before it. */
  fed(payload: Uint8Array, at: Cursor): void;
  /** An entry was applied just now: nothing after it has been. */
  passed(entry: Entry): void;
  /** More was applied. */
  applied(at: Cursor): void;
  /** The machine threw: nothing more is applied on this node. */
  failed(error: unknown, at: Cursor): void;
  /** Final: what is committed cannot be read, or is damaged. */
  fault(error: SmaltiError): void;
}

/**
 * Applies committed entries, in order, each once. The count is kept here and never by the machine.
 */
export class Applier {
  /** Of the machine, as the applied entries made it. */
  readonly version: VersionInForce;
  readonly #parts: ApplierParts;
  readonly #machine: AnyStateMachine;
  readonly #waiting: Commands;
  readonly #skipsInLog: SkipsInLog;
  readonly #watches: Watches;
  readonly #clock: Clock;
  #at: Cursor;
  #sessions: SessionTable;
  #target: Index;
  #busy = false;
  #stopped = false;
  readonly #runs = new RunAssembly();
  #paused = false;
  /** How often it was paused: what was asked before means nothing any more. */
  #pause = 0;
  #failure: MachineFailure | null = null;

  constructor(parts: ApplierParts) {
    const { machine, from = { at: ORIGIN, sessions: new SessionTable() } } = parts;
    this.#parts = parts;
    this.#machine = machine;
    this.#waiting = parts.commands;
    this.#skipsInLog = parts.skipsInLog;
    this.#watches = parts.watches;
    this.#clock = parts.platform.clock;
    this.version = new VersionInForce(machine);
    this.#at = from.at;
    this.#sessions = from.sessions;
    this.#target = from.at.index;
    parts.skipsInLog.appliesFrom(from.at.index);
  }

  get at(): Cursor {
    return this.#at;
  }

  /** As the applied entries made it. */
  get sessions(): SessionTable {
    return this.#sessions;
  }

  get stopped(): boolean {
    return this.#stopped;
  }

  get paused(): boolean {
    return this.#paused;
  }

  /** The entry at which applying failed, or null. */
  get failure(): MachineFailure | null {
    return this.#failure;
  }

  /** Everything up to the index is committed. */
  advance(target: Index): void {
    if (target > this.#target) this.#target = target;
    if (!this.#busy) this.#slice();
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Nothing more is applied until {@link resume}. */
  pause(): void {
    this.#pause += 1;
    this.#paused = true;
    this.#busy = true;
  }

  /** Applying goes on, from the state as it was, or as it was installed. */
  resume(): void {
    this.#paused = false;
    this.#resume();
  }

  /**
   * The state becomes that of a checkpoint, which may be older than what was applied: entries after it are applied
   * again. Requests whose entries were passed over end by its sessions, or as unknown. Called while applying is paused,
   * which it stays: whoever else goes on from the checkpoint has to know of it before anything after it is applied.
   */
  install({ anchor: { at }, root, sessions, machine: snapshot }: Loaded): void {
    const machine = this.#machine;
    try {
      if (this.#stopped) return;
      invariant(isSnapshotStateMachine(machine), 'a machine that was captured can be replaced');
      machine.installSnapshot(snapshot);
    } catch (error) {
      this.stop();
      this.#parts.failed(error, at);
      return;
    } finally {
      snapshot.release();
    }
    this.#at = at;
    this.#skipsInLog.appliesFrom(at.index);
    this.#sessions = sessions;
    this.version.installed(root.machine.version);
    this.#target = Math.max(this.#target, at.index) as Index;
    this.#runs.clear();
    this.#waiting.skipped(at, (key, sequence) => resultIn(sessions, key, sequence, machine.results));
    this.#watches.installed(at);
    this.#parts.applied(at);
  }

  #slice(): void {
    const began = this.#clock.now();
    if (!this.#skipsInLog.complete) return;
    while (!this.#stopped && !this.#paused && this.#at.index < this.#target) {
      const first = (this.#at.index + 1) as Index;
      const entries = this.#parts.driver.recent(first, this.#target, READ_BYTES);
      if (entries === null || entries.length === 0) {
        this.#fetch(first);
        return;
      }
      if (!this.#applyAll(entries, false)) return;
      if (this.#clock.now() - began > SLICE_MS && this.#at.index < this.#target) {
        this.#later();
        return;
      }
    }
  }

  #later(): void {
    const pause = this.#pause;
    this.#busy = true;
    this.#parts.platform.scheduler.nextTurn(() => {
      if (pause === this.#pause) this.#resume();
    });
  }

  #resume(): void {
    this.#busy = false;
    this.#slice();
  }

  #fetch(first: Index): void {
    const pause = this.#pause;
    this.#busy = true;
    this.#parts.log.read(first, this.#target, READ_BYTES, (error, entries) => {
      if (error !== null) return this.#parts.fault(error);
      if (this.#stopped || pause !== this.#pause) return;
      if (entries.length === 0) {
        this.stop();
        const text = `entry ${first} is committed, and the store does not have it`;
        this.#parts.fault(new SmaltiError('STORAGE_CORRUPT', text, { details: { index: first } }));
        return;
      }
      const goesOn = this.#applyAll(entries, true);
      if (pause !== this.#pause) return;
      if (goesOn) this.#later();
      else this.#busy = false;
    });
  }

  /**
   * False if no more can be applied now.
   *
   * @param read from the store: what is in memory was sealed here, or verified when it came.
   */
  #applyAll(entries: readonly Entry[], read: boolean): boolean {
    const end = this.#clock.now() + MAX_BATCH_MS;
    for (const entry of entries) {
      if (this.#stopped) return false;
      if (entry.index !== this.#at.index + 1)
        violated(`entry ${entry.index} is applied after ${this.#at.index}`);
      if (read && !this.#parts.framer.verify(entry)) {
        this.stop();
        const text = `entry ${entry.index} is damaged on disk: its checksum does not hold`;
        this.#parts.fault(new SmaltiError('STORAGE_CORRUPT', text, { details: { index: entry.index } }));
        return false;
      }
      const skip =
        this.#skipsInLog.hasSkips && entry.kind === EntryKind.command ? this.#skipsInLog.look(entry) : null;
      if (skip === 'wait') {
        this.#parts.applied(this.#at);
        return false;
      }
      if (!this.#applyOne(entry, skip)) return false;
      if (this.#at.index !== entry.index) this.#at = { index: entry.index, term: entry.term };
      const at = this.#at;
      this.#parts.passed(entry);
      if (entry.term !== this.#waiting.term) this.#waiting.passed(at);
      if (entry.index >= this.#watches.next) this.#watches.reached(at);
      if (this.#clock.now() > end) break;
    }
    this.#parts.applied(this.#at);
    return true;
  }

  /** False if applying has to stop before this entry. */
  #applyOne(entry: Entry, skip: SkipAt | null): boolean {
    if (skip !== null) this.#skipsInLog.passOver(entry.index);
    if (entry.kind === EntryKind.command) return this.#applyEnvelope(entry, skip);
    this.#interrupt(null, entry);
    if (entry.kind === EntryKind.sync)
      this.#parts.fed(payloadOf(entry), { index: entry.index, term: entry.term });
    if (entry.kind === EntryKind.tick) return this.#attempt(entry, () => this.#tick(entry));
    if (entry.kind === EntryKind.version || entry.kind === EntryKind.genesis)
      return this.#attempt(entry, () => this.version.applied(entry));
    if (entry.kind === EntryKind.skip)
      return this.#attempt(entry, () => this.#skipsInLog.checkPassedOver(entry));
    if (isKnownKind(entry.kind)) return true;
    const text = `entry ${entry.index} is of kind ${entry.kind}, which this version does not know: upgrade this node`;
    return this.#fail(new SmaltiError('MACHINE_FAILED', text), entry);
  }

  #attempt(entry: Entry, work: () => void): boolean {
    try {
      work();
      return true;
    } catch (error) {
      return this.#fail(error, entry);
    }
  }

  #tick(entry: Entry): void {
    this.#machine.tick?.(this.#context(entry.index, entry));
  }

  #applyEnvelope(entry: Entry, skip: SkipAt | null): boolean {
    let envelope: CommandEnvelope;
    try {
      envelope = decodeEnvelope(entry.frame, FRAME_HEADER_BYTES);
    } catch (error) {
      return this.#fail(error, entry);
    }
    const part = 'of' in envelope ? envelope : null;
    if (this.#runs.hasBegun) this.#interrupt(part, entry);
    if (part !== null) {
      const run = part.of === 1 ? [part] : this.#runs.add(part, entry);
      return run === null || this.#applyRun(run, part, entry, skip);
    }
    if (envelope.type === 'fill') this.#fill(envelope, entry);
    else if (envelope.type === 'close') {
      this.#sessions.close(envelope.session, entry.stamp);
      this.#waiting.closed(envelope.session);
    }
    return true;
  }

  /** A run that was interrupted has no effect, here as on every other replica. */
  #interrupt(part: Part | null, entry: Entry): void {
    const interrupted = this.#runs.interrupt(part, entry);
    if (interrupted === null) return;
    const { first, at } = interrupted;
    if (first.type === 'plain' && first.origin === this.#waiting.origin) {
      this.#waiting.interrupted(first.request, at);
    }
  }

  #fill(fill: SessionFill, entry: Entry): void {
    const verdict = this.#sessions.take(fill, entry.index, entry.stamp);
    const { session, sequence } = fill;
    if (verdict.type !== 'next' && verdict.type !== 'open') {
      this.#tell(fill, verdict);
      return;
    }
    if (verdict.type === 'next') {
      this.#sessions.answer(session, { last: entry.index, term: entry.term, bytes: NO_RESULTS });
    }
    this.#waiting.settled(session, sequence, { type: 'filled' });
  }

  /** Whoever waits here for what is not applied now learns why, or what became of it before. */
  #tell(place: SessionPlace, verdict: SessionVerdict): void {
    const { session, sequence } = place;
    if (verdict.type === 'unknown') this.#waiting.unknown(place);
    // Results are decoded for somebody only.
    else if (verdict.type !== 'replied' || this.#waiting.find(session, sequence) !== undefined) {
      const result = resultBy(verdict, this.#machine.results);
      if (result !== null) this.#waiting.settled(session, sequence, result);
    }
  }

  #applyRun(run: readonly Part[], first: Part, last: Entry, skip: SkipAt | null): boolean {
    if (first.type === 'command') {
      const verdict = this.#sessions.take(first, last.index, last.stamp);
      if (verdict.type !== 'next') {
        this.#tell(first, verdict);
        return true;
      }
    }
    const own = this.#ownOf(first);
    own?.calls?.runBefore(own.readsBefore);
    // Before anybody is told: what is asked of the machine from a callback is of this position.
    const at = { index: last.index, term: last.term };
    let results: readonly unknown[];
    // What the version in force asks for is no fault of the command.
    let begun = false;
    try {
      const contexts = this.#contextsOf(run.length, last);
      begun = true;
      results =
        skip === null
          ? applyAll(this.#machine, this.#commandsIn(run), contexts)
          : run.map(() => skipped(skip));
    } catch (error) {
      return this.#fail(error, last, begun ? nameOfEntry(last) : null);
    }
    this.#at = at;
    if (first.type === 'command') {
      this.#waiting.settled(
        first.session,
        first.sequence,
        this.#answer(first, at, results, own !== undefined),
      );
    } else if (own !== undefined) {
      this.#waiting.appliedFed(own, at);
    }
    return true;
  }

  /** What the session keeps of the results, and whoever waits here gets. Their codec is not what is to stop a replica. */
  #answer(
    { session }: SessionPlace,
    at: Cursor,
    results: readonly unknown[],
    isAwaited: boolean,
  ): CommandResult {
    let bytes: Uint8Array = UNWRITTEN_RESULTS;
    let result: CommandResult = { type: 'applied', at, results };
    try {
      bytes = encodeResults(results, this.#machine.results);
      if (isAwaited) result = { type: 'applied', at, results: resultsFor(this.#machine, results, bytes) };
    } catch (cause) {
      result = { type: 'unreadable', cause };
    }
    this.#sessions.answer(session, { last: at.index, term: at.term, bytes });
    return result;
  }

  #ownOf(part: Part): Request | undefined {
    if (part.type === 'command') return this.#waiting.find(part.session, part.sequence);
    return part.origin === this.#waiting.origin ? this.#waiting.fed(part.request) : undefined;
  }

  // Most runs are one command: what is made for each costs as much as applying it.

  #contextsOf(length: number, last: Entry): ApplyContext[] {
    if (length === 1) return [this.#context(last.index, last)];
    return Array.from({ length }, (_, i) => this.#context((last.index - length + 1 + i) as Index, last));
  }

  #commandsIn(run: readonly Part[]): unknown[] {
    const { commands } = this.#machine;
    if (run.length === 1) return [decodeTrusted(commands, (run[0] as Part).command)];
    return run.map(({ command }) => decodeTrusted(commands, command));
  }

  #context(index: Index, { term, stamp }: Entry): ApplyContext {
    const { group, network } = this.#parts.names;
    const { now: version, known } = this.version;
    if (version < known.oldest) this.version.refuse();
    return { at: { index, term }, time: stamp, group, network, version };
  }

  #fail(error: unknown, entry: Entry, command: EntryName | null = null): boolean {
    const at = { index: entry.index, term: entry.term };
    this.#failure = { at, command };
    this.stop();
    this.#parts.failed(error, at);
    return false;
  }
}

/** What becomes of a command that is skipped: the same on every replica. */
function skipped({ skip }: SkipAt): RejectCommand {
  const text = `no replica applies the command, an operator said: ${skip.reason}`;
  return new RejectCommand(SKIPPED_REASON, text);
}
