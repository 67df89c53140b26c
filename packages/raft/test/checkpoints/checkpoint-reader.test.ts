import { type ChunkName, SmaltiError, type SnapshotItem, type SnapshotStore } from '@smalti/core';
import { type CheckpointRoot, DEFAULT_CHECKPOINT_FORMAT, TreeBuilder } from '@smalti/core/checkpoint';
import { run } from '@smalti/core/steps';
import { Simulation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { CheckpointReader } from '../../src/checkpoints/checkpoint-reader.ts';

const BATCH_CHUNKS = 64;
const ITEMS: readonly SnapshotItem[] = Array.from({ length: 1_000 }, (_, i) => ({
  key: Buffer.from(String(i).padStart(8, '0')),
  value: new Uint8Array(DEFAULT_CHECKPOINT_FORMAT.maxBytes / 2),
}));

/** Reads a section with one item in each leaf. The read of the leaf of item `failing` fails. */
function readSection(failing?: number) {
  const sim = new Simulation();
  const { ports } = sim.node('n');
  const format = DEFAULT_CHECKPOINT_FORMAT;
  const chunks = new Map<ChunkName, Uint8Array>();
  const builder = new TreeBuilder(format, ports.hasher, ({ name, bytes }) => chunks.set(name, bytes));
  for (const item of ITEMS) builder.addShort(item);
  const root = { format, sections: [{ name: 'machine', ...builder.finish() }] } as unknown as CheckpointRoot;
  const leaves = [...chunks].flatMap(([name, bytes]) => (bytes[0] === 1 ? [name] : []));
  const requested: ChunkName[] = [];
  const get: SnapshotStore['get'] = (name, done) => {
    if (leaves.includes(name)) requested.push(name);
    const error = name === leaves[failing ?? -1] ? new SmaltiError('STORAGE_FAILED', 'broken') : null;
    ports.scheduler.nextTurn(() => done(error, chunks.get(name) ?? null));
  };
  /** For each item, the number of later leaves that were requested before it was taken. */
  const ahead: number[] = [];
  const reader = new CheckpointReader(
    { ...ports, store: { get } },
    { at: { index: 1, term: 1 } } as never,
    () => false,
  );
  const steps = reader.items(root, 'machine', () => ahead.push(requested.length - ahead.length - 1));
  const error = sim.call<Error | null>((done) => run(steps, (thrown) => done(null, thrown)));
  return { leaves, requested, ahead, error };
}

describe('a checkpoint reader', () => {
  it('reads each chunk once, and a few batches ahead, also across inner nodes', () => {
    const { leaves, requested, ahead, error } = readSection();
    expect([error, ahead.length]).toEqual([null, ITEMS.length]);
    expect(requested.toSorted()).toEqual(leaves.toSorted());
    expect(Math.min(...ahead.slice(0, -BATCH_CHUNKS))).toBeGreaterThan(0);
    expect(Math.max(...ahead)).toBeLessThan(8 * BATCH_CHUNKS);
  });

  it('fails with the error of a read ahead once it needs that batch', () => {
    const { ahead, error } = readSection(500);
    expect(error).toMatchObject({ code: 'STORAGE_FAILED' });
    expect(ahead.length).toBeGreaterThan(500 - BATCH_CHUNKS);
    expect(ahead.length).toBeLessThanOrEqual(500);
  });
});
