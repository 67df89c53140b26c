import { type ChunkName, SmaltiError } from '@smalti/core';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { encodeManifest } from '../src/checkpoint/manifest.ts';
import { encodeMagic, encodeRecordHead, encodeTrailer, HashChain } from '../src/file/format.ts';
import { BackupReader, verifyBackup, writeBackup } from '../src/index.ts';
import {
  buildCheckpoint,
  type Checkpoint,
  createBackup,
  hasher,
  header,
  items,
  toByteSource,
  toChunkSource,
} from './support.ts';

const STATE = buildCheckpoint({ birth: items(1, 'b'), machine: items(60), sessions: [] });

async function findProblem(bytes: Uint8Array): Promise<string> {
  try {
    await verifyBackup(toByteSource(bytes), { hasher });
    return 'none';
  } catch (error) {
    if (error instanceof SmaltiError) return error.code;
    throw error;
  }
}

async function chunksOfBackup(bytes: Uint8Array): Promise<[ChunkName, Uint8Array][]> {
  const reader = await BackupReader.open(toByteSource(bytes), hasher);
  const all: [ChunkName, Uint8Array][] = [];
  for await (const chunk of reader.parts()) all.push([chunk.name, chunk.bytes]);
  return all;
}

/** Builds a well-formed backup from arbitrary chunks. */
function forge(
  manifest: Checkpoint['manifest'],
  chunks: readonly (readonly [ChunkName, Uint8Array])[],
): Uint8Array {
  const head = encodeManifest(manifest);
  const seal = new HashChain(head, hasher);
  for (const [name] of chunks) seal.add(name);
  const bytes = chunks.reduce((sum, [, chunk]) => sum + chunk.length, 0);
  return Buffer.concat([
    encodeMagic(),
    encodeRecordHead(head, hasher),
    head,
    ...chunks.flatMap(([, chunk]) => [encodeRecordHead(chunk, hasher), chunk]),
    encodeTrailer({ records: chunks.length, bytes, seal: seal.bytes }, hasher),
  ]);
}

describe('a backup', () => {
  it('holds every chunk once, the root first', async () => {
    const all = await chunksOfBackup(await createBackup(STATE));
    expect(all[0]?.[0]).toBe(STATE.manifest.root);
    expect(new Set(all.map(([name]) => name)).size).toBe(all.length);
    expect(new Map(all.map(([name, bytes]) => [name, Buffer.from(bytes)]))).toEqual(
      new Map([...STATE.chunks].map(([name, bytes]) => [name, Buffer.from(bytes)])),
    );
  });

  it('passes verification for any state', async () => {
    const state = fc.record({ machine: fc.nat(200), sessions: fc.nat(20), seed: fc.string() });
    await fc.assert(
      fc.property(state, async ({ machine, sessions, seed }) => {
        const checkpoint = buildCheckpoint({
          machine: items(machine, seed),
          sessions: items(sessions, seed),
        });
        const bytes = await createBackup(checkpoint);
        const verified = await verifyBackup(toByteSource(bytes), { hasher });
        expect(verified.manifest).toEqual(checkpoint.manifest);
        expect(verified.parts).toBe(checkpoint.chunks.size);
        expect(verified.root.sections.map(({ items }) => items)).toEqual([machine, sessions]);
      }),
      { numRuns: 50 },
    );
  });

  it('has the same bytes on every node', async () => {
    expect(await createBackup(STATE)).toEqual(
      await createBackup(buildCheckpoint({ birth: items(1, 'b'), machine: items(60), sessions: [] })),
    );
  });

  it('may hold a chunk twice', async () => {
    const chunks = await chunksOfBackup(await createBackup(STATE));
    const twice = forge(STATE.manifest, [...chunks, ...chunks.slice(3, 6)]);
    const verified = await verifyBackup(toByteSource(twice), { hasher });
    expect(verified.parts).toBe(STATE.chunks.size);
  });

  it('can be written only from an agreed checkpoint', async () => {
    const manifest = { ...STATE.manifest, agreed: false };
    await expect(createBackup({ ...STATE, manifest })).rejects.toMatchObject({ code: 'STORAGE_RANGE' });
    const chunks = await chunksOfBackup(await createBackup(STATE));
    expect(await findProblem(forge(manifest, chunks))).toBe('STORAGE_CORRUPT');
  });

  it('cannot be written if a chunk is missing or corrupt', async () => {
    for (const name of STATE.chunks.keys()) {
      const chunks = new Map(STATE.chunks);
      chunks.delete(name);
      await expect(createBackup({ ...STATE, chunks })).rejects.toMatchObject({
        code: 'STORAGE_CORRUPT',
        details: { part: name },
      });
    }
  });

  it('reads chunks no faster than its output is consumed', async () => {
    const big = buildCheckpoint({ machine: items(3000) });
    let asked = 0;
    const chunks = {
      get: (names: readonly ChunkName[]) => {
        asked += names.length;
        return toChunkSource(big.chunks).get(names);
      },
    };
    const backup = writeBackup({ manifest: big.manifest, parts: chunks, hasher });
    const first = await backup.next();
    expect(first.value?.length).toBeLessThan(80_000);
    await new Promise(setImmediate);
    expect(asked).toBeLessThan(big.chunks.size / 2);
    await backup.return();
  });
});

