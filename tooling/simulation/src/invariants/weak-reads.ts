import type { CheckerFactory } from '../observe/checker.ts';

/** A stale read returns the state at the position that it reports. */
export const weakReads: CheckerFactory = (oracle) => {
  const name = 'a weak read matches the state at its position';
  const histories = new Map<string, { readonly index: number; readonly value: string | null }[]>();
  return {
    name,
    applied: (_node, { index }, { key, more }, { value }) => {
      const history = histories.get(key) ?? [];
      histories.set(key, history);
      // A batch takes effect at its last entry, and its last write to a key wins.
      const newest = history.at(-1)?.index ?? 0;
      if (index + more === newest) history.pop();
      if (index + more >= newest) history.push({ index: index + more, value });
    },
    staleRead: (node, key, value, index) => {
      const right = histories.get(key)?.findLast((each) => each.index <= index)?.value ?? null;
      if (value !== right)
        oracle.violate(name, `${node} reports that ${key} is ${value} at ${index}, but it is ${right} there`);
    },
  };
};
