import { getEventListeners } from 'node:events';
import { Connection } from '@smalti/client/internal';
import { KvMachine } from '@smalti/collections';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { Collections, Smalti } from '../src/index.ts';
import { type TestCluster, testCluster } from '../src/testing.ts';

type Options = { readonly signal: AbortSignal };
type Open<Api> = (smalti: Api, options: Options) => AsyncIterable<unknown> | Promise<AsyncIterable<unknown>>;
type Iterator = Required<AsyncIterator<unknown>> & AsyncDisposable;

/** These wait for events, and end quietly at an abort or a close. */
const EVENTS: Record<string, Open<Collections>> = {
  'queue.events': (smalti, options) => smalti.queue('quiet').events(options),
  'topic.subscribe': (smalti, options) => smalti.topic('quiet').subscribe(options),
  'map.watch': (smalti, options) => smalti.map('quiet').watch(options),
  'set.watch': (smalti, options) => smalti.set('quiet').watch(options),
  'vec.watch': (smalti, options) => smalti.vec('quiet').watch(options),
  'cell.watch': (smalti, options) => smalti.cell('quiet').watch(options),
  'priorityQueue.watch': (smalti, options) => smalti.priorityQueue('quiet').watch(options),
};
const GROUP_EVENTS: Record<string, Open<Smalti>> = {
  'group.events': ({ group }, options) => group.events(options),
  'group.when.reverts': ({ group }, options) => group.when.reverts(options),
};
/** These read stored data, and throw at an abort, so that a part cannot pass for the whole. */
const READS: Record<string, Open<Collections>> = {
  'map.entries': (smalti, options) => smalti.map('map').entries(options),
  'set.values': (smalti, options) => smalti.set('set').values(options),
  'vec.values': (smalti, options) => smalti.vec('vec').values(options),
  'priorityQueue.entries': (smalti, options) => smalti.priorityQueue('sorted').entries(options),
  'queue.list': (smalti, options) => smalti.queue('jobs').list('waiting', options),
  'queue.dead.values': (smalti, options) => smalti.queue('jobs').dead.values(options),
  queues: (smalti, options) => smalti.queues(options),
  schedules: (smalti, options) => smalti.schedules(options),
};
const ENDS: Record<string, (iterator: Iterator, controller: AbortController) => unknown> = {
  return: (iterator) => iterator.return(),
  throw: (iterator) => expect(iterator.throw(new Error('left'))).rejects.toThrow('left'),
  asyncDispose: (iterator) => iterator[Symbol.asyncDispose](),
  abort: (_, controller) => controller.abort(),
};
const DONE = { done: true, value: undefined };

let cluster: TestCluster;
let client: Collections;
let connection: Connection;
/** The followers of change feeds and the snapshots of reads that the node has open. */
const open = new Set<unknown>();

function trackResources(): void {
  const changes = Object.getPrototypeOf(new KvMachine().changes) as KvMachine['changes'];
  const [{ follow }, { read }] = [changes, KvMachine.prototype];
  const tracked = (release: () => void) => {
    const end = (): void => {
      open.delete(end);
      release();
    };
    open.add(end);
    return end;
  };
  vi.spyOn(changes, 'follow').mockImplementation(function (this: typeof changes, ...given) {
    return tracked(follow.apply(this, given));
  });
  vi.spyOn(KvMachine.prototype, 'read').mockImplementation(function (this: KvMachine, ...given) {
    const result = read.apply(this, given);
    return result.kind === 'stream'
      ? Object.assign(result, { release: tracked(result.release.bind(result)) })
      : result;
  });
}

async function held(signal: AbortSignal): Promise<number> {
  await cluster.advance(10);
  const subscribers = await cluster.node('n1').topic('quiet').publish(0);
  return open.size + connection.subscriptions.size + subscribers + getEventListeners(signal, 'abort').length;
}

