import type { KvCommand, KvResult } from '@smalti/keyspace';

/** Told what became of a command: an error, or its result. */
export type Answered = (error: unknown, result: KvResult | null) => void;

/** What can be one of several. */
export type Step = Exclude<KvCommand, { readonly op: 'transaction' }>;

// Never added to: most clients send one command at a time, and an array that grows gets room for 17 with the first.
const NO_STEPS: Step[] = [];
const NOBODY: Answered[] = [];

/** Commands that go to the group as one, and who is told what became of each. */
export class Steps {
  /** What they take in the log, at most. */
  bytes = 0;
  #steps: Step[] = NO_STEPS;
  #answered: Answered[] = NOBODY;

  get size(): number {
    return this.#steps.length;
  }

  /** Each by itself. */
  get each(): readonly Steps[] {
    return this.#steps.map((step, at) => {
      const alone = new Steps();
      alone.add(step, 0, this.#answered[at] as Answered);
      return alone;
    });
  }

  /** What is sent: steps of a transaction without conditions, in which each has a result of its own, and none fails for another. */
  get command(): KvCommand {
    const [only] = this.#steps;
    if (only !== undefined && this.size === 1) return only;
    const batch = { op: 'transaction', conditions: [], steps: this.#steps } as const;
    // Steps have no limits of their own in the log, so the newest apply to the whole batch.
    const limits = this.#steps.findLast((step) => step.limits !== undefined)?.limits;
    return limits === undefined ? batch : { ...batch, limits };
  }

  add(step: Step, bytes: number, answered: Answered): void {
    if (this.size === 0) {
      this.#steps = [step];
      this.#answered = [answered];
    } else {
      this.#steps.push(step);
      this.#answered.push(answered);
    }
    this.bytes += bytes;
  }

  addAll(others: Steps): void {
    if (this.size === 0) [this.#steps, this.#answered] = [[], []];
    for (const step of others.#steps) this.#steps.push(step);
    for (const answered of others.#answered) this.#answered.push(answered);
    this.bytes += others.bytes;
  }

  /** What became of the {@link command}. */
  tell(error: unknown, result: KvResult | null): void {
    if (this.size === 1) {
      this.#answered[0]?.(error, result);
      return;
    }
    const results = result?.kind === 'results' ? result.results : null;
    for (let at = 0; at < this.size; at++) this.#answered[at]?.(error, results?.[at] ?? null);
  }
}
