import type { Cluster, ClusterNode } from '@smalti/integration-tests/processes';
import type { Api } from '../../released/0.6.0/library/member.ts';
import type { LibraryProcess } from '../library-process.ts';
import { TOKEN } from '../recorded-group.ts';
import type { Release } from '../released.ts';
import { observeExits } from './exits.ts';
import { observeFlags } from './help.ts';
import { observeResponse, observeResponses } from './http.ts';
import { type Observation, reduceDocument } from './observation.ts';
import { observeReplies } from './redis.ts';
import { run } from './run.ts';

/**
 * Collects the external interface of `smalti` from a group that runs on the archived data directories. This
 * deletes the group's data.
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

/**
 * Collects the routes and commands for operating the service that `member` runs. It adds failed tasks, and
 * retries them.
 */
export async function observeService(
  member: LibraryProcess<Api>,
  program: string,
  http: string,
): Promise<Observation> {
  await member.call('storeNotes', 'a');
  const seen: Record<string, Observation> = {};
  for (const path of ['/metrics', '/tasks?state=failed'])
    seen[`GET ${path}`] = await observeResponse(http, 'GET', path, TOKEN);
  for (const line of ['tasks --state failed', 'retry-task a/review']) {
    const { code, out } = await run(program, [...line.split(' '), '--json', '--http', http], {
      SMALTI_TOKEN: TOKEN,
    });
    seen[line] = { code, out: reduceDocument(JSON.parse(out)) };
  }
  const retry = '/admin/tasks/retry?key=a/mail';
  return { ...seen, [`POST ${retry}`]: await observeResponse(http, 'POST', retry, TOKEN) };
}
