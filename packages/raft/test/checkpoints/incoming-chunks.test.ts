import type { ChunkName, StoreCallback } from '@smalti/core';
import { isNameOf, nameOfChunk } from '@smalti/core/checkpoint';
import { Simulation, simHasher } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { IncomingChunks } from '../../src/checkpoints/incoming-chunks.ts';

it('a fetched chunk is read from memory if it was verified, and otherwise from the store once it is there', async () => {
  const sim = new Simulation();
  const { clock, scheduler } = sim.node('a').ports;
  const stored = new Map<ChunkName, Uint8Array>();
  const store = {
    has: (name: ChunkName) => stored.has(name),
    get: (name: ChunkName, done: StoreCallback<Uint8Array | null>) => done(null, stored.get(name) ?? null),
  };
  const coming = new IncomingChunks(store, clock, scheduler);
  const [verified, other] = [new Uint8Array([1]), new Uint8Array([2])];
  const names = [verified, other].map((bytes) => nameOfChunk(bytes, simHasher)) as [ChunkName, ChunkName];
  expect(isNameOf(names[0], verified, simHasher)).toBe(true);
  const got: unknown[] = [];
  coming.addChunks(
    new Map([
      [names[0], verified],
      [names[1], other],
    ]),
  );
  for (const name of names) coming.get(name, (_, bytes) => got.push(bytes));
  await sim.runFor(10);
  expect(got).toEqual([verified]);
  const read = new Uint8Array([2]);
  stored.set(names[1], read);
  coming.stored();
  expect(got[1]).toBe(read);
});
