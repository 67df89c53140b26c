import { RejectCommand, SmaltiError } from '@smalti/core';
import { orderedValueCodec } from '@smalti/machine/internal';
import { describe, expect, it, vi } from 'vitest';
import type { LinkOptions } from '../src/link.ts';
import { encodeNodeFrame, type OutgoingReply, toWireFailure } from '../src/protocol/frames.ts';
import { ServiceClient } from '../src/service-client.ts';
import { advance, ScriptedNodes } from './scripted-nodes.ts';

type Queries = { list(state: unknown, filter?: object): string[] };

const LOADING = { data: undefined, error: undefined, isLoading: true };
const ROWS = { data: ['a'], error: undefined, isLoading: false };
const ANSWER = { answer: { results: [orderedValueCodec.encode(['a'])] } };
/** This reply ends a subscription. */
const FAILURE = {
  failure: toWireFailure(new SmaltiError('REJECTED', 'broken', { cause: new RejectCommand('exception') })),
};

async function connect(options?: Partial<LinkOptions>, ticketLifeMs = 0) {
  const nodes = Object.assign(new ScriptedNodes(options), { principal: 'ada', ticketLifeMs });
  const observe = vi.fn((): OutgoingReply => ANSWER);
  nodes.respond = (request) => (request.observe == null ? undefined : observe());
  await nodes.open();
  const client = new ServiceClient<unknown, Queries>(nodes.connection);
  return { nodes, client, observe, store: client.stores.list(), listener: vi.fn() };
}

describe('a live store', () => {
  it('is shared by equal inputs, and sends nothing without a listener', async () => {
    const { client, observe } = await connect();
    const store = client.stores.list({ a: 1, b: 2 });
    for (let a = 0; a < 10; a++) expect(client.stores.list({ a })).not.toBe(store);
    await advance(5_000);
    expect(client.stores.list({ a: 1, b: 2 })).toBe(store);
    expect(client.stores.list({ b: 2, a: 1 })).not.toBe(store);
    expect(store.getSnapshot()).toEqual(LOADING);
    expect(observe).not.toHaveBeenCalled();
  });

  it('freezes the result that its readers share', async () => {
    const { store, listener } = await connect();
    store.subscribe(listener);
    await advance(10);
    expect(() => store.getSnapshot().data?.pop()).toThrow(TypeError);
    expect(store.getSnapshot()).toEqual(ROWS);
  });

  it('keeps one subscription through a remount, and forgets its result after the last listener', async () => {
    const { nodes, observe, store, listener } = await connect();
    const { subscribe, getSnapshot } = store;
    const leaveFirst = subscribe(listener);
    leaveFirst();
    leaveFirst();
    const leave = subscribe(listener);
    subscribe(listener)();
    await advance(5_000);
    expect(getSnapshot()).toEqual(ROWS);
    expect(observe).toHaveBeenCalledOnce();
    expect(listener).toHaveBeenCalledOnce();

    leave();
    await advance(1_010);
    expect(nodes.requests.filter(({ cancel }) => cancel)).toHaveLength(1);
    expect(getSnapshot()).toEqual(LOADING);
    subscribe(listener);
    await advance(10);
    expect(getSnapshot()).toEqual(ROWS);
  });

  it('calls no listener before all stores have the results of a frame', async () => {
    const { nodes, client } = await connect();
    const stores = [client.stores.list({ a: 1 }), client.stores.list({ a: 2 })];
    const views = new Set<string>();
    for (const store of stores)
      store.subscribe(() => views.add(stores.map((each) => each.getSnapshot().data).join()));
    await advance(10);
    views.clear();
    const answer = { results: [orderedValueCodec.encode(['b'])] };
    const replies = nodes.requests.filter(({ observe }) => observe != null).map(({ id }) => ({ id, answer }));
    nodes.sockets[0]?.received(encodeNodeFrame({ replies, online: true }).slice());
    await advance(10);
    expect([...views]).toEqual(['b,b']);
  });

  it('keeps its snapshot through a reconnect, and survives a listener that throws', async () => {
    const { nodes, observe, store, listener } = await connect();
    store.subscribe(() => JSON.parse('{'));
    store.subscribe(listener);
    await advance(10);
    const snapshot = store.getSnapshot();
    nodes.disconnect();
    await advance(500);
    expect(observe).toHaveBeenCalledTimes(2);
    expect(store.getSnapshot()).toBe(snapshot);
    expect(listener).toHaveBeenCalledOnce();
    expect(nodes.warnings).toEqual([expect.stringContaining('a listener of a live store threw')]);
  });

  it('backs off while the node ends its subscription, and tries at once after a reconnect', async () => {
    const { nodes, observe, store, listener } = await connect();
    observe.mockReturnValue(FAILURE);
    store.subscribe(listener);
    await advance(70_000);
    expect(observe).toHaveBeenCalledTimes(8);
    expect(store.getSnapshot().error).toMatchObject({ cause: { reason: 'exception' } });
    expect(listener).toHaveBeenCalledOnce();

    observe.mockReturnValue(ANSWER);
    nodes.disconnect();
    await advance(200);
    expect(store.getSnapshot()).toEqual(ROWS);
    await advance(60_000);
    expect(observe).toHaveBeenCalledTimes(9);
  });

  it('ends with its subject, with or without listeners, and the next subject gets its own', async () => {
    const { nodes, client, observe, store, listener } = await connect({ ticket: 't' });
    const [left, idle] = [client.stores.list({ left: 1 }), client.stores.list({ idle: 1 })];
    store.subscribe(listener);
    left.subscribe(() => {})();
    await advance(10);
    nodes.principal = 'bob';
    nodes.disconnect();
    await advance(200);
    expect(listener).toHaveBeenCalledTimes(2);
    for (const each of [store, left, idle])
      expect(each.getSnapshot()).toMatchObject({
        data: undefined,
        error: { details: { reason: 'subject-changed' } },
      });
    expect(client.stores.list().getSnapshot()).toEqual(LOADING);
    await advance(60_000);
    expect(observe).toHaveBeenCalledTimes(2);
  });

  it.each([ANSWER, FAILURE])(
    'is stable and leaves no timer once its client is closed (%#)',
    async (reply) => {
      const { client, observe, store, listener } = await connect();
      observe.mockReturnValue(reply);
      const leave = store.subscribe(listener);
      await advance(10);
      await client.close();
      leave();
      expect(store.getSnapshot()).toMatchObject({ data: undefined, error: { code: 'GROUP_CLOSED' } });
      expect(client.stores.list().getSnapshot()).toBe(store.getSnapshot());
      expect(vi.getTimerCount()).toBe(0);
    },
  );
});

