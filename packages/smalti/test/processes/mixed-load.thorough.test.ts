import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { Agent, type IncomingMessage, request } from 'node:http';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { freeAddresses } from '@smalti/config/free-port';
import { describe, expect, it, onTestFinished } from 'vitest';
import { connectService, connectSmalti } from '../../src/client.ts';
import type { documents } from './mixed-load.program.ts';

const CLIENTS = 200;
/** This many of the clients also send an input that is at a limit, or just over it. */
const LIMIT_CLIENTS = 24;
const HEAP = ['--max-old-space-size=256', '--max-semi-space-size=16'];
const MAX_BYTES = 4 * 1024 * 1024;
const MAX_VALUES = 250_000;
/** A slow client needs longer for this value than its leases last. */
const VALUE = 'v'.repeat(400_000);
const SLOW_BYTES_PER_MS = 16;
/** Like the election timeout, this is patient, because four processes may share a fraction of a core. */
const LEASE_MS = 20_000;
/** This leaves space for the rest of a command. */
const LARGEST = 'l'.repeat(MAX_BYTES - 256);
const TOO_LARGE = 'l'.repeat(MAX_BYTES + 1);
/** Matches the answers of a group that is behind with its work. All calls here may be repeated. */
const BUSY = /^(50[34] \{"code":"|-\w+ )(OVERLOADED|TIMEOUT|UNKNOWN_OUTCOME|OFFLINE)/;
const WAIT = { timeoutMs: 200_000 };

/** The addresses under which one client reaches its node. */
interface Route {
  readonly http: string;
  readonly resp: string;
}

const times = <T>(length: number, make: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => make(at));
const nested = (depth: number): unknown[] => JSON.parse('['.repeat(depth) + ']'.repeat(depth));
const portOf = (address: string): number => Number(address.split(':')[1]);
const refusalOf = (call: Promise<unknown>): Promise<string> => call.then(() => 'no refusal', String);
const naming = (limit: number) => new RegExp(`${limit}|${limit.toLocaleString('en-US')}`);

/** Returns the address of a relay that limits the rate of each connection, in both directions. */
async function slowRelay(address: string): Promise<string> {
  async function* throttle(chunks: AsyncIterable<Buffer>) {
    for await (const chunk of chunks)
      for (let at = 0; at < chunk.length; at += 4_096) {
        const part = chunk.subarray(at, at + 4_096);
        yield part;
        await sleep(part.length / SLOW_BYTES_PER_MS);
      }
  }
  const pass = (from: Socket, to: Socket) => pipeline(from, throttle, to).catch(() => {});
  const server = createServer({ allowHalfOpen: true }, (near) => {
    const far = connect({ port: portOf(address), host: '127.0.0.1', allowHalfOpen: true });
    void Promise.all([pass(near, far), pass(far, near)]);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function startNodes(isService: boolean) {
  const home = mkdtempSync(join(tmpdir(), 'smalti-mixed-load-'));
  const addresses = await freeAddresses(9);
  const peers = addresses.slice(6);
  const fast = times(3, (at) => ({ http: addresses[at] as string, resp: addresses[3 + at] as string }));
  const children = fast.map(({ http, resp }, at) => {
    const options = {
      ...(isService ? { isService } : { redis: resp }),
      data: join(home, `n${at}`),
      http,
      listen: peers[at],
      peers,
      key: 'the key of the test of mixed load',
      timing: { electionMinMs: 5_000 },
    };
    const execArgv = [...HEAP, ...process.execArgv.filter((flag) => flag.startsWith('--conditions='))];
    return fork(join(import.meta.dirname, 'mixed-load.program.ts'), [JSON.stringify(options)], { execArgv });
  });
  const exits = children.map((child) => once(child, 'exit'));
  onTestFinished(async () => {
    for (const child of children) child.kill('SIGKILL');
    await Promise.all(exits);
    rmSync(home, { recursive: true });
  });
  /** Rejects as soon as a node ends. */
  const whileAlive = <T>(work: Promise<T>): Promise<T> =>
    Promise.race([work, Promise.race(exits).then((exit) => expect.fail(`a node has ended: ${exit}`))]);
  const replies = () =>
    whileAlive(Promise.all(children.map(async (child) => (await once(child, 'message'))[0])));
  await replies();
  const slow = await Promise.all(
    fast.map(async ({ http, resp }) => ({ http: await slowRelay(http), resp: await slowRelay(resp) })),
  );
  return {
    fast: fast[0] as Route,
    /** Half of the clients are slow. Three fifths use the first node, which takes it beyond its budgets. */
    routesOf(client: number): { readonly own: Route; readonly direct: Route } {
      const node = Math.max(0, (client % 5) - 2);
      return { own: (client % 2 === 0 ? slow : fast)[node] as Route, direct: fast[node] as Route };
    },
    async run(clients: readonly (() => Promise<void>)[]): Promise<void> {
      const startedAt = performance.now();
      // Starting all clients in one turn would block this process, and with it their uploads and renewals.
      await whileAlive(Promise.all(clients.map((start, at) => sleep(50 * at).then(start))));
      for (const child of children) child.send('status');
      console.log(`after ${Math.round(performance.now() - startedAt)} ms:`, await replies());
    },
  };
}

const agent = new Agent({ keepAlive: true });

/** Opens the connections of an HTTP client before the load begins, as the other clients do. */
const connectHttp = ({ own, direct }: Record<'own' | 'direct', Route>) =>
  Promise.all([own, own, direct].map((route) => http(route.http, 'GET', '/healthz')));

/** Returns the status and the body. It repeats a call for which the group is too busy. */
async function http(address: string, method: string, path: string, body?: string | Buffer): Promise<string> {
  const sent = request(`http://${address}${path}`, { method, agent }).end(body);
  const response: IncomingMessage = (await once(sent, 'response'))[0];
  const answer = `${response.statusCode} ${await text(response)}`;
  if (!BUSY.test(answer)) return answer;
  await sleep(1_000);
  return await http(address, method, path, body);
}

const encodeRedis = (words: readonly string[]): Buffer =>
  Buffer.from(
    `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}QUIT\r\n`,
  );

/** Returns the reply, and repeats a command like {@link http}. */
async function redis(address: string, command: Buffer): Promise<string> {
  const socket = connect(portOf(address), '127.0.0.1');
  socket.write(command);
  const reply = (await text(socket)).replace(/\r\n\+OK\r\n$/, '');
  if (!BUSY.test(reply)) return reply;
  await sleep(1_000);
  return await redis(address, command);
}

/**
 * Returns the item for a client, if it is among the first ones. `step` clients in a row get the same item.
 */
const pick = <T>(items: readonly T[], client: number, step: number): T | undefined =>
  client < LIMIT_CLIENTS ? items[Math.floor(client / step) % items.length] : undefined;

describe('three nodes with a heap of 256 MiB serve 200 slow and fast clients, and inputs at and over the limits,', {
  timeout: 400_000,
}, () => {
  it('of the keyspace, on all three protocols, and no lock or job is lost', async () => {
    const nodes = await startNodes(false);
    const warnings: string[] = [];
    const open = async (address: string) => {
      const client = await connectSmalti(address, {
        logger: { warn: (text) => void warnings.push(text) },
        ...WAIT,
      });
      onTestFinished(() => client.close());
      return client;
    };
    const commands = {
      set: encodeRedis(['SET', 'redis', VALUE]),
      get: encodeRedis(['GET', 'redis']),
      limits: [
        [encodeRedis(['SET', 'largest', LARGEST]), /^\+OK$/],
        [encodeRedis(['SET', 'largest', TOO_LARGE]), naming(MAX_BYTES)],
        [encodeRedis(['PING', ...times(MAX_VALUES - 1, () => '')]), /wrong number of arguments/],
        [encodeRedis(['PING', ...times(MAX_VALUES, () => '')]), naming(MAX_VALUES)],
      ],
    } as const;
    const bodies = [
      [Buffer.from(LARGEST), /^204/],
      [Buffer.from(TOO_LARGE), naming(MAX_BYTES)],
    ] as const;
    const producers = new Map<string, ReturnType<typeof open>>();
    const first = await open(nodes.fast.http);
    await first.cell('value').set(VALUE, WAIT);
    await http(nodes.fast.http, 'PUT', '/kv/http', VALUE);
    await redis(nodes.fast.resp, commands.set);

    async function overWebSocket(at: number) {
      const { own, direct } = nodes.routesOf(at);
      const [client, producer] = [
        await open(own.http),
        await producers.getOrInsertComputed(direct.http, open),
      ];
      const queue = client.queue<string>(`jobs ${at}`, { leaseMs: LEASE_MS });
      // A third of the jobs are so large that their own reply outlasts the lease.
      await producer.queue(`jobs ${at}`).put(at % 9 === 0 ? VALUE : 'small', WAIT);
      const [cell, largest] = [client.cell<string>('value'), producer.cell('largest')];
      const limits = [
        () => largest.set(LARGEST, WAIT),
        async () => expect(await refusalOf(largest.set(TOO_LARGE))).toMatch(naming(MAX_BYTES)),
        () => largest.set(nested(1_000), WAIT),
        async () => expect(await refusalOf(largest.set(nested(1_001)))).toMatch(naming(1_000)),
        () =>
          largest.set(
            times(MAX_VALUES, () => ({})),
            WAIT,
          ),
      ];
      return async () => {
        const held = await client.lock(`lock ${at}`, { ttlMs: LEASE_MS }).acquire(WAIT);
        const stop = new AbortController();
        const runs: unknown[] = [];
        const work = async ({ attempt }: { readonly attempt: number }): Promise<void> => {
          const [value] = await Promise.all([
            cell.get({ consistency: 'weak', ...WAIT }),
            cell.set(VALUE, WAIT),
          ]);
          runs.push({ attempt, length: value?.length });
          stop.abort();
        };
        await Promise.all([queue.work(work, { signal: stop.signal }), pick(limits, at, 3)?.()]);
        expect(runs).toEqual([{ attempt: 1, length: VALUE.length }]);
        held.check();
        await held.release();
        expect(await queue.stats(WAIT)).toMatchObject({ waiting: 0, running: 0, dead: 0 });
      };
    }

    const overHttp = (at: number) => async () => {
      const { own, direct } = nodes.routesOf(at);
      const [body, answer] = pick(bodies, at, 3) ?? ['small', /^204/];
      const [stored, read, atLimit] = await Promise.all([
        http(own.http, 'PUT', '/kv/http', VALUE),
        http(own.http, 'GET', '/kv/http'),
        http(direct.http, 'PUT', '/kv/largest', body),
      ]);
      expect([stored, read.length, atLimit]).toEqual([
        '204 ',
        4 + VALUE.length,
        expect.stringMatching(answer),
      ]);
    };

    const overRedis = (at: number) => async () => {
      const { own, direct } = nodes.routesOf(at);
      const [command, answer] = pick<readonly [Buffer, RegExp]>(commands.limits, at, 3) ?? [
        encodeRedis(['PING']),
        /PONG/,
      ];
      const [stored, read, atLimit] = await Promise.all([
        redis(own.resp, commands.set),
        redis(own.resp, commands.get),
        redis(direct.resp, command),
      ]);
      expect([stored, read.endsWith(VALUE), atLimit]).toEqual(['+OK', true, expect.stringMatching(answer)]);
    };

    const clients = await Promise.all(
      times(CLIENTS, (at) => (at % 3 === 0 ? overWebSocket : at % 3 === 1 ? overHttp : overRedis)(at)),
    );
    await Promise.all(times(CLIENTS / 2, (at) => connectHttp(nodes.routesOf(at))));
    await nodes.run(clients);
    expect(warnings.filter((text) => !text.includes('cut off from the cluster'))).toEqual([]);
  });

  it('of a service, over WebSockets and HTTP', async () => {
    const nodes = await startNodes(true);
    const open = async (address: string) => {
      const client = await connectService<typeof documents>(address, WAIT);
      onTestFinished(() => client.close());
      return client;
    };
    // A weak read may follow at once, so each node applies the value first.
    for (const at of [2, 3, 4]) await (await open(nodes.routesOf(at).direct.http)).commands.save(VALUE, WAIT);
    const caseOf = ({ input, limit }: { input: unknown[] | string; limit: number | null }) => ({
      input,
      json: Buffer.from(JSON.stringify(input)),
      answer: limit === null ? new RegExp(`^(200 {"result":)?${input.length}\\b`) : naming(limit),
    });
    const small = caseOf({ input: [], limit: null });
    const inputs = [
      { input: times(MAX_VALUES - 1, () => ({})), limit: null },
      { input: times(MAX_VALUES, () => ({})), limit: MAX_VALUES },
      { input: nested(32), limit: null },
      { input: nested(33), limit: 32 },
      { input: LARGEST, limit: null },
      { input: TOO_LARGE, limit: MAX_BYTES },
    ].map(caseOf);
    const kindOf = (at: number) => (at % 3 === 0 ? 'commands' : 'queries');

    async function overWebSocket(at: number) {
      const { own, direct } = nodes.routesOf(at);
      const client = await open(own.http);
      const other = at < LIMIT_CLIENTS ? await open(direct.http) : client;
      const { input, answer } = pick(inputs, at, 4) ?? small;
      return async () => {
        const [, read, atLimit] = await Promise.all([
          client.commands.save(VALUE, WAIT),
          client.queries.read(VALUE.length, { consistency: 'weak', ...WAIT }),
          other[kindOf(at)]
            .count(input, { ...WAIT, ...(kindOf(at) === 'queries' && { consistency: 'weak' }) })
            .then(String, String),
        ]);
        expect([read?.length, atLimit]).toEqual([VALUE.length, expect.stringMatching(answer)]);
      };
    }

    const overHttp = (at: number) => async () => {
      const { own, direct } = nodes.routesOf(at);
      const { json, answer } = pick(inputs, at, 4) ?? small;
      const [saved, read, atLimit] = await Promise.all([
        http(own.http, 'POST', '/commands/save', `"${VALUE}"`),
        http(own.http, 'POST', '/queries/read', `${VALUE.length}`),
        http(direct.http, 'POST', `/${kindOf(at)}/count`, json),
      ]);
      expect([saved, read.includes(VALUE), atLimit]).toEqual([
        expect.stringMatching(/^200/),
        true,
        expect.stringMatching(answer),
      ]);
    };

    const clients = await Promise.all(
      times(CLIENTS, (at) => (at % 4 < 2 ? overWebSocket(at) : overHttp(at))),
    );
    await Promise.all(times(CLIENTS / 2, (at) => connectHttp(nodes.routesOf(at))));
    await nodes.run(clients);
  });
});
