import type { Logger } from '@smalti/core';
import {
  OUT_OF_MEMORY,
  type PausableEngine,
  type Script,
  ScriptAborted,
  type ScriptEngine,
  type ScriptHost,
  ScriptOverLimit,
} from '@smalti/keyspace/internal';
import { failure } from '../resp/protocol/reply.ts';
import { FUEL_PER_SLICE, Interpreter, type LuaHost } from './interpreter.ts';
import { ScriptClient } from './script-client.ts';

/**
 * A script gets this much fuel for each millisecond of its time limit. A Lua instruction takes one or two
 * units.
 */
const FUEL_PER_MS = 200_000;
/**
 * The time limit is not checked until a script has used this much fuel (a measure of executed instructions),
 * which takes about 10 ms. A pause of the process therefore cannot stop a short script.
 */
const UNTIMED_FUEL = 1_000_000;
/**
 * The interpreter is replaced when its compiled scripts exceed this many bytes. Each script counts as its
 * source plus 1 KiB.
 */
const MAX_COMPILED_BYTES = 4 * 1024 * 1024;
const COMPILED_OVERHEAD_BYTES = 1024;
/**
 * The maximum number of messages that one script writes to the node's log, and the maximum characters in
 * each.
 */
const MAX_LOG_MESSAGES = 100;
const MAX_LOG_LENGTH = 1024;

const LOG_LEVELS = ['debug', 'debug', 'info', 'warn'] as const;
const SHEBANG_FLAGS = ['no-writes', 'allow-oom', 'allow-stale', 'no-cluster', 'allow-cross-slot-keys'];

/** Runs Lua scripts as Redis 7.0 does. */
export class LuaEngine implements ScriptEngine {
  readonly #logger: Logger;
  readonly #isSliceOver: (() => boolean) | null;
  #interpreter: Interpreter | null;
  /**
   * The shebang flags of each compiled script; null if it has no shebang. The replicated script cache, not
   * this map, decides whether a script exists.
   */
  readonly #compiledScripts = new Map<string, readonly string[] | null>();
  #compiledBytes = 0;

  /** @param isSliceOver is given for the engine of a slow command: see {@link pausable}. */
  constructor(logger: Logger, isSliceOver: (() => boolean) | null = null) {
    this.#logger = logger;
    this.#isSliceOver = isSliceOver;
    // The first script must not pay for starting the interpreter. A slow script has time for that.
    this.#interpreter = isSliceOver === null ? new Interpreter() : null;
  }

  pausable(isSliceOver: () => boolean): PausableEngine {
    const engine = new LuaEngine(this.#logger, isSliceOver);
    return {
      compile: (script, host) => engine.compile(script, host),
      run: (script, host) => engine.#runInSlices(script, host),
    };
  }

  compile(script: Script, host: ScriptHost): string | null {
    const { sha, source } = script;
    if (this.#compiledScripts.has(sha)) return null;
    const shebang = parseShebang(source);
    if (typeof shebang === 'string') return failure(shebang);
    if (this.#compiledBytes > MAX_COMPILED_BYTES) this.#discardInterpreter();
    const problem = this.#withInterpreter((lua) =>
      lua.compile(sha, shebang.code, this.#createHost(script, host, true)),
    );
    if (problem !== null) return failure(`ERR Error compiling script (new function): ${problem}`);
    this.#compiledScripts.set(sha, shebang.flags);
    this.#compiledBytes += source.length + COMPILED_OVERHEAD_BYTES;
    return null;
  }

  run(script: Script, host: ScriptHost): string {
    const luaHost = this.#admit(script, host);
    if (typeof luaHost === 'string') return luaHost;
    return toReply(
      script,
      this.#withInterpreter((lua) => lua.run(script.sha, script.keys, script.args, luaHost)),
    );
  }

  *#runInSlices(script: Script, host: ScriptHost): Generator<void, string> {
    const luaHost = this.#admit(script, host);
    if (typeof luaHost === 'string') return luaHost;
    const slices = this.#withInterpreter((lua) =>
      lua.runInSlices(script.sha, script.keys, script.args, luaHost),
    );
    for (;;) {
      const { done, value } = this.#withInterpreter(() => slices.next());
      if (done) return toReply(script, value);
      yield;
    }
  }

  /** Returns the host of a script that may run, or else the error reply. */
  #admit(script: Script, host: ScriptHost): LuaHost | string {
    const flags = this.#compiledScripts.get(script.sha) ?? null;
    const noWrites = flags?.includes('no-writes') ?? false;
    if (flags !== null && !noWrites) {
      if (script.readOnly) return failure('ERR Can not execute a script with write flag using *_ro command.');
      if (host.isFull && !flags.includes('allow-oom')) return failure(OUT_OF_MEMORY.message);
    }
    return this.#createHost(script, host, script.readOnly || noWrites);
  }

