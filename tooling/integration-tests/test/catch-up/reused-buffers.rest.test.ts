import { autoSync } from '@smalti/auto-sync';
import {
  BufferPool,
  declareBorrower,
  type Logger,
  retainBuffer,
  silentLogger,
  type Transport,
} from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { snapshotSync } from '@smalti/snapshot-sync';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { KvCluster, singleWrites } from '../../src/kv-cluster.ts';

const KEYS = 200;
const ITEMS = Array.from({ length: KEYS }, (_, i) => [`key ${i}`, `value ${i};`.padEnd(2000)] as const);

type Options = NonNullable<ConstructorParameters<typeof KvCluster>[0]>;
type Strategy = ReturnType<typeof snapshotSync>;

const combined =
  (change = (strategy: Strategy) => strategy) =>
  () => [autoSync([change(snapshotSync({ batchBytes: 32 * 1024 })), logReplay()])];

async function filled(options: Options) {
  const cluster = await new KvCluster({ hasChunkStore: true, sync: combined(), ...options }).ready();
  await cluster.writeEach(singleWrites(ITEMS));
  await cluster.compactLogs();
  await cluster.converge();
  cluster.sim.network.set({ bytesPerMs: 500 });
  return cluster;
}

async function expectJoin(cluster: KvCluster, id = 'r1') {
  await cluster.untilEqual(await cluster.addReader(id), 10_000);
  await cluster.expectEqual(KEYS);
  expect(cluster.syncStatus(id).totals).toMatchObject({ dropped: 0, failed: 0 });
}

