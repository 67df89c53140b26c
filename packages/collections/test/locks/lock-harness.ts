import { delayZeroTimers } from '@smalti/config/late-timers';
import { type ErrorCode, type LogFields, SmaltiError, silentLogger } from '@smalti/core';
import { NEWEST_ACTIVATION } from '@smalti/core/internal';
import { needsVersion, priorityOf } from '@smalti/keyspace/internal';
import { type SimNode, SimRandom, Simulation } from '@smalti/simulator';
import type { KeyspaceClient } from '../../src/backend/keyspace-client.ts';
import { Observers } from '../../src/backend/observers.ts';
import { type Collections, type KvCommand, KvMachine, type KvResult } from '../../src/index.ts';
import { backend } from '../backend.ts';

/** The default one-way latency between a process and the group, in milliseconds. */
const ONE_WAY_MS = 2;
const RETRY_MS = 20;
const START_TIME = 1_000_000;

/** A process of a group. */
export interface Process {
  readonly node: SimNode;
  readonly collections: Collections;
  /** While true, the commands that the process sends are lost. */
  isCut: boolean;
  /** If set, the process's calls fail immediately with this code. */
  fails: ErrorCode | null;
  /** If set, it receives each command of the process, and may refuse it or lose its reply. */
  intercept: (<T>(command: KvCommand, send: () => Promise<T>) => Promise<T>) | null;
  /** Abort this to make the process leave the group. */
  readonly end: AbortController;
  /** The one-way latency between this process and the group, in milliseconds. */
  oneWayMs: number;
  /**
   * Commands other than renewals are sent after this many milliseconds, as if they were queued behind a burst
   * of writes.
   */
  backlogMs: number;
  /** The timeout of each renewal that the process has sent. */
  readonly renewalTimeoutsMs: number[];
  /** False while the process does not know group time, as right after its start. */
  knowsTime: boolean;
  readonly warnings: { readonly message: string; readonly fields: LogFields | undefined }[];
}

/**
 * A simulated group on virtual time. A single state machine stands in for the replicated log, and the
 * processes can be paused, killed and cut off.
 */
export class LockHarness {
  readonly sim = new Simulation({ seed: 3, microtaskTurns: backend.microtaskTurns });
  readonly machine = new KvMachine();
  cluster = 'c1'.repeat(16);
  readonly log: KvCommand['op'][] = [];
  /** The active state machine version. */
  version: number = this.machine.version;
  /** The activation that is in force. */
  activation = NEWEST_ACTIVATION;
  #jumpedMs = 0;

  /**
   * @param timerSeed decides which timers of 0 ms are overtaken by replies. With null, all timers are
   * punctual.
   */
  constructor(timerSeed: number | null = 1) {
    if (timerSeed !== null) delayZeroTimers(this.sim, new SimRandom(`timers ${timerSeed}`));
  }

  get time(): number {
    return START_TIME + this.#jumpedMs + Math.floor(this.sim.now);
  }

