// This file runs the handlers of a service under their time limit, because a handler blocks the event loop,
// and so the heartbeats of Raft. Several calls run in one *time slice*, which a watchdog terminates if a
// handler does not return. A call that exceeds the limit, or nearly fills the heap (an *overrun*) is a
// *suspect*: it runs once more, alone, because the process may have stalled. After a second overrun the call
// fails, and similar calls are *barred*, which means that they fail without running for a while.
import { compareBytes } from '@smalti/core';
import { OUT_OF_MEMORY_TEXT, type ServiceHost, ServiceReason } from '@smalti/core-internal';
import { type Failure, FaultLog, toFailure } from '../calls/failures.ts';
import type { CallKind } from '../declaration/call-input.ts';
import type { ServiceCall } from '../formats/service-codecs.ts';
import type { HandlerScope } from '../maps/machine-map.ts';
import { Flows, type Source } from './flows.ts';
import { Pauses } from './pauses.ts';
import { type RunKind, ServiceSlice, type SliceOptions } from './service-slice.ts';

/** The first overrun of a call may be due to a stall of the process. */
const MAX_OVERRUNS = 2;
/**
 * This many overruns of a call do not count if the disk caused them. Each leaves more chunks in the cache.
 */
const MAX_DISK_OVERRUNS = 3;
const SUSPECT_MS = 10_000;
const MAX_SUSPECTS = 128;
/** The record of a flow lasts this many time limits, so that it outlasts any pause. */
const RECORD_LIMITS = 40;

/**
 * Supplies the calls of one time slice. The watchdog may terminate each method at any point, so none may
 * change shared state.
 */
export interface Batch<Outcome> extends SliceOptions {
  /** Returns null to end the time slice. */
  callAt(index: number): ServiceCall | null;
  /** A batch without this method belongs to no flow. */
  sourceAt?(index: number): Source;
  /** @param beforeRead throws once the call is out of time. */
  run(call: ServiceCall, index: number, beforeRead: () => void): Outcome;
  /** Receives the duration of each run. */
  onRunEnd?(index: number, ms: number): void;
  /** Returns the outcome of a call whose run has thrown or timed out. */
  fail(call: ServiceCall, failure: Failure): Outcome;
}

/** A handler has run for `ms`, as measured inside the watchdog. */
interface TimedRun {
  readonly flows: Pick<Flows<unknown>, 'record'> | undefined;
  readonly call: ServiceCall;
  readonly source: Source;
  readonly ms: number;
}

/** A call is a suspect for some time after an overrun. */
interface Suspect {
  readonly kind: RunKind;
  readonly call: ServiceCall;
  overruns: number;
  diskOverruns: number;
  until: number;
  /** True once the call has ended in time. */
  isCleared?: boolean;
}

/**
 * Runs the user's code within the time limit. The calls of a time slice share one use of the watchdog, which
 * costs more than a small call.
 */
export class LimitedRuns {
  readonly host: ServiceHost;
  readonly faults: FaultLog;
  readonly pauses: Pauses<TimedRun>;
  readonly #logWarning: HandlerScope['warn'];
  readonly #warnings = new Map<string, string>();
  #suspects: Suspect[] = [];
  /** True if the last time slice has exceeded its memory. */
  #wasOutOfMemory = false;
  readonly #flows: Partial<
    Record<RunKind, Pick<Flows<unknown>, 'record' | 'reclassify' | 'sweep' | 'hasLongCalls'>>
  > = {};

