import { silentLogger as logger, type SmaltiError } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { defineService, type MachineMap, mapOf, type ServiceContext } from '../src/index.ts';
import { testCluster, testService } from '../src/testing.ts';

type Extra = (posts: MachineMap<string>, context: ServiceContext, id: string) => unknown;

async function deny(): Promise<void> {
  throw new Error('only an admin may do that');
}
const ignore = (): void => {};
const afterAwait = async (work: () => unknown): Promise<void> => {
  await null;
  void work();
};
class ClientPromise extends Promise<void> {}

/** The command `add` stores a post, and then drops whatever `extra` returns. */
function blog(extra: Extra, inQuery: () => unknown = ignore) {
  return defineService({
    name: 'example.com/blog',
    state: { posts: mapOf<string>() },
    commands: {
      add({ posts }, id: string, context) {
        posts.set(id, 'a text');
        void extra(posts, context, id);
        return posts.size;
      },
      plan: (_, id: string, { schedule }) => schedule(id, 0, 'add', id),
    },
    queries: {
      ids({ posts }) {
        void inQuery();
        return [...posts.keys()];
      },
      greeting(_, __, context) {
        void afterAwait(() => context.caller === 'eve' && context.reject('DENIED'));
        return 'hello';
      },
    },
  });
}

const outcomeOf = (call: Promise<unknown>) =>
  call.catch(({ cause, code }: SmaltiError) => (cause as { reason?: string } | undefined)?.reason ?? code);

describe('a command whose handler drops a promise', () => {
  it.each<[string, Extra, string]>([
    ['is rejected at once', deny, 'exception'],
    ['is rejected after an await', () => afterAwait(() => JSON.parse('')), 'exception'],
    ['drops a rejected one after an await', () => afterAwait(deny), 'exception'],
    ['writes after an await', (posts) => afterAwait(() => posts.clear()), 'exception'],
    [
      'catches the error of a late write',
      (posts) => afterAwait(() => posts.clear()).catch(ignore),
      'exception',
    ],
    ['schedules after an await', (_, { schedule }) => afterAwait(() => schedule('k', 0, 'add')), 'exception'],
    ['calls reject after an await', (_, { reject }) => afterAwait(() => reject('DENIED')), 'DENIED'],
  ])('fails and stores nothing if that %s', async (_, extra, reason) => {
    const service = testService(blog(extra), { logger });
    expect(await Promise.all([outcomeOf(service.commands.add('a')), service.queries.ids()])).toEqual([
      reason,
      [],
    ]);
  });

  it.each<[string, Extra]>([
    ['is fulfilled', () => afterAwait(ignore)],
    ['never settles', () => new Promise(ignore)],
    ['has a catch', () => deny().catch(ignore)],
    ['catches after an await', () => afterAwait(() => deny().catch(ignore))],
    ['is of a subclass, and has a catch', () => ClientPromise.reject(new Error('offline')).catch(ignore)],
    ['is one of thousands with a catch', () => Array.from({ length: 5_100 }, () => deny().catch(ignore))],
    ['writes before its first await', async (posts) => posts.set('a', 'another text')],
    ['reads the context after an await', (_, context) => afterAwait(() => context.caller)],
  ])('succeeds in one run if that %s', async (_, extra) => {
    let runs = 0;
    const service = testService(
      blog((...given) => [runs++, extra(...given)]),
      { logger },
    );
    expect(await Promise.all([service.commands.add('a'), service.queries.ids()])).toEqual([1, ['a']]);
    expect(runs).toBe(1);
  });

  it('fails its task', async () => {
    const service = testService(blog(deny), { logger });
    await service.commands.plan('a');
    await service.advance(0);
    expect(await service.scheduled.list()).toMatchObject([
      { state: 'failed', error: expect.stringContaining('only an admin') },
    ]);
  });
});

describe('a round with such commands', () => {
  it('hides the writes of a failed command from those behind it, on every node', async () => {
    const extra: Extra = (_, __, id) => (id.startsWith('bad') ? deny() : afterAwait(ignore));
    await using cluster = await testCluster({ machine: blog(extra), logger });
    for (const [round, id] of ['n1', 'n2', 'n3'].entries()) {
      const calls = ['a', 'bad', 'b', 'bad', 'c'].map((each) => cluster.node(id).commands.add(each + id));
      const size = 3 * round;
      expect(await Promise.all(calls.map(outcomeOf))).toEqual([
        size + 1,
        'exception',
        size + 2,
        'exception',
        size + 3,
      ]);
    }
  });

  it('runs each handler once if none fails, and only a few times if all do', async () => {
    let [runs, work] = [0, (): unknown => afterAwait(ignore)];
    await using cluster = await testCluster({ machine: blog(() => [runs++, work()]), nodes: 1, logger });
    const addMany = () =>
      Promise.all(Array.from({ length: 60 }, (_, id) => outcomeOf(cluster.node('n1').commands.add(`${id}`))));
    await addMany();
    expect(runs).toBe(60);
    [runs, work] = [0, deny];
    expect(new Set(await addMany())).toEqual(new Set(['exception']));
    expect(runs).toBeLessThanOrEqual(3 * 60);
  });

  it('does not log a command whose caller gives up before the review', async () => {
    const controller = new AbortController();
    const extra: Extra = (_, __, id) => afterAwait(() => id === 'aborted' && controller.abort());
    await using cluster = await testCluster({ machine: blog(extra), nodes: 1, logger });
    const { commands, queries } = cluster.node('n1');
    const calls = [commands.add('aborted', { signal: controller.signal }), commands.add('b')];
    expect(await Promise.all(calls.map(outcomeOf))).toEqual(['ABORTED', 1]);
    expect(await queries.ids()).toEqual(['b']);
  });

  it('takes effect once, and in order, if the leadership moves before the review', async () => {
    let move: (() => unknown) | null = null;
    const extra: Extra = () =>
      afterAwait(() => {
        move?.();
        move = null;
      });
    await using cluster = await testCluster({ machine: blog(extra), logger });
    const old = cluster.node('n1').group.status().leader as string;
    const { commands, group } = cluster.node(old);
    move = () => group.members.transfer(old === 'n1' ? 'n2' : 'n1');
    expect(await Promise.all(['a', 'b', 'c'].map((id) => commands.add(id)))).toEqual([1, 2, 3]);
    await cluster.advance(1_000);
    expect(group.status().role).toBe('follower');
  });
});

describe('a query whose handler drops a promise', () => {
  it.each([
    ['fails if that is rejected', deny, 'exception'],
    ['succeeds if that has a catch', () => deny().catch(ignore), []],
  ])('%s', async (_, inQuery, outcome) =>
    expect(await outcomeOf(testService(blog(ignore, inQuery), { logger }).queries.ids())).toEqual(outcome),
  );

  it('stays live', async () => {
    await using cluster = await testCluster({
      machine: blog(ignore, () => afterAwait(ignore)),
      nodes: 1,
      logger,
    });
    const { commands, live } = cluster.node('n1');
    const results = live.ids();
    expect((await cluster.run(results.next())).value).toEqual([]);
    await commands.add('a');
    expect((await cluster.run(results.next())).value).toEqual(['a']);
  });

  it('shares no run, because the promise may read the caller', async () => {
    await using cluster = await testCluster({ machine: blog(ignore), nodes: 1, logger });
    const firsts = ['ada', 'eve'].map((caller) =>
      cluster.node('n1').live.greeting(undefined, { caller }).next(),
    );
    expect(await cluster.run(Promise.all(firsts.map(outcomeOf)))).toEqual([
      { done: false, value: 'hello' },
      'DENIED',
    ]);
  });
});
