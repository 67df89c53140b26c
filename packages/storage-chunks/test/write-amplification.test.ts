import { silentMeter, textCodec } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { buildCheckpoint, type Checkpoint, SMALL, World } from './world.ts';

const [KEYS, VALUE_BYTES, CHECKPOINTS] = [1_500, 60, 8];

// A leader takes a checkpoint when the log has grown by half the state's size. The documented bound on the
// bytes written to disk is five times the command bytes: four times for the checkpoints, and once for the log
// itself.
it.each([
  ['all keys', KEYS, 1],
  ['every other chunk, which makes the collector copy the rest', KEYS / 20, 20],
])('writes at most four times the bytes of commands that overwrite %s', (_, places, apart) => {
  const random = new SimRandom('write amplification');
  const items = Array.from({ length: KEYS }, (_, i) => ({
    key: textCodec.encode(`key ${String(i).padStart(6, '0')}`),
    value: random.bytes(VALUE_BYTES),
  }));
  let [writtenBytes, commandBytes] = [0, 0];
  const count = (name: string, bytes = 0): void => {
    if (name === 'chunks.written_bytes') writtenBytes += bytes;
  };
  const world = new World();
  const store = world.open({ ...SMALL, batchBytes: 32 * 1024 }, { meter: { ...silentMeter, count } });
  const kept: Checkpoint[] = [buildCheckpoint(1, items)];
  world.keep(store, kept[0] as Checkpoint);
  writtenBytes = 0;
  for (let index = 2; index <= CHECKPOINTS; index++) {
    for (const end = commandBytes + (kept.at(-1)?.manifest.bytes ?? 0) / 2; commandBytes < end;) {
      const item = items[
        random.below(places) * apart + random.below(Math.ceil(apart / 2))
      ] as (typeof items)[0];
      item.value = random.bytes(VALUE_BYTES);
      commandBytes += item.key.length + VALUE_BYTES;
    }
    kept.push(buildCheckpoint(index, items));
    world.keep(store, kept.at(-1) as Checkpoint);
    for (const { manifest } of kept.splice(0, kept.length - 2))
      world.call((done) => store.drop(manifest.anchor, done));
    world.collect();
  }
  expect(writtenBytes / commandBytes).toBeGreaterThan(1);
  expect(writtenBytes / commandBytes).toBeLessThan(4);
});
