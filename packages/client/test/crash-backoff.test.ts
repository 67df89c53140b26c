import { SmaltiError } from '@smalti/core';
import { encodeCall, orderedValueCodec } from '@smalti/machine/internal';
import { expect, it, vi } from 'vitest';
import { CrashBackoff } from '../src/crash-backoff.ts';
import { liveQuery } from '../src/live-query.ts';
import { type OutgoingReply, toWireFailure } from '../src/protocol/frames.ts';
import { advance, grantSession, ScriptedNodes } from './scripted-nodes.ts';

const BYTES = new Uint8Array(1);
const ANSWER = { answer: { results: [orderedValueCodec.encode(1)] } };

/** Connects to nodes that answer writes, and pass each query to `run` with the number of its attempt. */
async function start(run: (nodes: ScriptedNodes, attempt: number) => OutgoingReply | undefined) {
  const nodes = new ScriptedNodes();
  const { connection } = nodes;
  const sentAt: number[] = [];
  nodes.respond = (request) => {
    if (request.read ?? request.observe) return run(nodes, sentAt.push(Date.now()));
    return request.write ? ANSWER : grantSession(request);
  };
  await nodes.open();
  return {
    nodes,
    sentAt,
    pauses: () => sentAt.slice(1).map((at, before) => at - (sentAt[before] as number)),
    write: () => connection.call({ kind: 'write', payload: BYTES, operation: null }),
    query: (options = {}) =>
      connection.read({ query: BYTES }, 'strong', { operation: null }, options).catch((error) => error),
    async follow(signal?: AbortSignal, query: Uint8Array = BYTES) {
      for await (const _ of liveQuery(connection, query, signal));
    },
  };
}

function crashAfter(ms: number, nodes: ScriptedNodes, reply?: OutgoingReply) {
  setTimeout(() => nodes.disconnect(), ms);
  return reply;
}

type Client = Awaited<ReturnType<typeof start>>;

it.each<[string, (client: Client) => unknown, OutgoingReply?]>([
  ['query', ({ query }) => query({ timeoutMs: 1e6 })],
  ['query that is called again and again', ({ query }) => setInterval(query, 1_000, { timeoutMs: 900 })],
  ['live query', ({ follow }) => follow()],
  ['live query with a first result', ({ follow }) => follow(), ANSWER],
  [
    'live query that is opened again and again',
    ({ follow }) =>
      setInterval(() => {
        const controller = new AbortController();
        setTimeout(() => controller.abort(), 900);
        void follow(controller.signal);
      }, 1_000),
  ],
])('a fatal %s is sent once in each period, which grows up to a bound', async (_, call, reply) => {
  const client = await start((nodes) => crashAfter(10, nodes, reply));
  call(client);
  await advance(300_000);
  expect(client.sentAt).toHaveLength(8);
  // The scripted random number releases a query 6 s into a period of 96 s.
  expect(client.sentAt.slice(-3).map((ms) => Math.floor(ms / 1_000))).toEqual([102, 198, 294]);
});

it('all viewers of a query try at the same time, and those of another name at another', async () => {
  const lastSecond = async (name: string, delayMs: number) => {
    const { follow, sentAt } = await start((nodes) => crashAfter(10, nodes));
    await advance(delayMs);
    void follow(undefined, encodeCall({ name, input: orderedValueCodec.encode(delayMs) }));
    await advance(200_000 - delayMs);
    vi.useRealTimers();
    return Math.floor((sentAt.at(-1) as number) / 1_000);
  };
  const second = await lastSecond('inbox', 7_000);
  expect(await lastSecond('inbox', 31_000)).toBe(second);
  expect(await lastSecond('total', 7_000)).not.toBe(second);
});

it('equal queries count one loss once, and an answer resets the count', async () => {
  let isCrashing = false;
  const { nodes, query } = await start(() => (isCrashing ? undefined : ANSWER));
  for (let round = 0; round < 3; round++) {
    isCrashing = true;
    const results = Promise.all([query({ timeoutMs: 100 }), query({ timeoutMs: 100 })]);
    await advance(10);
    isCrashing = false;
    nodes.disconnect();
    await advance(100);
    expect(await results).toMatchObject([{ answer: {} }, { answer: {} }]);
  }
});

it('a node that falls silent counts as lost', async () => {
  const { nodes, follow, pauses } = await start((each) => void Object.assign(each, { isSilent: true }));
  nodes.judge = () => void Object.assign(nodes, { isSilent: false });
  void follow();
  await advance(200_000);
  expect(pauses().at(-1)).toBeGreaterThan(40_000);
});

