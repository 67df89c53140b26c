const CLEAR = '\r\u001b[K';

/** The last line of a terminal, whose text changes. All other lines come above it. */
export class LastLine {
  readonly #write: (text: string) => void;
  readonly #columns: () => number;
  #shown = '';

  /** @param columns of the terminal, which may be made wider or narrower at any time. */
  constructor(write: (text: string) => void, columns: () => number) {
    this.#write = write;
    this.#columns = columns;
  }

  /** So many characters have room in it. */
  get width(): number {
    // A terminal whose last column is written to may begin another line.
    return Math.max(0, this.#columns() - 1);
  }

  /** Shows that text in the place of what was there; nothing if it is empty. */
  show(text: string): void {
    if (text === this.#shown) return;
    this.#write(`${CLEAR}${text}`);
    this.#shown = text;
  }

  /** Does what writes whole lines, and shows the same again below them. */
  above(write: () => void): void {
    const shown = this.#shown;
    this.show('');
    write();
    this.show(shown);
  }
}

/** True if somebody looks at that stream who sees a line change. */
export function isWatched(
  stream: { readonly isTTY?: boolean },
  environment: Readonly<Record<string, string | undefined>>,
): boolean {
  const { NO_COLOR = '', CI = '', TERM } = environment;
  return stream.isTTY === true && NO_COLOR === '' && (CI === '' || CI === 'false') && TERM !== 'dumb';
}

/**
 * The last line of the terminal that this process writes its errors to; undefined if nobody sees a line change there.
 *
 * @param write writes there, in the order of all else.
 */
export function lastLineHere(write: (text: string) => void): LastLine | undefined {
  const { stderr, env } = process;
  return isWatched(stderr, env) ? new LastLine(write, () => stderr.columns) : undefined;
}
