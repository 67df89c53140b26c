import type { CheckerFactory } from '../observe/checker.ts';
import { isSameResult, type KvResult } from '../world/kv-machine.ts';

/**
 * A success means that the client's own command is committed and durable on a majority. A command reported as
 * not applied is never applied.
 */
export const repliesMatchTheLog: CheckerFactory = (oracle) => {
  const name = 'answers are honest';
  const refused = new Set<number>();
  const applied = new Map<number, { readonly index: number; readonly result: KvResult }>();
  return {
    name,
    applied: (node, { index }, command, result) => {
      applied.set(command.id, { index, result });
      if (refused.has(command.id))
        oracle.violate(name, `${node} applied command ${command.id}, which was reported as not applied`);
    },
    refused: (node, { id }) => {
      refused.add(id);
      if (applied.has(id)) oracle.violate(name, `${node} reports command ${id} as not applied, but it was`);
    },
    acknowledged: (node, { command, result, at }) => {
      const own = applied.get(command.id);
      if (own?.index !== at.index || !isSameResult(own.result, result)) {
        oracle.violate(
          name,
          `${node} answered command ${command.id} with the result of another command at ${at.index}`,
        );
      }
      if (!oracle.mayBeCommitted(at.index, at.term)) {
        oracle.violate(name, `${node} acknowledged entry ${at.index}, but no majority has it on disk`);
      }
    },
  };
};
