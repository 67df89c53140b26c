import { describe, expect, it, vi } from 'vitest';
import { nameOfChunk } from '../src/building-blocks/checkpoint/index.ts';
import { type CheckpointMedium, snapshotStoreOver } from '../src/building-blocks/storage/index.ts';
import { type Clock, DiskError, type Scheduler, SmaltiError, type SnapshotStore } from '../src/index.ts';
import { nodeHasher } from './node-hasher.ts';

const PORTS = {
  clock: { now: () => 0, setTimer: () => ({ cancel() {} }) } as unknown as Clock,
  scheduler: { nextTurn: queueMicrotask } as Scheduler,
  hasher: nodeHasher,
  plugin: { name: 'table', version: '1.0.0' },
};

function createMedium(values = new Map<string, Uint8Array>()) {
  return {
    location: 'the table',
    keys: async () => [...values.keys()],
    read: async (key) => values.get(key) as Uint8Array,
    write: vi.fn(async (key: string, bytes: Uint8Array) => void values.set(key, bytes)),
    writeMany: vi.fn(async (more: ReadonlyMap<string, Uint8Array>) => {
      for (const [key, bytes] of more) values.set(key, bytes);
    }),
    remove: vi.fn(async (_keys: readonly string[]) => {}),
    close: vi.fn(async () => {}),
  } satisfies CheckpointMedium;
}

const nameOf = (byte: number) => nameOfChunk(Uint8Array.of(byte), nodeHasher);

/** Puts a chunk for each byte, and returns the code of the error, or null. */
function put(store: SnapshotStore, ...bytes: number[]): Promise<string | null> {
  const chunks = new Map(bytes.map((byte) => [nameOf(byte), Uint8Array.of(byte)]));
  return new Promise((resolve) => store.put(chunks, (error) => resolve(error?.code ?? null)));
}

describe('snapshotStoreOver', () => {
  it('writes the new chunks of a put in one batch', async () => {
    const medium = createMedium();
    const store = await snapshotStoreOver(medium, PORTS);
    for (const bytes of [[1, 2], [2, 3, 4], [1]]) await put(store, ...bytes);
    const keysOf = (...bytes: number[]) => bytes.map((byte) => `chunk-${nameOf(byte)}`);
    expect(medium.writeMany.mock.calls.map(([values]) => [...values.keys()])).toEqual([
      keysOf(1, 2),
      keysOf(3, 4),
    ]);
    expect(medium.write).not.toHaveBeenCalled();
  });

  it('has no chunk of a batch that a full medium refused, and goes on', async () => {
    const medium = createMedium();
    const store = await snapshotStoreOver(medium, PORTS);
    medium.writeMany.mockRejectedValueOnce(new DiskError('full', 'the table', 'no space'));
    expect([await put(store, 1), store.has(nameOf(1))]).toEqual(['STORAGE_FULL', false]);
    expect([await put(store, 1), store.has(nameOf(1))]).toEqual([null, true]);
  });

  it.each([new Error('lost'), new SmaltiError('TIMEOUT', 'lost')])(
    'stops after a change fails with %s',
    async (error) => {
      const medium = createMedium();
      const store = await snapshotStoreOver(medium, PORTS);
      medium.writeMany.mockRejectedValueOnce(error);
      expect([await put(store, 1), await put(store, 2)]).toEqual(['STORAGE_FAILED', 'STORAGE_FAILED']);
    },
  );

  it.each([
    ['collects the garbage of an earlier process', {}, [[[`chunk-${nameOf(1)}`]]]],
    ['collects nothing for a tool, because a node may be using the medium', { copyOf: '/data' }, []],
  ])('%s', async (_, given, removals) => {
    const medium = createMedium(new Map([[`chunk-${nameOf(1)}`, Uint8Array.of(1)]]));
    const setTimer = vi.fn((_ms: number, _fire: () => void) => ({ cancel() {} }));
    const store = await snapshotStoreOver(medium, {
      ...PORTS,
      ...given,
      clock: { ...PORTS.clock, setTimer },
    });
    setTimer.mock.lastCall?.[1]();
    await new Promise((resolve) => store.close(resolve));
    expect(medium.remove.mock.calls).toEqual(removals);
  });

  it("ignores the medium's own keys, even if they begin like the store's", async () => {
    const keys = ['lock', `chunk-${nameOf(1)}.tmp`, 'manifest-9.tmp'];
    const store = await snapshotStoreOver(
      createMedium(new Map(keys.map((key) => [key, Uint8Array.of(1)]))),
      PORTS,
    );
    expect([store.has(nameOf(1)), store.manifests()]).toEqual([false, []]);
  });

  it.each(['{"manifest":', '{}', '{"manifest":{},"checksum":1}'])(
    'refuses the manifest %s, and closes the medium',
    async (text) => {
      const medium = createMedium(new Map([['manifest-9', new TextEncoder().encode(text)]]));
      await expect(snapshotStoreOver(medium, PORTS)).rejects.toMatchObject({
        code: 'STORAGE_CORRUPT',
        message: expect.stringContaining('the table: manifest-9 is damaged'),
      });
      expect(medium.close).toHaveBeenCalledOnce();
    },
  );
});
