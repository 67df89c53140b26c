import type { KvCommand, KvResult } from '@smalti/keyspace';

/** Receives the outcome of a command: an error or a result. */
export type OnResult = (error: unknown, result: KvResult | null) => void;

/** A command that can be part of a batch. */
export type Step = Exclude<KvCommand, { readonly op: 'transaction' }>;

// These shared empty arrays are never appended to. They save memory: most clients send one command at a time,
// and the first `push` to an array allocates 17 slots.
const NO_STEPS: Step[] = [];
const NO_CALLBACKS: OnResult[] = [];

/** A batch of commands that go to the group as one, with the callback of each. */
export class Batch {
  /** An upper bound on the batch's size in the log. */
  bytes = 0;
  #steps: Step[] = NO_STEPS;
  #callbacks: OnResult[] = NO_CALLBACKS;

  get size(): number {
    return this.#steps.length;
  }

  /**
   * The command to send. Several steps become a transaction without conditions, in which each succeeds or
   * fails on its own.
   */
  get command(): KvCommand {
    const [only] = this.#steps;
    if (only !== undefined && this.size === 1) return only;
    const batch = { op: 'transaction', conditions: [], steps: this.#steps } as const;
    // The log stores no limits for individual steps. So the whole batch uses the limits of the last step that
    // has some.
    const limits = this.#steps.findLast((step) => step.limits !== undefined)?.limits;
    return limits === undefined ? batch : { ...batch, limits };
  }

  add(step: Step, bytes: number, answered: OnResult): void {
    if (this.size === 0) {
      this.#steps = [step];
      this.#callbacks = [answered];
    } else {
      this.#steps.push(step);
      this.#callbacks.push(answered);
    }
    this.bytes += bytes;
  }

  addAll(others: Batch): void {
    if (this.size === 0) [this.#steps, this.#callbacks] = [[], []];
    for (const step of others.#steps) this.#steps.push(step);
    for (const answered of others.#callbacks) this.#callbacks.push(answered);
    this.bytes += others.bytes;
  }

  /** Delivers the outcome of {@link command} to each callback. */
  settle(error: unknown, result: KvResult | null): void {
    if (this.size === 1) {
      this.#callbacks[0]?.(error, result);
      return;
    }
    const results = result?.kind === 'results' ? result.results : null;
    for (let at = 0; at < this.size; at++) this.#callbacks[at]?.(error, results?.[at] ?? null);
  }
}
