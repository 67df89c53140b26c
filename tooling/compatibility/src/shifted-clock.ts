/**
 * Sets the wall clocks of the processes that a test or a recording starts. Each of them loads a module that
 * replaces `Date.now`.
 */
import { renameSync, writeFileSync } from 'node:fs';

/** Returns the option of Node.js that adds the expression `offsetMs` to the clock. */
export function clockShiftOption(offsetMs: string): string {
  const code = `const { now } = Date; Date.now = () => now() + ${offsetMs};`;
  return `--import=data:text/javascript,${encodeURIComponent(code)}`;
}

/** A wall clock that can be set while its processes run. They read its offset from a file. */
export class SettableClock {
  readonly env: Readonly<Record<string, string>>;
  readonly #offsetFile: string;

  constructor(file: string) {
    this.#offsetFile = file;
    const offsetMs = `Number(process.getBuiltinModule('node:fs').readFileSync(${JSON.stringify(file)}))`;
    this.env = { NODE_OPTIONS: clockShiftOption(offsetMs) };
    this.setOffset(0);
  }

  setOffset(ms: number): void {
    writeFileSync(`${this.#offsetFile}.new`, String(ms));
    renameSync(`${this.#offsetFile}.new`, this.#offsetFile);
  }
}
