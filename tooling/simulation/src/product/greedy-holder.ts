import type { Member } from '@smalti/node/internal';
import type { SmaltiClient } from 'smalti';
import { TestClient } from 'smalti/internal';
import { formatError } from './app.ts';
import { type Cluster, statusOf } from './cluster.ts';
import { SERVICE_PASSWORD } from './credentials.ts';
import type { ServiceApi } from './service/api.ts';

const LARGE_VALUE = 'v'.repeat(100_000);
const MANY_ENTRIES = Array.from({ length: 500 }, (_, i): [string, number] => [`${i}`, i]);

/** The holder and the backend make these calls on one kind of state machine. */
interface Traffic<Client> {
  /** Each kind of call, with the number of such calls that a connection of the holder keeps in flight. */
  readonly calls: Record<string, readonly [number, (client: Client, n: number) => Promise<unknown>]>;
  write(backend: Client): Promise<unknown>;
  read(backend: Client): Promise<unknown>;
}

const KEYSPACE_TRAFFIC: Traffic<SmaltiClient> = {
  calls: {
    'small write': [20, (client) => client.cell('small').increment()],
    'wide write': [1, (client) => client.map('wide').extend(MANY_ENTRIES)],
    transaction: [2, (client) => client.map<number>('shared').update('total', (total = 0) => total + 1)],
    lock: [5, (client, n) => client.lock(`greed ${n}`, { ttlMs: 1_000 }).tryAcquire()],
    job: [5, (client, n) => client.queue('greed').put(n)],
    message: [1, (client) => client.topic('greed').publish(LARGE_VALUE)],
    'abandoned loop': [1, (client) => client.map('wide').entries()[Symbol.asyncIterator]().next()],
    'unread watch': [1, (client) => client.map('files').watch({ from: 0 })[Symbol.asyncIterator]().next()],
    'large read': [5, (client) => client.map('files').get('0')],
    'large write': [40, (client, n) => client.map('files').set(`${n % 30}`, LARGE_VALUE)],
  },
  write: (backend) =>
    Promise.all([backend.map('files').set('0', LARGE_VALUE), backend.map('wide').extend(MANY_ENTRIES)]),
  read: (backend) => backend.map('files').get('0'),
};

const SERVICE_TRAFFIC: Traffic<ServiceApi> = {
  calls: {
    'small command': [20, ({ commands }, n) => commands.probe(['small', n])],
    'small command with a large write': [
      5,
      ({ commands }, n) => commands.inflate([`files/${n % 30}`, LARGE_VALUE.length]),
    ],
    'unread live query': [1, ({ live }) => live.probes('files/0')[Symbol.asyncIterator]().next()],
    'large query': [5, ({ queries }) => queries.probes('files/0')],
    'large command': [40, ({ commands }, n) => commands.probe([`files/${n % 30}`, LARGE_VALUE])],
  },
  write: ({ commands }) => commands.probe(['files/0', LARGE_VALUE]),
  read: ({ queries }) => queries.probes('files/0'),
};

/**
 * Lets one subject take all that it can from a healthy cluster for a few seconds. A backend with a password
 * must still be served.
 */
export function withstandGreedyHolder(cluster: Cluster): Promise<void> {
  return cluster.deployment === null
    ? withstand(cluster, KEYSPACE_TRAFFIC)
    : withstand(cluster, SERVICE_TRAFFIC);
}

async function withstand<Client extends { close(): Promise<void> }>(
  cluster: Cluster,
  traffic: Traffic<Client>,
): Promise<void> {
  const [{ world, durable }, { sim, hosts, random }] = [cluster, cluster.world];
  const ids = durable.map(({ id }) => id);
  const constrain = (links: { bytesPerMs?: number }, limit: number): void => {
    for (const a of ids) for (const b of ids) sim.network.setDirection(a, b, links);
    for (const { group, machine } of durable.map(({ process }) => process?.member as Member))
      group.memory.report({ used: 14e6 + machine.memory, limit });
  };
  const clients = new Set<TestClient>();
  let served = 0;
  const connect = async (name: string, nodes: string[], options: Parameters<TestClient['start']>[1]) => {
    const client = new TestClient(cluster.prefix + name, hosts);
    clients.add(client);
    const machine = cluster.deployment?.unobserved;
    return (await client.start(nodes, { ...options, ...(machine && { machine }) })) as unknown as Client;
  };
  const hog = (client: Client): void => {
    for (const [name, [inFlight, call]] of Object.entries(traffic.calls)) {
      const attempt = () =>
        call(client, random.uint32()).then(() => {
          served++;
          world.count(`greedy ${name}`);
        });
      const repeat = (): unknown =>
        clients.size > 0 && attempt().then(repeat, () => world.sleep(100).then(repeat));
      for (let i = 0; i < inFlight; i++) repeat();
    }
  };
  const ticket = async () => `greedy@${2 ** 50}`;
  const terms = () => durable.map((node) => statusOf(node)?.term).join();
  const termsBefore = terms();
  const admitted: Client[] = [];
  let rounds = 0;
  const serveBackend = async (): Promise<void> => {
    for (; rounds < 4; rounds++) {
      await world.sleep(500);
      const backend = await connect('backend', ids, { password: SERVICE_PASSWORD });
      await traffic.write(backend);
      await traffic.read(backend);
      await backend.close();
      for (const client of admitted.splice(0)) hog(client);
    }
  };
  // An import is one entry, which a slow link cannot carry within an election timeout.
  const hasImports = world.plan.workloads.includes('imports');
  // The lower limit leaves only the eighth that ticket holders must not take. Restored data or an import
  // would exceed it.
  const limit = hasImports || cluster.prefix !== '' ? 1e9 : random.pick([16e6, 1e9]);
  const mayBeFull = limit < 1e9;
  if (mayBeFull) cluster.noteFullMemory(true);
  for (const id of ids)
    for (let i = 0; i < 16; i++)
      connect(`g${i}${id}`, [id], { ticket }).then(admitted.push.bind(admitted), () => {});
  serveBackend().catch((error) => world.fail('shares-hold', `the backend got ${formatError(error)}`));
  for (; rounds < 4; await world.sleep(50))
    constrain(hasImports ? {} : { bytesPerMs: 600 * ids.length }, limit);
  if (terms() !== termsBefore) world.fail('shares-hold', `the terms were ${termsBefore}, and are ${terms()}`);
  if (served === 0) world.fail('shares-hold', 'no call of the ticket holder was served');
  for (const client of clients) client.crash();
  clients.clear();
  constrain({}, 1e9);
  if (mayBeFull) cluster.noteFullMemory(false);
}
