import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddresses } from '@smalti/config/free-port';
import { Redis } from 'ioredis';
import { connectService, connectSmalti } from 'smalti/client';
import { expect, it, onTestFinished } from 'vitest';

const ROWS = 1_000;
const ROW_BYTES = 50_000;
const SMALL_HEAP_MIB = 128;

type Write = (key: string, value: string) => Promise<unknown>;

/**
 * Starts a node for each heap size. Their checkpoints are slow, so each one outlasts a rewrite unless it
 * hurries.
 */
async function startNodes(heapsMiB: number[], options = {}) {
  const home = mkdtempSync(join(tmpdir(), 'smalti-rewrite-'));
  const peers = await freeAddresses(heapsMiB.length);
  const children = heapsMiB.map((heapMiB, at) => {
    const all = {
      data: join(home, `n${at}`),
      http: '127.0.0.1:0',
      timing: { electionMinMs: 4_000 },
      checkpoints: { cutBytesPerSecond: 1_000_000, everyBytes: ROWS * ROW_BYTES },
      ...(peers.length > 1 && { listen: peers[at], peers, key: 'the key of the test of rewrites' }),
      ...options,
    };
    const execArgv = [`--max-old-space-size=${heapMiB}`, '--max-semi-space-size=4'];
    return fork(join(import.meta.dirname, 'rewrite.program.ts'), [JSON.stringify(all)], { execArgv });
  });
  const exits = children.map((child) => once(child, 'exit'));
  onTestFinished(async () => {
    for (const child of children) child.kill('SIGKILL');
    await Promise.all(exits);
    rmSync(home, { recursive: true });
  });
  const messages = await Promise.all(children.map((child) => once(child, 'message')));
  return { ...messages[0]?.[0], child: children[0] };
}

async function connectRedis() {
  const redis = new Redis(`redis://${(await startNodes([SMALL_HEAP_MIB], { redis: '127.0.0.1:0' })).redis}`);
  onTestFinished(() => redis.disconnect());
  return redis;
}

async function writerThrough(client: Awaited<ReturnType<typeof connectSmalti>>): Promise<Write> {
  onTestFinished(() => client.close());
  return (key, value) => client.map('rows').set(key, value);
}

const WRITERS: Record<string, () => Promise<Write>> = {
  async 'a member'() {
    const { child } = await startNodes([SMALL_HEAP_MIB]);
    const waiting = new Map();
    child.on('message', ([key, outcome]: [string, string]) => waiting.get(key)(outcome));
    return async (key, value) => {
      child.send([key, value]);
      expect(await new Promise((resolve) => waiting.set(key, resolve))).toBe('ok');
    };
  },
  async 'a client of a larger voter'() {
    const { http } = await startNodes([512, 512, SMALL_HEAP_MIB]);
    return await writerThrough(await connectSmalti([http], { timeoutMs: 60_000 }));
  },
  async HTTP() {
    const { http } = await startNodes([SMALL_HEAP_MIB]);
    return async (key, body) =>
      expect(await (await fetch(`http://${http}/kv/${key}`, { method: 'PUT', body })).text()).toBe('');
  },
  async SET() {
    const redis = await connectRedis();
    return (key, value) => redis.set(key, value);
  },
  async MULTI() {
    const redis = await connectRedis();
    return async (key, value) => expect(await redis.multi().set(key, value).exec()).toEqual([[null, 'OK']]);
  },
  async EVAL() {
    const redis = await connectRedis();
    return (key, value) => redis.eval("return redis.call('set', KEYS[1], ARGV[1])", 1, key, value);
  },
  async "a service's command"() {
    const { http } = await startNodes([SMALL_HEAP_MIB], { isService: true });
    const client = await connectService([http], { timeoutMs: 60_000 });
    onTestFinished(() => client.close());
    const commands = client.commands as { put(row: [string, string]): Promise<unknown> };
    return (key, value) => commands.put([key, value]);
  },
};

it.each(Object.entries(WRITERS))(
  'data that takes three quarters of the memory is rewritten twice through %s',
  { timeout: 240_000 },
  async (_, start) => {
    const write = await start();
    for (const letter of 'abc') {
      let next = 0;
      const writeRows = async () => {
        while (next < ROWS) await write(`row${next}`, `${next++}`.padEnd(ROW_BYTES, letter));
      };
      await expect(Promise.all(Array.from({ length: 16 }, writeRows))).resolves.toHaveLength(16);
    }
  },
);
