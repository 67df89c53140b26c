import type { WriteStream } from 'node:tty';

type Terminal = Pick<WriteStream, 'isTTY' | 'columns' | 'write'>;

/** A temporary progress line on a terminal. On any other stream it prints nothing. */
export class StatusLine {
  readonly #stream: Terminal;
  #said = false;

  constructor(stream: Terminal = process.stderr) {
    this.#stream = stream;
  }

  /** Replaces the current text. */
  say(text: string): void {
    if (!this.#stream.isTTY) return;
    // Truncate the text, because a wrapped line could not be erased.
    this.#stream.write(`\r\x1b[K${text.slice(0, (this.#stream.columns || 80) - 1)}`);
    this.#said = true;
  }

  clear(): void {
    if (this.#said) this.say('');
    this.#said = false;
  }
}
