import { often } from '@smalti/config/thorough';
import { cursor, toClusterId, toGroupId } from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import { KvMachine } from '@smalti/node-cluster';
import { nodeHasher } from '@smalti/platform-node';
import { CheckpointCutter, itemSource } from '@smalti/raft/internal';
import { expect, it } from 'vitest';

const FIELDS = often(50_000, 1_000_000);

/** Returns the chunks of a checkpoint of the state machine, keyed by their hash. */
function chunksOf(machine: KvMachine): Map<string, Uint8Array> {
  const snapshot = machine.createSnapshot();
  const cutter = new CheckpointCutter({
    header: {
      format: DEFAULT_CHECKPOINT_FORMAT,
      cluster: toClusterId('c3'.repeat(16)),
      group: toGroupId('a1'.repeat(32)),
      anchor: cursor(1, 1),
      time: 0,
      machine: { signature: machine.signature, version: machine.version },
      configuration: new Uint8Array(0),
    },
    sections: new Map([['state', itemSource(snapshot.items(0, snapshot.length))]]),
    hasher: nodeHasher,
  });
  const chunks = new Map<string, Uint8Array>();
  while (cutter.result === null) for (const { name, bytes } of cutter.step(2 ** 20)) chunks.set(name, bytes);
  return chunks;
}

it('a field of a large hash changes few chunks of a checkpoint', () => {
  const machine = new KvMachine();
  const hset = (items: readonly (readonly [string, string])[]) => {
    return machine.apply({ op: 'hset', key: 'h', when: 'always', expiry: 'never', items }, { time: 0 });
  };
  hset(Array.from({ length: FIELDS }, (_, i) => [`user:${i}`, `the value of the user with number ${i}`]));
  const before = chunksOf(machine);
  hset([[`user:${FIELDS >> 1}`, 'another']]);
  const after = chunksOf(machine);
  const changed = [...after].filter(([name]) => !before.has(name)).map(([, bytes]) => bytes.length);
  const all = [...after.values()].reduce((sum, { length }) => sum + length, 0);
  expect(all).toBeGreaterThan(FIELDS * 40);
  // Only two leaves of the Merkle tree change, with their ancestors: the leaf that holds the field, and the
  // leaf that holds the Redis hash's header.
  expect(changed.length).toBeLessThan(12);
  expect(changed.reduce((sum, bytes) => sum + bytes, 0)).toBeLessThan(24 * 1024);
});
