import type { Platform } from '@smalti/core';
import {
  type ApplyContext,
  type Clock,
  type Cursor,
  type Entry,
  EntryKind,
  type GroupId,
  type GroupLog,
  type Index,
  type NetworkId,
  ORIGIN,
  payloadOf,
  RejectCommand,
  SmaltiError,
} from '@smalti/core';
import { decodeTrusted, FRAME_HEADER_BYTES, type Framer, isKnownKind, violated } from '@smalti/core/internal';
import { TimeSlice } from '@smalti/core/steps';
import { inputCheckOf, runDetached } from '@smalti/core-internal';
import { tooOldError } from '../api/too-old.ts';
import type { AnyCheckedMachine } from '../checked/checked-machine.ts';
import { encodeResults, NO_RESULTS, UNWRITTEN_RESULTS } from '../client-sessions/session-reply.ts';
import { SessionTable, type SessionVerdict } from '../client-sessions/session-table.ts';
import type { Driver } from '../driver/driver.ts';
import { decodeCalendarOffset } from '../engine/time/calendar.ts';
import { decodeTimeJump } from '../engine/time/time-jumps.ts';
import {
  type CommandEnvelope,
  decodeEnvelope,
  type SessionFill,
  type SessionPlace,
} from '../formats/command-envelope.ts';
import { type EntryName, nameOfEntry, SKIPPED_REASON } from '../formats/skip.ts';
import { readActivation } from './activator.ts';
import { ActiveVersion } from './active-version.ts';
import { HeapGuard } from './heap-guard.ts';
import type { InstallableState } from './machine-calls.ts';
import { applyAll, discardState, installChecked } from './machine-calls.ts';
import type { CommandResult, PendingCommands, PendingRequest } from './pending-commands.ts';
import { lookUpResult, resultOfVerdict } from './pending-commands.ts';
import { copyResults } from './result-copies.ts';
import { RunAssembly, type RunPart } from './run-assembly.ts';
import type { SkipAt, SkipsInLog } from './skips-in-log.ts';
import type { Watches } from './watches.ts';

/**
 * The time limit for applying per event loop turn, in milliseconds, and the maximum bytes of entries read at
 * once.
 */
const SLICE_MS = 8;
const READ_BYTES = 1024 * 1024;
/**
 * After this many milliseconds, the rest of a batch of expensive entries is left for a later event loop turn,
 * so that heartbeats are not delayed.
 */
const MAX_BATCH_MS = 50;

/** The starting point for applying: the last applied entry and the client sessions as of that entry. */
export interface AppliedState {
  readonly at: Cursor;
  readonly sessions: SessionTable;
}

/** Describes where a state machine failed. */
export interface MachineFailure {
  readonly at: Cursor;
  /**
   * The entry with the failing command; null if the failure has another cause, such as an outdated program,
   * or if a service has logged the entry.
   */
  readonly command: EntryName | null;
}

/** The dependencies and callbacks of the applier. */
export interface ApplierDeps {
  readonly machine: AnyCheckedMachine;
  /** Default: the start of the log. */
  readonly from?: AppliedState;
  readonly framer: Framer;
  readonly names: { readonly group: GroupId; readonly network: NetworkId };
  readonly commands: PendingCommands;
  readonly watches: Watches;
  readonly skipsInLog: SkipsInLog;
  readonly platform: Pick<Platform, 'clock' | 'scheduler' | 'logger' | 'heap'>;
  /** Provides the committed entries that are in memory. */
  readonly driver: Pick<Driver, 'entriesInMemory'>;
  readonly log: Pick<GroupLog, 'read'>;
  /** Called when a sync strategy's entry is applied. Such an entry does not change the state machine. */
  onSyncEntryApplied(payload: Uint8Array, at: Cursor): void;
  /**
   * Present with paging, and while a replay is checked. After it has returned false, nothing is applied until
   * the next call of `advance` or `resume`.
   */
  readonly mayApply?: () => boolean;
  /** Called right after an entry is applied, before the next one. */
  onEntryApplied(entry: Entry): void;
  /** Called when a checkpoint with this group time has replaced the state. */
  onInstalled?(at: Cursor, time: number): void;
  /** Called after a batch of entries has been applied. */
  applied(at: Cursor): void;
  /** Called when the state machine has thrown. Nothing more is applied on this node. */
  failed(error: unknown, at: Cursor): void;
  /** Called with a fatal error if a committed entry is unreadable or damaged. */
  fault(error: SmaltiError): void;
}

/**
 * Applies each committed entry once, in order. The applier, and not the state machine, tracks the applied
 * index.
 */
