/** Checks that the indexes of every replica recover, once the faults have ended. */
import { serviceOf } from '@smalti/core-internal';
import { isRebuiltKey, STAMP_KEY } from '@smalti/machine/internal/offline';
import type { TestNode } from 'smalti/internal';
import { formatError } from '../../app.ts';
import type { Cluster } from '../../cluster.ts';
import { MAX_RECOVERY_MS } from '../../world.ts';
import type { IndexedReplicas, Replica } from './indexed-replicas.ts';
import { readCatalog } from './logged-indexes.ts';
import { Answer, answerByScan, hasDuplicate, hasOrder, type Row, valuesOf } from './scan.ts';

/** Restarts each node that runs the older release with the current one, which all later starts get too. */
export async function upgradeAll(cluster: Cluster, indexes: IndexedReplicas): Promise<void> {
  indexes.isUpgraded = true;
  for (const node of indexes.olderNodes) {
    cluster.crash(node);
    await cluster.start(node);
  }
}

/** Waits until each replica has the committed rows, exactly their entries, and no garbage. */
export function waitForIndexes(cluster: Cluster, indexes: IndexedReplicas): Promise<void> {
  const findOn = (node: TestNode): string[] => {
    if (cluster.leader === undefined) return ['there is no leader'];
    if (node.process?.member.online !== true) return [`${node.id} is offline`];
    try {
      const problem = findProblem(
        serviceOf(node.process.member.machine) as Replica,
        indexes,
        node === cluster.leader,
      );
      return problem === null ? [] : [`${node.id} has ${problem}`];
    } catch (error) {
      // A paged node repairs a corrupt chunk only once it has read it.
      return [`a read on ${node.id} throws ${formatError(error)}`];
    }
  };
  return cluster.world.eventually('indexes-recover', MAX_RECOVERY_MS, async () => {
    await cluster.world.sleep(400);
    return cluster.nodes.flatMap(findOn)[0] ?? null;
  });
}

function findProblem(replica: Replica, indexes: IndexedReplicas, isLeader: boolean): string | null {
  const { store } = replica;
  const [rows, catalog] = [indexes.scan(store), readCatalog(store)];
  const sorted = (some: readonly Row[]) => answerByScan(some, { method: 'list', fields: [], values: [] });
  if (sorted(rows) !== sorted(indexes.log.current.rows)) return 'other rows than the log';
  let expectedKeys = catalog.indexes.length * rows.length;
  for (const { fields, state, isUnique, duplicates } of replica.stats().indexes ?? []) {
    // Only a leader adds the indexes that it declares.
    if (state === 'pending' && !isLeader) continue;
    if (state !== 'ready') return `the index ${fields}, which is ${state}`;
    const hasDuplicates = isUnique && rows.some((row) => hasDuplicate(rows, fields, row));
    if (duplicates > 0 !== hasDuplicates) return `a wrong report of ${duplicates} duplicates in ${fields}`;
    // The report of duplicates has a key of its own.
    expectedKeys += Number(hasDuplicates);
    const ranges = rows.map(([, card]) => valuesOf(card, fields)).filter((values) => values.every(hasOrder));
    for (const values of [[], ...ranges]) {
      const page = replica.indexRows({ map: 'cards', index: `${fields}`, values, limit: rows.length + 1 });
      const [found, expected] = [
        Answer.ofRows(page.rows as Row[]),
        answerByScan(rows, { method: 'list', fields, values }),
      ];
      if (found !== expected) return `the entries ${found} in ${fields}, but a scan has ${expected}`;
    }
  }
  let keys = 0;
  for (const [key] of store.entries('@i', false)) {
    if (!key.startsWith('@i')) break;
    keys += Number(isRebuiltKey(key) && key !== STAMP_KEY);
  }
  if (catalog.garbage.length > 0) return `the garbage ${catalog.garbage}`;
  return keys === expectedKeys ? null : `${keys} keys for its indexes instead of ${expectedKeys}`;
}