  constructor(host: ServiceHost, logWarning: HandlerScope['warn']) {
    this.host = host;
    this.faults = new FaultLog(host);
    this.#logWarning = logWarning;
    this.pauses = new Pauses(host, (kind) => this.#flows[kind]?.hasLongCalls === true);
  }

  /** Creates the queue in which the calls of this kind wait. Their runs are recorded there from now on. */
  createFlows<Item>(kind: CallKind): Flows<Item> {
    const flows = new Flows<Item>({
      recordMs: RECORD_LIMITS * this.host.maxMs,
      pauseMs: () => this.pauses.longMs(kind),
      isBarred: (call) => this.#isBarred(kind, call),
    });
    this.#flows[kind] = flows;
    return flows;
  }

  /** Logs a warning after the time slice, so that the watchdog never terminates the logger. */
  readonly warn: HandlerScope['warn'] = (subject, text) => {
    this.#warnings.set(subject, text);
  };

  /**
   * Runs one time slice, and returns the outcomes of the first calls. A call without an outcome must be
   * offered again.
   */
  run<Outcome>(batch: Batch<Outcome>): Outcome[] {
    const { pagedReads } = this.host;
    this.#sweep();
    const needsDisk = this.#suspects.some((each) => each.diskOverruns > 0 && each.overruns < MAX_OVERRUNS);
    const slice = new ServiceSlice(this.host, batch, needsDisk);
    const outcomes: Outcome[] = [];
    const failures: [name: string, failure: Failure][] = [];
    const fail = (call: ServiceCall, failure: Failure): Outcome => {
      failures.push([call.name, failure]);
      return batch.fail(call, failure);
    };
    const runs: TimedRun[] = [];
    const flows = batch.sourceAt && this.#flows[batch.kind];
    const endRun = (call: ServiceCall, index: number): void => {
      const ms = slice.callMs;
      batch.onRunEnd?.(index, ms);
      runs.push({ flows, call, source: batch.sourceAt?.(index), ms });
    };
    const isFinished = slice.watch(() => this.#runCalls(batch, slice, outcomes, fail, endRun));
    const { current } = slice;
    this.#wasOutOfMemory = slice.isOutOfMemory;
    const isOverrun = (!isFinished || slice.hasOverrun) && current?.index === outcomes.length;
    if (isOverrun) endRun(current.call, current.index);
    slice.catchRejections(this.faults, failures);
    // A termination or a stack overflow may have interrupted an update of the cache.
    if (!isFinished || failures.some(([, failure]) => isStackOverflow(failure))) pagedReads?.clearCache();
    this.#record(runs, this.pauses.count(batch.kind, slice.blockedMs, runs));
    if (isOverrun && this.#countOverrun(batch.kind, current, slice)) {
      outcomes.push(fail(current.call, this.#overrunFailure(batch.kind, current.call)));
      flows?.reclassify(current.call, batch.sourceAt?.(current.index));
    }
    for (const [name, failure] of failures) this.faults.report(name, failure);
    for (const [subject, text] of this.#warnings) this.#logWarning(subject, text);
    this.#warnings.clear();
    return outcomes;
  }

  /** Runs one call in a time slice of its own. It fails at its first overrun. */
  runOnce<Result>(kind: RunKind, call: ServiceCall, run: () => Result, minHardLimitMs = 0): Result | Failure {
    const callAt = (index: number) => (index === 0 ? call : null);
    const [outcome] = this.run<Result | Failure>({
      kind,
      minHardLimitMs,
      callAt,
      run,
      fail: (_, failure) => failure,
    });
    return outcome ?? this.#overrunFailure(kind, call);
  }

  /** Returns how much longer the calls of a command from a known caller are barred. */
  barredMs(name: string, caller: string): number {
    const bar = this.#suspects.findLast(
      ({ kind, call, overruns }) =>
        overruns >= MAX_OVERRUNS && kind === 'command' && call.name === name && call.caller === caller,
    );
    return bar === undefined ? 0 : Math.max(0, bar.until - this.host.clock.now());
  }

  /** Drops the expired suspects and records. */
  #sweep(): void {
    const now = this.host.clock.now();
    // A call may wait through many pauses for its second run, and must keep its count.
    const untilOf = ({ overruns, until }: Suspect) =>
      overruns < MAX_OVERRUNS ? Math.max(until, this.pauses.until + SUSPECT_MS) : until;
    this.#suspects = this.#suspects
      .filter((each) => !each.isCleared && untilOf(each) > now)
      .slice(-MAX_SUSPECTS);
    this.#flows.command?.sweep(now);
    this.#flows.query?.sweep(now);
  }

  /** The run that is blamed for a pause may belong to an earlier time slice. */
  #record(runs: readonly TimedRun[], blamed: TimedRun | null): void {
    const now = this.host.clock.now();
    for (const run of runs) if (run !== blamed) run.flows?.record(run.call, run.source, run.ms, false, now);
    blamed?.flows?.record(blamed.call, blamed.source, blamed.ms, true, now);
  }

  #overrunFailure(kind: RunKind, { name }: ServiceCall): Failure {
    const why = this.#wasOutOfMemory
      ? OUT_OF_MEMORY_TEXT
      : `timed out after running for ${this.host.maxMs} ms: look for an endless loop, or do less in one call`;
    return { reason: ServiceReason.timeLimit, message: `the ${kind} ${name} ${why}`, frames: '' };
  }

  #runCalls<Outcome>(
    batch: Batch<Outcome>,
    slice: ServiceSlice,
    outcomes: Outcome[],
    fail: Batch<Outcome>['fail'],
    endRun: (call: ServiceCall, index: number) => void,
  ): void {
    const { kind } = batch;
    for (let index = 0; ; index++) {
      const call = batch.callAt(index);
      if (call === null || !slice.start(call, index)) return;
      if (this.#isBarred(kind, call)) {
        const shared = call.caller === '' ? 'input' : 'caller';
        const message = `the ${kind} ${call.name} was not run, because a call with the same ${shared} timed out in the last ${SUSPECT_MS / 1000} s: try again later`;
        outcomes.push(fail(call, { reason: ServiceReason.timeLimit, message, isBarred: true }));
        continue;
      }
      // A suspect runs alone, so that no other call uses its time.
      const suspect = this.#findSuspect(kind, call);
      if (suspect !== undefined && index > 0) return;
      try {
        const outcome = batch.run(call, index, slice.beforeRead);
        if (slice.hasOverrun) return;
        outcomes.push(outcome);
        endRun(call, index);
      } catch (thrown) {
        if (slice.hasOverrun) return;
        const failure = toFailure(`the ${kind} ${call.name}`, thrown);
        outcomes.push(fail(call, failure));
        endRun(call, index);
        if (isStackOverflow(failure)) return;
      }
      if (suspect !== undefined) {
        suspect.isCleared = true;
        return;
      }
    }
  }

