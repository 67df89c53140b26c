import type { Cluster, ClusterNode } from '@smalti/integration-tests/processes';
import { TOKEN } from '../kept-group.ts';
import type { Release } from '../released.ts';
import { seeExits } from './exits.ts';
import type { Seen } from './form.ts';
import { seeFlags } from './help.ts';
import { seeAnswers } from './http.ts';
import { seeReplies } from './redis.ts';

/**
 * Collects the external interface of `smalti` from a group that runs on the archived data directories. This deletes the group's data.
 * @param withExits whether to run the commands of `exits.ts`, each of which starts a process.
 */
export async function seeSurface(release: Release, cluster: Cluster, withExits = true): Promise<Seen> {
  const [first] = cluster.nodes as [ClusterNode];
  const { program, http, resp } = first;
  return {
    flags: await seeFlags(program),
    http: await seeAnswers(release, http, TOKEN),
    exits: withExits ? await seeExits(release, program, cluster.directory, http, TOKEN) : null,
    redis: await seeReplies(release, resp),
  };
}
