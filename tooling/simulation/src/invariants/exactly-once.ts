import type { CheckerFactory } from '../observe/checker.ts';

/**
 * A client session's commands take effect exactly once: however often a command is sent, every node applies
 * it only once, and at the same index.
 */
export const exactlyOnce: CheckerFactory = (oracle) => {
  const name = 'commands are applied exactly once';
  const places = new Map<number, number>();
  return {
    name,
    applied: (node, { index }, { id }) => {
      const known = places.get(id) ?? index;
      places.set(id, known);
      if (known !== index) oracle.violate(name, `${node} applied command ${id} at ${index}, after ${known}`);
    },
  };
};
