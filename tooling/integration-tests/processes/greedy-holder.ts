/**
 * A ticket holder that makes every kind of call that it may, as fast and as large as it may, until it is
 * killed. It prints the name of each kind of call when one has first succeeded. Usage: node greedy-holder.ts
 * <ticket> <HTTP addresses…>
 */
import { setTimeout as pause } from 'node:timers/promises';
import { type SmaltiClient as Client, connectSmalti } from 'smalti/client';

const [ticket = '', ...addresses] = process.argv.slice(2);
const CLIENTS_PER_NODE = 4;
const LARGE_VALUE = 'v'.repeat(2 * 1024 * 1024);
const MAP_ENTRIES = Array.from({ length: 20_000 }, (_, index): [string, number] => [`${index}`, index]);
let counter = 0;

/** Each kind of call, with the number of such calls that a client keeps in flight. */
const CALLS: Record<
  string,
  readonly [inFlight: number, call: (client: Client, address: string) => Promise<unknown>]
> = {
  'abandoned loop': [100, (client) => client.map('prices').entries()[Symbol.asyncIterator]().next()],
  'large read': [20, (client) => client.cell('banner').get()],
  'small read': [300, (client) => client.map('prices').get('0-1')],
  'small write': [300, (client) => client.cell('own:count').increment()],
  'large write': [2, (client) => client.map('own:files').set(`${counter++}`, LARGE_VALUE)],
  'wide write': [1, (client) => client.map(`own:wide:${counter++ % 4}`).extend(MAP_ENTRIES)],
  transaction: [20, (client) => client.map<number>('shared').update('total', (total = 0) => total + 1)],
  'unread watch': [20, (client) => client.map('prices').watch({ from: 0 })[Symbol.asyncIterator]().next()],
  lock: [20, (client) => client.lock(`own:${counter++}`, { ttlMs: 1_000 }).tryAcquire()],
  job: [20, (client) => client.queue('own:jobs').put(counter++)],
  message: [2, (client) => client.topic('own:news').publish(LARGE_VALUE.slice(0, 500_000))],
  'HTTP write': [2, (_, address) => request(address, { method: 'PUT', body: LARGE_VALUE })],
  'HTTP read': [5, (_, address) => request(address, {})],
  connection: [1, (_, address) => connect(address)],
};

async function request(address: string, init: RequestInit): Promise<void> {
  const response = await fetch(`http://${address}/kv/own:blob`, {
    ...init,
    headers: { authorization: `Bearer ${ticket}` },
  });
  await response.arrayBuffer();
  if (response.status >= 500) throw new Error(`status ${response.status}`);
}

function connect(address: string): Promise<Client> {
  return connectSmalti(address, { ticket, logger: { warn() {} } });
}

const succeededKinds = new Set<string>();
const opened = addresses.flatMap((address) =>
  Array.from({ length: CLIENTS_PER_NODE }, async () => ({ address, client: await connect(address) })),
);
for (const { address, client } of await Promise.all(opened)) {
  for (const [name, [inFlight, call]] of Object.entries(CALLS)) {
    const loop = async (): Promise<void> => {
      for (;;) {
        try {
          await call(client, address);
          if (!succeededKinds.has(name)) console.log(name);
          succeededKinds.add(name);
        } catch {
          // A call that the client itself refuses would otherwise starve this process's sockets.
          await pause(100);
        }
      }
    };
    for (let started = 0; started < inFlight; started++) void loop();
  }
}