  get #context() {
    return { time: this.time, version: this.version, activation: this.activation };
  }

  /** Moves group time ahead, as a leader does when the wall clocks have been set forward. */
  jump(ms: number): void {
    this.#jumpedMs += ms;
    this.machine.timeJumped(ms, this.#context);
    this.machine.tick(this.#context);
  }

  /**
   * Logs how far group time is ahead of calendar time, as a leader does when the wall clocks have been set
   * back.
   */
  setCalendarOffset(ms: number): void {
    this.machine.setCalendarLead(ms, this.#context);
    this.machine.tick(this.#context);
  }

  process(name: string): Process {
    const process = {
      node: this.sim.node(name),
      isCut: false,
      fails: null,
      intercept: null as Process['intercept'],
      end: new AbortController(),
      oneWayMs: ONE_WAY_MS,
      backlogMs: 0,
      renewalTimeoutsMs: [],
      knowsTime: true,
      warnings: [],
    };
    const member = {
      client: this.#createClient(process),
      machine: this.machine,
      process: process.node.process,
      version: () => this.version,
    };
    const chosen = backend.of(member);
    const collections = new backend.Collections({
      ...chosen,
      execute: (command, options) => {
        if (process.fails !== null) return Promise.reject(createError(process.fails));
        const send = () => chosen.execute(command, options);
        return process.intercept?.(command, send) ?? send();
      },
      time: () => (process.knowsTime ? chosen.time() : null),
    });
    return Object.assign(process, { collections });
  }

  /** Applies a command directly, as when an older release has logged it. */
  apply(command: KvCommand): KvResult {
    const { commands } = this.machine;
    this.log.push(command.op);
    const context = this.#context;
    const result = this.machine.apply(commands.decode(commands.encode(command)), context);
    this.#tickIfDue();
    return result;
  }

  /** Applies a tick, as a leader does when its clock has passed the state machine's next deadline. */
  #tickIfDue(): void {
    const deadline = this.machine.nextDeadline(this.version);
    if (deadline === null) return;
    this.sim.schedule(deadline - this.time, 'tick', () => {
      if (deadline !== this.machine.nextDeadline(this.version)) return;
      this.machine.tick(this.#context);
      this.#tickIfDue();
    });
  }

  #createClient(process: Omit<Process, 'collections'>): KeyspaceClient {
    const { machine, sim } = this;
    const { node } = process;
    const at = () => ({ index: this.log.length, term: 1 }) as never;
    return {
      execute: (command, { signal, timeoutMs = 10_000 } = {}) =>
        new Promise((resolve, reject) => {
          let isOver = false;
          const fail = (code: ErrorCode) => {
            isOver = true;
            reject(createError(code));
          };
          if (process.end.signal.aborted) return fail('GROUP_CLOSED');
          if (signal?.aborted) return fail('ABORTED');
          if (priorityOf(command) === 'renewal') process.renewalTimeoutsMs.push(timeoutMs);
          if (needsVersion(command) > this.version)
            return reject(
              new SmaltiError(
                'REJECTED',
                `${command.op} needs version ${needsVersion(command)} of the state machine`,
              ),
            );
          const abort = () => fail('ABORTED');
          signal?.addEventListener('abort', abort);
          const deadline = node.clock.setTimer(timeoutMs, () => fail('UNKNOWN_OUTCOME'));
          // A command in flight arrives even if its call has ended. A lost command is resent while the caller
          // waits.
          const arrive = (): void => {
            if (!process.isCut) {
              const result = this.apply(command);
              node.process.post(process.oneWayMs, 'answer', () => {
                deadline.cancel();
                signal?.removeEventListener('abort', abort);
                resolve({ result, at: at() });
              });
            } else if (!isOver && node.running) {
              sim.schedule(RETRY_MS, 'command', () => isOver || arrive());
            }
          };
          // Changes of the shared state machine also wake a process that is paused or dead. That process must
          // not act on the changes.
          const { oneWayMs } = process;
          const waitMs = priorityOf(command) === 'renewal' ? 0 : process.backlogMs;
          node.process.post(waitMs, 'send', () => sim.schedule(oneWayMs, 'command', arrive));
        }),
      query: async (query) => ({ result: machine.query(query), at: at() }),
      peek: (query) => machine.query(query),
      conditionOn: (key, member) => machine.conditionOn(key, member),
      holds: (condition) => machine.holds(condition),
      changes: machine.changes,
      observers: new Observers({ machine, clock: node.clock, random: node.random, time: () => this.time }),
      clock: node.clock,
      random: node.random,
      logger: { ...silentLogger, warn: (message, fields) => void process.warnings.push({ message, fields }) },
      time: () => this.time,
      leadMs: () => machine.leadMs,
      ended: process.end.signal,
      cluster: () => this.cluster,
      applied: () => this.log.length,
      reaches: async () => {},
    };
  }
}

function createError(code: ErrorCode): SmaltiError {
  return new SmaltiError(code, code, { outcome: 'unknown' });
}

/** Resolves after `ms` on the clock of the process. */
export function pause({ node }: Process, ms: number): Promise<void> {
  return new Promise((resolve) => void node.clock.setTimer(ms, resolve));
}

export function untilAborted({ signal }: { readonly signal: AbortSignal }): Promise<void> {
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve()));
}

/** Returns a test harness with three processes. */
export function threeProcesses(
  timerSeed?: number,
): { readonly harness: LockHarness; readonly sim: Simulation } & Readonly<Record<'a' | 'b' | 'c', Process>> {
  const harness = new LockHarness(timerSeed);
  return {
    harness,
    sim: harness.sim,
    a: harness.process('a'),
    b: harness.process('b'),
    c: harness.process('c'),
  };
}

/** Marks a promise as handled, so that a test can expect its rejection later. */
export function markHandled<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {});
  return promise;
}

export function warningsOf({ warnings }: Process): string {
  return warnings.map(({ message }) => message).join('\n');
}
