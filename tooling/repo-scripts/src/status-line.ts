import type { WriteStream } from 'node:tty';

export type Terminal = Pick<WriteStream, 'isTTY' | 'columns' | 'write'>;

/** A temporary progress line on a terminal. On any other stream it prints nothing. */
export class StatusLine {
  readonly #stream: Terminal;
  #isShown = false;

  constructor(stream: Terminal = process.stderr) {
    this.#stream = stream;
  }

  /** Replaces the current text. */
  show(text: string): void {
    if (!this.#stream.isTTY) return;
    // Truncate the text, because a wrapped line could not be erased.
    this.#stream.write(`\r\x1b[K${text.slice(0, (this.#stream.columns || 80) - 1)}`);
    this.#isShown = true;
  }

  clear(): void {
    if (this.#isShown) this.show('');
    this.#isShown = false;
  }
}
