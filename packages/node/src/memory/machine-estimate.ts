import type { AnyStateMachine, Logger } from '@smalti/core';

/** No state has more than a pebibyte. A sum with a much larger number would not be a safe integer. */
const MAX_ESTIMATE_BYTES = 2 ** 50;

/**
 * Reads the `memory` of a custom state machine for `NodeMemory`. The reads run in timers, where an exception
 * would end the process. So a machine counts as one without an estimate while its estimate is invalid.
 */
export class MachineEstimate {
  readonly writtenBytes = 0;
  readonly gainedBytes = 0;
  readonly #machine: Pick<AnyStateMachine, 'signature'>;
  readonly #logger: Logger;
  #hasWarned = false;

  constructor(machine: Pick<AnyStateMachine, 'signature'>, logger: Logger) {
    this.#machine = machine;
    this.#logger = logger;
  }

  /** The estimate in bytes, or 0 if there is none. */
  get memory(): number {
    return this.#read() ?? 0;
  }

  get hasEstimate(): boolean {
    return this.#read() !== null;
  }

  allowHeap(): void {}

  #read(): number | null {
    try {
      const value: unknown = Reflect.get(this.#machine, 'memory');
      if (typeof value === 'number' && value >= 0 && value <= MAX_ESTIMATE_BYTES) return value;
      // A machine may have an unrelated property with this name, such as a `WebAssembly.Memory`.
      if (value === undefined || typeof value === 'object') return null;
      this.#warn(typeof value === 'number' ? `is ${value}` : `is a ${typeof value}`);
    } catch (error) {
      this.#warn('threw an exception', { error });
    }
    return null;
  }

  #warn(problem: string, fields?: { error: unknown }): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#logger.error(
      `the property memory of the state machine ${this.#machine.signature} ${problem}: return a number of bytes from 0 to 2 ** 50. Meanwhile, the node measures only its heap and its process`,
      fields,
    );
  }
}
