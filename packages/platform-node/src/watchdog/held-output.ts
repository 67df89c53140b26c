/*
 * This file holds back the writes to stdout and stderr while a handler runs under the watchdog, and sends
 * them afterwards. The watchdog can terminate the handler at any point, and a stream whose write is
 * terminated waits for that write for ever. Output beyond `MAX_HELD_BYTES` is dropped, with a notice.
 */
import { nextTick } from '../real-timers.ts';

/**
 * Held writes beyond this number are joined into one for each stream, because a system call for each line of
 * an endless loop would block the process for seconds.
 */
const MAX_SEPARATE_WRITES = 1000;
/** Output is dropped once this much is held. */
const MAX_HELD_BYTES = 16 * 1024 * 1024;
/** Each write also counts with this size, which bounds their number. */
const WRITE_OVERHEAD_BYTES = 128;
/** An endless loop may pass a new callback with each write. Further ones are never called. */
const MAX_DROPPED_CALLBACKS = 10_000;
const DROP_NOTICE = '\nsmalti: a handler printed too much at once, so the rest of its output was dropped\n';

type Callback = (error?: Error | null) => void;

/** The members of a `Writable` that are used here. */
export interface OutputStream {
  write(chunk: string | Uint8Array, done?: Callback): boolean;
  listeners(event: 'error'): readonly unknown[];
  removeListener(event: 'error', listener: () => void): unknown;
}

interface Target {
  readonly stream: OutputStream;
  readonly write: OutputStream['write'];
  readonly isOwnWrite: boolean;
  readonly replacement: object;
  readonly errorListeners: readonly unknown[];
}

interface HeldWrite {
  readonly target: Target;
  readonly chunk: string | Uint8Array;
  readonly done: Callback | undefined;
}

/**
 * Maps each replacement that a library has wrapped to the method behind it. The library may put the
 * replacement back later.
 */
const replacedWrites = new WeakMap<object, OutputStream['write']>();

/**
 * Gives each stream a *replacement* for its `write` method, which collects the writes until {@link release}.
 */
export class HeldOutput {
  readonly #targets: readonly Target[];
  readonly #writes: HeldWrite[] = [];
  /** Counts the dropped writes of each callback. The console uses one callback for all its writes. */
  readonly #droppedCounts = new Map<Callback, number>();
  #heldBytes = 0;
  #hasDropped = false;
  #isReleased = false;

  constructor(streams: readonly OutputStream[]) {
    this.#targets = streams.map((stream) => this.#intercept(stream));
    // An action may print its last words, and call `process.exit`.
    process.on('exit', this.release);
  }

  /** The console listens for errors during each write, and a termination skips its cleanup. */
  removeNewErrorListeners(): void {
    for (const { stream, errorListeners } of this.#targets)
      for (const listener of stream.listeners('error'))
        if (!errorListeners.includes(listener)) stream.removeListener('error', listener as () => void);
  }

  /** Restores the streams, and writes the held output. It never throws. */
  readonly release = (): void => {
    this.#isReleased = true;
    process.off('exit', this.release);
    for (const { stream, write, isOwnWrite, replacement } of this.#targets) {
      // A library that the handler has loaded may have wrapped the replacement, which now passes all writes
      // on.
      if (stream.write !== replacement) replacedWrites.set(replacement, write);
      else if (isOwnWrite) Reflect.set(stream, 'write', write);
      else Reflect.deleteProperty(stream, 'write');
    }
    const rest = this.#writes.splice(MAX_SEPARATE_WRITES);
    for (const write of this.#writes.splice(0)) send(write);
    for (const target of this.#targets) {
      const own = rest.filter((write) => write.target === target);
      if (own.length > 0) send(join(target, own));
    }
    // A stream that forwards its output waits for each callback.
    for (const [done, count] of this.#droppedCounts)
      nextTick(() => {
        for (let i = 0; i < count; i++) done(null);
      });
    this.#droppedCounts.clear();
  };

  #intercept(stream: OutputStream): Target {
    // A chain of old replacements would grow until each write overflows the stack.
    const write = replacedWrites.get(stream.write) ?? stream.write;
    const replacement = (...args: unknown[]): boolean => {
      const [chunk, encoding] = args;
      // The stream throws for an invalid chunk before it changes its state.
      if (this.#isReleased || !(typeof chunk === 'string' || ArrayBuffer.isView(chunk)))
        return Reflect.apply(write, stream, args);
      const done = args.find((each) => typeof each === 'function') as Callback | undefined;
      if (!this.#hasDropped) this.#hold({ target, chunk: copyChunk(chunk, encoding), done });
      else if (done && this.#droppedCounts.size < MAX_DROPPED_CALLBACKS)
        this.#droppedCounts.set(done, (this.#droppedCounts.get(done) ?? 0) + 1);
      return true;
    };
    // A library often saves and restores `write.bind(stream)`. The replacement ignores `this`, so it can stay
    // recognizable.
    const bind = (_this: unknown, ...bound: unknown[]) =>
      bound.length === 0 ? replacement : (...args: unknown[]) => replacement(...bound, ...args);
    Object.defineProperty(replacement, 'bind', { value: bind });
    const isOwnWrite = Object.hasOwn(stream, 'write');
    const target: Target = {
      stream,
      write,
      isOwnWrite,
      replacement,
      errorListeners: stream.listeners('error'),
    };
    Reflect.set(stream, 'write', replacement);
    return target;
  }

  #hold(write: HeldWrite): void {
    this.#hasDropped = this.#heldBytes >= MAX_HELD_BYTES;
    this.#heldBytes += write.chunk.length + WRITE_OVERHEAD_BYTES;
    this.#writes.push(this.#hasDropped ? { ...write, chunk: DROP_NOTICE } : write);
  }
}

/** Copies bytes, because a write to a file is synchronous, so its caller may reuse them at once. */
function copyChunk(chunk: string | ArrayBufferView, encoding: unknown): string | Uint8Array {
  if (typeof chunk !== 'string')
    return Buffer.from(new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.byteLength));
  // A library that has patched `write` may rely on getting text as text.
  const isPlainText = typeof encoding !== 'string' || /^utf-?8$/i.test(encoding);
  return isPlainText ? chunk : Buffer.from(chunk, encoding as BufferEncoding);
}

function join(target: Target, writes: readonly HeldWrite[]): HeldWrite {
  const chunks = writes.map(({ chunk }) => chunk);
  const isText = chunks.every((chunk) => typeof chunk === 'string');
  return {
    target,
    chunk: isText ? chunks.join('') : Buffer.concat(chunks.map((chunk) => Buffer.from(chunk))),
    done(error) {
      for (const { done } of writes) done?.(error);
    },
  };
}

function send({ target: { stream, write }, chunk, done }: HeldWrite): void {
  try {
    write.call(stream, chunk, done);
  } catch {
    // The console ignores a failed write too, and the handler that could catch this error has ended.
  }
}
