import { silentLogger } from '@smalti/core';
import { kvResults, OK } from '@smalti/keyspace/internal/wire';
import { expect, it } from 'vitest';
import { Connection } from '../src/connection.ts';
import type { ClientPlatform, SocketEvents } from '../src/platform.ts';
import {
  decodeClientFrame,
  encodeNodeFrame,
  type Follow,
  type OutgoingFrame,
} from '../src/protocol/frames.ts';
import { END_OF_ENTRY, FEED_WINDOW_BYTES } from '../src/protocol/limits.ts';
import { RemoteFeed } from '../src/subscriptions.ts';
import { advance, ScriptedNodes } from './scripted-nodes.ts';

/**
 * Follows a key from entry 10, receives `frames`, and loses the node. Returns the start that the client asks
 * of the next node.
 */
async function startAfter(...frames: OutgoingFrame[]): Promise<Pick<Follow, 'index' | 'ordinal'>> {
  let fireLastTimer = (): void => {};
  const setTimer = (_: number, fire: () => void) => {
    fireLastTimer = fire;
    return { cancel() {} };
  };
  const sockets: SocketEvents[] = [];
  const follows: Follow[] = [];
  const send = (bytes: Uint8Array): void =>
    decodeClientFrame(new Uint8Array(bytes), ({ follow }) => follow == null || follows.push(follow) > 0);
  const dial = (_: string, events: SocketEvents) => {
    sockets.push(events);
    return { send, close() {} };
  };
  const platform = {
    clock: { now: () => 0, setTimer },
    random: { next: () => 0 },
    logger: silentLogger,
    dial,
  };
  const connection = new Connection(platform as unknown as ClientPlatform, { urls: ['ws://node'] });
  const receive = async (sent: OutgoingFrame): Promise<void> => {
    sockets.at(-1)?.received(encodeNodeFrame(sent));
    // The client sends its requests in a microtask.
    await Promise.resolve();
  };
  const welcome = { replies: [{ welcome: { version: 1, cluster: 'c' } }], applied: 10, online: true };
  connection.link.start();
  await receive(welcome);
  const subject = { key: 'k', type: 'string', content: { op: 'get', key: 'k' }, merges: false } as const;
  new RemoteFeed(connection.subscriptions, { ...subject, from: { index: 10, ordinal: 2 } });
  for (const frame of frames) await receive(frame);
  sockets[0]?.closed();
  fireLastTimer();
  await receive(welcome);
  expect(sockets).toHaveLength(2);
  const { index = null, ordinal = null } = follows.at(-1) ?? {};
  return { index, ordinal };
}

it('a feed resumes at its position on the next node', async () => {
  expect(await startAfter({ applied: 10 })).toEqual({ index: 10, ordinal: 2 });
});

it('a feed that has not caught up resumes after the last change that it has received', async () => {
  const frame = { applied: 10, replies: [{ id: 1, change: { index: 10, ordinal: 3 } }] };
  expect(await startAfter(frame)).toEqual({ index: 10, ordinal: 3 });
});

it.each([
  ['reports that it has diverged', { applied: 10, diverged: true }],
  ['goes back in the log, as in a repair', { applied: 5 }],
])('a feed asks the next node for the whole content if its node %s', async (_, frame) => {
  expect(await startAfter(frame)).toEqual({ index: 0, ordinal: null });
});

it('a feed resumes at its position again once a repaired node has sent the whole content', async () => {
  const repaired = { applied: 10, replies: [{ id: 1, content: { index: 10 } }] };
  const start = await startAfter({ applied: 10, diverged: true }, repaired);
  expect(start).toEqual({ index: 10, ordinal: END_OF_ENTRY });
});

it('a feed drops the part of a content that it has received from a lost node', async () => {
  const nodes = new ScriptedNodes();
  const sends = (key: string, more: boolean): ScriptedNodes['respond'] => {
    const results = [kvResults.encode({ kind: 'values', values: [key, '1'] })];
    return ({ follow }) => (follow == null ? undefined : { content: { results, more } });
  };
  nodes.respond = sends('deleted', true);
  await nodes.open();
  const mirror = nodes.client.map('m').mirror();
  await advance(10);
  nodes.disconnect();
  nodes.respond = sends('kept', false);
  await advance(100);
  expect([...(await mirror).getSnapshot().keys()]).toEqual(['kept']);
});