export class Applier {
  /** The active state machine version at the applied index. */
  readonly version: ActiveVersion;
  /** The activation at the applied index. Like the version, it is replicated state. */
  activation = 0;
  readonly #deps: ApplierDeps;
  readonly #machine: AnyCheckedMachine;
  readonly #pendingCommands: PendingCommands;
  readonly #skipsInLog: SkipsInLog;
  readonly #watches: Watches;
  readonly #clock: Clock;
  readonly #heapGuard: HeapGuard | null = null;
  #lastApplied: Cursor;
  #sessions: SessionTable;
  #targetIndex: Index;
  /**
   * Entries from the store that `mayApply` has held back. Under backpressure they would otherwise be read
   * again for each few entries.
   */
  #heldEntries: readonly Entry[] = [];
  #busy = false;
  #stopped = false;
  readonly #runAssembly = new RunAssembly();
  #paused = false;
  /** Counts pauses, so that callbacks scheduled before a pause are ignored. */
  #pauseCount = 0;
  #failure: MachineFailure | null = null;

  constructor(deps: ApplierDeps) {
    const { machine, from = { at: ORIGIN, sessions: new SessionTable() } } = deps;
    this.#deps = deps;
    this.#machine = machine;
    this.#pendingCommands = deps.commands;
    this.#skipsInLog = deps.skipsInLog;
    this.#watches = deps.watches;
    this.#clock = deps.platform.clock;
    this.version = new ActiveVersion(machine);
    this.#lastApplied = from.at;
    this.#sessions = from.sessions;
    this.#targetIndex = from.at.index;
    deps.skipsInLog.appliesFrom(from.at.index);
    if (deps.platform.heap !== undefined && machine.views !== null) {
      this.#heapGuard = new HeapGuard(deps.platform.heap, machine);
      machine.views.checkHeap = this.#heapGuard.checkHeap;
    }
  }

  get at(): Cursor {
    return this.#lastApplied;
  }

  /** The client session table at the applied index. */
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

