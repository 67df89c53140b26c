import { compareBytes } from '@smalti/core';
import { type ServiceHost, ServiceReason } from '@smalti/core/internal';
import type { HandlerScope } from '../machine-map.ts';
import type { ServiceCall } from './codecs.ts';
import { type Failure, FaultLog, toFailure } from './failures.ts';
import { type RunKind, ServiceSlice, type SliceOptions, START_WINDOW } from './service-slice.ts';

/** Handlers that block one turn of the event loop for this part of the time limit cause a pause. A shorter block never makes a leader count as slow. */
const LONG_BLOCK = 0.32;

/** After a long block, no handler starts for this multiple of the blocked time, so that most heartbeats are punctual. */
const PAUSE_FACTOR = 3;
/** The first overrun of a call may be due to a stall of the process. */
const MAX_OVERRUNS = 2;
/** This many overruns of a call do not count if the disk caused them. Each leaves more chunks in the cache. */
const MAX_DISK_OVERRUNS = 3;
const SUSPECT_MS = 10_000;
const MAX_SUSPECTS = 32;

/** Supplies the calls of one time slice. The watchdog may terminate each method at any point, so none may change shared state. */
export interface Batch<Outcome> extends SliceOptions {
  /** Returns null to end the time slice. */
  callAt(index: number): ServiceCall | null;
  /** @param beforeRead throws once the call is out of time. */
  run(call: ServiceCall, index: number, beforeRead: () => void): Outcome;
  /** Returns the outcome of a call whose run has thrown or timed out. */
  fail(call: ServiceCall, failure: Failure): Outcome;
}

/** A call is a suspect for some time after an overrun. */
interface Suspect {
  readonly kind: RunKind;
  readonly call: ServiceCall;
  overruns: number;
  diskOverruns: number;
  until: number;
}

/** Runs the user's code within the time limit. The calls of a time slice share one use of the watchdog, which costs about 250 µs. */
export class LimitedRuns {
  readonly host: ServiceHost;
  readonly faults: FaultLog;
  readonly #logWarning: HandlerScope['warn'];
  readonly #warnings = new Map<string, string>();
  #suspects: Suspect[] = [];
  /** Handlers have run for this long in the current turn of the event loop, without a pause for it. */
  #blockedMs = 0;
  #pausedUntil = Number.NEGATIVE_INFINITY;
  /** The kinds resume in this order after a pause. The kind that has caused it comes last, so that it cannot starve the others. */
  #resumeOrder: readonly RunKind[] = ['command', 'query', 'action'];

  constructor(host: ServiceHost, logWarning: HandlerScope['warn']) {
    this.host = host;
    this.faults = new FaultLog(host);
    this.#logWarning = logWarning;
  }

  /** Logs a warning after the time slice, so that the watchdog never terminates the logger. */
  readonly warn: HandlerScope['warn'] = (subject, text) => {
    this.#warnings.set(subject, text);
  };

  /** Returns how long no such call may start. */
  pauseMs(kind: RunKind): number {
    const { clock, maxMs } = this.host;
    const delayMs = (this.#resumeOrder.indexOf(kind) / 2) * START_WINDOW * maxMs;
    return Math.max(0, this.#pausedUntil + delayMs - clock.now());
  }

  /** Runs one time slice, and returns the outcomes of the first calls. A call without an outcome must be offered again. */
  run<Outcome>(batch: Batch<Outcome>): Outcome[] {
    const { clock, pagedReads } = this.host;
    this.#suspects = this.#suspects.filter(({ until }) => until > clock.now()).slice(-MAX_SUSPECTS);
    const needsDisk = this.#suspects.some((each) => each.diskOverruns > 0 && each.overruns < MAX_OVERRUNS);
    const slice = new ServiceSlice(this.host, batch, needsDisk);
    const outcomes: Outcome[] = [];
    const failures: [name: string, failure: Failure][] = [];
    const fail = (call: ServiceCall, failure: Failure): Outcome => {
      failures.push([call.name, failure]);
      return batch.fail(call, failure);
    };
    const isFinished = slice.watch(() => this.#runCalls(batch, slice, outcomes, fail));
    slice.catchRejections(this.faults, failures);
    // A termination or a stack overflow may have interrupted an update of the cache.
    if (!isFinished || failures.some(([, failure]) => isStackOverflow(failure))) pagedReads?.clearCache();
    this.#countBlock(batch.kind, slice.blockedMs);
    if (!isFinished || slice.hasOverrun) {
      const call = slice.current?.index === outcomes.length ? slice.current.call : null;
      if (call !== null && this.#countOverrun(batch.kind, call, slice.isDiskBound))
        outcomes.push(fail(call, this.#timeoutOf(batch.kind, call)));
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
    return outcome ?? this.#timeoutOf(kind, call);
  }

  /** The time slices of one turn add up, as when many actions start together. */
  #countBlock(kind: RunKind, ms: number): void {
    const { clock, scheduler, maxMs } = this.host;
    if (this.#blockedMs === 0 && ms > 0)
      scheduler.nextTurn(() => {
        this.#blockedMs = 0;
      });
    this.#blockedMs += ms;
    if (this.#blockedMs < LONG_BLOCK * maxMs) return;
    const until = clock.now() + PAUSE_FACTOR * this.#blockedMs;
    this.#blockedMs = 0;
    if (until <= this.#pausedUntil) return;
    this.#pausedUntil = until;
    this.#resumeOrder = [...this.#resumeOrder.filter((each) => each !== kind), kind];
  }

  #timeoutOf(kind: RunKind, { name }: ServiceCall): Failure {
    const message = `the ${kind} ${name} timed out after running for ${this.host.maxMs} ms: look for an endless loop, or do less in one call`;
    return { reason: ServiceReason.timeLimit, message, frames: '' };
  }

  #runCalls<Outcome>(
    batch: Batch<Outcome>,
    slice: ServiceSlice,
    outcomes: Outcome[],
    fail: Batch<Outcome>['fail'],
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
      } catch (thrown) {
        if (slice.hasOverrun) return;
        const failure = toFailure(`the ${kind} ${call.name}`, thrown);
        outcomes.push(fail(call, failure));
        if (isStackOverflow(failure)) return;
      }
      if (suspect !== undefined) {
        suspect.until = Number.NEGATIVE_INFINITY;
        return;
      }
    }
  }

  /**
   * Without this rule, one caller's pipeline of endless calls would delay all other calls for minutes. It never affects another caller,
   * and tells unknown callers apart by their input.
   */
  #isBarred(kind: RunKind, { name, caller, input }: ServiceCall): boolean {
    return this.#suspects.some(
      ({ call, ...suspect }) =>
        suspect.overruns >= MAX_OVERRUNS &&
        suspect.kind === kind &&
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
  #countOverrun(kind: RunKind, call: ServiceCall, isDiskBound: boolean): boolean {
    const suspect = this.#findSuspect(kind, call) ?? { kind, call, overruns: 0, diskOverruns: 0, until: 0 };
    if (!this.#suspects.includes(suspect)) this.#suspects.push(suspect);
    if (isDiskBound && suspect.diskOverruns < MAX_DISK_OVERRUNS) suspect.diskOverruns += 1;
    else suspect.overruns += 1;
    // With a long time limit, the pause alone would outlast the record.
    suspect.until = this.host.clock.now() + this.pauseMs(kind) + SUSPECT_MS;
    return suspect.overruns >= MAX_OVERRUNS;
  }
}

function isStackOverflow({ reason, message }: Failure): boolean {
  return reason === ServiceReason.exception && message.includes('Maximum call stack size exceeded');
}