it('a feed with unread content grants the next node no credit, and one window once it is read', async () => {
  const nodes = new ScriptedNodes();
  nodes.respond = ({ follow }) => (follow?.credit ? { content: {} } : undefined);
  await nodes.open();
  const subject = { key: 'k', type: 'string', content: { op: 'get', key: 'k' }, merges: false } as const;
  const feed = new RemoteFeed(nodes.connection.subscriptions, { ...subject, from: { index: 0 } });
  await advance(10);
  nodes.disconnect();
  await advance(100);
  expect(nodes.requests.flatMap(({ follow }) => follow?.credit ?? [])).toEqual([FEED_WINDOW_BYTES, 0]);
  feed.content();
  await advance(1);
  expect(nodes.requests.at(-1)?.credit).toBe(FEED_WINDOW_BYTES);
});

it('mirrors of one collection share a feed until the last is closed, however often the first is', async () => {
  const nodes = new ScriptedNodes();
  nodes.respond = ({ follow }) => (follow == null ? undefined : { content: {} });
  await nodes.open();
  const open = () => nodes.client.map('m').mirror();
  const [first, second] = await Promise.all([open(), open(), advance(10)]);
  const sent = async () => {
    await advance(1);
    return nodes.requests.flatMap(({ follow, cancel }) =>
      follow != null ? 'follow' : cancel ? 'cancel' : [],
    );
  };
  first.close();
  first.close();
  expect(await sent()).toEqual(['follow']);
  second.close();
  expect(await sent()).toEqual(['follow', 'cancel']);
});

it.each([
  ['its answer', { answer: {} }],
  ['a message', { message: Buffer.from('1') }],
])('a topic yields lagged first, if the next node begins with %s', async (_, reply) => {
  const nodes = new ScriptedNodes();
  nodes.respond = ({ subscribe }) => (subscribe == null ? undefined : { answer: {} });
  await nodes.open();
  const [subscription] = await Promise.all([nodes.client.topic('t').subscribe(), advance(10)]);
  const events: unknown[] = [];
  void subscription.next().then(({ value }) => events.push(value));
  await advance(10);
  expect(events).toEqual([]);
  nodes.respond = () => reply;
  nodes.disconnect();
  await advance(100);
  expect(events).toEqual([{ type: 'lagged' }]);
});

it('a topic yields lagged after the messages of a node that was lost before its answer', async () => {
  const nodes = new ScriptedNodes();
  nodes.respond = () => ({ message: Buffer.from('1') });
  await nodes.open();
  const subscribing = nodes.client.topic('t').subscribe();
  await advance(10);
  nodes.respond = () => ({ answer: {} });
  nodes.disconnect();
  await advance(100);
  const subscription = await subscribing;
  const events: unknown[] = [];
  for (const _ of [1, 2]) void subscription.next().then(({ value }) => events.push(value));
  await advance(10);
  expect(events).toEqual([{ type: 'message', value: 1 }, { type: 'lagged' }]);
});

it('a topic drops the messages whose ids it has passed, and delivers those without an id', async () => {
  const nodes = new ScriptedNodes();
  nodes.respond = () => ({ answer: {} });
  await nodes.open();
  const [subscription] = await Promise.all([nodes.client.topic('t').subscribe(), advance(10)]);
  const values: unknown[] = [];
  void (async () => {
    for await (const event of subscription) if (event.type === 'message') values.push(event.value);
  })();
  const ids = [
    [7, 2],
    [7, 2],
    [7, 1],
    [8, 1],
    [0, 0],
    [0, 0],
    [7, 3],
  ];
  for (const [place, [origin = 0, number = 0]] of ids.entries()) {
    nodes.respond = () => ({ message: Buffer.from(String(place)), origin, number });
    nodes.disconnect();
    await advance(10_000);
  }
  expect(values).toEqual([0, 3, 4, 5, 6]);
});

it('a worker repeats its demand on each connection, and whenever the node has ended its turn', async () => {
  const nodes = new ScriptedNodes();
  await nodes.open();
  const demands = () => nodes.requests.splice(0).flatMap(({ credit }) => credit ?? []);
  nodes.client
    .queue('q')
    .work(() => {}, { concurrency: 3 })
    .catch(() => {});
  await advance(10);
  const { id = 0 } = nodes.requests.find(({ observe }) => observe != null) ?? {};
  expect(demands()).toEqual([0, 3]);
  const replies = [{ id, answer: { results: [kvResults.encode(OK)] } }];
  nodes.sockets[0]?.received(encodeNodeFrame({ replies, online: true }));
  await advance(10);
  expect(demands()).toEqual([3]);
  nodes.disconnect();
  await advance(100);
  expect(demands()).toEqual([3]);
});
