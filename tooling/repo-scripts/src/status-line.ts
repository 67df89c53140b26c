import type { WriteStream } from 'node:tty';

type Terminal = Pick<WriteStream, 'isTTY' | 'columns' | 'write'>;

/** A line on a terminal that says what goes on, and leaves nothing behind. Anywhere else it says nothing. */
export class StatusLine {
  readonly #stream: Terminal;
  #said = false;

  constructor(stream: Terminal = process.stderr) {
    this.#stream = stream;
  }

  /** Takes the place of what was said before. */
  say(text: string): void {
    if (!this.#stream.isTTY) return;
    // A line that is broken in two could not be taken back.
    this.#stream.write(`\r\x1b[K${text.slice(0, (this.#stream.columns || 80) - 1)}`);
    this.#said = true;
  }

  clear(): void {
    if (this.#said) this.say('');
    this.#said = false;
  }
}
