import { join } from 'node:path';
import { freeAddress } from '@smalti/config/free-port';
import type { Api } from '../../released/0.8.0/library/member.ts';
import { LibraryProcess, type Program } from '../library-process.ts';
import { TOKEN } from '../recorded-group.ts';
import { scratchFolder } from '../released.ts';
import { observeResponse } from './http.ts';
import { type Observation, reduceDocument } from './observation.ts';
import { run } from './run.ts';

/** The requests in their order. */
const REQUESTS = `
GET /status
GET /metrics
GET /admin/service
GET /admin/indexes/rows?map=cards&index=byRank&limit=1
POST /admin/indexes/drop?map=cards&index=byRank
GET /tasks?name=bounced&state=failed
POST /admin/tasks/retry-all?prefix=nothing
POST /admin/tasks/cancel-all?name=mail`;

/** The commands in their order. Each also gets `--json` and the node's address. */
const COMMANDS = `
rows cards --index bySlug --limit 1
tasks --name bounced --state failed
retry-tasks --prefix nothing
cancel-tasks --name bounced`;

/** Collects the routes and commands that release 0.8.0 added for indexes and for selecting tasks. */
export async function observeIndexes(library: Program<Api>, program: string): Promise<Observation> {
  using scratch = scratchFolder();
  await using member = new LibraryProcess(library);
  const http = await freeAddress();
  await member.call('open', { data: join(scratch.path, 'data'), http });
  await member.call('store', 'a');

  const seen: Record<string, Observation> = {};
  for (const line of REQUESTS.trim().split('\n')) {
    const [method = '', path = ''] = line.split(' ');
    seen[line] = await observeResponse(http, method, path, TOKEN);
  }
  for (const line of COMMANDS.trim().split('\n')) {
    const { code, out, error } = await run(program, [...line.split(' '), '--json', '--http', http], {
      SMALTI_TOKEN: TOKEN,
    });
    if (code !== 0) throw new Error(`smalti ${line} exited with ${code}: ${error}`);
    seen[line] = reduceDocument(JSON.parse(out));
  }
  return seen;
}
