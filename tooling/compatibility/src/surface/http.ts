import { linesUpTo, type Release } from '../released.ts';
import { type Observation, reduceDocument } from './observation.ts';

/** The requests, ordered so that each gets a meaningful response: method, path and an optional body. */
const REQUESTS = {
  '0.1.0': `
POST /admin/transfer?to=n1
GET /healthz
GET /readyz
GET /status
GET /status?digest=1
GET /events
POST /events
PUT /kv/a 1
GET /kv/a
HEAD /kv/a
GET /kv/a?consistency=weak
GET /kv/a?maxAge=60000
GET /kv/a?consistency=none
DELETE /kv/a
DELETE /kv/a
GET /kv/a
POST /kv/a 1
POST /sessions
GET /sessions
GET /nothing
GET /admin/members
POST /admin/members/n3/demote
POST /admin/members/n3/promote
POST /admin/members {"id":"n3"}
POST /admin/members {}
DELETE /admin/members/n9
POST /admin/transfer?to=n9
POST /admin/skip/1 {"reason":"a test"}
GET /admin/backup
`,
  '0.2.0': `
GET /status?digest=none
POST /admin/checkpoint
GET /admin/backup?fresh=true
GET /audit
GET /metrics
GET /kv/log:map
`,
  '0.3.0': `
GET /queues
GET /jobs?queue=log:jobs&state=delayed
GET /jobs?queue=log:orders&state=dead
GET /jobs?queue=log:orders&state=running
GET /jobs?queue=log:orders&state=completed
GET /jobs
GET /schedules
GET /locks
POST /admin/queues/pause?queue=log:jobs
POST /admin/queues/resume?queue=log:jobs
POST /admin/jobs/retry?queue=checkpoint:orders&state=dead
POST /admin/jobs/delete?queue=checkpoint:orders&state=waiting
POST /admin/schedules/delete?schedule=log:yearly
POST /admin/init
POST /admin/voters/2
POST /admin/voters/3
`,
  '0.4.0': `
GET /queues/attention
GET /jobs?queue=log:exports&state=running
GET /schedules?schedule=log:cleanup
GET /stored-schedules?queue=log:digests
GET /stored-schedules?queue=log:digests&schedule=ada
GET /stored-schedules
POST /admin/schedules/run?schedule=log:cleanup
POST /admin/stored-schedules/run?queue=checkpoint:digests&schedule=ada
POST /admin/stored-schedules/delete?queue=checkpoint:digests&schedule=ada
POST /admin/queues/pause-for?queue=checkpoint:digests&for=15m
POST /admin/jobs/cancel?queue=checkpoint:exports&state=running
POST /admin/queues/drain?queue=checkpoint:exports
POST /admin/queues/delete?queue=checkpoint:exports
`,
  '0.5.0': `
GET /batches
GET /batches?batch=log:open
POST /admin/stored-schedules/pause?queue=log:invoices&schedule=running
POST /admin/stored-schedules/resume?queue=log:invoices&schedule=running
`,
};

/** The headers that programs rely on. */
const STABLE_HEADER_PATTERN = /^(smalti-.*|content-type|allow|www-authenticate|retry-after)$/;

/**
 * Collects a node's HTTP responses, using the admin token. The node must have the id n1, and must be the
 * leader.
 */
export async function observeResponses(
  release: Release,
  address: string,
  token: string,
): Promise<Observation> {
  const seen: [string, Observation][] = [
    ['POST /admin/transfer without a token', await observeResponse(address, 'POST', '/admin/transfer', '')],
  ];
  for (const line of linesUpTo(release, REQUESTS)) {
    const [method = '', path = '', ...body] = line.split(' ');
    const before = seen.filter(([name]) => name.startsWith(line)).length;
    seen.push([
      before === 0 ? line : `${line} again`,
      await observeResponse(address, method, path, token, body.join(' ')),
    ]);
  }
  return Object.fromEntries(seen);
}

export async function observeResponse(
  address: string,
  method: string,
  path: string,
  token: string,
  body = '',
): Promise<Observation> {
  const ended = new AbortController();
  const response = await fetch(`http://${address}${path}`, {
    method,
    signal: ended.signal,
    headers: token === '' ? {} : { authorization: `Bearer ${token}` },
    ...(body === '' ? {} : { body }),
  });
  const { status, headers } = response;
  const type = headers.get('content-type') ?? '';
  const named = [...headers].filter(([name]) => STABLE_HEADER_PATTERN.test(name));
  const seen = {
    status,
    headers: Object.fromEntries(
      named.map(([name, value]) => [name, /^\d+$/.test(value) ? 'a number' : value]),
    ),
  };
  if (type.includes('application/json')) return { ...seen, body: reduceDocument(await response.json()) };
  if (path === '/metrics') return { ...seen, body: parseMetrics(await response.text()) };
  // An event stream never ends.
  if (type.includes('ndjson')) ended.abort();
  else await response.arrayBuffer();
  return seen;
}

/** Returns the type of each of Smalti's metrics, by name. */
function parseMetrics(text: string): Observation {
  return Object.fromEntries(
    [...text.matchAll(/^# TYPE (smalti_\w+) (\w+)$/gm)].map(([, name, type]) => [name, type]),
  );
}
