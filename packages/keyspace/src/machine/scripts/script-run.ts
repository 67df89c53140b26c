import type { Cost } from '../../operation/cost.ts';
import type { Database } from '../../operation/database.ts';
import { spentSince } from '../../operation/ledger.ts';
import type { KvError, KvResult } from '../../operation/result.ts';
import { SINCE } from '../../operation/versions.ts';
import { Budget, type KvLimits, OUT_OF_MEMORY, TOO_MUCH_WORK } from '../budget.ts';
import { demandsOf } from '../demands.ts';
import type { KvMachine } from '../machine.ts';
import { isQueryOpcode, operationBytes, operationOf } from '../operations.ts';
import type { KvStep } from '../types.ts';
import { cachedScript, scriptBytes } from './cache.ts';
import {
  type PausableEngine,
  type Script,
  ScriptAborted,
  type ScriptEngine,
  type ScriptHost,
  type ScriptMessage,
  ScriptOverLimit,
} from './engine.ts';
import type { ScriptEffects, ScriptRequest } from './operations.ts';

const NO_SCRIPT = '-NOSCRIPT No matching script. Please use EVAL.\r\n';
/** An upper bound on the encoded size of an `effects` command, excluding its steps, source and reply. */
const EFFECTS_OVERHEAD_BYTES = 128;
/** The maximum size of the length prefix of a step or a string, in bytes. */
const LENGTH_BYTES = 5;
/**
 * The work of decoding and applying one write of a slow script, besides its elements. In other scripts, the
 * time limit bounds this work.
 */
const WRITE_WORK = 4;

/** Gives a script access to the fork (the leader's copy of the machine) while the leader runs that script. */
export interface ScriptTarget {
  readonly machine: KvMachine;
  readonly database: Database;
  /**
   * Runs a step in the way that replicas replay it.
   * @param log receives the step, unless it is a read, fails, or is a no-op.
   */
  run(step: KvStep, log?: KvStep[]): KvResult;
  charge(budget: Budget, step: KvStep): Cost | KvError;
}

/**
 * A command that is being applied to a fork. It yields each script that it reaches, and continues with that
 * script's effects.
 */
export type PendingScripts<Result> = Generator<readonly [ScriptRequest, ScriptTarget], Result, ScriptEffects>;

/** The limits that all scripts of one command share. */
export interface ScriptLimits extends KvLimits {
  readonly maxMs: number;
  /** The maximum size of the effects. */
  readonly maxBytes: number;
  /**
   * True for a slow command. Only its writes then add up to `work`, because the leader can pause between two
   * reads.
   */
  readonly isSlow: boolean;
  /** The maximum work of one read of a slow command. */
  readonly readWork: number;
  /** Returns true once `maxMs` have passed. */
  isLate(): boolean;
  /** See {@link ScriptHost.hasSpareTime}. */
  hasSpareTime(): boolean;
  /** The remaining work budget, and the remaining bytes of the log entry. */
  work: number;
  entryBytes: number;
}

/** The services of the leader's process that scripts use. */
export interface ScriptServices {
  receiversOf(message: ScriptMessage): number;
  /** Returns the group time in microseconds: see {@link ScriptHost.microseconds}. */
  microseconds(): number;
  atClose(release: () => void): void;
}

/** A compiled script that is about to run. */
interface ReadyScript {
  readonly script: Script;
  readonly isCached: boolean;
}

/** One script on the leader's fork. It enforces the limits, and records the writes. */
export class ScriptRun implements ScriptHost {
  readonly machine: KvMachine;
  readonly #target: ScriptTarget;
  readonly #limits: ScriptLimits;
  readonly #steps: KvStep[] = [];
  readonly #messages: ScriptEffects['messages'][number][] = [];
  readonly #services: ScriptServices;
  #memoryBefore: number;
  /** The maximum net growth of the state, in bytes, measured when the script ends. */
  readonly #maxGrowthBytes: number;
  /** True once a write has succeeded. As in Redis, a write that changed nothing counts. */
  #hasWritten = false;

