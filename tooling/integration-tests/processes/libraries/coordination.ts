import { once } from 'node:events';
import { createServer, type Server as HttpServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { until } from '@smalti/config/until';
import { createAdapter } from '@socket.io/redis-adapter';
import express from 'express';
import { rateLimit } from 'express-rate-limit';
import { RedisStore } from 'rate-limit-redis';
import { RateLimiterMemory, RateLimiterRedis } from 'rate-limiter-flexible';
import Redlock from 'redlock';
import { Server } from 'socket.io';
import { io } from 'socket.io-client';
import { expect } from 'vitest';
import type { Workload } from './workload.ts';

export const redlock: Workload = async (setup) => {
  const clients = [setup.first, setup.second].map((address) => setup.ioredis(address));
  return {
    'redlock: mutual exclusion': async (round) => {
      const counter = `counter:${round}`;
      const increment = async (client: (typeof clients)[number]): Promise<void> => {
        const lock = await new Redlock([client], { retryCount: 100 }).lock('lock', 30_000);
        await client.set(counter, Number(await client.get(counter)) + 1);
        await (await lock.extend(30_000)).unlock();
      };
      await Promise.all([...clients, ...clients].map(increment));
      expect(await clients[0]?.get(counter)).toBe('4');
    },
  };
};

export const rateLimiterFlexible: Workload = async (setup) => {
  const limit = { points: 5, duration: 60 };
  // If a Redis command failed, the limiter would fall back to its in-memory `insuranceLimiter`. The two
  // limiters would then allow twice the limit, and the test would notice.
  const limiters = [
    { storeClient: setup.ioredis(setup.first) },
    { storeClient: await setup.nodeRedis(setup.second), useRedisPackage: true },
  ].map(
    (store) => new RateLimiterRedis({ ...limit, ...store, insuranceLimiter: new RateLimiterMemory(limit) }),
  );
  return {
    'rate-limiter-flexible: one limit for all nodes': async (round) => {
      const calls = limiters.flatMap((limiter) =>
        Array.from({ length: 6 }, () => limiter.consume(`user${round}`)),
      );
      const outcomes = await Promise.allSettled(calls);
      expect(outcomes.filter(({ status }) => status === 'fulfilled')).toHaveLength(5);
    },
  };
};

export const rateLimitRedis: Workload = async (setup) => {
  const urls: string[] = [];
  for (const address of [setup.first, setup.second]) {
    const client = await setup.nodeRedis(address);
    const store = new RedisStore({ sendCommand: (...words: string[]) => client.sendCommand(words) });
    const app = express().use(
      rateLimit({ windowMs: 60_000, limit: 3, store, keyGenerator: ({ path }) => path }),
    );
    const server = createServer(app.use((_, response) => void response.end()));
    setup.defer(() => server.close());
    urls.push(await listen(server));
  }
  return {
    'rate-limit-redis: one limit for two servers': async (round) => {
      const responses = await Promise.all(
        [...urls, ...urls, ...urls].map((url) => fetch(`${url}/${round}`, { method: 'HEAD' })),
      );
      expect(responses.map(({ status }) => status).sort()).toEqual([200, 200, 200, 429, 429, 429]);
    },
  };
};

export const socketIo: Workload = async (setup) => {
  const adapters = [
    createAdapter(setup.ioredis(setup.first), setup.ioredis(setup.first)),
    createAdapter(await setup.nodeRedis(setup.second), await setup.nodeRedis(setup.second)),
  ];
  const received: string[] = [];
  const servers: Server[] = [];
  for (const [at, adapter] of adapters.entries()) {
    const http = createServer();
    const server = new Server(http, { adapter });
    server.on('connection', (socket) => socket.join('room'));
    const browser = io(await listen(http)).on('news', (news: string) => received.push(`${news} to ${at}`));
    setup.defer(() => Promise.all([browser.close(), server.close()]));
    servers.push(server);
  }
  for (const server of servers)
    await until('the server sees both browsers', async () => (await server.fetchSockets()).length === 2);
  return {
    'socket.io: broadcasts and requests between servers': async (round) => {
      for (const [at, server] of servers.entries()) server.to('room').emit('news', `${round} from ${at}`);
      await until('both browsers have both messages', () => received.length >= 4);
      const expected = ['0 to 0', '0 to 1', '1 to 0', '1 to 1'].map((route) => `${round} from ${route}`);
      expect(received.splice(0).sort()).toEqual(expected);
      expect(await servers[0]?.in('room').fetchSockets()).toHaveLength(2);
    },
  };
};

async function listen(server: HttpServer): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