  /** Applies entries up to `target`, which must be committed. */
  advance(target: Index): void {
    if (target > this.#targetIndex) this.#targetIndex = target;
    // A transport or a store may call back in the async context of any request.
    if (!this.#busy) runDetached(() => this.#applySlice());
  }

  stop(): void {
    this.#stopped = true;
  }

  /**
   * Stops applying. Only the first failure counts, so a command does not become skippable after a failed
   * `beginBatch` or `endBatch`. An error after a failed read of a view does not count, because the disk is at
   * fault, and a repair follows.
   *
   * @param command the entry whose command has caused the error.
   */
  fail(error: unknown, at = this.#lastApplied, command: EntryName | null = null): void {
    if (this.#stopped || /* mark: damage-is-no-failure */ this.#machine.isDamaged) return;
    this.#failure = { at, command };
    this.stop();
    this.#deps.failed(error, at);
  }

  /** Nothing more is applied until {@link resume}. */
  pause(): void {
    this.#pauseCount += 1;
    this.#paused = true;
    this.#busy = true;
  }

  /** Resumes applying, from the previous state or an installed one. */
  resume(): void {
    this.#paused = false;
    this.#resume();
  }

  /**
   * Replaces the state with a checkpoint. If the checkpoint is older than the applied index, later entries
   * are applied again. Requests whose entries the checkpoint covers settle from the checkpoint's session
   * table, or as unknown. Applying must be paused and stays paused, so that other components learn of the
   * checkpoint before any later entry is applied.
   *
   * @returns false if the state machine has met a damaged chunk, so that it has no state until the next
   * repair.
   */
  install(state: InstallableState): boolean {
    const machine = this.#machine;
    const { root, sessions } = state;
    const { at } = state.anchor;
    if (this.#stopped) {
      discardState(state);
      return true;
    }
    try {
      installChecked(machine, state, this.#deps.platform.logger);
    } catch (error) {
      this.fail(error, at);
      return this.#stopped;
    }
    this.#lastApplied = at;
    this.#skipsInLog.appliesFrom(at.index);
    this.#deps.onInstalled?.(at, root?.time ?? 0);
    this.#sessions = sessions;
    this.version.installed(root?.machine.version ?? 1);
    this.activation = /* mark: installed-activation */ root?.activation ?? 0;
    this.#targetIndex = Math.max(this.#targetIndex, at.index) as Index;
    this.#runAssembly.clear();
    this.#heldEntries = [];
    this.#pendingCommands.onCheckpointInstalled(at, (key, sequence) =>
      lookUpResult(sessions, key, sequence, machine.results),
    );
    this.#watches.installed(at);
    this.#deps.applied(at);
    return true;
  }

  #applySlice(): void {
    const timeSlice = new TimeSlice(this.#clock, this.#deps.platform.scheduler, {
      ms: SLICE_MS,
      most: Number.POSITIVE_INFINITY,
    });
    if (!this.#skipsInLog.isSearchComplete) return;
    while (!this.#stopped && !this.#paused && this.#lastApplied.index < this.#targetIndex) {
      if (this.#deps.mayApply?.() === false) return;
      const first = (this.#lastApplied.index + 1) as Index;
      const isHeld = this.#heldEntries[0]?.index === first;
      const entries = isHeld
        ? this.#heldEntries
        : this.#deps.driver.entriesInMemory(first, this.#targetIndex, READ_BYTES);
      if (entries === null || entries.length === 0) {
        this.#readFromLog(first);
        return;
      }
      if (!this.#applyAll(entries, isHeld)) return;
      if (this.#lastApplied.index < this.#targetIndex && timeSlice.did(1)) {
        this.#continueNextTurn();
        return;
      }
    }
  }

  #continueNextTurn(): void {
    const pause = this.#pauseCount;
    this.#busy = true;
    this.#deps.platform.scheduler.nextTurn(() => {
      if (pause === this.#pauseCount) this.#resume();
    });
  }

  #resume(): void {
    this.#busy = false;
    this.#applySlice();
  }

  #readFromLog(first: Index): void {
    const pause = this.#pauseCount;
    this.#busy = true;
    this.#deps.log.read(first, this.#targetIndex, READ_BYTES, (error, entries) => {
      if (error !== null) return this.#deps.fault(error);
      if (this.#stopped || pause !== this.#pauseCount) return;
      if (entries.length === 0) {
        this.stop();
        const text = `entry ${first} is committed, but missing from the store`;
        this.#deps.fault(new SmaltiError('STORAGE_CORRUPT', text, { details: { index: first } }));
        return;
      }
      const goesOn = this.#applyAll(entries, true);
      if (pause !== this.#pauseCount) return;
      if (goesOn) this.#continueNextTurn();
      else this.#busy = false;
    });
  }

  /**
   * Returns false if applying must stop for now.
   *
   * @param read true if the entries come from the store, and need verifying. Entries in memory were created
   * here or verified on arrival.
   */
  #applyAll(entries: readonly Entry[], read: boolean): boolean {
    const before = this.#lastApplied.index;
    const goesOn = this.#applyEach(entries, read);
    if (read && this.#deps.mayApply !== undefined)
      this.#heldEntries = entries.slice(this.#lastApplied.index - before);
    this.#machine.finishBatch();
    if (this.#stopped) return false;
    this.#deps.applied(this.#lastApplied);
    return goesOn;
  }

  #applyEach(entries: readonly Entry[], read: boolean): boolean {
    const end = this.#clock.now() + MAX_BATCH_MS;
    for (const entry of entries) {
      if (this.#deps.mayApply?.() === false || this.#stopped) return false;
      if (entry.index !== this.#lastApplied.index + 1)
        violated(`entry ${entry.index} is applied after ${this.#lastApplied.index}`);
      if (read && !this.#deps.framer.verify(entry)) {
        this.stop();
        const text = `entry ${entry.index} is corrupt on disk: checksum mismatch`;
        this.#deps.fault(new SmaltiError('STORAGE_CORRUPT', text, { details: { index: entry.index } }));
        return false;
      }
      const skip =
        this.#skipsInLog.hasSkips && entry.kind === EntryKind.command ? this.#skipsInLog.find(entry) : null;
      if (skip === 'wait' || !this.#applyOne(entry, skip)) return false;
      if (this.#lastApplied.index !== entry.index)
        this.#lastApplied = { index: entry.index, term: entry.term };
      const at = this.#lastApplied;
      this.#deps.onEntryApplied(entry);
      if (entry.term !== this.#pendingCommands.term) this.#pendingCommands.onTermApplied(at);
      if (entry.index >= this.#watches.lowestIndex) this.#watches.reached(at);
      if (this.#clock.now() > end) break;
    }
    return true;
  }

  /** False if applying has to stop before this entry. */
  #applyOne(entry: Entry, skip: SkipAt | null): boolean {
    if (skip !== null) this.#skipsInLog.recordSkipped(entry.index);
    if (entry.kind === EntryKind.command) return this.#applyEnvelope(entry, skip);
    this.#discardInterruptedRun(null, entry);
    if (entry.kind === EntryKind.sync) {
      // The strategy gets a snapshot, and can read the state machine itself.
      this.#machine.finishBatch();
      if (this.#stopped) return false;
      this.#deps.onSyncEntryApplied(payloadOf(entry), { index: entry.index, term: entry.term });
    }
    if (entry.kind === EntryKind.tick) return this.#runOrFail(entry, () => this.#applyTick(entry));
    if (entry.kind === EntryKind.version) return this.#runOrFail(entry, () => this.version.applied(entry));
    if (entry.kind === EntryKind.activation) return this.#runOrFail(entry, () => this.#activate(entry));
    if (entry.kind === EntryKind.genesis)
      return this.#runOrFail(entry, () => {
        this.version.applied(entry);
        this.#activate(entry);
      });
    if (entry.kind === EntryKind.skip)
      return this.#runOrFail(entry, () => this.#skipsInLog.checkSkipped(entry));
    if (isKnownKind(entry.kind)) return true;
    const text = `entry ${entry.index} has unknown kind ${entry.kind}`;
    return this.#fail(tooOldError('MACHINE_FAILED', text), entry);
  }

  #runOrFail(entry: Entry, work: () => void): boolean {
    try {
      work();
      return true;
    } catch (error) {
      return this.#fail(error, entry);
    }
  }

  #activate(entry: Entry): void {
    this.activation = Math.max(this.activation, readActivation(entry));
  }

  #applyTick(entry: Entry): void {
    const context = this.createContext(entry.index, entry);
    const payload = payloadOf(entry);
    const [jumpMs, leadMs] = [decodeTimeJump(payload), decodeCalendarOffset(payload)];
    if (jumpMs > 0) this.#machine.timeJumped?.(jumpMs, context);
    if (leadMs !== null) this.#machine.setCalendarLead?.(leadMs, context);
    this.#machine.tick?.(context);
  }

  #applyEnvelope(entry: Entry, skip: SkipAt | null): boolean {
    let envelope: CommandEnvelope;
    try {
      envelope = decodeEnvelope(entry.frame, FRAME_HEADER_BYTES);
    } catch (error) {
      return this.#fail(error, entry);
    }
    const part = 'of' in envelope ? envelope : null;
    if (this.#runAssembly.hasBegun) this.#discardInterruptedRun(part, entry);
    if (part !== null) {
      const run = part.of === 1 ? [part] : this.#runAssembly.add(part, entry);
      return run === null || this.#applyRun(run, part, entry, skip);
    }
    if (envelope.type === 'fill') this.#consumeSequence(envelope, entry);
    else if (envelope.type === 'close') {
      this.#sessions.close(envelope.session, entry.stamp);
      this.#pendingCommands.onSessionClosed(envelope.session);
    }
    return true;
  }

  /** Discards an unfinished atomic run if this entry does not continue it. Every replica does the same. */
  #discardInterruptedRun(part: RunPart | null, entry: Entry): void {
    const interrupted = this.#runAssembly.interrupt(part, entry);
    if (interrupted === null) return;
    const { first, at } = interrupted;
    if (first.type === 'plain' && first.origin === this.#pendingCommands.origin) {
      this.#pendingCommands.onRunInterrupted(first.request, at);
    }
  }

  #consumeSequence(fill: SessionFill, entry: Entry): void {
    const verdict = this.#sessions.take(fill, entry.index, entry.stamp);
    const { session, sequence } = fill;
    if (verdict.type !== 'next' && verdict.type !== 'open') {
      this.#settleUnapplied(fill, verdict);
      return;
    }
    if (verdict.type === 'next') {
      this.#sessions.answer(session, { last: entry.index, term: entry.term, bytes: NO_RESULTS });
    }
    this.#pendingCommands.settleSequence(session, sequence, { type: 'filled' });
  }

  /** Settles local requests for an entry that is not applied, with the reason or the stored result. */
  #settleUnapplied(place: SessionPlace, verdict: SessionVerdict): void {
    const { session, sequence } = place;
    if (verdict.type === 'unknown') this.#pendingCommands.onUnknownSession(place);
    // Decode a stored result only if a caller is waiting for it.
    else if (verdict.type !== 'replied' || this.#pendingCommands.find(session, sequence) !== undefined) {
      const result = resultOfVerdict(verdict, this.#machine.results);
      if (result !== null) this.#pendingCommands.settleSequence(session, sequence, result);
    }
  }

  #applyRun(run: readonly RunPart[], first: RunPart, last: Entry, skip: SkipAt | null): boolean {
    if (first.type === 'command') {
      const verdict = this.#sessions.take(first, last.index, last.stamp);
      if (verdict.type !== 'next') {
        this.#settleUnapplied(first, verdict);
        return true;
      }
    }
    const own = this.#findLocalRequest(first);
    own?.calls?.answerReadsBefore(own.readsBefore);
    // The position must be updated before callers are notified, because a callback may query the state
    // machine.
    const at = { index: last.index, term: last.term };
    let results: readonly unknown[];
    // An unsupported machine version is not the command's fault, so the command must not become skippable.
    let begun = false;
    try {
      const contexts = this.#createContexts(run.length, last);
      begun = true;
      results = skip === null ? this.#applyCommands(run, contexts) : run.map(() => skippedResult(skip));
    } catch (error) {
      return this.#fail(error, last, begun && !this.#isFromService(first) ? nameOfEntry(last) : null);
    }
    this.#lastApplied = at;
    if (first.type === 'command') {
      const result = this.#storeResults(first, at, results, own !== undefined);
      // The result codec can read a view too.
      if (this.#machine.isDamaged) return false;
      this.#pendingCommands.settleSequence(first.session, first.sequence, result);
    } else if (own !== undefined) {
      this.#pendingCommands.onFeedApplied(own, at);
    }
    return true;
  }

  #applyCommands(run: readonly RunPart[], contexts: readonly ApplyContext[]): readonly unknown[] {
    const commands = this.#decodeCommands(run);
    // The writes of a service fit into one entry, and cannot be skipped.
    if (this.#heapGuard === null || this.#isFromService(run[0] as RunPart))
      return applyAll(this.#machine, commands, contexts);
    return this.#heapGuard.run(() => applyAll(this.#machine, commands, contexts));
  }

  /**
   * Returns true for an entry that the leader of a service has prepared, which starts with an empty command
   * name. Such an entry is never skipped, because later entries were computed from its writes. A replica from
   * `defineMachine` recognizes it too.
   */
  #isFromService({ command }: RunPart): boolean {
    return command[0] === 0 && inputCheckOf(this.#machine.inner.commands) !== undefined;
  }

  /**
   * Stores the results in the session, and returns them for local callers. An error in the result codec does
   * not stop the replica.
   */
  #storeResults(
    { session }: SessionPlace,
    at: Cursor,
    results: readonly unknown[],
    isAwaited: boolean,
  ): CommandResult {
    let bytes: Uint8Array = UNWRITTEN_RESULTS;
    let result: CommandResult = { type: 'applied', at, results };
    try {
      bytes = encodeResults(results, this.#machine.results);
      if (isAwaited) result = { type: 'applied', at, results: copyResults(this.#machine, results, bytes) };
    } catch (cause) {
      result = { type: 'unreadable', cause };
    }
    this.#sessions.answer(session, { last: at.index, term: at.term, bytes });
    return result;
  }

  #findLocalRequest(part: RunPart): PendingRequest | undefined {
    if (part.type === 'command') return this.#pendingCommands.find(part.session, part.sequence);
    return part.origin === this.#pendingCommands.origin
      ? this.#pendingCommands.findFeedRequest(part.request)
      : undefined;
  }

  // Most atomic runs have one command, and extra allocations would cost as much as applying that command.

  #createContexts(length: number, last: Entry): ApplyContext[] {
    if (length === 1) return [this.createContext(last.index, last)];
    return Array.from({ length }, (_, i) => this.createContext((last.index - length + 1 + i) as Index, last));
  }

  #decodeCommands(run: readonly RunPart[]): unknown[] {
    const { commands } = this.#machine;
    if (run.length === 1) return [decodeTrusted(commands, (run[0] as RunPart).command)];
    return run.map(({ command }) => decodeTrusted(commands, command));
  }

  /**
   * Returns the context in which a later, unapplied entry will be applied, assuming that neither the machine
   * version nor the activation changes before that entry.
   */
  createContext(index: Index, { term, stamp }: Pick<Entry, 'term' | 'stamp'>): ApplyContext {
    const { group, network } = this.#deps.names;
    const { current: version, supported } = this.version;
    if (version < supported.oldest) this.version.refuse();
    return {
      at: { index, term },
      time: stamp,
      group,
      network,
      version,
      activation: /* mark: context-activation */ this.activation,
    };
  }

  #fail(error: unknown, entry: Entry, command: EntryName | null = null): boolean {
    this.fail(error, { index: entry.index, term: entry.term }, command);
    return false;
  }
}

/** Returns the result of a skipped command, which is the same on every replica. */
function skippedResult({ skip }: SkipAt): RejectCommand {
  const text = `no replica applies the command, an operator said: ${skip.reason}`;
  return new RejectCommand(SKIPPED_REASON, text);
}
