import type { ApplyContext } from '@smalti/core';
import { ELEMENT_WORK, type KvLimits } from '../budget.ts';
import { demandsOf, sizeOf } from '../demands.ts';
import type { KvMachine } from '../machine.ts';
import type { KvCommand, KvStep } from '../types.ts';
import { ScriptAborted, type ScriptEngine, ScriptOverLimit } from './engine.ts';
import type { ScriptEffects, ScriptRequest } from './operations.ts';
import type { ScriptPreparerDeps } from './preparer.ts';
import { type ScriptLimits, ScriptRun, type ScriptServices } from './script-run.ts';
import { ScriptTimeSlice } from './time-slice.ts';

/** The limits of a script that did not come through a gateway. */
const DEFAULT_LIMITS: KvLimits = { work: 400_000, allowance: 2 ** 48, spent: 0, spare: 0 };
/**
 * A slow script that cannot pause is stopped after this many times `inlineMs`, which is about a quarter of
 * the election timeout.
 */
const MAX_SLICE_FACTOR = 3;
const WAITED_TOO_LONG =
  'TRYAGAIN the script has no effect: it is slow, and has waited too long behind other slow scripts. Send fewer at a time';

export interface ForkLimits {
  readonly maxCommandBytes: number;
  readonly maxMs: number;
  /** Set if a script that takes longer than this can run again as a slow script. */
  readonly inlineMs?: number;
}

/** A copy of the machine on which the leader runs one round of commands, or one slow command. */
export class ScriptFork {
  readonly machine: KvMachine;
  readonly #deps: ScriptPreparerDeps;
  readonly #engine: ScriptEngine;
  readonly #limits: ForkLimits;
  readonly #services: ScriptServices;
  readonly #releases: (() => void)[] = [];
  /** The hash of the script that has started last. */
  #sha = '';