  constructor(target: ScriptTarget, limits: ScriptLimits, surroundings: ScriptServices) {
    this.#services = surroundings;
    this.machine = target.machine;
    this.#target = target;
    this.#limits = limits;
    this.#memoryBefore = target.machine.memory;
    this.#maxGrowthBytes = Math.max(0, limits.allowance - spentSince(target.database, limits.spent));
  }

  get isFull(): boolean {
    return this.#maxGrowthBytes === 0;
  }

  get maxMs(): number {
    return this.#limits.maxMs;
  }

  get #grownBytes(): number {
    return Math.max(0, this.machine.memory - this.#memoryBefore);
  }

  /**
   * Runs or loads the script, and returns its effects. The writes have then been made on the fork.
   * @throws ScriptAborted
   */
  evaluate(request: ScriptRequest, engine: ScriptEngine): ScriptEffects {
    const opened = this.#prepareScript(request, engine);
    if (!('script' in opened)) return opened;
    const reply = engine.run(opened.script, this);
    return this.#finish(opened, reply);
  }

  /** Like {@link evaluate}, but yields whenever the script pauses. */
  *evaluateInSlices(request: ScriptRequest, engine: PausableEngine): Generator<void, ScriptEffects> {
    const opened = this.#prepareScript(request, engine);
    return 'script' in opened ? this.#finish(opened, yield* engine.run(opened.script, this)) : opened;
  }

