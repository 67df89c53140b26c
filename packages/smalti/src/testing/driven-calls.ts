import { SmaltiError } from '@smalti/core';
import type { SimProcess } from '@smalti/simulator';
import type { VirtualTime } from './virtual-time.ts';

/**
 * Makes the reads and writes of one simulated process move the virtual clock while they wait, and holds them
 * back while it is paused.
 */
export class DrivenCalls {
  hasEnded = false;
  readonly #time: VirtualTime;
  readonly #process: SimProcess;
  readonly #stoppedText: string;
  readonly #pending = new Set<() => void>();

  /** @param stoppedText the message of the error for a call after the process has ended. */
  constructor(time: VirtualTime, process: SimProcess, stoppedText: string) {
    this.#time = time;
    this.#process = process;
    this.#stoppedText = stoppedText;
  }

  driven<Args extends unknown[], T>(call: (...args: Args) => Promise<T>): (...args: Args) => Promise<T> {
    return (...args) => {
      if (this.hasEnded)
        return Promise.reject(new SmaltiError('STOPPED', this.#stoppedText, { outcome: 'not-applied' }));
      const result = this.#time.whenResumed(this.#process, () => call(...args));
      return this.#time.driveCall(result, this.#whenProcessDies(result), this.#process);
    };
  }

  /**
   * Runs the `close` of the process, and moves the clock until it has ended, even if the clock is already
   * moving.
   */
  close(close: () => Promise<void>): Promise<void> {
    const result = this.#time.whenResumed(this.#process, close);
    return this.#time.drive(result, this.#whenProcessDies(result), this.#process);
  }

  /** Records that the process has died. Its pending calls stop moving the clock. */
  end(): void {
    this.hasEnded = true;
    for (const abandon of this.#pending) abandon();
  }

  /** Resolves if the process dies before `result` has settled. */
  #whenProcessDies(result: Promise<unknown>): Promise<void> {
    return new Promise((abandon) => {
      const forget = () => this.#pending.delete(abandon);
      this.#pending.add(abandon);
      result.then(forget, forget);
    });
  }
}