it('an unchanged result on a connection that lasts resets the count', async () => {
  const { follow, pauses } = await start((nodes, attempt) =>
    crashAfter(attempt < 4 ? 10 : 5_000, nodes, ANSWER),
  );
  void follow();
  await advance(19_000);
  expect(
    pauses()
      .slice(3)
      .map((ms) => ms < 5_100),
  ).toEqual([true, true]);
});

it('a node that gives a reason for closing does not count', async () => {
  const closing = toWireFailure(new SmaltiError('OFFLINE', 'the node is stopping'));
  const { follow, pauses } = await start((_, attempt) => (attempt < 6 ? { closing } : ANSWER));
  void follow();
  await advance(1_000);
  expect(pauses()).toHaveLength(5);
});

it.each([2, 3])('a query that has met %i losses stays ahead of resent and new writes', async (losses) => {
  const { nodes, query, write } = await start((each, attempt) =>
    attempt <= losses ? crashAfter(10, each) : ANSWER,
  );
  const { respond } = nodes;
  nodes.respond = (request, ...rest) => {
    if (!request.write) return respond(request, ...rest);
    return nodes.sockets.length > losses ? { answer: { index: 1 } } : undefined;
  };
  const calls = [query(), write()];
  await advance(500);
  calls.push(write());
  await advance(4_000);
  expect(await Promise.all(calls)).toMatchObject([{ answer: {} }, { answer: {} }, { answer: {} }]);
  const order = nodes.requests.flatMap((each) => (each.read ? 'query' : (each.write?.sequence ?? [])));
  expect(order.slice(-3)).toEqual(['query', 1, 2]);
});

it('a query that is withheld for long neither delays a later write nor sees it', async () => {
  const { query, write } = await start((nodes, attempt) => (attempt < 5 ? crashAfter(10, nodes) : ANSWER));
  const result = query({ timeoutMs: 60_000 });
  await advance(8_000);
  await Promise.all([write(), advance(100)]);
  await advance(20_000);
  expect(await result).toMatchObject({ code: 'OVERTAKEN' });
});

it('a query whose caller has given up during an outage is not sent again', async () => {
  const { nodes, query, sentAt } = await start((each) => crashAfter(10, each));
  nodes.isReachable = () => Date.now() > 1_000;
  void query({ timeoutMs: 500 });
  await advance(5_000);
  expect(sentAt).toHaveLength(1);
});

it('a withheld query times out with the reason, and leaves the client idle', async () => {
  const { nodes, query } = await start((each) => crashAfter(10, each));
  const result = query();
  await advance(11_000);
  expect(await result).toMatchObject({ code: 'TIMEOUT', message: expect.stringContaining('withheld') });
  nodes.requests.length = 0;
  await advance(10_000);
  expect(nodes.requests).toEqual([]);
});

it('most names that share the turn of a fatal query leave it when the shifts change', () => {
  const waitMs = (name: string, time: number) => {
    const deps = { link: { time: () => time }, clock: { now: () => 0 }, random: { next: () => 0 } };
    const backoff = new CrashBackoff(deps as never);
    const query = encodeCall({ name, input: BYTES });
    for (let loss = 0; loss < 5; loss++) backoff.disconnected([query]);
    return backoff.waitMs(query);
  };
  const sharesTurn = (name: string, time: number) =>
    Math.abs(waitMs(name, time) - waitMs('fatal', time)) < 12_000;
  const time = 1_800_000_001_000;
  const names = Array.from({ length: 100 }, (_, at) => `query${at}`).filter((name) => sharesTurn(name, time));
  expect(names.every((name) => sharesTurn(name, time + 96_000))).toBe(true);
  expect(names.filter((name) => sharesTurn(name, time + 384_000)).length).toBeLessThan(names.length / 2);
});

it.each([0, 1000, 1500, 2000])(
  'close() sends a write that waits behind a withheld query from %i ms',
  async (ms) => {
    const { nodes, query, write, sentAt } = await start((node, attempt) =>
      attempt <= 3 ? crashAfter(10, node) : ANSWER,
    );
    await advance(ms);
    void query();
    while (sentAt.length < 3) await advance(10);
    await advance(200);
    const outcome = write().then(
      () => 'applied',
      (error) => error.code,
    );
    void nodes.connection.close();
    await advance(6000);
    expect(await outcome).toBe('applied');
  },
);

it('a refusal between two crashes does not reset the count', async () => {
  const failure = toWireFailure(new SmaltiError('OVERLOADED', 'too many calls', { retryable: true }));
  const { query, sentAt } = await start((nodes, attempt) =>
    attempt % 2 === 1 ? { failure } : crashAfter(10, nodes),
  );
  for (let second = 0; second < 60; second++) {
    void query({ timeoutMs: 900 });
    await advance(1000);
  }
  expect(sentAt.length).toBeLessThan(16);
});
