import { expect } from 'vitest';
import { CounterMachine } from './number-machines.ts';
import { type Member, SimCluster, type SimClusterOptions } from './sim-cluster.ts';
import type { WireTapOptions } from './wire-tap.ts';

export type CounterCluster = SimCluster<number, void, number, CounterMachine>;
export type CounterMember = Member<number, void, number, CounterMachine>;
type Options = Partial<SimClusterOptions<CounterMachine>>;

export function counterCluster(options: Options = {}): CounterCluster {
  return new SimCluster({ machine: () => new CounterMachine(), ...options });
}

/**
 * Returns a tapped cluster whose leaders keep only a small log window in memory, so that a returning node
 * must catch up. By default the window holds only the newest entry.
 */
export function catchUpCluster({ windowBytes = 1, readMs = 0, ...options }: Options & WireTapOptions = {}) {
  const join = { ...options.join, limits: { windowBytes, ...options.join?.limits } };
  return counterCluster({ ...options, join, tap: { windowBytes, readMs } });
}

/** Asserts that all running nodes have applied the same commands at the same positions. */
export function expectEqual({ running: [first, ...others] }: CounterCluster): void {
  for (const other of others) {
    expect(other.machine.applied, `${other.id} as ${first?.id}`).toEqual(first?.machine.applied);
    expect(other.machine.value).toBe(first?.machine.value);
  }
}

/** Writes through a node, one command after the other. */
export async function write({ sim }: CounterCluster, { group }: CounterMember, commands: readonly number[]) {
  for (const command of commands) await sim.complete(group.execute(command));
}

/** Writes `count` commands of value 1 concurrently. */
export async function grow({ sim }: CounterCluster, { group }: CounterMember, count: number): Promise<void> {
  await sim.complete(
    Promise.all(Array.from({ length: count }, () => group.execute(1, { timeoutMs: 60_000 }))),
  );
}

/** Returns `count` consecutive numbers starting at `first`. */
export function numbers(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => first + i);
}

export function sum(values: Iterable<number>): number {
  return [...values].reduce((total, value) => total + value, 0);
}

/** The outcome of a call that is awaited later. */
export interface Outcome<T> {
  readonly value: T | null;
  readonly error: (Error & { readonly code?: string; readonly outcome?: string }) | null;
}

/** Captures a promise's outcome, so that a rejection is not unhandled. */
export function capture<T>(promise: Promise<T>): Promise<Outcome<T>> {
  return promise.then(
    (value) => ({ value, error: null }),
    (error: Error) => ({ value: null, error }),
  );
}
