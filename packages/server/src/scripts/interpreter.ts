import { createHash, randomInt } from 'node:crypto';
import { brotliDecompressSync } from 'node:zlib';
import { ScriptOverLimit } from '@smalti/keyspace/internal';
import type { Protocol } from '../resp/protocol/reply.ts';
import { LUA_BINARY, PAUSABLE_LUA_BINARY } from './generated/lua-binary.ts';
import { PRELUDE } from './prelude.ts';
import { encodedReplySize, HEAD_BYTES, Tag, writeReply, writeWord } from './reply-bytes.ts';

/**
 * The interpreter calls its host each time a script has used this much fuel (a measure of executed
 * instructions). Using this much fuel takes about a millisecond.
 */
export const FUEL_PER_SLICE = 100_000;
/**
 * The size of the C stack that replaces the WebAssembly module's own, which has only 64 KiB and no overflow
 * guard. The replacement is large enough that the native stack overflows first, and that overflow throws an
 * exception.
 */
const STACK_BYTES = 8 * 1024 * 1024;
/** The argument of `exit` when the fuel has run out. */
const OUT_OF_FUEL = -1;
/** V8 copies a substring up to this length. A longer one refers to its parent, and is slow to compare. */
const MAX_COPIED_LENGTH = 12;

/**
 * The space for the local variables of a paused script. They take less space than on the native stack, which
 * has about 1 MiB.
 */
const PAUSED_STACK_BYTES = 4 * 1024 * 1024;

/** The calls that a running script makes. An exception ends the script: Lua cannot catch it. */
export interface LuaHost {
  /** Runs a command, and returns its reply in RESP. */
  call(words: string[]): string;
  setProtocol(protocol: Protocol): void;
  /** @param level from 0, debug, to 3, warning. */
  log(level: number, message: string): void;
  /** Called each time the script has used {@link FUEL_PER_SLICE}. */
  usedSlice(): void;
}

/** The exports of lua-redis-wasm. A function that returns a pointer and a length stores them at `result`. */
interface WasmExports {
  readonly memory: { readonly buffer: ArrayBuffer };
  readonly fuel: { value: number };
  readonly __indirect_function_table: { get(index: number): (a: number, b: number) => void };
  __wasm_call_ctors(): void;
  init(): number;
  set_compat(flags: number): void;
  set_limits(instructions: number, replyBytes: number, argumentBytes: number): void;
  eval_with_args(
    result: number,
    code: number,
    codeBytes: number,
    args: number,
    argBytes: number,
    keys: number,
  ): void;
  alloc(bytes: number): number;
  free_mem(pointer: number): void;
  setThrew(threw: number, value: number): void;
  emscripten_stack_get_current(): number;
  _emscripten_stack_restore(pointer: number): void;
  /**
   * Only the pausable module has these. `frames` points to the start and the end of the space for local
   * variables.
   */
  asyncify_start_unwind(frames: number): void;
  asyncify_stop_unwind(): void;
  asyncify_start_rewind(frames: number): void;
  asyncify_stop_rewind(): void;
}

/** A piece of Lua code and its arguments, which follow each other in the module's memory. */
interface PreparedCall {
  readonly start: number;
  readonly codeBytes: number;
  readonly wordBytes: number;
  readonly keys: number;
}

/** The types of Node.js do not declare WebAssembly. */
declare const WebAssembly: {
  Module: (new (
    bytes: Uint8Array,
  ) => object) & { imports(module: object): { module: string; name: string }[] };
  Instance: new (module: object, imports: object) => { readonly exports: WasmExports };
};

/**
 * Unwinds the WebAssembly stack for a Lua error, as `longjmp` does. It is not an `Error`, because a stack
 * trace would be slow.
 */
const LONG_JUMP = Symbol('longjmp');

const compiledModules = new Map<string, object>();

const IDLE_HOST: LuaHost = { call: () => '_\r\n', setProtocol() {}, log() {}, usedSlice() {} };

/**
 * One instance of Redis's Lua 5.1, in a fixed amount of WebAssembly memory. It can reach only its
 * {@link LuaHost}: every system call throws. After a method has thrown, the instance must not be used again.
 */
export class Interpreter {
  readonly #wasm: WasmExports;
  readonly #memory: Buffer;
  /** Receives the results of `eval_with_args`. */
  readonly #resultPointer: number;
  readonly #isSliceOver: (() => boolean) | null;
  readonly #pausedStackPointer: number = 0;
  #host = IDLE_HOST;
  /**
   * A script pauses by returning from all WebAssembly functions (`unwinding`), and continues by calling them
   * again (`rewinding`). That is possible only while it is `running`, and not while an import has called back
   * into the module.
   */
  #state: 'unpausable' | 'running' | 'unwinding' | 'rewinding' = 'unpausable';
  /** The stack pointers of the protected calls that a pause has unwound, outermost last. */
  readonly #unwoundStacks: number[] = [];

