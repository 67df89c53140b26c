import { SINCE } from '../../operation/versions.ts';
import { isUnprepared } from '../codecs.ts';
import type { KvMachine } from '../machine.ts';
import type { ScriptEngine, ScriptMessage, ScriptOverLimit } from './engine.ts';
import { type ForkLimits, ScriptFork } from './script-fork.ts';

/** The dependencies of a {@link ScriptPreparer}. */
export interface ScriptPreparerDeps {
  readonly machine: Pick<KvMachine, 'fork'>;
  /**
   * Called for the first script while this node leads. If loading fails, the waiting scripts get that error,
   * and a later script tries again.
   */
  loadEngine(): Promise<ScriptEngine>;
  /** Returns the monotonic time, in milliseconds. */
  now(): number;
  /** Returns the number of subscribers that a message would reach. Default: 0. */
  receiversOf?(message: ScriptMessage): number;
  /** The time limit of a slow script, in milliseconds. The group has a default. */
  readonly timeLimitMs?: number | undefined;
  /** Called when a command begins to run in time slices. */
  ranSlowly?(): void;
  /** Called when a script has been stopped for good. */
  stopped?(sha: string, error: ScriptOverLimit): void;
}

/**
 * The `preparer` of a key-value group: it runs scripts on the leader, so that the log holds each script's
 * effects instead of the script.
 */
export class ScriptPreparer {
  readonly slowCommands?: { readonly since: number; readonly maxMs?: number | undefined };
  /** The last group time that a script has read, in microseconds. */
  readonly #lastMicroseconds = { microseconds: 0 };
  readonly #deps: ScriptPreparerDeps;
  #engine: ScriptEngine | null = null;
  /** Replaces the script engine for one round of commands after loading the engine has failed. */
  #failingEngine: ScriptEngine | null = null;
  #isLoading = false;

  constructor(deps: ScriptPreparerDeps) {
    this.#deps = deps;
    this.slowCommands = { since: SINCE.slowScripts, maxMs: deps.timeLimitMs };
  }

  wants(command: Uint8Array): boolean {
    return isUnprepared(command);
  }

  isReady(loaded: () => void): boolean {
    if (this.#engine !== null || this.#failingEngine !== null) return true;
    if (!this.#isLoading) void this.#loadEngine().then(loaded);
    return false;
  }

  fork(limits: ForkLimits): ScriptFork {
    const engine = this.#engine ?? this.#failingEngine ?? failingEngine('it is not loaded');
    this.#failingEngine = null;
    return new ScriptFork(this.#deps, engine, limits, this.#lastMicroseconds);
  }

  async #loadEngine(): Promise<void> {
    this.#isLoading = true;
    try {
      this.#engine = await this.#deps.loadEngine();
    } catch (error) {
      this.#failingEngine = failingEngine(String(error).replace(/[^ -~]+/g, ' '));
    }
    this.#isLoading = false;
  }
}

function failingEngine(reason: string): ScriptEngine {
  const reply = (): string => `-ERR the leader cannot load the Lua interpreter: ${reason}\r\n`;
  return { compile: reply, run: reply };
}
