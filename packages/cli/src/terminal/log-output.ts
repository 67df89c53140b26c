import { write, writeSync } from 'node:fs';
import type { Clock } from '@smalti/core';
import { nodeClock } from '@smalti/platform-node';

/**
 * The maximum number of characters buffered for a slow reader. With the write in flight, twice as many may be
 * held.
 */
const MAX_BUFFERED_LENGTH = 512 * 1024;
/** How long to wait before retrying a write to a full pipe. */
const FULL_PIPE_RETRY_MS = 100;
const NEWLINE = 0x0a;

/**
 * The error of a failed system call. It is declared here so that this declaration does not need the types of
 * Node.js.
 */
interface SystemError extends Error {
  readonly code?: string | undefined;
}

/** Writes some or all of the bytes, and reports how many, like `fs.write` on a file descriptor. */
export type WriteBytes = (
  bytes: Uint8Array,
  done: (error: SystemError | null, written: number) => void,
) => void;

/**
 * Called when output works again, with the number of lines lost since the process started and the reason for
 * the last loss.
 */
export type LostLinesCallback = (lines: number, because: string) => void;

/**
 * A log destination that never blocks or crashes its process. Lines that cannot be written, because the disk
 * is full or nothing reads them, are dropped and counted. The loss is reported once output works again.
 */
export class LogOutput {
  readonly #writeBytes: WriteBytes;
  readonly #onLostLines: LostLinesCallback;
  readonly #clock: Clock;
  #bufferedText = '';
  #isWriting = false;
  /**
   * True when the buffer is full. New lines are dropped until the buffered lines start to be written. The
   * output then has one gap instead of many.
   */
  #isFull = false;
  /** True if the last write ended in the middle of a line, and the rest of that line is lost. */
  #isLineTorn = false;
  #lostLines = 0;
  #lossReason = '';
  #hasUnreportedLoss = false;

  constructor(writeBytes: WriteBytes, onLostLines: LostLinesCallback, clock: Clock = nodeClock) {
    this.#writeBytes = writeBytes;
    this.#onLostLines = onLostLines;
    this.#clock = clock;
  }

  /** Writes a line, which must include its newline. */
  write(line: string): void {
    if (this.#isFull) {
      this.#recordLoss(1, 'the output is not being read');
      return;
    }
    this.#bufferedText += line;
    this.#isFull = this.#bufferedText.length >= MAX_BUFFERED_LENGTH;
    if (!this.#isWriting) this.#writeNext();
  }

  /** Removes and returns the buffered lines, for example to write them synchronously at exit. */
  takeWaiting(): Uint8Array {
    const bytes = Buffer.from(this.#isLineTorn ? `\n${this.#bufferedText}` : this.#bufferedText);
    this.#bufferedText = '';
    this.#isFull = false;
    return bytes;
  }

  #writeNext(): void {
    this.#isWriting = this.#bufferedText !== '';
    if (this.#isWriting) this.#writeFrom(this.takeWaiting(), 0);
  }

  #writeFrom(bytes: Uint8Array, at: number): void {
    this.#writeBytes(bytes.subarray(at), (error, written) => {
      if (error?.code === 'EAGAIN') {
        this.#clock.setTimer(FULL_PIPE_RETRY_MS, () => this.#writeFrom(bytes, at));
        return;
      }
      if (error) this.#onWriteError(bytes, at, error);
      else if (at + written < bytes.length) {
        this.#writeFrom(bytes, at + written);
        return;
      } else this.#onWritten();
      this.#writeNext();
    });
  }

  #onWritten(): void {
    this.#isLineTorn = false;
    // Lost lines must be reported after the buffered lines, so the report is delayed while the buffer is
    // full.
    if (!this.#hasUnreportedLoss || this.#isFull) return;
    this.#hasUnreportedLoss = false;
    this.#onLostLines(this.#lostLines, this.#lossReason);
  }

  #onWriteError(bytes: Uint8Array, at: number, error: SystemError): void {
    // The newline that terminates an earlier torn line does not count as a lost line.
    const rest = bytes.subarray(at === 0 && this.#isLineTorn ? 1 : at);
    if (at > 0) this.#isLineTorn = bytes[at - 1] !== NEWLINE;
    this.#recordLoss(rest.filter((byte) => byte === NEWLINE).length, error.code ?? error.message);
  }

  #recordLoss(lines: number, because: string): void {
    this.#lostLines += lines;
    this.#lossReason = because;
    this.#hasUnreportedLoss = true;
  }
}

/**
 * Returns a log destination for standard output or standard error. Lines that are still buffered are written
 * at exit.
 */
export function standardOutput(descriptor: 1 | 2, onLostLines: LostLinesCallback): LogOutput {
  // Accessing the stream creates it, and Node.js then puts a pipe into non-blocking mode. Otherwise a write
  // to a full pipe would block a thread, and the process could not even exit.
  void (descriptor === 1 ? process.stdout : process.stderr);
  const output = new LogOutput((bytes, done) => write(descriptor, bytes, done), onLostLines);
  process.once('exit', () => {
    try {
      writeSync(descriptor, output.takeWaiting());
    } catch {
      // There is nowhere left to report the failure.
    }
  });
  return output;
}