  /** Returns the effects of a request that has no script to run. */
  #prepareScript(
    { mode, sha, source: given, keys, args, db = 0 }: ScriptRequest,
    engine: Pick<ScriptEngine, 'compile'>,
  ): ReadyScript | ScriptEffects {
    const cached = cachedScript(this.#target.database, sha);
    const source = given ?? cached?.source;
    if (source === undefined) return this.#buildEffects(NO_SCRIPT);
    const script: Script = { sha, source, keys, args, db, readOnly: mode === 'read' };
    const problem = engine.compile(script, this);
    if (problem !== null) return this.#buildEffects(problem);
    if (mode === 'load') {
      if (cached === null && scriptBytes(source) > this.#maxGrowthBytes)
        return this.#buildEffects(`-${OUT_OF_MEMORY.message}\r\n`);
      return this.#buildEffects(`$${sha.length}\r\n${sha}\r\n`, cached?.pinned ? null : [sha, source, true]);
    }
    return { script, isCached: cached !== null };
  }

  #finish({ script: { sha, source }, isCached }: ReadyScript, reply: string): ScriptEffects {
    if (this.#grownBytes > this.#maxGrowthBytes) throw new ScriptAborted(OUT_OF_MEMORY.message);
    // Caching is optional, so it never makes a script fail.
    const freeBytes = Math.min(
      this.#maxGrowthBytes - this.#grownBytes,
      this.#limits.entryBytes - reply.length,
    );
    return this.#buildEffects(
      reply,
      !isCached && scriptBytes(source) <= freeBytes ? [sha, source, false] : null,
    );
  }

  run(step: KvStep): KvResult {
    const isWrite = !isQueryOpcode(operationOf(step.op).number);
    const { bytes, elements, dependsOnState } = demandsOf(step as Parameters<typeof demandsOf>[0]);
    // As in Redis, a script gets a catchable out-of-memory error only if it has not written yet.
    if (bytes > 0 && this.isFull && !this.#hasWritten) return OUT_OF_MEMORY;
    const freeBytes = this.#maxGrowthBytes + this.#limits.spare - this.#grownBytes - bytes;
    if (freeBytes < 0) throw new ScriptAborted(OUT_OF_MEMORY.message);
    const limits = this.#limits;
    const isSummed = isWrite || !limits.isSlow;
    let left = (isSummed ? limits.work : limits.readWork) - elements;
    if (isWrite && limits.isSlow) left -= WRITE_WORK;
    if (dependsOnState && left >= 0) left -= this.#stateWork(step, left, freeBytes);
    if (/* mark: script-work-left */ left < 0) throw tooMuchWorkError(isSummed);
    if (isSummed) limits.work = left;
    // Computing the encoded size also validates the step before it runs, so that the fork never holds a write
    // that cannot be logged.
    const encoded = isWrite ? operationBytes(step) + LENGTH_BYTES : 0;
    const logged = this.#steps.length;
    const result = this.#target.run(step, this.#steps);
    if (this.#steps.length > logged) this.#reserveEntryBytes(encoded);
    this.#hasWritten ||= isWrite && result.kind !== 'error';
    return result;
  }

  publish(message: ScriptMessage): number {
    const { kind, channel, payload } = message;
    if (this.#target.database.version >= SINCE.loggedMessages) {
      const [hasWritten, memory] = [this.#hasWritten, this.machine.memory];
      this.run({ op: 'publish', kind, channel, payload });
      // A message costs work like a write, but the memory rules ignore it: only one index is stored for all
      // messages.
      this.#hasWritten = hasWritten;
      this.#memoryBefore += Math.max(0, this.machine.memory - memory);
    } else {
      this.#reserveEntryBytes(1 + 2 * LENGTH_BYTES + channel.length + payload.length);
      this.#messages.push([kind, channel, payload]);
    }
    return this.#services.receiversOf(message);
  }

  atClose(release: () => void): void {
    this.#services.atClose(release);
  }

  microseconds(): number {
    return this.#services.microseconds() - 1_000 * this.machine.leadMs;
  }

  hasSpareTime(): boolean {
    return this.#limits.hasSpareTime();
  }

  checkTime(): void {
    if (/* mark: script-has-time */ !this.#limits.isLate()) return;
    const setting = this.#limits.isSlow ? 'script-time-limit (scriptTimeLimitMs)' : 'timing.electionMinMs';
    throw new ScriptOverLimit(
      'time',
      `it timed out after ${this.maxMs} ms. Do less in one call, or raise ${setting}`,
    );
  }

  /** Returns the work of a step that depends on the state, or infinity if that exceeds `work`. */
  #stateWork(step: KvStep, work: number, allowance: number): number {
    const cost = this.#target.charge(new Budget(null, { work, allowance, spent: 0, spare: 0 }), step);
    if (cost === TOO_MUCH_WORK) return Number.POSITIVE_INFINITY;
    if ('kind' in cost) throw new ScriptAborted(cost.message);
    return cost.work;
  }

  #reserveEntryBytes(bytes: number): void {
    this.#limits.entryBytes -= bytes;
    if (/* mark: script-bytes-left */ this.#limits.entryBytes >= 0) return;
    const reason = `its writes and its reply exceed ${this.#limits.maxBytes} bytes`;
    throw new ScriptOverLimit('size', `${reason}. Do less in one call, or raise limits.maxCommandBytes`);
  }

  #buildEffects(reply: string, cache: ScriptEffects['cache'] = null): ScriptEffects {
    this.#reserveEntryBytes(EFFECTS_OVERHEAD_BYTES + reply.length + (cache?.[1].length ?? 0));
    const { index, time } = this.#target.database;
    const grownBytes = this.#grownBytes + (cache === null ? 0 : scriptBytes(cache[1]));
    return {
      op: 'effects',
      index,
      time,
      steps: /* mark: script-writes */ this.#steps,
      grownBytes,
      cache,
      aborted: false,
      reply,
      messages: this.#messages,
    };
  }
}

function tooMuchWorkError(isSummed: boolean): ScriptOverLimit {
  const reason = `${isSummed ? 'its commands are' : 'one of its reads is'} too large, and would block the nodes for too long`;
  return new ScriptOverLimit(
    'work',
    `${reason}. Process fewer members in one call, or raise timing.electionMinMs`,
  );
}
