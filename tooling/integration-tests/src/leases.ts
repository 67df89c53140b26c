import { type ApplyContext, jsonCodec, type StateMachine } from '@smalti/core';
import { testDescriptor } from './number-machines.ts';

/** A command that leases a name for `ms` milliseconds. */
export interface Lease {
  readonly name: string;
  readonly ms: number;
}

/**
 * A state machine that holds leases, which expire by group time. It records all calls for tests to inspect.
 */
export class LeaseMachine implements StateMachine<Lease, string, boolean> {
  readonly descriptor = testDescriptor('leases');
  readonly signature = 'test/leases/1';
  readonly commands = jsonCodec<Lease>();
  readonly results = jsonCodec<boolean>();
  readonly queries = jsonCodec<string>();
  readonly history: { readonly index: number; readonly time: number; readonly held: string }[] = [];
  readonly #expiries = new Map<string, number>();
  ticks = 0;
  /** If set, `run` replaces the next call to `method`. */
  sabotage: { readonly method: 'tick' | 'nextDeadline'; readonly run: () => number } | null = null;

  /** True if the lease was free. */
  apply({ name, ms }: Lease, context: ApplyContext): boolean {
    this.#advanceTime(context);
    const free = !this.#expiries.has(name);
    this.#expiries.set(name, context.time + ms);
    return free;
  }

  tick(context: ApplyContext): void {
    if (this.sabotage?.method === 'tick') this.sabotage.run();
    this.ticks++;
    this.#advanceTime(context);
  }

  nextDeadline(): number | null {
    if (this.sabotage?.method === 'nextDeadline') return this.sabotage.run();
    return this.#expiries.size === 0 ? null : Math.min(...this.#expiries.values());
  }

  /** True if the lease is held. */
  query(name: string): boolean {
    return this.#expiries.has(name);
  }

  #advanceTime({ at, time }: ApplyContext): void {
    for (const [name, end] of this.#expiries) if (end <= time) this.#expiries.delete(name);
    this.history.push({ index: at.index, time, held: [...this.#expiries.keys()].sort().join() });
  }
}
