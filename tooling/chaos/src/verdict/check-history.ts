import { checkLinearizability, kvModel } from '@smalti/simulator';
import type { KvOperation } from '../load/client-record.ts';

/** The verdict on the history of all operations, including the final reads at every node. */
export interface Verdict {
  /** The problems found. Empty only if every response was proven correct. */
  readonly faults: readonly string[];
  readonly operations: number;
  readonly keys: number;
  /** The number of search steps that the check took. */
  readonly steps: number;
}

/**
 * Checks linearizability per key. A history that cannot be decided within the budget fails, because it proves
 * nothing.
 */
export function checkHistory(history: readonly KvOperation[], budget = 5_000_000): Verdict {
  const keys = new Set(history.flatMap(({ input }) => kvModel.keysOf?.(input) ?? []));
  const verdict = checkLinearizability(kvModel, history, { budget });
  const faults = [...lostAppends(history)];
  if (verdict.outcome === 'violation') {
    faults.push(`not linearizable, keys ${verdict.keys.join(', ')}:\n${verdict.lines.join('\n')}`);
  } else if (verdict.outcome === 'unknown') {
    faults.push(
      `not decided within ${budget} steps, keys ${verdict.keys.join(', ')}: the result is inconclusive`,
    );
  }
  return { faults, operations: history.length, keys: keys.size, steps: verdict.steps };
}

/**
 * For each list that was never deleted, checks that every acknowledged append appears in all later reads. The
 * linearizability check covers this too, but this function is too simple to share that checker's bugs, and it
 * reports which values were lost.
 */
export function lostAppends(history: readonly KvOperation[]): string[] {
  const removed = new Set(history.flatMap(({ input }) => (input.op === 'delete' ? [input.key] : [])));
  const lists = new Map<string, { value: string; at: number }[]>();
  for (const { input, return: at } of history) {
    if (input.op !== 'append' || at === undefined || removed.has(input.key)) continue;
    const list = lists.get(input.key);
    if (list === undefined) lists.set(input.key, [{ value: input.value, at }]);
    else list.push({ value: input.value, at });
  }
  return history.flatMap(({ client, input, output, call }) => {
    if (input.op !== 'get' || output === undefined) return [];
    const seen = new Set(String(output ?? '').split(/(?<=,)/));
    return (lists.get(input.key) ?? [])
      .filter(({ value, at }) => at < call && !seen.has(value))
      .map(({ value }) => `${client} read ${input.key} without ${value} which was acknowledged before`);
  });
}
