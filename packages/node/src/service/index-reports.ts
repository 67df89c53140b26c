/** Describes the indexes of a service for operators, with a warning for each thing that needs their care. */
import { type IndexStatus, serviceOf } from '@smalti/core-internal';
import { printableKey } from '../settings/printable.ts';
import { showCommand } from '../settings/shell-quoting.ts';
import type { IndexReport } from '../view/view.ts';
import type { NodeService } from './node-service.ts';

const UNUSABLE = 'Until it is built, reads of a large map through it fail with index-not-ready';

/**
 * Returns the indexes in this node's state and code, or null if it runs no service or cannot read its state.
 * @param showsKeys lets the warnings name rows. Only the holder of the admin token may read those.
 */
export function readIndexReports({ machine, group }: NodeService, showsKeys: boolean): IndexReport[] | null {
  if (group === null) return null;
  try {
    return (
      serviceOf(machine)
        ?.stats()
        .indexes.map((index) => toIndexReport(index, showsKeys)) ?? null
    );
  } catch {
    // A node with a damaged chunk must still report its status.
    return null;
  }
}

export function toIndexReport(index: IndexStatus, showsKeys: boolean): IndexReport {
  const { obstacle, duplicateKeys, isDeclaredUnique: _, ...facts } = index;
  const subject = `the index of ${index.map} by ${index.fields.join(', ')}`;
  const warnings = [
    buildWarning(index, showsKeys),
    declarationWarning(index),
    duplicateWarning(index, showsKeys),
  ];
  return {
    ...facts,
    obstacle: obstacle?.kind ?? null,
    ...(showsKeys && { obstacleKey: obstacle?.key ?? null, duplicateKeys }),
    warnings: warnings.filter((text) => text !== null).map((text) => `${subject} ${text}`),
  };
}

function buildWarning({ state, obstacle }: IndexStatus, showsKeys: boolean): string | null {
  if (obstacle?.kind === 'memory')
    return `cannot be built, because a voter is out of memory: delete rows, or raise --max-memory. ${UNUSABLE}`;
  if (obstacle?.kind === 'size') {
    const row = showsKeys ? `the row ${quote(obstacle.key)}` : 'a row, which smalti rows names,';
    return `cannot be built, because the entry of ${row} does not fit in a command: shorten its indexed fields, or delete it. ${UNUSABLE}`;
  }
  if (state === 'pending')
    return `waits for a leader that declares it and logs writes: finish the deploy. ${UNUSABLE}`;
  if (state === 'stale')
    return `needs a rebuild, as after a load from a dump or a write by a release without indexes: wait for the leader to rebuild it. ${UNUSABLE}`;
  return state === 'building'
    ? `is being built: wait before you deploy code that needs it. ${UNUSABLE}`
    : null;
}

function declarationWarning(index: IndexStatus): string | null {
  const { map, fields, names, state, isUnique, isDeclaredUnique } = index;
  const drop = showCommand(['smalti', 'drop-index', map, fields.join()]);
  if (names.length === 0)
    return `is not declared by this node's code, but is still maintained: if no node needs it, run ${drop}`;
  if (isUnique && !isDeclaredUnique)
    return `refuses duplicates, although this node's code does not declare it unique: to allow them, run ${drop} --unique`;
  if (isDeclaredUnique && !isUnique && state !== 'pending')
    return 'allows duplicates until a leader declares it unique: finish the deploy';
  return null;
}

function duplicateWarning({ duplicates, duplicateKeys }: IndexStatus, showsKeys: boolean): string | null {
  if (duplicates === 0) return null;
  const warning = `is unique, but has ${duplicates} older ${duplicates === 1 ? 'duplicate' : 'duplicates'}, for which get throws: change or delete rows with the same values`;
  if (duplicateKeys.length === 0) return warning;
  return showsKeys
    ? `${warning}, such as ${duplicateKeys.map(quote).join(' and ')}`
    : `${warning}, and smalti rows names the first two`;
}

function quote(key: string): string {
  return `"${printableKey(key)}"`;
}
