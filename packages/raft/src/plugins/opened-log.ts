import { type GroupLog, type LogStore, SmaltiError, showCursor } from '@smalti/core';

/**
 * Refuses a log whose metadata shows that entries are lost. The node may have acknowledged them, so it must
 * not vote without them. The check is not part of opening a log, because `doctor` and `recover` must read
 * what is left.
 *
 * @throws SmaltiError `STORAGE_CORRUPT`.
 */
export function checkOpenedLog(log: GroupLog, store: LogStore): void {
  const contradiction = findContradiction(log);
  if (contradiction === null) return;
  const { name } = store.descriptor;
  const text =
    `the log in the store ${name} is corrupt: it ends at ${showCursor(log.last)}, but ${contradiction}. If a majority of the nodes ` +
    "have their data, move this node's data aside, so that it fetches the log from its peers. Otherwise, restore the group from a backup";
  throw new SmaltiError('STORAGE_CORRUPT', text, { details: { store: name, group: log.group } });
}

function findContradiction({ base, last, terms, configurations, hardState }: GroupLog): string | null {
  if (hardState.commit > last.index) return `its commit index is ${hardState.commit}`;
  if (base.index > last.index) return `its base is ${base.index}`;
  const { index = 0 } = configurations.at(-1) ?? {};
  if (index > last.index) return `it has a configuration at ${index}`;
  if (last.index === base.index) return null;
  const { first = 0, term } = terms.at(-1) ?? {};
  return first > last.index || term !== last.term ? 'its list of terms ends elsewhere' : null;
}
