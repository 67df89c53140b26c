import { appendFileSync } from 'node:fs';
import type { Child } from './child.ts';

/** The file to which the logs are appended, to show where a catch-up spends its time. */
const LOG_PATH = process.env.SMALTI_BENCH_LOG;

interface LogLine {
  /** The milliseconds since the start of the process. */
  readonly ms: number;
  readonly text: string;
}

/**
 * The log of a member from its start until it serves clients. Reading it costs the member nothing, unlike
 * polling its status.
 */
export class StartLog {
  readonly startedAt = performance.now();
  /** Resolves when the member has logged that it serves clients, or has exited. */
  readonly ended: Promise<void>;
  readonly #lines: LogLine[] = [];

  constructor(child: Pick<Child, 'onLogLine' | 'ended'>, lastMessage: string) {
    this.ended = new Promise((resolve) => {
      let isComplete = false;
      void child.ended.then(resolve);
      child.onLogLine((text) => {
        if (isComplete) return;
        const ms = performance.now() - this.startedAt;
        this.#lines.push({ ms, text });
        if (LOG_PATH !== undefined) appendFileSync(LOG_PATH, `${Math.round(ms)} ms ${text}\n`);
        isComplete = text.includes(`"msg":"${lastMessage}"`);
        if (isComplete) resolve();
      });
    });
  }

  /** The time of the last line, in milliseconds since the start. */
  get lastMs(): number {
    return this.#lines.at(-1)?.ms ?? 0;
  }

  findAll(pattern: RegExp): LogLine[] {
    return this.#lines.filter(({ text }) => pattern.test(text));
  }
}
