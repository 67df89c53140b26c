import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** A node's wall clock, which can be set while the node runs. Its monotonic clock is unaffected. */
export class FakeClock {
  readonly env: Readonly<Record<string, string>>;
  readonly #file: string;
  #offsetMs = 0;

  constructor(file: string, library: string) {
    this.#file = file;
    this.env = {
      LD_PRELOAD: library,
      FAKETIME_TIMESTAMP_FILE: file,
      // Reread the offset once per second. Otherwise every clock read would read a file.
      FAKETIME_CACHE_DURATION: '1',
      DONT_FAKE_MONOTONIC: '1',
      NO_FAKE_STAT: '1',
    };
    this.set(0);
  }

  get offsetMs(): number {
    return this.#offsetMs;
  }

  /**
   * Sets the clock's offset from the machine's clock. A process takes up to a second to see the new offset.
   */
  set(offsetMs: number): void {
    this.#offsetMs = offsetMs;
    const seconds = (offsetMs / 1_000).toFixed(3);
    writeFileSync(this.#file, `${offsetMs < 0 ? '' : '+'}${seconds}\n`);
  }
}

/** Removes the shared memory that libfaketime leaves behind after a kill. */
export function removeFakeTimeTraces(pid: number): void {
  const shared = '/dev/shm';
  for (const name of readdirSync(shared)) {
    if (/^(sem\.)?faketime_(sem|shm)_\d+$/.test(name) && name.endsWith(`_${pid}`)) {
      rmSync(join(shared, name), { force: true });
    }
  }
}
