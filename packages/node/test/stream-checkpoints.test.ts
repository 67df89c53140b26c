import { cursor, toClusterId, toGroupId } from '@smalti/core';
import { type KvCommand, KvMachine } from '@smalti/keyspace';
import { streamId } from '@smalti/keyspace/internal';
import { nodeHasher } from '@smalti/platform-node';
import { CheckpointCutter } from '@smalti/raft/internal';
import { expect, it } from 'vitest';

/** Returns the names of the chunks of a checkpoint of the machine. */
function chunksOf(machine: KvMachine): Set<string> {
  const cutter = new CheckpointCutter({
    header: {
      format: { version: 1, minBytes: 1_024, targetBytes: 2_048, maxBytes: 8_192 },
      cluster: toClusterId('c3'.repeat(16)),
      group: toGroupId('a1'.repeat(32)),
      anchor: cursor(1, 1),
      time: machine.time,
      machine: { signature: machine.signature, version: machine.version },
      configuration: Uint8Array.of(1),
    },
    sections: new Map([['machine', machine.createSnapshot()]]),
    hasher: nodeHasher,
  });
  const names = new Set<string>();
  while (cutter.result === null) for (const { name } of cutter.step(65_536)) names.add(name);
  return names;
}

it('appending, trimming, delivering and acknowledging change few chunks of a large stream', () => {
  const machine = new KvMachine();
  const apply = (command: KvCommand) => machine.apply(command, { time: 1_000 });
  const [key, group] = ['s', 'g'];
  const add = {
    op: 'xadd',
    key,
    generate: 'auto',
    id: 0n,
    create: true,
    trim: null,
    fields: ['f', 'v'.repeat(60)],
  } as const;
  const read = { op: 'xreadgroup', group, consumer: 'c', streams: [[key, null]], noAck: false } as const;
  for (let left = 20_000; left > 0; left--) apply(add);
  apply({ op: 'xgroupadd', key, group, id: 0n, read: null, create: false });
  apply({ ...read, count: 5_000 });
  const before = chunksOf(machine);
  apply({ ...add, trim: ['maxlen', 19_900n, 100, 10_000] });
  apply({ ...read, count: 1 });
  apply({ op: 'xack', key, group, ids: [streamId(1_000n, 2_500n)] });
  const changed = [...chunksOf(machine)].filter((name) => !before.has(name));
  expect(before.size).toBeGreaterThan(700);
  expect(changed.length).toBeLessThan(30);
});
