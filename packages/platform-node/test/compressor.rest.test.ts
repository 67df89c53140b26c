import { randomBytes } from 'node:crypto';
import { withFullPool } from '@smalti/config/full-pool';
import { needs } from '@smalti/config/requirements';
import type { CompressionCodec, Compressor, CompressorCallback } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { inlineCompressor, NodeScheduler, nodeCompressor, nodePlatform } from '../src/index.ts';

const records = (count: number): Uint8Array =>
  new TextEncoder().encode(JSON.stringify(Array.from({ length: count }, (_, id) => ({ id, state: 'paid' }))));

/** Also checks that the callback is not called synchronously. */
function result(start: (done: CompressorCallback) => void): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    let returned = false;
    start((error, bytes) => {
      if (!returned) reject(new Error('called synchronously'));
      else if (error === null) resolve(bytes);
      else reject(error);
    });
    returned = true;
  });
}

const inline = inlineCompressor(new NodeScheduler());
const cases: [string, CompressionCodec, Compressor][] = [
  ...nodeCompressor.codecs.map((codec): (typeof cases)[number] => ['nodeCompressor', codec, nodeCompressor]),
  ['inlineCompressor', 'deflate', inline],
];

describe.each(cases)('%s with %s', (_, codec, compressor) => {
  const compress = (bytes: Uint8Array) => result((done) => compressor.compress(codec, bytes, done));
  const decompress = (bytes: Uint8Array, maxBytes: number) =>
    result((done) => compressor.decompress(codec, bytes, maxBytes, done));

  it('restores inputs of every kind, in overlapping calls', async () => {
    const inputs = [
      new Uint8Array(0),
      records(1),
      records(100_000),
      new Uint8Array(400_000),
      randomBytes(300_000),
    ];
    const outputs = await Promise.all(
      inputs.map(async (plain) => decompress(await compress(plain), plain.length)),
    );
    expect(outputs.map((bytes, i) => Buffer.compare(bytes, inputs[i] as Uint8Array))).toEqual([
      0, 0, 0, 0, 0,
    ]);
  });

  it('works while the thread pool is full', needs('linux'), () =>
    withFullPool(async () => {
      const plain = records(100);
      const packed = await compress(plain);
      expect(await decompress(packed, plain.length)).toEqual(plain);
      await expect(decompress(packed, 10)).rejects.toThrow('the result exceeds 10 bytes');
    }),
  );

  it('shrinks records', async () => {
    expect((await compress(records(1000))).length).toBeLessThan(records(1000).length * 0.6);
  });

  it('fails if the result exceeds the limit', async () => {
    const bomb = await compress(new Uint8Array(5_000_000));
    await expect(decompress(bomb, 1000)).rejects.toThrow('the result exceeds 1000 bytes');
    await expect(decompress(bomb, 4_999_999)).rejects.toThrow('the result exceeds 4999999 bytes');
    await expect(decompress(await compress(new Uint8Array(1)), 0)).rejects.toThrow('exceeds 0 bytes');
  });

  it('fails wherever the data is truncated, and never returns altered data', async () => {
    const plain = records(30);
    const packed = await compress(plain);
    for (let at = 0; at < packed.length; at++) {
      await expect(decompress(packed.subarray(0, at), 10_000)).rejects.toThrow(
        `cannot decompress ${codec} data`,
      );
      const damaged = packed.map((byte, i) => (i === at ? byte ^ 0x10 : byte));
      expect(await decompress(damaged, 10_000).catch(() => plain)).toEqual(plain);
    }
  });
});

it('names the codecs that it has when it is asked for another', async () => {
  await expect(result((done) => inline.decompress('zstd', records(1), 100, done))).rejects.toThrow(
    'cannot decompress zstd data: this compressor has only deflate',
  );
});

it('is part of the platform', () => {
  expect(nodePlatform().compressor?.codecs).toEqual(['zstd', 'deflate']);
});
