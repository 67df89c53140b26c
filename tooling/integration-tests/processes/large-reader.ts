// This program opens connections of one kind to a node, and prints `ready`. At SIGUSR2 each connection reads
// large values. It then prints `done`, or fails if a connection or a lock was lost. With `stall`, it stops
// itself as soon as it has sent its requests.
import { once } from 'node:events';
import { Agent, type IncomingMessage, request } from 'node:http';
import { connect } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { connectService, connectSmalti } from 'smalti/client';
import { DOCUMENT_SIZES, type documentsService } from '../src/documents-service.ts';

const [kind = '', address = '', count, stall] = process.argv.slice(2);
const WAIT = { timeoutMs: 120_000 };
/** Each connection reads values of these sizes, at once if its protocol allows that. */
const READS = [...DOCUMENT_SIZES, 250_000, 250_000, 250_000];
const UPLOAD = Buffer.alloc(Math.max(...READS), 'x');

function fail(why: unknown): never {
  console.log(why);
  process.exit(1);
}

function checkLength(bytes: number, value: string | undefined): void {
  if (value?.length !== bytes) fail(`a value has ${value?.length} bytes instead of ${bytes}`);
}

async function openHttp(call: (bytes: number) => { method: string; path: string; body?: string | Buffer }) {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const send = async ({ method, path, body }: ReturnType<typeof call>): Promise<void> => {
    const sent = request(`http://${address}${path}`, { method, agent }).end(body);
    const response: IncomingMessage = (await once(sent, 'response'))[0];
    await once(response.resume(), 'end');
    // Large writes can exceed `maxPendingBytes`. A client then sends its write again.
    if (response.statusCode === 503 && response.headers['retry-after'] !== undefined)
      await send({ method, path, ...(body && { body }) });
    else if ((response.statusCode ?? 0) >= 300) fail(`${path} got the status ${response.statusCode}`);
  };
  await send({ method: 'GET', path: '/healthz' });
  return () => Promise.all(READS.map((bytes) => send(call(bytes))));
}

async function openService() {
  const client = await connectService<typeof documentsService>(address);
  client.onConnectionChange(fail);
  return client;
}

/** Each function opens a connection, and returns the function that reads through it. */
const KINDS: Record<string, () => Promise<() => Promise<unknown>>> = {
  async client() {
    const client = await connectSmalti(address);
    const lock = await client.lock(crypto.randomUUID()).acquire();
    client.onConnectionChange(fail);
    lock.signal.addEventListener('abort', () => fail(lock.signal.reason));
    const documents = client.map<string>('documents');
    return async () => {
      await Promise.all(
        READS.map(async (bytes) => checkLength(bytes, await documents.get(`${bytes}`, WAIT))),
      );
    };
  },
  async writes() {
    const client = await connectSmalti(address);
    client.onConnectionChange(fail);
    return () => client.cell('upload').set(UPLOAD.toString('latin1'), WAIT);
  },
  async redis() {
    const { hostname, port } = new URL(`tcp://${address}`);
    const socket = connect(Number(port), hostname);
    await once(socket, 'connect');
    return async () => {
      let missingBytes = READS.reduce((sum, bytes) => sum + `$${bytes}\r\n\r\n`.length + bytes, 0);
      socket.write(READS.map((bytes) => `GET raw-${bytes}\r\n`).join(''));
      for await (const chunk of socket) {
        missingBytes -= chunk.length;
        if (missingBytes === 0) return;
      }
      fail('the node has closed a Redis connection');
    };
  },
  httpKeys: () => openHttp((bytes) => ({ method: 'GET', path: `/kv/raw-${bytes}` })),
  httpUploads: () =>
    openHttp((bytes) => ({ method: 'PUT', path: '/kv/upload', body: UPLOAD.subarray(0, bytes) })),
  httpQueries: () => openHttp((bytes) => ({ method: 'POST', path: '/queries/read', body: `${bytes}` })),
  async queries() {
    const { queries } = await openService();
    return () => Promise.all(READS.map(async (bytes) => checkLength(bytes, await queries.read(bytes, WAIT))));
  },
  async stores() {
    const { stores } = await openService();
    const show = (bytes: number) =>
      new Promise<void>((resolve) => {
        const store = stores.read(bytes);
        const unsubscribe = store.subscribe(() => {
          if (store.getSnapshot().data?.length !== bytes) return;
          unsubscribe();
          resolve();
        });
      });
    return () => Promise.all(DOCUMENT_SIZES.map(show));
  },
};

const open = KINDS[kind] ?? fail(`unknown kind ${kind}`);
const readers = [];
for (let i = 0; i < Number(count); i++) readers.push(await open());
const started = once(process, 'SIGUSR2');
// The connections and their locks stay until the test ends.
setInterval(() => {}, 60_000);
console.log('ready');
await started;
const done = Promise.all(readers.map((read) => read()));
await setImmediate();
if (stall === 'stall') process.kill(process.pid, 'SIGSTOP');
await done;
console.log('done');
