import type { CheckerFactory } from '../observe/checker.ts';
import { isSameResult, type KvResult } from '../world/kv-machine.ts';

interface AppliedCommand {
  readonly term: number;
  readonly version: number;
  /** The command's id. */
  readonly id: number;
  readonly result: KvResult;
}

function isSame(a: AppliedCommand, b: AppliedCommand): boolean {
  return a.term === b.term && a.version === b.version && a.id === b.id && isSameResult(a.result, b.result);
}

function formatApplied({ term, version, id, result: { before, value } }: AppliedCommand): string {
  return `${term} ${id} ${before} ${value}, by version ${version}`;
}

/**
 * All nodes apply the same command at each index, with the same state machine version and result. No command
 * is applied twice.
 */
export const replicasApplyEqually: CheckerFactory = (oracle) => {
  const results = new Map<number, AppliedCommand>();
  const places = new Map<number, number>();
  return {
    name: 'every replica applies the same commands',
    applied: (node, { index, term, version }, command, result) => {
      const now: AppliedCommand = { term, version, id: command.id, result };
      const before = results.get(index);
      if (before === undefined) results.set(index, now);
      else if (!isSame(before, now)) {
        oracle.violate(
          'every replica applies the same commands',
          `${node} applied "${formatApplied(now)}" at ${index}, and others "${formatApplied(before)}"`,
        );
      }
      const place = places.get(command.id);
      places.set(command.id, index);
      if (place !== undefined && place !== index) {
        oracle.violate(
          'every replica applies the same commands',
          `command ${command.id} took effect at ${place} and at ${index}`,
        );
      }
    },
  };
};
