import type { CheckerFactory } from '../observe/checker.ts';
import { EMPTY_HISTORY, extendHistory, type HistoryDigest } from '../world/kv-snapshot.ts';

/**
 * However a node obtained its state (restart, sync or applying commands), the state equals a replay of all
 * commands so far, and the next command applied is the next one in the log.
 */
export const stateMatchesReplay: CheckerFactory = (oracle) => {
  const name = 'a state equals the result of replay';
  /** The history digest after each command that any node has applied. */
  const trails: HistoryDigest[] = [EMPTY_HISTORY];
  const histories = new Map<string, { readonly index: number; readonly value: string | null }[]>();
  /** The number of commands in the state of each process. */
  const counts = new Map<string, number>();
  const valueAt = (key: string, index: number): string | null =>
    histories.get(key)?.findLast((at) => at.index <= index)?.value ?? null;
  /** Returns the index of the last command at or before `index`. */
  const lastAt = (index: number): number => trails.findLast((trail) => trail.last <= index)?.last ?? 0;
  return {
    name,
    applied: (node, { index }, { id, key }, { value }) => {
      const count = (counts.get(node) ?? 0) + 1;
      counts.set(node, count);
      const known = trails[count];
      if (known !== undefined && known.last !== index)
        oracle.violate(name, `${node} applies ${index}, but ${known.last} comes next`);
      if (known !== undefined) return;
      trails.push(extendHistory(trails.at(-1) ?? EMPTY_HISTORY, index, id));
      const history = histories.get(key) ?? [];
      histories.set(key, history);
      history.push({ index, value });
    },
    restored: (node, values, { last, sum }, isInitial) => {
      const isAgreed = oracle.checkpoints
        .storedBy(node)
        .some(({ agreed, anchor }) => agreed && lastAt(anchor.index) === last);
      if (isInitial ? last !== 0 : !isAgreed)
        oracle.violate(name, `${node} begins after ${last}, but has no agreed checkpoint there`);
      const count = trails.findLastIndex((trail) => trail.last <= last);
      counts.set(node, count);
      const trail = trails[count];
      if (trail?.last !== last || trail.sum !== sum) {
        oracle.violate(name, `the initial state of ${node} is not the state after ${last}`);
        return;
      }
      const found = new Map(values);
      for (const key of new Set([...histories.keys(), ...found.keys()])) {
        const [is, was] = [found.get(key) ?? null, valueAt(key, last)];
        if (is !== was)
          oracle.violate(name, `${node} begins after ${last} with ${is} at ${key}, but it was ${was}`);
      }
    },
    ended: (node) => {
      counts.delete(node);
    },
  };
};