  /** @param lastRead is shared by the forks of one leader. */
  constructor(
    deps: ScriptPreparerDeps,
    engine: ScriptEngine,
    limits: ForkLimits,
    lastRead = { microseconds: 0 },
  ) {
    this.machine = deps.machine.fork();
    this.#deps = deps;
    this.#engine = engine;
    this.#limits = limits;
    const forkedAt = deps.now();
    this.#services = {
      receiversOf: (message) => deps.receiversOf?.(message) ?? 0,
      atClose: (release) => this.#releases.push(release),
      // All commands of a fork have the timestamp that was reserved when it was made.
      microseconds: () => {
        const now = this.machine.time * 1_000 + Math.floor((deps.now() - forkedAt) * 1_000);
        lastRead.microseconds = Math.max(lastRead.microseconds + 1, now);
        return lastRead.microseconds;
      },
    };
  }

  apply(command: KvCommand, context: ApplyContext): void {
    this.machine.apply(command, context);
  }

  tick(context: ApplyContext, jumpMs: number, leadMs?: number): void {
    if (jumpMs > 0) this.machine.timeJumped(jumpMs, context);
    if (leadMs !== undefined) this.machine.setCalendarLead(leadMs, context);
    this.machine.tick(context);
  }

  /**
   * Applies the command to the fork, and returns it with each script replaced by its effects. If a script
   * exceeds a limit, the whole command is replaced by the error. Nothing is rolled back: the fork is dropped
   * instead.
   */
  prepare(
    command: KvCommand,
    context: ApplyContext,
  ): { command: KvCommand; diverged: boolean; isSlow?: boolean } {
    const { inlineMs, maxMs } = this.#limits;
    const mayBeSlow = inlineMs !== undefined && this.#engine.pausable !== undefined;
    const limits = this.#resolveLimits(command, false, mayBeSlow ? inlineMs : maxMs);
    const replaced = new Map<KvStep, ScriptEffects>();
    try {
      this.machine.apply(command, context, (request, target) => {
        this.#sha = request.sha;
        const run = new ScriptRun(target, limits, this.#services);
        // An engine does not time short scripts, but a transaction may have thousands.
        if (mayBeSlow && replaced.size > 0) run.checkTime();
        const effects = run.evaluate(request, this.#engine);
        replaced.set(request, effects);
        return effects;
      });
    } catch (error) {
      if (error instanceof ScriptOverLimit && mayBeSlow) return { command, diverged: true, isSlow: true };
      return { command: this.#handleAbort(command, context, error), diverged: true };
    }
    return { command: withEffects(command, replaced), diverged: false };
  }

  /** Like {@link prepare}, but in time slices and with the limits of a slow command. */
  *prepareSlowly(command: KvCommand, context: ApplyContext): Generator<void, KvCommand> {
    if (this.#limits.maxMs === 0) return errorEffects(command, context, WAITED_TOO_LONG);
    const deps = this.#deps;
    const slice = new ScriptTimeSlice(deps);
    const slices = this.#runInSlices(command, context, slice);
    deps.ranSlowly?.();
    try {
      for (let next = slices.next(); ; next = slices.next()) {
        if (next.done) return next.value;
        yield;
        slice.begin();
      }
    } catch (error) {
      return this.#handleAbort(command, context, error);
    }
  }

  close(): void {
    for (const release of this.#releases.splice(0)) release();
    this.machine.release();
  }

  *#runInSlices(
    command: KvCommand,
    context: ApplyContext,
    slice: ScriptTimeSlice,
  ): Generator<void, KvCommand> {
    const engine = this.#engine.pausable?.(() => slice.isOver);
    const { maxMs, inlineMs = maxMs } = this.#limits;
    // A large transaction is slow whatever its scripts do, so it can reach an engine that cannot pause.
    const given = this.#resolveLimits(command, true, engine === undefined ? inlineMs : maxMs);
    const isLate = (): boolean => {
      slice.check(MAX_SLICE_FACTOR * inlineMs);
      return given.isLate();
    };
    const limits = { ...given, isLate };
    const replaced = new Map<KvStep, ScriptEffects>();
    const scripts = this.machine.applyWithScripts(command, context);
    for (let next = scripts.next(); !next.done;) {
      const [request, target] = next.value;
      this.#sha = request.sha;
      const run = new ScriptRun(target, limits, this.#services);
      const effects =
        engine === undefined
          ? run.evaluate(request, this.#engine)
          : yield* run.evaluateInSlices(request, engine);
      replaced.set(request, effects);
      if (slice.isOver) yield;
      next = scripts.next(effects);
      if (!next.done) run.checkTime();
    }
    return withEffects(command, replaced);
  }

  #handleAbort(command: KvCommand, context: ApplyContext, error: unknown): KvCommand {
    if (/* mark: is-script-bug */ !(error instanceof ScriptAborted)) throw error;
    if (error instanceof ScriptOverLimit) this.#deps.stopped?.(this.#sha, error);
    return errorEffects(command, context, error.message);
  }

  #resolveLimits(command: KvCommand, isSlow: boolean, maxMs: number): ScriptLimits {
    const { maxCommandBytes, inlineMs } = this.#limits;
    const given = command.limits ?? DEFAULT_LIMITS;
    const { work, allowance, spent, spare } = given;
    const deadline = this.#deps.now() + maxMs;
    const others =
      command.op === 'transaction'
        ? { ...command, steps: command.steps.filter((step) => !isScript(step)) }
        : null;
    return {
      // The leader does each write twice: once on the fork, and again when it applies the log entry. Only a
      // slow script pauses in between.
      work: isSlow ? this.#slowWorkBudget(command, others, given) : work / 2,
      readWork: work,
      allowance,
      spent,
      spare,
      maxMs,
      isSlow,
      maxBytes: maxCommandBytes,
      entryBytes: maxCommandBytes - (others === null ? 0 : sizeOf(others)),
      isLate: () => this.#deps.now() > deadline,
      // An inline attempt that runs out of time is repeated as a slow one. Any other run keeps half of its
      // time for the script.
      hasSpareTime: () => (!isSlow && maxMs === inlineMs) || this.#deps.now() < deadline - maxMs / 2,
    };
  }

  /**
   * Returns the work that is left for the writes of a slow command's scripts, besides the `others` of a
   * transaction.
   */
  #slowWorkBudget(command: KvCommand, others: KvCommand | null, limits: KvLimits): number {
    // The gateway has charged the keys and arguments of the scripts, which replicas never see.
    const unseen = demandsOf(command).elements - (others === null ? 0 : demandsOf(others).elements);
    const otherWork = others === null ? 0 : Math.min(this.machine.workOf(others, limits), limits.work / 2);
    return limits.work + (command.limits === undefined ? 0 : unseen * ELEMENT_WORK) - otherWork;
  }
}

function isScript(step: KvStep): step is ScriptRequest {
  return step.op === 'eval';
}

/**
 * If a failed condition kept a script from running, the script stays in the command unchanged, because
 * replicas will not reach it either.
 */
function withEffects(command: KvCommand, replaced: ReadonlyMap<KvStep, ScriptEffects>): KvCommand {
  if (command.op !== 'transaction') return replaced.get(command) ?? command;
  return {
    ...command,
    steps: command.steps.map((step) => /* mark: script-effects */ replaced.get(step) ?? step),
  };
}

/** Returns a command that changes nothing, and whose result is the error `message`. */
function errorEffects({ op }: KvCommand, { at, time }: ApplyContext, message: string): ScriptEffects {
  const reply = (op === 'transaction' ? 'EXECABORT Transaction discarded because of: ' : '') + message;
  return {
    op: 'effects',
    index: at.index,
    time,
    steps: [],
    grownBytes: 0,
    cache: null,
    aborted: true,
    reply,
    messages: [],
  };
}
