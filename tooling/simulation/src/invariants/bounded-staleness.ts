import type { CheckerFactory } from '../observe/checker.ts';

/**
 * A read with a maximum age (bounded staleness) sees every write whose acknowledgement, on any node, is older
 * than that age.
 */
export const boundedStaleness: CheckerFactory = (oracle) => {
  const name = 'an answer is no older than its reported age';
  /** The highest acknowledged index over time. Both fields increase. */
  const acknowledged: { readonly time: number; readonly index: number }[] = [];
  return {
    name,
    acknowledged: (_node, { at }) => {
      const { now: time } = oracle;
      if (at.index > (acknowledged.at(-1)?.index ?? 0)) acknowledged.push({ time, index: at.index });
    },
    staleRead: (node, key, _value, index, ageMs) => {
      const since = oracle.now - ageMs;
      const due = acknowledged.findLast(({ time }) => time < since);
      if (due === undefined || due.index <= index) return;
      const what = `${node} reports ${key} at index ${index} as at most ${ageMs} ms old`;
      oracle.violate(name, `${what}; ${due.index} was acknowledged at ${due.time}`);
    },
  };
};