describe('verification detects', () => {
  it('corruption of any byte', async () => {
    const bytes = await createBackup(buildCheckpoint({ machine: items(10).slice(1) }));
    for (let at = 0; at < bytes.length; at++) {
      const damaged = Uint8Array.from(bytes);
      damaged[at] = (damaged[at] as number) ^ (1 << (at % 8));
      expect(await findProblem(damaged), `byte ${at}`).not.toBe('none');
    }
  });

  it('truncation at any offset', async () => {
    const bytes = await createBackup(buildCheckpoint({ machine: items(10).slice(1) }));
    for (let length = 0; length < bytes.length; length++) {
      expect(await findProblem(bytes.subarray(0, length)), `${length} bytes`).not.toBe('none');
    }
  });

  it('trailing bytes', async () => {
    expect(await findProblem(Buffer.concat([await createBackup(STATE), Uint8Array.of(0)]))).toBe(
      'STORAGE_CORRUPT',
    );
  });

  it('swapped, duplicated or removed records', async () => {
    const bytes = await createBackup(STATE);
    const reader = await BackupReader.open(toByteSource(bytes), hasher);
    const places: { from: number; to: number }[] = [];
    for await (const { offset, bytes: chunk } of reader.parts()) {
      places.push({ from: offset, to: offset + 8 + chunk.length });
    }
    const [first, end] = [places[0]?.from as number, places.at(-1)?.to as number];
    const build = (order: readonly number[]): Uint8Array =>
      Buffer.concat([
        bytes.subarray(0, first),
        ...order.map((i) => bytes.subarray(places[i]?.from, places[i]?.to)),
        bytes.subarray(end),
      ]);
    const all = places.map((_, i) => i);
    expect(await findProblem(build(all))).toBe('none');
    const other = fc.oneof(
      fc.shuffledSubarray(all, { minLength: all.length }),
      fc.subarray(all),
      fc.nat(all.length - 1).map((i) => [...all, i]),
    );
    await fc.assert(
      fc.property(other, async (order) => {
        fc.pre(order.join() !== all.join());
        expect(await findProblem(build(order))).toBe('STORAGE_CORRUPT');
      }),
      { numRuns: 60 },
    );
  });
});

describe('a well-formed backup is rejected if it', () => {
  it('lacks a chunk', async () => {
    const chunks = await chunksOfBackup(await createBackup(STATE));
    for (const [i] of chunks.entries()) {
      expect(await findProblem(forge(STATE.manifest, chunks.toSpliced(i, 1)))).toBe('STORAGE_CORRUPT');
    }
  });

  it('has an extra chunk', async () => {
    const chunks = await chunksOfBackup(await createBackup(STATE));
    const more = [...buildCheckpoint({ machine: items(3, 'other') }).chunks].slice(0, 1);
    expect(await findProblem(forge(STATE.manifest, [...chunks, ...more]))).toBe('STORAGE_CORRUPT');
  });

  it('has the manifest of another checkpoint', async () => {
    const chunks = await chunksOfBackup(await createBackup(STATE));
    const { manifest } = STATE;
    for (const wrong of [
      { ...manifest, bytes: manifest.bytes + 1 },
      { ...manifest, anchor: header(43).anchor },
      { ...manifest, format: 2 },
      { ...manifest, root: chunks[1]?.[0] as ChunkName },
    ]) {
      expect(await findProblem(forge(wrong, chunks))).toBe('STORAGE_CORRUPT');
    }
  });
});

describe('an unsupported file', () => {
  it('is reported as not being a backup', async () => {
    expect(await findProblem(new Uint8Array(0))).toBe('STORAGE_FOREIGN');
    expect(await findProblem(new TextEncoder().encode('{"a file": "of another kind"}'))).toBe(
      'STORAGE_FOREIGN',
    );
  });

  it('is reported as having a newer version', async () => {
    const bytes = await createBackup(STATE);
    bytes[14] = 2;
    expect(await findProblem(bytes)).toBe('STORAGE_VERSION');
  });
});