describe('the error of a ticket function', () => {
  const cause = new Error('signed out');
  const error = {
    code: 'OFFLINE',
    retryable: true,
    cause,
    message: expect.stringMatching(/^(?!timed out).*the ticket could not be fetched: Error: signed out/),
  };

  it('is the error of the first connection', async () => {
    expect(await new ScriptedNodes({ ticket: () => Promise.reject(cause) }).open()).toMatchObject(error);
  });

  it('reaches stores and calls while the client has no connection, until the function works again', async () => {
    const ticket = vi.fn(async () => 'old');
    const { nodes, client, store, listener } = await connect({ ticket }, 3_000);
    store.subscribe(listener);
    ticket.mockRejectedValue(cause);
    await advance(2_900);
    expect(nodes.warnings).toContainEqual(expect.stringContaining('could not be renewed'));
    expect(store.getSnapshot()).toEqual(ROWS);

    await advance(100);
    nodes.judge = (hello) => (hello.ticket === 'old' ? 'DENIED' : undefined);
    nodes.disconnect();
    await advance(200);
    const late = client.stores.list({});
    late.subscribe(() => {});
    for (const each of [store, late]) expect(each.getSnapshot()).toMatchObject({ data: undefined, error });
    const call = client.queries.list().catch((thrown) => thrown);
    await advance(12_000);
    expect(await call).toMatchObject(error);

    ticket.mockResolvedValue('new');
    listener.mockClear().mockImplementation(store.getSnapshot);
    await advance(10_000);
    expect(listener.mock.results.map(({ value }) => value)).toEqual([LOADING, ROWS]);
  });
});
