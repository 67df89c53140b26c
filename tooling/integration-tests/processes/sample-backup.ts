import { writeFileSync } from 'node:fs';
import { writeBackup } from '@smalti/backup';
import { type ChunkName, cursor, textCodec, toClusterId, toGroupId } from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import { nodeHasher } from '@smalti/platform-node';
import { CheckpointCutter, itemSource, StateSection } from '@smalti/raft/internal';

/** Writes a backup of a fictitious group with `keys` keys of 1 KiB each. */
export async function writeSampleBackup(file: string, keys: number): Promise<void> {
  const items = Array.from({ length: keys }, (_, i) => ({
    key: textCodec.encode(`\u0001key ${String(i).padStart(8, '0')}`),
    // A value without expiry is a zero byte followed by the data.
    value: textCodec.encode(`\u0000${`${i} `.repeat(300).slice(0, 1_024)}`),
  }));
  const cutter = new CheckpointCutter({
    header: {
      format: DEFAULT_CHECKPOINT_FORMAT,
      cluster: toClusterId('c3'.repeat(16)),
      group: toGroupId('a1'.repeat(32)),
      anchor: cursor(5, 1_000),
      time: 1_700_000_000_000,
      machine: { signature: 'smalti/kv/2', version: 1 },
      configuration: new Uint8Array(0),
    },
    sections: new Map([[StateSection.machine, itemSource(items)]]),
    hasher: nodeHasher,
  });
  const chunks = new Map<ChunkName, Uint8Array>();
  while (cutter.result === null) for (const { name, bytes } of cutter.step(65_536)) chunks.set(name, bytes);
  const { root, name, bytes } = cutter.result;
  const manifest = { anchor: root.anchor, root: name, format: root.format.version, bytes, agreed: true };
  const get = (names: readonly ChunkName[]) => Promise.resolve(names.map((each) => chunks.get(each) ?? null));
  const pieces: Uint8Array[] = [];
  for await (const piece of writeBackup({ manifest, parts: { get }, hasher: nodeHasher })) pieces.push(piece);
  writeFileSync(file, Buffer.concat(pieces));
}