  /** @param isSliceOver selects the pausable module, which has more memory and is slower. */
  constructor(isSliceOver: (() => boolean) | null = null) {
    this.#isSliceOver = isSliceOver;
    const binary = isSliceOver === null ? LUA_BINARY : PAUSABLE_LUA_BINARY;
    const compiledModule =
      compiledModules.get(binary) ??
      new WebAssembly.Module(brotliDecompressSync(Buffer.from(binary, 'base64')));
    compiledModules.set(binary, compiledModule);
    const imports = this.#createImports();
    for (const { name } of WebAssembly.Module.imports(compiledModule)) {
      imports[name] ??= () => {
        throw new Error(`the interpreter called ${name}`);
      };
    }
    const wasm = new WebAssembly.Instance(compiledModule, { env: imports, wasi_snapshot_preview1: imports })
      .exports;
    this.#wasm = wasm;
    this.#memory = Buffer.from(wasm.memory.buffer);
    wasm.__wasm_call_ctors();
    wasm._emscripten_stack_restore((this.#allocate(STACK_BYTES) + STACK_BYTES) & ~15);
    this.#resultPointer = this.#allocate(8);
    if (isSliceOver !== null) {
      this.#pausedStackPointer = this.#allocate(PAUSED_STACK_BYTES);
      const end = this.#memory.writeUInt32LE(this.#pausedStackPointer + 8, this.#pausedStackPointer);
      this.#memory.writeUInt32LE(this.#pausedStackPointer + PAUSED_STACK_BYTES, end);
    }
    // Redis 7.0 has no `os` and no `print`. The module's own instruction limit is lifted, because `pcall` can
    // catch the error that it raises.
    wasm.set_compat(0);
    wasm.set_limits(2 ** 32 - 1, 0, 0);
    if (wasm.init() !== 0) throw new Error('the Lua interpreter did not start');
  }

  /** Compiles a script, and keeps it under its hash. Returns a syntax error, or null. */
  compile(sha: string, source: string, host: LuaHost): string | null {
    return this.#evaluate(`return __redis__compile'${sha}'`, [], [source], host);
  }

  /** Runs a compiled script. See {@link PRELUDE} for the result. */
  run(sha: string, keys: readonly string[], args: readonly string[], host: LuaHost): string {
    return this.#evaluate(`return __redis__run'${sha}'`, keys, args, host) ?? '';
  }

  /** Like {@link run}, but yields when a time slice is over. */
  *runInSlices(
    sha: string,
    keys: readonly string[],
    args: readonly string[],
    host: LuaHost,
  ): Generator<void, string> {
    const call = this.#prepare(`return __redis__run'${sha}'`, keys, args, host);
    this.#state = 'running';
    while (this.#enterWasm(call) === 'unwinding') {
      this.#wasm.asyncify_stop_unwind();
      yield;
      this.#state = 'rewinding';
      this.#wasm.asyncify_start_rewind(this.#pausedStackPointer);
    }
    this.#state = 'unpausable';
    return this.#finish(call) ?? '';
  }

  #evaluate(code: string, keys: readonly string[], args: readonly string[], host: LuaHost): string | null {
    const call = this.#prepare(code, keys, args, host);
    this.#enterWasm(call);
    return this.#finish(call);
  }

  /** Copies a call into the module's memory. */
  #prepare(code: string, keys: readonly string[], args: readonly string[], host: LuaHost): PreparedCall {
    const [wasm, memory] = [this.#wasm, this.#memory];
    this.#host = host;
    wasm.fuel.value = FUEL_PER_SLICE;
    const words = [...keys, ...args];
    const wordBytes = words.reduce((sum, word) => sum + 4 + word.length, 4);
    const start = this.#allocate(code.length + wordBytes);
    let at = memory.writeUInt32LE(words.length, start + memory.write(code, start, 'latin1'));
    for (const word of words) at = writeWord(memory, at, word);
    return { start, codeBytes: code.length, wordBytes, keys: keys.length };
  }

  /** Starts or continues a call, and returns the state in which the module has returned. */
  #enterWasm({ start, codeBytes, wordBytes, keys }: PreparedCall): string {
    this.#wasm.eval_with_args(this.#resultPointer, start, codeBytes, start + codeBytes, wordBytes, keys);
    return this.#state;
  }