/** Replaces some members, and passes all others on. `binds` is needed for an object with private fields. */
function override<T extends object>(target: T, own: Partial<T>, binds = false): T {
  return new Proxy({} as T, {
    get(_, key) {
      const value = Reflect.get(key in own ? own : target, key);
      return binds && typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

/**
 * Delays the bulk messages of each bond. `hold` returns the function to call after the message was passed on.
 */
function delaying(
  transport: Transport,
  later: (send: () => void) => void,
  hold: (bytes: Uint8Array) => unknown,
  declare = false,
): Transport {
  const attach: Transport['attach'] = (credentials, events) => {
    const bonded: typeof events.bonded = (bond) => {
      const send = bond.send.bind(bond);
      bond.send = (lane, bytes, topic) => {
        if (lane === 'control') return send(lane, bytes, topic);
        const release = hold(bytes);
        later(() => {
          send(lane, bytes);
          if (typeof release === 'function') release();
        });
        return true;
      };
      if (declare) declareBorrower(bond.send);
      events.bonded(bond);
    };
    return transport.attach(credentials, override(events, { bonded }));
  };
  return override(transport, { attach }, true);
}

describe('a provider', () => {
  it('reuses the buffers of its reads and messages, and drops its pool after the session', async () => {
    const startLoan = vi.spyOn(BufferPool.prototype, 'startLoan');
    onTestFinished(() => startLoan.mockRestore());
    const [sent, read]: [ArrayBufferLike[], ArrayBufferLike[]] = [[], []];
    const hold = (bytes: Uint8Array) => {
      if (bytes.length > 10_000) sent.push(bytes.buffer);
      return retainBuffer(bytes);
    };
    const later = (send: () => void): void => void cluster.sim.node('world').ports.clock.setTimer(5, send);
    const cluster: KvCluster = await filled({
      wrap: {
        transport: (transport) => delaying(transport, later, hold, true),
        chunks(store) {
          const getMany = store.getMany?.bind(store);
          store.getMany = declareBorrower<NonNullable<typeof getMany>>((names, allocate, done) =>
            getMany?.(names, allocate, (error, chunks) => {
              read.push(...new Set(chunks.flatMap((chunk) => chunk?.buffer ?? [])));
              done(error, chunks);
            }),
          );
          return store;
        },
      },
    });
    await expectJoin(cluster);
    for (const buffers of [sent, read]) expect(new Set(buffers).size).toBeLessThan(buffers.length);
    await cluster.sim.runFor(2_100);
    const firstPools = new Set(startLoan.mock.contexts);
    startLoan.mockClear();
    await expectJoin(cluster, 'r2');
    expect(new Set(startLoan.mock.contexts.map((pool) => firstPools.has(pool)))).toEqual(new Set([false]));
  });

  it('finds and repairs chunks that were damaged after it had served them', async () => {
    const warnings: string[] = [];
    const logger: Logger = { ...silentLogger, warn: (text) => void warnings.push(text), with: () => logger };
    const cluster = await filled({ logger: () => logger });
    await expectJoin(cluster);
    const [{ id }] = await cluster.followers();
    const disk = cluster.chunkDisk(id);
    const findValues = (path: string) => [
      ...Buffer.from(disk.contents(path))
        .toString('latin1')
        .matchAll(/value \d+;/g),
    ];
    for (const path of disk.paths()) for (const { index } of findValues(path)) disk.corrupt(path, index);
    await expectJoin(cluster, 'r2');
    await cluster.sim.runFor(40_000);
    expect(warnings).not.toContain('a peer gave a wrong answer');
    expect(new Set(disk.paths().flatMap(findValues).map(String)).size).toBe(KEYS);
  });

  it('keeps a message intact while it waits for compression', async () => {
    await expectJoin(await filled({ compresses: () => true }));
  });
});

type Keep = (bytes: Uint8Array) => void;

const wrapContext = (change: (cx: Parameters<Strategy['createProvider']>[0]) => object) =>
  combined((strategy) => ({
    ...strategy,
    createProvider(context) {
      const provider = strategy.createProvider(context);
      return override(
        provider,
        { poll: (cx) => provider.poll?.(override(cx, change(cx))) ?? 'pending' },
        true,
      );
    },
  }));

it.each<[string, (keep: Keep, later: (work: () => void) => void) => Options]>([
  [
    'a store that caches its reads',
    (keep) => ({
      wrap: {
        chunks(store) {
          const [get, cache] = [store.get.bind(store), new Map<string, Uint8Array>()];
          store.get = (name, done) =>
            get(name, (error, bytes) => {
              if (bytes !== null && !cache.has(name)) keep(cache.set(name, bytes).get(name) as Uint8Array);
              done(error, cache.get(name) ?? null);
            });
          return store;
        },
      },
    }),
  ],
  [
    'a transport that delays its messages',
    (keep, later) => ({ wrap: { transport: (transport) => delaying(transport, later, keep) } }),
  ],
  [
    'a compressor that keeps its input',
    (keep) => ({
      compresses: () => true,
      wrap: {
        platform: ({ compressor, ...rest }) => ({
          ...rest,
          ...(compressor && {
            compressor: {
              ...compressor,
              compress(codec, bytes, done) {
                keep(bytes);
                compressor.compress(codec, bytes, done);
              },
            },
          }),
        }),
      },
    }),
  ],
  [
    'a strategy that delays its responses',
    (keep, later) => ({
      sync: wrapContext((cx) => ({
        sendTo(...[peer, message]: Parameters<typeof cx.sendTo>) {
          if (message.type === 'parts') message.parts.forEach(keep);
          later(() => cx.sendTo(peer, message));
          return true;
        },
      })),
    }),
  ],
  [
    'a strategy that observes its reads',
    (keep) => ({
      sync: wrapContext(({ snapshots }) => ({
        snapshots:
          snapshots &&
          override(snapshots, {
            get: (name, done) =>
              snapshots.get(name, (error, bytes) => {
                if (bytes !== null) keep(bytes);
                done(error, bytes);
              }),
          }),
      })),
    }),
  ],
  [
    'a codec that keeps its messages',
    (keep) => ({
      sync: combined((strategy) => ({
        ...strategy,
        messages: (version) => ({
          ...strategy.messages(version),
          encode(message) {
            const bytes = strategy.messages(version).encode(message);
            if (message.type === 'parts') [bytes, ...message.parts].forEach(keep);
            return bytes;
          },
        }),
      })),
    }),
  ],
])('%s gets no reused buffer', async (_, optionsWith) => {
  const kept: { bytes: Uint8Array; copy: Buffer; isPooled: boolean }[] = [];
  const keep: Keep = (bytes) =>
    void kept.push({ bytes, copy: Buffer.from(bytes), isPooled: retainBuffer(bytes) !== null });
  const later = (work: () => void): void => void cluster.sim.node('world').ports.clock.setTimer(5, work);
  const cluster: KvCluster = await filled(optionsWith(keep, later));
  await expectJoin(cluster);
  expect(kept.reduce((sum, { bytes }) => sum + bytes.length, 0)).toBeGreaterThan(KEYS * 500);
  expect(kept.filter(({ bytes, copy, isPooled }) => isPooled || !copy.equals(bytes))).toHaveLength(0);
});
