import { type GroupId, SmaltiError } from '@smalti/core';
import type { GroupNames } from '../api/group.ts';
import { coversGroup, type GroupIdInputs } from '../rollback/generation-record.ts';

const REPLAY_SIGNATURE = 'smalti/log-replay/1';
const SNAPSHOT_SIGNATURE = 'smalti/snapshot-sync/1';
/**
 * The usual combinations of sync strategies, tried for directories that earlier releases wrote. Those
 * releases did not record how the group id was derived.
 */
const USUAL_STRATEGIES = [
  [REPLAY_SIGNATURE],
  [SNAPSHOT_SIGNATURE],
  [REPLAY_SIGNATURE, SNAPSHOT_SIGNATURE],
].flatMap((each) => [each, [`smalti/auto-sync/1(${each.join(' ')})`]]);
/** To recognize a stored group id, all subsets of at most this many sync strategies are tried. */
const MAX_GUESSED_STRATEGIES = 8;

/** Describes the contents of a store, and how the node derives group ids. */
export interface StoredGroups {
  /** The groups that have entries in the store and are not open. */
  readonly closed: readonly GroupId[];
  readonly groupIdInputs: readonly GroupIdInputs[];
  derive(names: GroupNames): readonly GroupId[];
}

/**
 * Call this before a group starts with an empty log. A log is found by its group id, so a program that
 * changes its sync strategies would get a new id, and start an empty group beside its existing data. The
 * stored log is never adopted, because the program may really want a second group.
 *
 * @param slot the id under which the new log would be stored.
 * @returns a stored group that may be the same group with another machine signature or unknown strategies, or
 * null.
 * @throws SmaltiError `STORAGE_FOREIGN` if a stored group differs only in its strategies.
 */
export function refuseLogUnderOtherId(join: GroupNames, slot: GroupId, stored: StoredGroups): GroupId | null {
  const { closed, groupIdInputs } = stored;
  if (closed.length === 0 || join.group !== undefined) return null;
  const find = (machine: string, strategies: readonly string[]): GroupId | undefined => {
    const namedBy = strategies.map((signature) => ({ signature }));
    return stored
      .derive({ ...join, machine: { signature: machine }, namedBy })
      .find((id) => closed.includes(id));
  };
  const unknown = closed.find((id) => !groupIdInputs.some((inputs) => coversGroup(inputs, id)));
  const guesses = unknown === undefined ? [] : [...USUAL_STRATEGIES, ...listSubsets(join.sync)];
  for (const strategies of [...groupIdInputs.map((inputs) => inputs.strategies), ...guesses]) {
    const group = find(join.machine.signature, strategies);
    if (group === undefined) continue;
    const namedBy = strategies.map((signature) => `{ signature: '${signature}' }`).join(', ');
    const message =
      `the store holds group ${group}, which has the same key and state machine but was bootstrapped with other sync strategies. ` +
      `To continue it, pass namedBy: [${namedBy}]. To create a second, empty group, pass group: '${slot}'`;
    throw new SmaltiError('STORAGE_FOREIGN', message, { details: { group, strategies } });
  }
  return (
    groupIdInputs.map(({ machine, strategies }) => find(machine, strategies)).find(Boolean) ?? unknown ?? null
  );
}

/**
 * The `group` option overrides the derived id, which otherwise ties a log to its state machine.
 * @throws SmaltiError `STORAGE_FOREIGN` if another state machine wrote the group's log.
 */
export function refuseOtherMachine(
  { machine }: GroupNames,
  slot: GroupId,
  groupIdInputs: readonly GroupIdInputs[],
): void {
  const writtenBy = groupIdInputs.find((inputs) => coversGroup(inputs, slot))?.machine;
  if (writtenBy === undefined || writtenBy === machine.signature) return;
  const message =
    `the log of group ${slot} was written by the state machine ${writtenBy}, but this program has ${machine.signature}; ` +
    'use the state machine that wrote it, or remove the option group';
  throw new SmaltiError('STORAGE_FOREIGN', message, { details: { group: slot, machine: writtenBy } });
}

function listSubsets(strategies: GroupNames['sync']): string[][] {
  const sets: string[][] = [[]];
  for (const { signature } of strategies.slice(0, MAX_GUESSED_STRATEGIES)) {
    sets.push(...sets.map((set) => [...set, signature]));
  }
  return sets;
}