  #finish({ start }: PreparedCall): string | null {
    const [wasm, memory] = [this.#wasm, this.#memory];
    const reply = memory.readUInt32LE(this.#resultPointer);
    const tag = memory[reply];
    const text = memory.toString(
      'latin1',
      reply + HEAD_BYTES,
      reply + memory.readUInt32LE(this.#resultPointer + 4),
    );
    wasm.free_mem(start);
    wasm.free_mem(reply);
    this.#host = IDLE_HOST;
    if (tag !== Tag.bulk && tag !== Tag.null) throw new Error(`the interpreter failed: ${text}`);
    return tag === Tag.bulk ? text : null;
  }

  #allocate(bytes: number): number {
    const pointer = this.#withoutPause(() => this.#wasm.alloc(bytes));
    if (pointer === 0) throw this.#outOfMemoryError();
    return pointer;
  }

  #outOfMemoryError(): ScriptOverLimit {
    const mib =
      (this.#memory.length - STACK_BYTES - (this.#pausedStackPointer && PAUSED_STACK_BYTES)) / 2 ** 20;
    return new ScriptOverLimit(
      'memory',
      `it needs more than ${mib} MiB of Lua memory. Process less data in one call`,
    );
  }

  /** The module calls this when its fuel has run out, and again when it continues after a pause. */
  #refuel(): void {
    const wasm = this.#wasm;
    if (this.#state === 'rewinding') {
      wasm.asyncify_stop_rewind();
      this.#state = 'running';
      return;
    }
    this.#host.usedSlice();
    wasm.fuel.value = FUEL_PER_SLICE;
    if (this.#state !== 'running' || !this.#isSliceOver?.()) return;
    this.#state = 'unwinding';
    wasm.asyncify_start_unwind(this.#pausedStackPointer);
  }

  /** Every protected call of Lua passes through here. Only Lua's own errors are caught. */
  #callProtected(index: number, a: number, b: number): void {
    const wasm = this.#wasm;
    let stack: number;
    if (this.#state === 'rewinding') stack = this.#unwoundStacks.pop() as number;
    else stack = this.#withoutPause(wasm.emscripten_stack_get_current);
    try {
      wasm.__indirect_function_table.get(index)(a, b);
      if (this.#state === 'unwinding') this.#unwoundStacks.push(stack);
    } catch (error) {
      if (error !== LONG_JUMP) throw error;
      this.#withoutPause(() => {
        wasm._emscripten_stack_restore(stack);
        wasm.setThrew(1, 0);
      });
    }
  }

  #withoutPause<Result>(callModule: () => Result): Result {
    const state = this.#state;
    this.#state = 'unpausable';
    const result = callModule();
    this.#state = state;
    return result;
  }

  /** Allocates the bytes of a result, which the module frees, and returns their address. */
  #allocateResult(result: number, bytes: number): number {
    const pointer = this.#allocate(bytes);
    this.#memory.writeUInt32LE(bytes, this.#memory.writeUInt32LE(pointer, result));
    return pointer;
  }

  /**
   * Reads the words of a command. Short words are sliced from one string, which saves a native call for each.
   */
  #wordsAt(pointer: number, bytes: number): string[] {
    const memory = this.#memory;
    const all = memory.toString('latin1', pointer, pointer + bytes);
    const words: string[] = [];
    for (let left = memory.readUInt32LE(pointer), at = 4; left > 0; left--) {
      const start = at + 4;
      at = start + memory.readUInt32LE(pointer + at);
      const isShort = at - start <= MAX_COPIED_LENGTH;
      words.push(isShort ? all.slice(start, at) : memory.toString('latin1', pointer + start, pointer + at));
    }
    return words;
  }

  #createImports(): Record<string, (...args: never[]) => void> {
    return {
      // Run the prelude now: when the module asks for its constants, the Lua globals are still writable.
      host_redis_props: (result: number) => {
        const code = `math.randomseed(${randomInt(2 ** 31)}) assert(loadstring(ARGV[1], '=redis'))()`;
        this.#evaluate(code, [], [PRELUDE], IDLE_HOST);
        this.#memory.fill(0, result, result + 8);
      },
      host_redis_pcall: (result: number, words: number, bytes: number) => {
        const reply = this.#host.call(this.#wordsAt(words, bytes));
        writeReply(reply, this.#memory, this.#allocateResult(result, encodedReplySize(reply)));
        // A command uses no fuel, however long it takes.
        if (this.#isSliceOver?.()) this.#wasm.fuel.value = -1;
      },
      host_sha1hex: (result: number, start: number, length: number) => {
        const hash = createHash('sha1').update(this.#memory.subarray(start, start + length));
        const hex = hash.digest('hex');
        this.#memory.write(hex, this.#allocateResult(result, hex.length), 'latin1');
        // Charged last, because fuel that runs out during the allocation is refilled without a pause.
        this.#wasm.fuel.value -= length;
      },
      host_redis_log: (level: number, start: number, length: number) =>
        this.#host.log(level, this.#memory.toString('utf8', start, start + length)),
      host_redis_setresp: (protocol: Protocol) => this.#host.setProtocol(protocol),
      exit: (code: number) => {
        if (code !== OUT_OF_FUEL) throw new Error(`the interpreter exited with ${code}`);
        this.#refuel();
      },
      emscripten_resize_heap: () => {
        throw this.#outOfMemoryError();
      },
      _emscripten_throw_longjmp: () => {
        throw LONG_JUMP;
      },
      invoke_vii: (index: number, a: number, b: number) => this.#callProtected(index, a, b),
    };
  }
}