  /** An exception leaves the interpreter in the middle of its work, so the interpreter is then discarded. */
  #withInterpreter<Result>(work: (lua: Interpreter) => Result): Result {
    try {
      this.#interpreter ??= new Interpreter(this.#isSliceOver);
      return work(this.#interpreter);
    } catch (error) {
      this.#discardInterpreter();
      if (error instanceof ScriptAborted) throw error;
      const reason = String(error)
        .slice(0, MAX_LOG_LENGTH)
        .replace(/[^ -~]+/g, ' ');
      throw new ScriptAborted(`ERR the script was stopped and has no effect: ${reason}`);
    }
  }

  #discardInterpreter(): void {
    this.#interpreter = null;
    this.#compiledScripts.clear();
    this.#compiledBytes = 0;
  }

  #createHost({ sha, db }: Script, host: ScriptHost, readOnly: boolean): LuaHost {
    const client = new ScriptClient(host, db, readOnly);
    let [fuel, messages] = [0, 0];
    return {
      call: (words) => client.call(words),
      setProtocol: (protocol) => client.setProtocol(protocol),
      log: (level, message) => {
        if (++messages > MAX_LOG_MESSAGES) return;
        this.#logger[LOG_LEVELS[level] ?? 'warn'](message.slice(0, MAX_LOG_LENGTH), { script: sha });
      },
      usedSlice() {
        fuel += FUEL_PER_SLICE;
        if (fuel > UNTIMED_FUEL) host.checkTime();
        if (fuel < host.maxMs * FUEL_PER_MS) return;
        const advice = 'Do less in one call, or raise script-time-limit (scriptTimeLimitMs)';
        throw new ScriptOverLimit(
          'time',
          `it exceeded the instruction limit for ${host.maxMs} ms. ${advice}`,
        );
      },
    };
  }
}

/** Converts the interpreter's result, which may describe an error, to a reply. */
function toReply({ sha, source }: Script, result: string): string {
  if (!result.startsWith('E')) return result;
  const space = result.indexOf(' ');
  const line = Number(result.slice(1, space)) || lineOfTailCall(source);
  const message = result.slice(space + 1).replace('user_script:0:', `user_script:${line}:`);
  return failure(`${message} script: ${sha}, on @user_script:${line}.`);
}

/**
 * Splits off a first line such as `#!lua flags=no-writes`, or returns Redis's error for it. The line break is
 * kept, so that line numbers stay correct.
 */
function parseShebang(source: string): { code: string; flags: readonly string[] | null } | string {
  if (!source.startsWith('#!')) return { code: source, flags: null };
  const end = source.indexOf('\n');
  if (end < 0) return 'ERR Invalid script shebang';
  const [engine, ...options] = source.slice(0, end).trim().split(/\s+/);
  if (engine !== '#!lua') return `ERR Unexpected engine in script shebang: ${engine}`;
  const unknownOption = options.find((option) => !option.startsWith('flags='));
  if (unknownOption !== undefined) return `ERR Unknown lua shebang option: ${unknownOption}`;
  const flags = options.flatMap((option) =>
    option === 'flags=' ? [] : option.slice('flags='.length).split(','),
  );
  const unknownFlag = flags.find((flag) => !SHEBANG_FLAGS.includes(flag));
  if (unknownFlag !== undefined) return `ERR Unexpected flag in script shebang: ${unknownFlag}`;
  return { code: source.slice(end), flags };
}

/**
 * Lua drops the frame of a function that ends in `return redis.call(...)`, so the line of an error in that
 * call is unknown. The error is reported at the first line with such a tail call.
 */
function lineOfTailCall(source: string): number {
  return source.slice(0, Math.max(0, source.search(/return\s+redis\./))).split('\n').length;
}
