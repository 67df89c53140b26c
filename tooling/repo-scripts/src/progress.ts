import { StatusLine, type Terminal } from './status-line.ts';

/** A log gets a line of progress after this time without output. */
const MAX_SILENCE_MS = 10_000;
const REFRESH_MS = 1_000;

/**
 * Prints a command's output, and shows which of its tasks are running: in a status line on a terminal, and in
 * ordinary lines in a log.
 */
export class Progress {
  readonly #stream: Terminal;
  readonly #status: StatusLine;
  readonly #tasks = new Set<{ readonly name: string }>();
  readonly #startedAt = performance.now();
  #wroteAt = this.#startedAt;
  #isMidLine = false;

  constructor(stream: Terminal = process.stdout) {
    this.#stream = stream;
    this.#status = new StatusLine(stream);
    setInterval(() => this.#refresh(), REFRESH_MS).unref();
  }

  readonly write = (text: string): void => {
    this.#status.clear();
    this.#stream.write(text);
    this.#wroteAt = performance.now();
    this.#isMidLine = !text.endsWith('\n');
  };

  readonly log = (line: string): void => this.write(`${line}\n`);

  /** Shows `name` among the running tasks until `work` settles. */
  track<Result>(name: string, work: Promise<Result>): Promise<Result> {
    const task = { name };
    this.#tasks.add(task);
    return work.finally(() => this.#tasks.delete(task));
  }

  #refresh(): void {
    if (this.#tasks.size === 0 || this.#isMidLine) return;
    const now = performance.now();
    const names = new Set([...this.#tasks].map(({ name }) => name));
    const text = `at ${Math.round((now - this.#startedAt) / 1_000)} s, running ${[...names].join(', ')}`;
    if (this.#stream.isTTY) this.#status.show(text);
    else if (now - this.#wroteAt >= MAX_SILENCE_MS) this.log(`       ...  ${text}`);
  }
}
