import { createServer as http2Server, type ServerHttp2Stream } from 'node:http2';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import type { Client } from '../src/load/client.ts';
import { EtcdClient } from '../src/load/etcd-client.ts';
import type { LoadTask } from '../src/load/load-task.ts';
import { RespLoadClient, requestAndReply } from '../src/load/resp-load-client.ts';

const ends: (() => void)[] = [];
afterEach(() => {
  for (const end of ends.splice(0)) end();
});

async function listening(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  ends.push(() => server.close());
  return (server.address() as AddressInfo).port;
}

function task(port: number, more: Partial<LoadTask> = {}): LoadTask {
  return {
    endpoint: { protocol: 'resp', port },
    operation: 'set',
    connections: 1,
    depth: 2,
    together: false,
    bytes: 64,
    keys: 2,
    time: null,
    pids: [],
    ...more,
  };
}

/** Sends the prepared requests once. Resolves when all are answered. */
async function ask(open: typeof RespLoadClient.open | typeof EtcdClient.open, what: LoadTask): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    void open(what, reject).then((client: Client) => {
      ends.push(() => client.close());
      for (let i = 0; i < what.depth; i++) client.prepared.setKeyNumber(i, 41 + i);
      client.send(resolve);
    }, reject);
  });
}

/**
 * Starts a server that records everything a Redis client sends, and replies with the given `pieces` of text.
 */
async function redis(received: string[], ...pieces: readonly string[]): Promise<number> {
  return listening(
    createServer((socket) => {
      socket.on('error', () => {});
      socket.once('data', (chunk) => {
        received.push(chunk.toString());
        for (const piece of pieces) socket.write(piece);
      });
    }),
  );
}

test('each command of a pipeline has its own key, and the pipeline completes when all are answered', async () => {
  const received: string[] = [];
  await ask(RespLoadClient.open, task(await redis(received, '+OK\r', '\n+OK\r\n')));
  const [, first, second] = received.join('').split('*3\r\n$3\r\nSET\r\n$16\r\n');
  expect(first).toMatch(/^key-000000000041\r\n\$48\r\n00000041[^\r]{40}\r\n$/);
  expect(second).toMatch(/^key-000000000042\r\n\$48\r\n00000042[^\r]{40}\r\n$/);
});

test.each(['-ERR it is full\r\n', '+OK\r\n-ERR it is full\r\n'])(
  '%j does not count as a success',
  async (reply) => {
    await expect(ask(RespLoadClient.open, task(await redis([], reply)))).rejects.toThrow('-ERR it is full');
  },
);

test('a missing key does not count as a success', async () => {
  const reading = { operation: 'get', bytes: 64 } as const;
  const { reply } = requestAndReply(reading);
  await ask(RespLoadClient.open, task(await redis([], reply.toString(), reply.toString()), reading));
  const port = await redis([], `${reply}$-1\r\n`);
  await expect(ask(RespLoadClient.open, task(port, reading))).rejects.toThrow('it was answered');
});

/** Starts an HTTP/2 server that decodes requests independently of the client's own encoding code. */
async function etcd(received: string[], answer: (stream: ServerHttp2Stream) => void): Promise<number> {
  const server = http2Server();
  server.on('stream', (stream: ServerHttp2Stream, headers) => {
    const chunks: Buffer[] = [];
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    stream.on('end', () => {
      const message = Buffer.concat(chunks);
      expect(message.readUInt32BE(1)).toBe(message.length - 5);
      const names = [...message.toString('latin1').matchAll(/key-\d{12}/g)].map(([name]) => name);
      received.push(`${headers[':path']} ${headers['content-type']} ${names.join(',')}`);
      answer(stream);
    });
  });
  return listening(server as unknown as Server);
}

function content(stream: ServerHttp2Stream): void {
  stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
  stream.end(Buffer.from([0, 0, 0, 0, 2, 10, 0]));
}

test('etcd requests use one stream each, or one transaction', async () => {
  const received: string[] = [];
  const port = await etcd(received, content);
  await ask(EtcdClient.open, task(port));
  await ask(EtcdClient.open, task(port, { together: true }));
  expect(received).toEqual([
    '/etcdserverpb.KV/Put application/grpc key-000000000041',
    '/etcdserverpb.KV/Put application/grpc key-000000000042',
    '/etcdserverpb.KV/Txn application/grpc key-000000000041,key-000000000042',
  ]);
});

test('an error from etcd does not count as a success', async () => {
  const port = await etcd([], (stream) => {
    stream.respond({ ':status': 200, 'grpc-status': '8', 'grpc-message': 'no space' }, { endStream: true });
  });
  await expect(ask(EtcdClient.open, task(port))).rejects.toThrow('etcd has refused a request');
});
