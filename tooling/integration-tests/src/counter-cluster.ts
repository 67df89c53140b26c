import { expect } from 'vitest';
import { CounterMachine } from './counter.ts';
import { type Member, SimCluster, type SimClusterOptions } from './sim-cluster.ts';

/** A cluster whose state machine is a counter. */
export class CounterCluster extends SimCluster<number, void, number, CounterMachine> {
  constructor(options: Partial<SimClusterOptions<CounterMachine>> & { seed?: number } = {}) {
    const { seed = 1, ...rest } = options;
    super({
      size: 3,
      machine: () => new CounterMachine(),
      ...rest,
      simulation: { seed, ...rest.simulation },
    });
  }

  /** Asserts that all running nodes have applied the same commands at the same positions. */
  expectEqual(): void {
    const [first, ...others] = this.running;
    for (const other of others) {
      expect(other.machine.applied, `${other.id} as ${first?.id}`).toEqual(first?.machine.applied);
      expect(other.machine.value).toBe(first?.machine.value);
    }
  }
}

export type CounterMember = Member<number, void, number, CounterMachine>;

/** The outcome of a call that is awaited later. */
export interface Outcome<T> {
  readonly value: T | null;
  readonly error: (Error & { readonly code?: string; readonly outcome?: string }) | null;
}

/** Captures a promise's outcome, so that a rejection is not unhandled. */
export function outcomeOf<T>(promise: Promise<T>): Promise<Outcome<T>> {
  return promise.then(
    (value) => ({ value, error: null }),
    (error: Error) => ({ value: null, error }),
  );
}
