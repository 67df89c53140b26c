import { type Collections, connectSmalti, type PutOptions } from 'smalti';
import { expect, it } from 'vitest';
import { Cluster } from '../../processes/cluster.ts';

const [JOBS, JOBS_PER_PUT] = [100_000, 10_000];
const LONG_POLL = { timeout: 120_000, interval: 200 };

async function putMany(smalti: Collections, queue: string, options: PutOptions): Promise<void> {
  for (let put = 0; put < JOBS; put += JOBS_PER_PUT)
    await smalti.queue(queue).putAll(Array(JOBS_PER_PUT).fill(0), options);
}

it('100,000 members, and 100,000 held jobs, cause no election and no refusal', {
  timeout: 400_000,
}, async () => {
  await using cluster = await Cluster.plan({});
  for (const node of cluster.nodes) node.launch();
  const addresses = cluster.nodes.map(({ http }) => http);
  await using smalti = await connectSmalti(addresses, { timeoutMs: 30_000 });
  const [parts, wholes] = [smalti.queue('parts'), smalti.queue('wholes')];
  const termOf = async (address: string) =>
    ((await (await fetch(`http://${address}/status`)).json()) as { term: number }).term;
  const term = async () => Math.max(...(await Promise.all(addresses.map(termOf))));
  await wholes.size();
  await expect.poll(term, LONG_POLL).toBeGreaterThan(0);
  const before = await term();

  await putMany(smalti, 'parts', { batch: 'wide' });
  await wholes.put('whole', { after: 'wide' });
  void parts.work(() => {}, { concurrency: 1_000 });
  const whole = await wholes.take();
  expect(await whole?.after?.status()).toMatchObject({ completed: JOBS });
  await whole?.done();

  await parts.pause();
  await parts.put('only', { batch: 'narrow' });
  await putMany(smalti, 'wholes', { after: 'narrow', batch: 'released' });
  await parts.resume();
  await expect.poll(() => wholes.stats(), LONG_POLL).toMatchObject({ waiting: JOBS, delayed: 0 });
  await wholes.destroy();
  await expect.poll(() => smalti.batch('released').status(), LONG_POLL).toMatchObject({ failed: JOBS });
  expect(await term()).toBe(before);
});
