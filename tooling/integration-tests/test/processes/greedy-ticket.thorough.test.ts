import { join } from 'node:path';
import { connectSmalti, issueTicket } from 'smalti';
import { expect, it, onTestFinished } from 'vitest';
import { Cluster } from '../../processes/cluster.ts';
import { Program } from '../../processes/program.ts';

const [key, password] = ['t'.repeat(32), 'the password of the backend'];
const LOAD_MS = 60_000;

it('a greedy ticket holder fails no call of the backend, causes no election and kills no node', {
  timeout: 240_000,
}, async () => {
  await using cluster = await Cluster.plan({
    limits: { maxHttpConnections: 200 },
    env: () => ({
      SMALTI_PASSWORD: password,
      SMALTI_TICKET_KEY: key,
      NODE_OPTIONS: '--max-old-space-size=256',
    }),
  });
  for (const node of cluster.nodes) node.launch();
  const addresses = cluster.nodes.map(({ http }) => http);
  await using backend = await connectSmalti(addresses, { password, timeoutMs: 30_000 });
  for (let part = 0; part < 5; part++)
    await backend.map('prices').extend(Array.from({ length: 10_000 }, (_, i) => [`${part}-${i}`, i]));
  await backend.cell('banner').set('v'.repeat(1_000_000));
  const terms = () =>
    Promise.all(
      addresses.map(async (address) => {
        const response = await fetch(`http://${address}/status`, {
          headers: { authorization: `Bearer ${password}` },
        });
        return ((await response.json()) as { term: number }).term;
      }),
    );
  const before = await terms();
  await using held = await backend.lock('backend').acquire();

  const own = [{ prefix: 'own:' }];
  const grants = { read: ['prices', 'banner'], write: [...own, 'shared'], lock: own, put: own };
  const holder = new Program([await issueTicket({ key, subject: 'ada', grants }), ...addresses], {
    program: join(import.meta.dirname, '../../processes/greedy-holder.ts'),
    log: join(cluster.directory, 'holder.log'),
  });
  onTestFinished(() => holder.kill());
  let [rounds, slowestMs] = [0, 0];
  for (const end = performance.now() + LOAD_MS; performance.now() < end; rounds++) {
    const startedAt = performance.now();
    await backend.map('prices').set(`0-${rounds % 10_000}`, rounds);
    expect(await backend.map('prices').get(`0-${rounds % 10_000}`)).toBe(rounds);
    if (rounds % 50 === 0) await (await connectSmalti(addresses, { password })).close();
    slowestMs = Math.max(slowestMs, performance.now() - startedAt);
  }

  console.log(
    `${rounds} rounds of the backend, the slowest ${Math.round(slowestMs)} ms; the holder's calls: ${holder.output.replaceAll('\n', ', ')}`,
  );
  expect(holder.exit).toBeNull();
  expect(holder.output.split('\n')).toEqual(
    expect.arrayContaining(['abandoned loop', 'large read', 'large write', 'HTTP write']),
  );
  expect(held.signal.aborted).toBe(false);
  expect(await terms()).toEqual(before);
});
