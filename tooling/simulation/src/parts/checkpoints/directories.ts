import { type SnapshotStore, toGroupId } from '@smalti/core';
import { encodeText } from '@smalti/core/steps';
import { nodeHasher } from '@smalti/platform-node';
import type { PlannedFault } from '@smalti/simulator';
import { type ChunksOwner, findChunksOwner, openChunks } from '@smalti/storage-chunks';
import type { ComponentScenario } from '../component-scenario.ts';
import { overwrite, replace } from '../disks.ts';
import { check, type StandaloneProgram } from '../standalone-program.ts';
import { KeptCheckpoints, OWNER, opening, SMALL } from './kept-checkpoints.ts';

const IDENTITY = 'identity';

/** Inspects the directory. Returns its owner, `nobody` if it has none, or the reason why the owner cannot be determined. */
async function ownerOf(program: StandaloneProgram): Promise<string> {
  const { error, value } = await program.promised<ChunksOwner | null>(findChunksOwner(program.ports));
  return error?.code ?? (value === null ? 'nobody' : value.node);
}

/** Foreign directory contents, with the expected results of opening the directory and of inspecting its owner. */
const OTHERS: readonly {
  readonly put: (program: StandaloneProgram) => void;
  readonly opener: 'STORAGE_FOREIGN' | 'STORAGE_VERSION' | 'STORAGE_CORRUPT';
  readonly looker: string;
}[] = [
  {
    put: (program) => overwrite(program, 'photo.jpg', 0, program.random.bytes(40)),
    opener: 'STORAGE_FOREIGN',
    looker: 'nobody',
  },
  {
    put: (program) => replace(program, IDENTITY, encodeText(['smalti chunks 2', 'later'], nodeHasher)),
    opener: 'STORAGE_VERSION',
    looker: 'STORAGE_VERSION',
  },
  {
    put: (program) => replace(program, IDENTITY, encodeText(['smalti chunks 1', 'node'], nodeHasher)),
    opener: 'STORAGE_FOREIGN',
    looker: 'STORAGE_CORRUPT',
  },
  {
    put: (program) => replace(program, IDENTITY, program.random.bytes(program.random.below(40))),
    opener: 'STORAGE_CORRUPT',
    looker: 'STORAGE_CORRUPT',
  },
  {
    put: (program) => overwrite(program, 'pack-0000000001', 0, new Uint8Array(512)),
    opener: 'STORAGE_CORRUPT',
    looker: 'nobody',
  },
];

/** A directory that does not hold this program's checkpoints is rejected and left unchanged. */
export const othersCheckpoints: ComponentScenario = {
  name: 'a directory without checkpoints',
  run: async (program) => {
    const { put, opener, looker } = program.random.pick(OTHERS);
    put(program);
    const before = program.files;
    program.refused('a directory without checkpoints', opener, opening(program));
    const owner = await ownerOf(program);
    check(owner === looker, `inspecting the checkpoints reports the owner ${owner}, not ${looker}`);
    check(program.files === before, 'a directory without checkpoints is unchanged');
  },
};

/** Disk operations that may fail while a directory is opened. */
const DENIED: readonly PlannedFault[] = [
  { kind: 'list' },
  { kind: 'lock' },
  { kind: 'open', path: IDENTITY },
];

/** A checkpoint store refuses to open if it is in use, belongs to another group or cannot be read. Its files are left unchanged. */
export const ownCheckpoints: ComponentScenario = {
  name: 'checkpoints that are not for everybody',
  run: async (program) => {
    const { random, node, ports } = program;
    const checkpoints = new KeptCheckpoints(program);
    checkpoints.keep();
    program.refused('checkpoints that are in use', 'STORAGE_LOCKED', opening(program));
    check((await ownerOf(program)) === OWNER.node, 'checkpoints report their owner while they are in use');
    checkpoints.close();
    const before = program.files;
    const owner = { ...OWNER, group: toGroupId('b2'.repeat(32)) };
    program.refused<SnapshotStore | null>('checkpoints of another group', 'STORAGE_FOREIGN', (done) =>
      openChunks({ ...ports, owner, options: SMALL }, done),
    );
    node.disk.fail({ ...random.pick(DENIED), code: 'denied' });
    program.refused('checkpoints that may not be read', 'STORAGE_ACCESS', opening(program));
    node.disk.clearFaults();
    check(program.files === before, 'refused checkpoints are unchanged');
    const path = node.disk.paths().find((each) => each.startsWith('manifest')) as string;
    node.disk.fail({ kind: 'read', path, code: 'denied' });
    program.refused('a manifest that may not be read', 'STORAGE_ACCESS', opening(program));
    checkpoints.open();
  },
};
