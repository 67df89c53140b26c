import { write, writeSync } from 'node:fs';
import type { Clock } from '@smalti/core';
import { nodeClock } from '@smalti/platform-node';

/** What may wait for a reader that is slow, in characters; twice as much is held in all. */
const MAX_WAITING = 512 * 1024;
/** How long a pipe that is full is left alone, in milliseconds. */
const FULL_PIPE_MS = 100;
const NEWLINE = 0x0a;

/** What the system says of a call that failed. Programs read this declaration without the types of Node.js, too. */
interface SystemError extends Error {
  readonly code?: string | undefined;
}

/** Writes bytes, or the first of them, and says how many: `fs.write` of a descriptor. */
export type WriteBytes = (
  bytes: Uint8Array,
  done: (error: SystemError | null, written: number) => void,
) => void;

/** Is told, once it works again, how many lines were lost since the process began, and why the last one was. */
export type TellLost = (lines: number, because: string) => void;

/**
 * Where the lines of a process go that is to run on whatever becomes of them. Those that cannot be written, as on a full
 * disk, and those that nobody reads are dropped, counted, and told of when there is somewhere to tell it.
 */
export class LogOutput {
  readonly #writeBytes: WriteBytes;
  readonly #tell: TellLost;
  readonly #clock: Clock;
  #waiting = '';
  #writing = false;
  /** Too much waits: what comes is lost until that is being written, so that one gap is left and not many. */
  #full = false;
  /** What was written last is the beginning of a line whose end is lost. */
  #torn = false;
  #lost = 0;
  #because = '';
  #untold = false;

  constructor(writeBytes: WriteBytes, tell: TellLost, clock: Clock = nodeClock) {
    this.#writeBytes = writeBytes;
    this.#tell = tell;
    this.#clock = clock;
  }

  /** Takes a line, with its end. */
  write(line: string): void {
    if (this.#full) {
      this.#lose(1, 'nobody reads them');
      return;
    }
    this.#waiting += line;
    this.#full = this.#waiting.length >= MAX_WAITING;
    if (!this.#writing) this.#next();
  }

  /** Gives up what waits, to whoever writes it at once because the process ends. */
  takeWaiting(): Uint8Array {
    const bytes = Buffer.from(this.#torn ? `\n${this.#waiting}` : this.#waiting);
    this.#waiting = '';
    this.#full = false;
    return bytes;
  }

  #next(): void {
    this.#writing = this.#waiting !== '';
    if (this.#writing) this.#writeFrom(this.takeWaiting(), 0);
  }

  #writeFrom(bytes: Uint8Array, at: number): void {
    this.#writeBytes(bytes.subarray(at), (error, written) => {
      if (error?.code === 'EAGAIN') {
        this.#clock.setTimer(FULL_PIPE_MS, () => this.#writeFrom(bytes, at));
        return;
      }
      if (error) this.#failed(bytes, at, error);
      else if (at + written < bytes.length) {
        this.#writeFrom(bytes, at + written);
        return;
      } else this.#succeeded();
      this.#next();
    });
  }

  #succeeded(): void {
    this.#torn = false;
    // What was lost belongs behind what waits, and there is no room for it yet.
    if (!this.#untold || this.#full) return;
    this.#untold = false;
    this.#tell(this.#lost, this.#because);
  }

  #failed(bytes: Uint8Array, at: number, error: SystemError): void {
    // The end of an earlier torn line is no line.
    const rest = bytes.subarray(at === 0 && this.#torn ? 1 : at);
    if (at > 0) this.#torn = bytes[at - 1] !== NEWLINE;
    this.#lose(rest.filter((byte) => byte === NEWLINE).length, error.code ?? error.message);
  }

  #lose(lines: number, because: string): void {
    this.#lost += lines;
    this.#because = because;
    this.#untold = true;
  }
}

/** Standard output or standard error as the output of a log. What still waits when the process ends is written then. */
export function standardOutput(descriptor: 1 | 2, tell: TellLost): LogOutput {
  // Node.js makes a pipe non-blocking when it makes the stream. A write to one that is full would otherwise hold a thread,
  // and the process could not even end.
  void (descriptor === 1 ? process.stdout : process.stderr);
  const output = new LogOutput((bytes, done) => write(descriptor, bytes, done), tell);
  process.once('exit', () => {
    try {
      writeSync(descriptor, output.takeWaiting());
    } catch {
      // Nobody is left who could be told.
    }
  });
  return output;
}