  /**
   * Without this rule, one caller's pipeline of endless calls would delay all other calls for minutes. It
   * never affects another caller, and tells unknown callers apart by their input.
   */
  #isBarred(kind: RunKind, { name, caller, input }: ServiceCall): boolean {
    return this.#suspects.some(
      ({ call, overruns, kind: barredKind }) =>
        overruns >= MAX_OVERRUNS &&
        barredKind === kind &&
        call.name === name &&
        call.caller === caller &&
        (caller !== '' || compareBytes(call.input, input) === 0),
    );
  }

  #findSuspect(kind: RunKind, { name, caller, input }: ServiceCall): Suspect | undefined {
    return this.#suspects.find(
      (each) =>
        each.kind === kind &&
        each.call.name === name &&
        each.call.caller === caller &&
        compareBytes(each.call.input, input) === 0,
    );
  }

  /** Returns true if the call has used its last run. */
  #countOverrun(
    kind: RunKind,
    { call, index }: NonNullable<ServiceSlice['current']>,
    slice: ServiceSlice,
  ): boolean {
    // The input is copied, because it may be a view of a message, which the record would outlive.
    const suspect = this.#findSuspect(kind, call) ?? {
      kind,
      call: { ...call, input: new Uint8Array(call.input) },
      overruns: 0,
      diskOverruns: 0,
      until: 0,
    };
    if (!this.#suspects.includes(suspect)) this.#suspects.push(suspect);
    // No stall explains a full heap, and the first call of a slice has filled it alone.
    if (slice.isOutOfMemory && index === 0) suspect.overruns = MAX_OVERRUNS;
    else if (slice.isDiskBound && suspect.diskOverruns < MAX_DISK_OVERRUNS) suspect.diskOverruns += 1;
    else suspect.overruns += 1;
    // With a long time limit, the pause alone would outlast the record.
    suspect.until = this.host.clock.now() + this.pauses.longMs(kind) + SUSPECT_MS;
    return suspect.overruns >= MAX_OVERRUNS;
  }
}

function isStackOverflow({ reason, message }: Failure): boolean {
  return reason === ServiceReason.exception && message.includes('Maximum call stack size exceeded');
}
