import type { Cluster, ClusterNode } from '@smalti/integration-tests/processes';
import { TOKEN } from '../recorded-group.ts';
import type { Release } from '../released.ts';
import { observeExits } from './exits.ts';
import { observeFlags } from './help.ts';
import { observeResponses } from './http.ts';
import type { Observation } from './observation.ts';
import { observeReplies } from './redis.ts';

/**
 * Collects the external interface of `smalti` from a group that runs on the archived data directories. This deletes the group's data.
 * @param withExits whether to run the commands of `exits.ts`, each of which starts a process.
 */
export async function observeSurface(
  release: Release,
  cluster: Cluster,
  withExits = true,
): Promise<Observation> {
  const [first] = cluster.nodes as [ClusterNode];
  const { program, http, resp } = first;
  return {
    flags: await observeFlags(program),
    http: await observeResponses(release, http, TOKEN),
    exits: withExits ? await observeExits(release, program, cluster.directory, http, TOKEN) : null,
    redis: await observeReplies(release, resp),
  };
}
