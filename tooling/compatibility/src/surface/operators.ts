import { join } from 'node:path';
import { freePort } from '@smalti/integration-tests/processes';
import type { Api } from '../../released/0.7.0/library/member.ts';
import { LibraryProcess, type Program } from '../library-process.ts';
import { TOKEN } from '../recorded-group.ts';
import { scratchFolder } from '../released.ts';
import { observeResponse } from './http.ts';
import { type Observation, reduceDocument } from './observation.ts';
import { run } from './run.ts';

/** The requests in their order: method, path and an optional body. The tasks are on hold at first. */
const REQUESTS = `
GET /status
GET /tasks
GET /admin/service
GET /admin/rows?map=rows&prefix=a&limit=1
GET /admin/rows?map=nothing
POST /admin/commands/write "b"
POST /admin/commands/write 1
POST /admin/commands/hang
POST /admin/queries/read "b"
POST /admin/queries/read "nothing"
POST /commands/write 1
POST /commands/write 76561198243149169
POST /admin/tasks/run?key=a/later
POST /admin/tasks/cancel?key=a/due
POST /admin/tasks/release
POST /admin/tasks/run?key=a/later
POST /admin/tasks/hold
GET /audit
GET /metrics`;

/** The commands in their order. Each also gets `--json`. */
const COMMANDS = `
status --http NODE
tasks --http NODE
rows --http NODE
rows rows --prefix a --limit 1 --http NODE
command plan ["b",9000000,"record"] --http NODE
query read "a" --http NODE
release-tasks --http NODE
run-task b --http NODE
cancel-task a/open --http NODE
hold-tasks --http NODE
dump SCRATCH/live.jsonl --http NODE
dump SCRATCH/archived.jsonl --from RECORDED/chores-archive
restore RECORDED/chores.jsonl --data SCRATCH/loaded --config CONFIG --hold-tasks
verify RECORDED/chores.backup
verify RECORDED/forked-archive --list`;

/**
 * Collects the routes and commands that release 0.7.0 added for the operators of a service.
 * @param recorded the folder with the files of `recordChores`.
 */
export async function observeOperators(
  library: Program<Api>,
  program: string,
  recorded: string,
): Promise<Observation> {
  using scratch = scratchFolder();
  await using member = new LibraryProcess(library);
  const http = `127.0.0.1:${await freePort()}`;
  await member.call('open', { data: join(scratch.path, 'data'), http });
  await member.call('store', 'a');

  const seen: Record<string, Observation> = {};
  for (const line of REQUESTS.trim().split('\n')) {
    const [method = '', path = '', body] = line.split(' ');
    seen[line in seen ? `${line} again` : line] = await observeResponse(http, method, path, TOKEN, body);
  }
  const config = join(library.path, '..', 'service.ts');
  const values: Record<string, string> = {
    NODE: http,
    SCRATCH: scratch.path,
    RECORDED: recorded,
    CONFIG: config,
  };
  const smalti = async (line: string) => {
    const words = line.split(' ').map((word) => word.replace(/^[A-Z]+/, (name) => values[name] ?? name));
    const { code, out, error } = await run(program, [...words, '--json'], { SMALTI_TOKEN: TOKEN });
    if (code !== 0) throw new Error(`smalti ${line} exited with ${code}: ${error}`);
    return JSON.parse(out);
  };
  for (const line of COMMANDS.trim().split('\n')) seen[line] = reduceDocument(await smalti(line));
  const [{ cluster, history }] = await smalti('verify RECORDED/forked-archive --list');
  const forget = await smalti(`forget RECORDED/forked-archive --cluster ${cluster} --history ${history}`);
  return { ...seen, forget: reduceDocument(forget) };
}
