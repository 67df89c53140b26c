import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { until } from '@smalti/config/until';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';
import { expect } from 'vitest';
import type { Workload } from './workload.ts';

/**
 * These clients lose their connections when the leader fails, and emit an error for each attempt to reach it.
 */
const ignore = (): void => {};

/** Clients that are given only the leader's address. They learn the other addresses from the leader. */
export const sentinelClients: Workload = async (setup) => {
  const [name, sentinels] = ['mymaster', setup.all.slice(0, 1)];
  const ioredis = new Redis({ name, sentinels }).on('error', ignore);
  setup.defer(() => ioredis.disconnect());
  const nodeRedis = await createSentinel({ name, sentinelRootNodes: sentinels })
    .on('error', ignore)
    .connect();
  setup.defer(() => nodeRedis.destroy());
  for (const info of [await ioredis.info('replication'), await nodeRedis.info('replication')])
    expect(info).toContain('smalti_role:leader');
  return {
    'Sentinel: ioredis moves to another node': async (round) => {
      await ioredis.set('ioredis', round);
      expect(await ioredis.get('ioredis')).toBe(String(round));
    },
    'Sentinel: node-redis moves to another node': async (round) => {
      await nodeRedis.set('node-redis', round);
      expect(await nodeRedis.get('node-redis')).toBe(String(round));
    },
  };
};

/** Writes each line of its input to a key, and prints the value that it reads back. */
const PYTHON_CLIENT = `
import sys
from redis import ConnectionError, Sentinel
from redis.backoff import ConstantBackoff
from redis.retry import Retry

sentinel = Sentinel([('127.0.0.1', int(port)) for port in sys.argv[1:]])
client = sentinel.master_for('mymaster', retry=Retry(ConstantBackoff(0.1), 200), retry_on_error=[ConnectionError])
assert client.info('replication')['smalti_role'] == 'leader'
for line in sys.stdin:
    client.set('redis-py', line.strip())
    print(client.get('redis-py').decode(), flush=True)
`;

/** Debian's redis-py. It does not learn addresses, so it is given all of them. */
export const redisPy: Workload = async (setup) => {
  const ports = setup.all.map(({ port }) => String(port));
  const python = spawn('/usr/bin/python3', ['-c', PYTHON_CLIENT, ...ports], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  python.stdin.on('error', ignore);
  setup.defer(() => python.kill());
  const lines = createInterface(python.stdout)[Symbol.asyncIterator]();
  return {
    'Sentinel: redis-py moves to another node': async (round) => {
      python.stdin.write(`${round}\n`);
      expect((await lines.next()).value).toBe(String(round));
    },
  };
};

/** Runs a BullMQ queue and worker. The node that they are connected to is killed. */
export const bullmqWithSentinel: Workload = async (setup) => {
  const connection = { name: 'mymaster', sentinels: setup.all };
  const done = new Set<string | undefined>();
  const queue = new Queue('orders', { connection }).on('error', ignore);
  // If the reply that hands out a job is lost, the job runs only after its lock has expired. With the default
  // settings, that would take a minute.
  const times = { lockDuration: 3_000, stalledInterval: 1_000, maxStalledCount: 10 };
  const worker = new Worker('orders', async ({ id }) => void done.add(id), {
    connection,
    concurrency: 10,
    ...times,
  });
  worker.on('error', ignore);
  setup.defer(() => Promise.all([queue.close(), worker.close()]));
  return {
    'Sentinel: BullMQ loses no acknowledged job': async () => {
      const jobs = await Promise.all(Array.from({ length: 20 }, () => queue.add('order', {})));
      await until('every acknowledged job has run', () => jobs.every(({ id }) => done.has(id)));
    },
  };
};
