import { type Logger, silentLogger } from '@smalti/core';

/** The maximum number of lines of each kind in a report. */
const MAX_LINES = 8;
/** The suffix that a node adds to a rate-limited warning. */
const REPEAT_SUFFIX = / \(repeated \d+ times .*\)$/;

/** A line of the report, and the number of times that it occurred. */
interface Cause {
  readonly text: string;
  count: number;
}

/**
 * Collects the errors of strategies and the warnings of nodes. A node survives them, so without this record a
 * case would only time out. Lines that differ only in their numbers are counted as one.
 */
export class FailureCauses {
  readonly #errors = new Map<string, Cause>();
  readonly #warnings = new Map<string, Cause>();

  /** Records an error. `where` starts the line, as in `the provider on n1: sendTo threw`. */
  error(where: string, error: unknown): void {
    countCause(this.#errors, `${where} ${String(error)}`);
  }

  /**
   * Returns a logger that records a node's warnings and errors. These include every throw that the sync host
   * catches.
   */
  createLogger(node: string): Logger {
    const record = (message: string): void =>
      countCause(this.#warnings, `${node} logged: ${message.replace(REPEAT_SUFFIX, '')}`);
    const logger: Logger = { ...silentLogger, warn: record, error: record, with: () => logger };
    return logger;
  }

  /** The errors and then the warnings, each in the order of their first occurrence. */
  get lines(): readonly string[] {
    return [this.#errors, this.#warnings].flatMap((causes) => {
      const lines = [...causes.values()].map(({ text, count }) =>
        count > 1 ? `${text} (${count} times)` : text,
      );
      const omitted = lines.length - MAX_LINES;
      return omitted > 0 ? [...lines.slice(0, MAX_LINES), `and ${omitted} more`] : lines;
    });
  }
}

function countCause(causes: Map<string, Cause>, text: string): void {
  const key = text.replaceAll(/\d+/g, '0');
  const cause = causes.get(key) ?? { text, count: 0 };
  cause.count += 1;
  causes.set(key, cause);
}
