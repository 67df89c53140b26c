import type { TestNode } from 'smalti/internal';
import type { Cluster } from '../cluster.ts';
import type { ServiceApi } from './api.ts';
import { createService } from './definition.ts';
import type { Deployment } from './deployment.ts';

/** Each member has one handle for slow calls, and one for quick calls. */
const BACKLOGS = [
  { name: 'work', costMs: 3 },
  { name: 'chore', costMs: 0.8 },
] as const;
/**
 * Each handle keeps this many calls in flight for each millisecond of the time limit. The quick ones then
 * fill more than two rounds.
 */
const CALLS_PER_LIMIT_MS = 0.3;
/** The backlogs last until this many quick calls are complete. */
const MEASURED_CALLS = 600;
/**
 * Each member must have completed this share of them. The follower's calls also spend time on the network.
 */
const MIN_SHARE = 0.2;

/**
 * Keeps a backlog of slow and of quick commands on the leader and on a follower. The quick commands of both
 * must share the rounds.
 */
export async function runTwoBacklogs(cluster: Cluster): Promise<boolean> {
  const [{ world }, deployment] = [cluster, cluster.deployment as Deployment];
  const { leader } = cluster;
  const [follower] = world.random.shuffle(cluster.nodes.filter((node) => node !== leader && node.process));
  if (!leader || !follower || !deployment.hasSwitched) return false;
  const service = createService({ edition: 1, version: deployment.version });
  const done = new Map([leader, follower].map((node) => [node, 0]));
  let total = 0;
  const keepCalling = (node: TestNode, { name, costMs }: (typeof BACKLOGS)[number]) => {
    const api = node.process?.api as ServiceApi;
    const handle = api.group.handle();
    const command = service.command(name, costMs / deployment.timeLimitMs);
    const loop = async (): Promise<void> => {
      while (total < MEASURED_CALLS) {
        await handle.execute(command, { timeoutMs: 60_000 });
        if (name === 'chore' && total++ < MEASURED_CALLS) done.set(node, (done.get(node) ?? 0) + 1);
      }
    };
    return Promise.all(Array.from({ length: CALLS_PER_LIMIT_MS * deployment.timeLimitMs }, loop)).then(
      () => handle.close(),
      (error) =>
        world.fail('members-share-the-leader', `a call of ${name} on ${node.id} has failed: ${error}`),
    );
  };
  await Promise.all(
    BACKLOGS.flatMap((backlog) => [leader, follower].map((node) => keepCalling(node, backlog))),
  );
  for (const [node, count] of done) {
    if (count < MIN_SHARE * MEASURED_CALLS)
      world.fail(
        'members-share-the-leader',
        `${node.id} has completed ${count} of ${MEASURED_CALLS} quick calls`,
      );
  }
  world.note('service', `has completed ${[...done.values()].join(' and ')} quick calls of two members`);
  return true;
}
