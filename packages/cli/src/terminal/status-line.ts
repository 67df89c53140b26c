const CLEAR_LINE = '\r\u001b[K';

/**
 * A status line at the bottom of a terminal, which is updated in place. All other output appears above it.
 */
export class StatusLine {
  readonly #write: (text: string) => void;
  readonly #columns: () => number;
  #shownText = '';

  /** @param columns returns the terminal's width, which may change at any time. */
  constructor(write: (text: string) => void, columns: () => number) {
    this.#write = write;
    this.#columns = columns;
  }

  /** The number of characters that fit in the line. */
  get width(): number {
    // Writing to the last column may make the terminal wrap.
    return Math.max(0, this.#columns() - 1);
  }

  /** Replaces the line's text. An empty text clears it. */
  show(text: string): void {
    if (text === this.#shownText) return;
    this.#write(`${CLEAR_LINE}${text}`);
    this.#shownText = text;
  }

  /** Clears the line, runs `write`, which must write whole lines, and redraws the line below them. */
  printAbove(write: () => void): void {
    const shown = this.#shownText;
    this.show('');
    write();
    this.show(shown);
  }
}

/** Returns true if the stream is an interactive terminal on which a line can be updated in place. */
export function isInteractive(
  stream: { readonly isTTY?: boolean },
  environment: Readonly<Record<string, string | undefined>>,
): boolean {
  const { NO_COLOR = '', CI = '', TERM } = environment;
  return stream.isTTY === true && NO_COLOR === '' && (CI === '' || CI === 'false') && TERM !== 'dumb';
}

/**
 * Returns the status line on this process's standard error; undefined if that is not an interactive terminal.
 * @param write writes to standard error, in order with all other output.
 */
export function openStatusLine(write: (text: string) => void): StatusLine | undefined {
  const { stderr, env } = process;
  return isInteractive(stderr, env) ? new StatusLine(write, () => stderr.columns) : undefined;
}
