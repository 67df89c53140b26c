import { cursor, nameOfPart, type PartName } from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import type { ChunksOptions } from '@smalti/storage-chunks';
import type { ComponentScenario } from '../component-scenario.ts';
import { check } from '../standalone-program.ts';
import { checkpointAt } from './draw-checkpoint.ts';
import { KeptCheckpoints, opening } from './kept-checkpoints.ts';

const BAD_OPTIONS: readonly ChunksOptions[] = [
  { packBytes: 1 },
  { batchBytes: 5_000.5 },
  { collectAfterMs: -1 },
  { graceMs: Number.POSITIVE_INFINITY },
  { collectBytesPerSecond: 0 },
];

/** Invalid calls to a checkpoint store are rejected and change nothing. */
export const checkpointMistakes: ComponentScenario = {
  name: 'mistakes of whoever keeps checkpoints',
  run: (program) => {
    const { random } = program;
    const options = random.pick(BAD_OPTIONS);
    program.refused(`a store with ${JSON.stringify(options)}`, 'BAD_OPTION', opening(program, options));
    const checkpoints = new KeptCheckpoints(program);
    checkpoints.keep();
    const { store } = checkpoints;
    const { manifest, parts } = checkpointAt(500);
    const [[name, bytes]] = [...parts] as [[PartName, Uint8Array]];
    // Try a name that shares a prefix with a real chunk name, and names that are invalid.
    const known = manifestRoot(checkpoints);
    const names = [`${known.slice(0, 12)}${'0'.repeat(52)}`, known.toUpperCase(), known.slice(1)];
    check(!names.some((each) => store.has(each as PartName)), 'a store has no parts under unknown names');
    const other = new Map([[name, bytes.slice(1)]]);
    program.refused('a part with the name of another', 'STORAGE_CORRUPT', (done) => store.put(other, done));
    check(!store.has(name), 'a part with the name of another is not stored');
    program.refused('a checkpoint without its parts', 'STORAGE_RANGE', (done) =>
      store.commit(manifest, done),
    );
    // The chunk exists but is not a root.
    const lease = store.lease(nameOfPart(bytes, nodeHasher), Number.POSITIVE_INFINITY);
    program.call((done) => store.put(new Map([[name, bytes]]), done));
    program.refused('a checkpoint of a part that is no root', 'STORAGE_RANGE', (done) =>
      store.commit({ ...manifest, root: name }, done),
    );
    program.call((done) => store.drop(cursor(7, 7_000), done));
    program.rest();
    lease.release();
    checkpoints.look();
  },
};

function manifestRoot({ kept }: KeptCheckpoints): string {
  return kept[0]?.manifest.root ?? '';
}
