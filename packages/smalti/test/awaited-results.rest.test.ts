import { KvMachine } from '@smalti/collections';
import { afterEach, expect, it, vi } from 'vitest';
import { testCluster } from '../src/testing.ts';

const KEPT = { keepResultMs: 600_000 };
const range = (length: number) => Array.from({ length }, (_, i) => i);

afterEach(() => vi.restoreAllMocks());

/** Returns a function that counts the job ids that nodes have looked up since its last call. */
function countLookups() {
  const spy = vi.spyOn(KvMachine.prototype, 'query');
  return () => {
    const queries = spy.mock.calls.splice(0).map(([query]) => query);
    return queries.reduce((sum, query) => sum + (query.op === 'getjobs' ? query.ids.length : 0), 0);
  };
}

it.each([
  ['member', 'q'],
  ['client', 'q'],
  ['client', 'q'.repeat(1_023)],
])('a %s with 1,200 awaited results looks up only the job that changed (%#)', async (kind, name) => {
  await using cluster = await testCluster({ nodes: 1 });
  const member = cluster.node('n1');
  const queue = (kind === 'member' ? member : await cluster.connect()).queue(name, KEPT);
  const jobs = await cluster.run(Promise.all(range(1_200).map((i) => queue.put(i, { attempts: 1 }))));
  const progress: unknown[] = [];
  const results = jobs.map(({ id }) =>
    queue.result(id, { onProgress: (each) => progress.push(each) }).catch(({ details }) => details?.reason),
  );
  await cluster.advance(1_000);
  const lookups = countLookups();

  const first = await member.queue(name).take();
  await first?.progress('half');
  await cluster.advance(1_000);
  await first?.done({ result: 'done' });
  await (await member.queue(name).take())?.retry();
  await member.queue(name).cancel(jobs[1_199]?.id ?? null);

  const ended = await cluster.run(Promise.all([results[0], results[1], results[1_199]]));
  expect([ended, progress]).toEqual([['done', 'dead', 'cancelled'], ['half']]);
  expect(lookups()).toBeLessThan(10);
});

it('a client that awaits results one after another needs few lookups, and gets them all after a failover', async () => {
  await using cluster = await testCluster({ nodes: 3 });
  const queue = (await cluster.connect()).queue('q', KEPT);
  // Each call would take one of the client's 1,024 subscriptions if observations were never replaced.
  const jobs = await cluster.run(Promise.all(range(1_100).map((i) => queue.put(i))));
  const lookups = countLookups();
  const results = [];
  for (const { id } of jobs) {
    results.push(queue.result(id));
    await cluster.advance(10);
  }
  expect(lookups() / jobs.length).toBeLessThan(12);

  cluster.cut('c1', 'n1');
  cluster.cut('c1', 'n2');
  void cluster
    .node('n1')
    .queue('q')
    .work(({ value }) => value, { concurrency: 50 });
  expect(await cluster.run(Promise.all(results))).toEqual(range(1_100));
});
