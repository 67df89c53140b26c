import { type LogStore, SmaltiError, type StoreIdentity, toPeerId } from '@smalti/core';
import { encodeText } from '@smalti/core/steps';
import { nodeHasher } from '@smalti/platform-node';
import type { PlannedFault } from '@smalti/simulator';
import { findWalOwner, openWal } from '@smalti/storage-wal';
import type { ComponentScenario } from '../component-scenario.ts';
import { overwrite, replace } from '../disks.ts';
import { check, type StandaloneProgram } from '../standalone-program.ts';
import { KeptLogs, OWNER, opening, SMALL } from './kept-logs.ts';

const IDENTITY = 'identity';

/** Inspects the directory. Returns its owner, `nobody` if it has none, or the reason why the owner cannot be determined. */
async function ownerOf(program: StandaloneProgram): Promise<string> {
  const { error, value } = await program.promised<StoreIdentity | null>(findWalOwner(program.ports));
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
    put: (program) => replace(program, IDENTITY, textOf('smalti wal 2', 'later')),
    opener: 'STORAGE_VERSION',
    looker: 'STORAGE_VERSION',
  },
  {
    put: (program) => replace(program, IDENTITY, textOf('smalti wal 1', 'node')),
    opener: 'STORAGE_CORRUPT',
    looker: 'STORAGE_CORRUPT',
  },
  {
    put: (program) => overwrite(program, 'wal-0000000001.log', 0, new Uint8Array(512)),
    opener: 'STORAGE_CORRUPT',
    looker: 'STORAGE_CORRUPT',
  },
];

function textOf(...lines: readonly string[]): Uint8Array {
  return encodeText(lines, nodeHasher);
}

/** A directory that does not hold this program's log is rejected and left unchanged. */
export const othersDirectory: ComponentScenario = {
  name: 'a directory with something else',
  run: async (program) => {
    const { put, opener, looker } = program.random.pick(OTHERS);
    put(program);
    const before = program.files;
    program.refused('a directory with something else', opener, opening(program));
    const owner = await ownerOf(program);
    check(owner === looker, `inspecting the directory reports the owner ${owner}, not ${looker}`);
    check(program.files === before, 'a directory with unrelated files is unchanged');
  },
};

/** Disk operations that may fail while a directory is opened. */
const DENIED: readonly PlannedFault[] = [
  { kind: 'list' },
  { kind: 'lock' },
  { kind: 'open', path: IDENTITY },
  { kind: 'read', path: 'hard-state' },
];

/**
 * A log store refuses to open a directory that is in use, belongs to another node or is rejected by the caller. The files are left
 * unchanged.
 */
export const ownDirectory: ComponentScenario = {
  name: 'a directory that is not for everybody',
  run: async (program) => {
    const { random, node, ports } = program;
    check((await ownerOf(program)) === 'nobody', 'an empty directory has no owner');
    const logs = new KeptLogs(program);
    logs.grow(1 + random.below(3));
    program.call((done) => logs.store.record?.replace(random.bytes(9), done));
    program.refused('a directory that is in use', 'STORAGE_LOCKED', opening(program));
    check((await ownerOf(program)) === OWNER, 'a directory reports its owner while it is in use');
    logs.close();
    const before = program.files;
    const other = toPeerId('another');
    program.refused<LogStore | null>('the directory of another node', 'STORAGE_FOREIGN', (done) =>
      openWal({ ...ports, node: other, options: SMALL }, done),
    );
    const unwanted = new SmaltiError('STORAGE_FOREIGN', 'these logs are not wanted');
    const accept = (): never => {
      throw unwanted;
    };
    const reported = await program.promised(openWal({ ...ports, node: OWNER, options: SMALL, accept }));
    check(reported.error === unwanted, `a caller that rejects these logs gets ${reported.error?.code}`);
    node.disk.fail({ ...random.pick(DENIED), code: 'denied' });
    program.refused('a directory that may not be read', 'STORAGE_ACCESS', opening(program));
    node.disk.clearFaults();
    check(program.files === before, 'a refused directory is unchanged');
    node.disk.fail({ kind: 'read', path: 'node-record', code: 'denied' });
    program.refused('a record that may not be read', 'STORAGE_ACCESS', opening(program));
    const opened = await program.promised(openWal({ ...ports, node: OWNER, options: SMALL }));
    check(opened.value?.identity.node === OWNER, 'a directory can be opened by its owner');
    program.call((done) => opened.value?.close(done));
    logs.open();
  },
};
