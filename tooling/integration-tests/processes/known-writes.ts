/** A key that a single writer sets to increasing numbers. */
export class SingleWriterKey {
  readonly name: string;
  /** The last number that was acknowledged; 0 for none. */
  acked = 0;
  sent = 0;
  /** Numbers whose outcome is unknown. */
  readonly unknown = new Set<number>();
  /** Numbers whose write was rejected. No read may ever return them. */
  readonly refused = new Set<number>();

  constructor(name: string) {
    this.name = name;
  }

  /**
   * Checks `seen`, the number that was read for this key. Returns the violation, or null if the number is
   * allowed. A key's number never decreases.
   */
  checkRead(seen: number | null, atLeast = this.acked): string | null {
    const number = seen ?? 0;
    if (number < atLeast) return `${this.name} is ${seen}, but ${atLeast} was acknowledged: lost`;
    if (this.refused.has(number)) return `${this.name} is ${seen}, which was refused`;
    if (number > this.sent) return `${this.name} is ${seen}, which was never sent`;
    return null;
  }
}

interface Increment {
  readonly began: number;
  readonly ended: number;
  readonly reply: number;
}

let instanceCount = 0;

/**
 * The clients' record of their writes. Each instance has its own keys, so that several can share a cluster.
 */
export class KnownWrites {
  readonly #keyTag = `${process.pid}-${++instanceCount}`;
  /** The counter that all writers increment. */
  readonly counter = `counter-${this.#keyTag}`;
  readonly keys: SingleWriterKey[] = [];
  /** Consistency violations observed during the run. */
  readonly faults: string[] = [];
  readonly #increments: Increment[] = [];
  #unknownIncrements = 0;
  #ackWaiters: { readonly began: number; left: number; readonly resolve: (at: number) => void }[] = [];
  acknowledged = 0;
  refused = 0;
  unknown = 0;

  key(name: string): SingleWriterKey {
    const key = new SingleWriterKey(`${name}-${this.#keyTag}`);
    this.keys.push(key);
    return key;
  }

  /**
   * Waits until `count` writes that started after `began` are acknowledged. Resolves with the time of the
   * last acknowledgement.
   */
  acknowledgedSince(began: number, count = 1): Promise<number> {
    return new Promise((resolve) => this.#ackWaiters.push({ began, left: count, resolve }));
  }

  recordAck(began: number): void {
    this.acknowledged++;
    const now = performance.now();
    for (const watch of this.#ackWaiters) {
      if (began >= watch.began && --watch.left === 0) watch.resolve(now);
    }
    this.#ackWaiters = this.#ackWaiters.filter(({ left }) => left > 0);
  }

  recordIncrement(began: number, reply: number): void {
    this.#increments.push({ began, ended: performance.now(), reply });
    this.recordAck(began);
  }

  unknownIncrement(): void {
    this.#unknownIncrements++;
    this.unknown++;
  }

  /** Compares the group's values with the acknowledged writes, and returns the violations. */
  audit(values: ReadonlyMap<string, string | null>): string[] {
    const faults = [...this.faults];
    for (const key of this.keys) {
      const value = values.get(key.name) ?? null;
      const fault = key.checkRead(value === null ? null : parseNumber(value));
      if (fault !== null) faults.push(fault);
    }
    return [...faults, ...this.#auditCounter(Number(values.get(this.counter) ?? 0))];
  }

  /**
   * Checks that each counter value was returned only once, that later calls got higher values, and that no
   * increment was lost or duplicated.
   */
  #auditCounter(counter: number): string[] {
    const faults: string[] = [];
    const count = this.#increments.length;
    if (counter < count) faults.push(`the counter is ${counter}, but ${count} were acknowledged: lost`);
    const max = count + this.#unknownIncrements;
    if (counter > max) faults.push(`the counter is ${counter}, but at most ${max} were counted: twice`);
    const replies = new Set(this.#increments.map(({ reply }) => reply));
    if (replies.size < count)
      faults.push(`${count - replies.size} numbers of the counter were returned twice`);
    const byBegin = [...this.#increments].sort((a, b) => a.began - b.began);
    const byEnd = [...this.#increments].sort((a, b) => a.ended - b.ended);
    let highest = 0;
    let next = 0;
    for (const each of byBegin) {
      for (
        let before = byEnd[next];
        before !== undefined && before.ended < each.began;
        before = byEnd[++next]
      ) {
        highest = Math.max(highest, before.reply);
      }
      if (each.reply <= highest) faults.push(`the counter returned ${each.reply} after ${highest}`);
      if (each.reply > counter) faults.push(`the counter is ${counter}, but returned ${each.reply}`);
    }
    return faults;
  }
}

/** A value is a number plus padding to fill disk sectors. */
export function valueFor(number: number): string {
  return `${number}:${'x'.repeat((number * 37) % 400)}`;
}

/** @throws Error if the value did not come from `valueFor`. */
export function parseNumber(value: string): number {
  const number = Number(value.split(':')[0]);
  if (valueFor(number) !== value) throw new Error(`not a value that was written: ${value.slice(0, 60)}`);
  return number;
}
