/**
 * The HTTP routes, beside a `node:http` server that gets and sends the same bodies. Only the server counts.
 */
import { Agent, request } from 'node:http';
import { finished } from 'node:stream/promises';
import { fillInBatches, LARGE, LONE_SMALL, MEDIUM, type Sample, usersFrom } from '../data.ts';
import { atOnce, defineSection, type Environment, type Frequency, type Operation } from '../section.ts';
import { connectRedis, type ServerName } from '../servers.ts';

type Request = readonly [server: ServerName, method: string, path: string, body?: string];

const agent = new Agent({ keepAlive: true });

/** Sends a request, and discards the body of the response. */
function send({ servers }: Environment, [server, method, path, body]: Request): Promise<void> {
  return new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port: servers[server].httpPort, method, path, agent };
    const sent = request(options, (response) => {
      if ((response.statusCode ?? 0) >= 300)
        reject(new Error(`${method} ${path} has got ${response.statusCode}`));
      finished(response.resume()).then(resolve, reject);
    });
    sent.on('error', reject).end(body);
  });
}

/** @param reply the body that the floor sends. Without it, the floor gets the request's body. */
function route(
  name: string,
  called: Frequency,
  width: number,
  measured: Request,
  reply?: string,
): Operation<Environment> {
  const store: Request = ['bareHttp', 'PUT', '/', reply ?? measured[3] ?? ''];
  return {
    ...atOnce(name, width),
    called,
    per: ['request', 1],
    meters: [measured[0]],
    start: (environment) => () => send(environment, measured),
    floor: {
      name: 'node:http',
      meters: ['bareHttp'],
      async start(environment) {
        await send(environment, store);
        return () => send(environment, reply === undefined ? store : ['bareHttp', 'GET', '/']);
      },
    },
  };
}

function valueRoutes({ label, value, called, width }: Sample): Operation<Environment>[] {
  const text = JSON.stringify(value);
  const put: Request = ['keyspace', 'PUT', '/kv/a', text];
  const command: Request = ['service', 'POST', '/commands/put', JSON.stringify(['a', value])];
  const data = (environment: Environment) =>
    Promise.all([send(environment, put), send(environment, command)]);
  return [
    route(`PUT /kv, ${label}`, called, width, put),
    { ...route(`GET /kv, ${label}`, called, width, ['keyspace', 'GET', '/kv/a'], text), data },
    route(`POST /commands, ${label}`, called, width, command),
    {
      ...route(`POST /queries, ${label}`, called, width, ['service', 'POST', '/queries/get', '"a"'], text),
      data,
    },
  ];
}

function storeKeys({ servers, size }: Environment): Promise<void> {
  const redis = connectRedis(servers.keyspace);
  return fillInBatches(size, (first) =>
    redis.mset(usersFrom(first).flatMap(([key, user]) => [key, JSON.stringify(user)])),
  );
}

export const HTTP_SECTION = defineSection<Environment>({
  name: 'http',
  servers: ['keyspace', 'service', 'bareHttp'],
  meters: ['keyspace'],
  open: (environment) => environment,
  operations: [
    ...[{ ...LONE_SMALL, width: MEDIUM.width }, MEDIUM, LARGE].flatMap(valueRoutes),
    ...['/readyz', '/metrics', '/status?digest=none', '/queues'].map((path) => ({
      ...route(`GET ${path} with 100,000 keys`, 'rarely', 1, ['keyspace', 'GET', path], 'ok'),
      data: storeKeys,
    })),
  ],
});
