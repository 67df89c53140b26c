import { cursor } from '@smalti/core';
import { nameOfChunk } from '@smalti/core/checkpoint';
import { Simulation } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { MemorySnapshotStore } from '../src/index.ts';

it('a corrupt chunk that a commit has found can be stored again', () => {
  const sim = new Simulation();
  const { ports } = sim.node('n1');
  const store = new MemorySnapshotStore(ports);
  const bytes = Uint8Array.of(1, 2, 3);
  const root = nameOfChunk(bytes, ports.hasher);
  store.data.parts.set(root, Uint8Array.of(1, 2, 4));

  const manifest = { anchor: cursor(2, 5), root, format: 1, bytes: 3, agreed: false };
  expect(() => sim.call((done) => store.commit(manifest, done))).toThrow(/is incomplete/);
  expect(store.has(root)).toBe(false);
  sim.call((done) => store.put(new Map([[root, bytes]]), done));
  expect(store.getNow(root)).toEqual(bytes);
});