async function fill(smalti: Collections): Promise<void> {
  const values = Array.from({ length: 3_000 }, (_, at) => `${at}`.padEnd(500, '.'));
  await smalti.map('map').extend(values.map((value, at) => [`${at}`, value]));
  await smalti.set('set').add(values);
  await smalti.set('small').add(['a', 'b']);
  await smalti.vec('vec').extend(values);
  await smalti
    .priorityQueue('sorted')
    .extend(values.map((value, at) => ({ key: `${at}`, priority: at, value })));
  await smalti.queue('jobs').putAll(values.slice(0, 150), { attempts: 1 });
  await (await smalti.queue('jobs').take())?.retry();
  const stop = new AbortController();
  const running = smalti.schedule('report', '@yearly', () => {}, { signal: stop.signal });
  await cluster.advance(1_000);
  stop.abort();
  await cluster.run(running);
}

beforeAll(async () => {
  trackResources();
  cluster = await testCluster({ nodes: 1 });
  await fill(cluster.node('n1'));
  client = await cluster.connect();
  const read = vi.spyOn(Connection.prototype, 'read');
  await client.cell('quiet').get();
  connection = read.mock.contexts[0] as Connection;
}, 60_000);

afterAll(async () => {
  await cluster.close();
  vi.restoreAllMocks();
});

async function openIterator<Api>(openIt: Open<Api>, smalti: Api, signal: AbortSignal): Promise<Iterator> {
  return (await openIt(smalti, { signal }))[Symbol.asyncIterator]() as Iterator;
}

async function drain(iterator: Iterator): Promise<void> {
  while ((await iterator.next()).done !== true);
}

describe.each([
  ['member', () => cluster.node('n1'), { ...EVENTS, ...GROUP_EVENTS, ...READS }],
  ['client', () => client, { ...EVENTS, ...READS }],
] as [string, () => Smalti, Record<string, Open<Smalti>>][])('on a %s', (_, smalti, iterators) => {
  it.each(Object.entries(iterators))(
    '%s releases everything, however and whenever it ends',
    async (name, openIt) => {
      for (const [how, end] of Object.entries(ENDS)) {
        for (const when of ['unstarted', 'just called', 'started']) {
          const controller = new AbortController();
          const before = await held(controller.signal);
          const iterator = await openIterator(openIt, smalti(), controller.signal);
          const pending = when === 'unstarted' ? null : iterator.next().catch(({ code }) => code);
          if (when === 'started') await cluster.advance(10);
          await end(iterator, controller);
          const outcome = name in READS && how === 'abort' ? 'ABORTED' : DONE;
          const hasValue = name in READS && when === 'started';
          if (pending !== null)
            expect(await pending, `${how}, ${when}`).toEqual(
              hasValue ? { done: false, value: expect.anything() } : outcome,
            );
          expect(await held(controller.signal), `${how}, ${when}`).toBe(before);
          if (pending === null || hasValue)
            expect(await iterator.next().catch(({ code }) => code)).toEqual(outcome);
          expect(await iterator.next()).toEqual(DONE);
        }
      }
    },
  );
});

it('closing a client or a member ends all its iterators, and an unfinished read throws', async () => {
  for (const smalti of [client, cluster.node('n1')]) {
    const { signal } = new AbortController();
    const start = (table: typeof EVENTS) =>
      Promise.all(Object.values(table).map((openIt) => openIterator(openIt, smalti, signal)));
    const pending = (await start(EVENTS)).map((iterator) => iterator.next());
    const { queues, schedules, ...long } = READS;
    const reads = await start(long);
    const complete = await openIterator(() => smalti.set('small').values({ signal }), smalti, signal);
    await cluster.run(Promise.all([complete, ...reads].map((iterator) => iterator.next())));
    expect(open.size).toBeGreaterThan(0);
    await smalti.close();
    await cluster.advance(10);
    expect(await Promise.all(pending)).toEqual(pending.map(() => DONE));
    expect(connection.subscriptions.size).toBe(0);
    await drain(complete);
    for (const iterator of reads) {
      await expect(drain(iterator)).rejects.toMatchObject({
        code: expect.stringMatching(/GROUP_CLOSED|STOPPED/),
      });
    }
    await cluster.advance(10);
    expect([open.size, getEventListeners(signal, 'abort')]).toEqual([0, []]);
  }
});
