import { SmaltiError } from '@smalti/core';
import { valueCodec } from '@smalti/machine/internal';
import { expect, it } from 'vitest';
import { liveQuery } from '../src/live-query.ts';
import { type OutgoingReply, toWireFailure } from '../src/protocol/frames.ts';
import { advance, grantSession, ScriptedNodes } from './scripted-nodes.ts';

const BYTES = new Uint8Array(1);
const ANSWER = { answer: { results: [valueCodec.encode(1)] } };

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
    pauses: () => sentAt.slice(1).map((at, before) => at - (sentAt[before] as number)),
    write: () => connection.call({ kind: 'write', payload: BYTES, operation: null }),
    query: (options = {}) =>
      connection.read({ query: BYTES }, 'strong', { operation: null }, options).catch((error) => error),
    async follow() {
      for await (const _ of liveQuery(connection, BYTES));
    },
  };
}

function crashAfter(ms: number, nodes: ScriptedNodes, reply?: OutgoingReply) {
  setTimeout(() => nodes.disconnect(), ms);
  return reply;
}

it.each(['query', 'live query', 'live query with a first result'])(
  'the pauses of a fatal %s grow up to a bound',
  async (kind) => {
    const { query, follow, pauses } = await start((nodes) =>
      crashAfter(10, nodes, kind.endsWith('result') ? ANSWER : undefined),
    );
    void (kind === 'query' ? query({ timeoutMs: 1e6 }) : follow());
    await advance(290_000);
    const lateMs = [0, 1.5, 3, 6, 12, 24, 48, 90, 90].map(
      (seconds, at) => (pauses()[at] as number) - 1_000 * seconds,
    );
    expect(
      lateMs.every((ms) => ms >= 0 && ms < 1_100),
      String(pauses()),
    ).toBe(true);
  },
);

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

it('a withheld query neither delays a later write nor sees it', async () => {
  const { query, write } = await start((nodes, attempt) => (attempt < 3 ? crashAfter(10, nodes) : ANSWER));
  const result = query();
  await advance(500);
  await Promise.all([write(), advance(100)]);
  await advance(2_000);
  expect(await result).toMatchObject({ code: 'OVERTAKEN' });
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
