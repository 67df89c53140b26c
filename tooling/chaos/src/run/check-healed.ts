import { until } from '@smalti/integration-tests/processes';
import type { ChaosCluster } from '../cluster/chaos-cluster.ts';
import { timeUntilWritable } from '../cluster/writable.ts';

/** How long a cluster may take to recover after all faults are healed, in milliseconds. */
export const WRITABLE_WITHIN_MS = 10_000;
const RECOVERED_WITHIN_MS = 60_000;
const DIGEST_ATTEMPTS = 6;

/** The recovery times after healing. */
export interface RecoveryTimes {
  /** The time until a write was acknowledged; null on timeout. */
  readonly writableMs: number | null;
  /**
   * The time until every node was ready and had recovered from any possible log loss (doubt); null on
   * timeout.
   */
  readonly recoveredMs: number | null;
}

/** Checks the cluster once all faults are healed, and adds any problems to `cluster.problems`. */
export async function checkHealed(cluster: ChaosCluster): Promise<RecoveryTimes> {
  const began = performance.now();
  const writableMs = await timeUntilWritable(cluster.nodes, WRITABLE_WITHIN_MS);
  if (writableMs === null) {
    cluster.problems.push(
      `no write within ${WRITABLE_WITHIN_MS} ms of healing; ${await formatStatuses(cluster)}`,
    );
  }
  const recoveredMs = await timeUntilRecovered(cluster, began);
  if (recoveredMs !== null) await compareDigests(cluster);
  return { writableMs, recoveredMs };
}

async function timeUntilRecovered(cluster: ChaosCluster, began: number): Promise<number | null> {
  try {
    await cluster.processes.ready(RECOVERED_WITHIN_MS);
    await until(
      'no node doubts its own log',
      async () => {
        const statuses = await cluster.statuses();
        return statuses.length === cluster.nodes.length && statuses.every(({ doubt }) => !doubt);
      },
      RECOVERED_WITHIN_MS,
    );
    return performance.now() - began;
  } catch (error) {
    cluster.problems.push(`after healing: ${(error as Error).message}; ${await formatStatuses(cluster)}`);
    return null;
  }
}

/**
 * Checks that all nodes have the same state digest when they reach a future log index, while writes continue.
 */
async function compareDigests(cluster: ChaosCluster): Promise<void> {
  let ahead = 100;
  let seen = '';
  for (let i = 0; i < DIGEST_ATTEMPTS; i++) {
    const applied = (await cluster.statuses()).map((status) => status.applied);
    const index = Math.max(...applied) + ahead;
    const query = `?digest=${index}&timeout=20000`;
    const output = await Promise.allSettled(
      cluster.processes.nodes.map((node) => node.status(query, 21_000)),
    );
    const digests = output.flatMap((each) => (each.status === 'fulfilled' ? [each.value.digest] : []));
    if (digests.length < output.length) {
      // A node had already passed that index, so retry further ahead.
      seen = output.flatMap((each) => (each.status === 'rejected' ? [String(each.reason)] : [])).join('; ');
      ahead *= 2;
      continue;
    }
    if (new Set(digests.map((digest) => digest?.sha256)).size > 1) {
      cluster.problems.push(`replicas differ at ${index}: ${JSON.stringify(digests)}`);
    }
    return;
  }
  cluster.problems.push(`the digests of the replicas could not be compared: ${seen}`);
}

/** Formats the status of each node. */
export async function formatStatuses(cluster: ChaosCluster): Promise<string> {
  const output = (await cluster.statuses(500)).map(
    ({ id, role, term, leader, committed, applied, online, trouble, doubt }) =>
      `${id} ${role} of term ${term}, leader ${leader}, committed ${committed}, applied ${applied}` +
      `${online ? '' : ', not online'}${doubt ? ', in doubt' : ''}${trouble === null ? '' : `, ${trouble}`}`,
  );
  return output.join('; ') || 'nobody answers';
}
