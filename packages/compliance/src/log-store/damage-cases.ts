import { Buffer } from 'node:buffer';
import type { Entry } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { ComplianceError, check } from '../suite/expect.ts';
import {
  findBytes,
  findText,
  flipAll,
  type Place,
  readStoredFiles,
  type StoredFile,
} from '../suite/stored-files.ts';
import type { LogStoreCase } from './case-list.ts';
import { hardState, incompressibleCommands, testGroupId } from './entries.ts';
import type { LogStoreFixture } from './fixture.ts';

const ENTRY_COUNT = 9;
/** Later writes follow this entry, so its damage cannot be a torn write. */
const DAMAGED_INDEX = 4;
const VOTED = hardState(7, 'n2');
/** The offset of one byte of each field in an entry's frame. */
const FRAME_OFFSETS = { length: 3, index: 9, format: 33, payload: 60 };
const FILE_HEADER_BYTES = 32;

/** The files of a closed store, and the values to look for in them. */
interface Written {
  readonly files: readonly StoredFile[];
  readonly incarnation: string;
  readonly frame: Buffer;
}

/**
 * Cases for damaged files. A store may refuse to open, fail a read, or repair the damage. It may even return
 * a damaged frame, whose checksum the group verifies. But it must not present less than it has acknowledged.
 */
export const damageCases: readonly LogStoreCase[] = [
  ...Object.entries(FRAME_OFFSETS).map(([field, offset]) =>
    damageCase(
      `damaged-entry-${field}`,
      `does not silently end the log at an entry whose ${field} is damaged`,
      'a damaged entry silently ends the log',
      (fixture, written) =>
        flipAll(fixture.files, findBytes(written.files, written.frame, offset), 'an entry'),
    ),
  ),
  metadataCase('identity', 'a damaged identity', (fixture, written) =>
    flipAll(fixture.files, findIdentity(written), 'the incarnation'),
  ),
  metadataCase('vote', 'a damaged hard state', (fixture, written) =>
    flipAll(fixture.files, findId(written, VOTED.vote ?? ''), 'the vote'),
  ),
  metadataCase('header', 'a damaged file header', async (fixture, written) => {
    for (const { path, bytes } of metadataFiles(written)) {
      for (let offset = 0; offset < Math.min(bytes.length, FILE_HEADER_BYTES); offset++)
        await fixture.files.flipBit(path, offset);
    }
  }),
  metadataCase('io', 'a read error', async (fixture, written) =>
    fixture.disk.failReads(metadataFiles(written).map(({ path }) => path)),
  ),
];

type Damage = (fixture: LogStoreFixture, written: Written) => Promise<void>;

function metadataCase(id: string, cause: string, damage: Damage): LogStoreCase {
  const title = `does not take unreadable metadata for an empty store, after ${cause}`;
  return damageCase(`unreadable-metadata-${id}`, title, 'unreadable metadata counts as empty', damage);
}

function damageCase(id: string, title: string, bug: string, damage: Damage): LogStoreCase {
  return {
    id,
    title,
    requires: ['reopen'],
    async run(fixture) {
      await damage(fixture, await writeAndClose(fixture));
      // Any error of the store is a refusal, including the crash of a native library.
      const loss = await describeLoss(fixture).catch((error: unknown) =>
        error instanceof ComplianceError ? Promise.reject(error) : null,
      );
      check(loss === null, `${bug}: the store opened without an error, but ${loss}. Throw the error instead`);
    },
  };
}

async function writeAndClose(fixture: LogStoreFixture): Promise<Written> {
  const access = fixture.files;
  const { store, log } = await fixture.openLog();
  const entries = incompressibleCommands(new SimRandom('damage'), 1, ENTRY_COUNT, 100);
  // A store with alternating slots takes a damaged slot for a torn write, so every slot must hold the vote.
  for (let term = 1; term <= VOTED.term; term++)
    await fixture.apply(log, { kind: 'write', write: { hardState: hardState(term, 'n2') } });
  for (const entry of entries) await fixture.apply(log, { kind: 'write', write: { entries: [entry] } });
  const { incarnation } = store.identity;
  await fixture.close(store);
  // A restart shows that the undamaged store opens, and lets a database move the data out of its own journal.
  await fixture.close((await fixture.openLog()).store);
  const files = await readStoredFiles(access);
  return { files, incarnation, frame: Buffer.from((entries[DAMAGED_INDEX - 1] as Entry).frame) };
}

/**
 * Opens the store, and describes the data that it has dropped without notice. Returns null if there is none.
 */
async function describeLoss(fixture: LogStoreFixture): Promise<string | null> {
  const store = await fixture.open();
  if (store.groups.length === 0) return 'has no log';
  const log = await fixture.openGroup(store, testGroupId(1));
  const { term, vote, doubt } = log.hardState;
  if (term === 0 || vote === null) return 'has forgotten its vote';
  // With this flag, a store reports that entries may be missing.
  if (doubt) return null;
  if (log.last.index < ENTRY_COUNT) return `its log ends at entry ${log.last.index} of ${ENTRY_COUNT}`;
  const { length } = await fixture.readAll(log);
  return length < ENTRY_COUNT ? `a read returns ${length} of ${ENTRY_COUNT} entries` : null;
}

/** Returns the files that hold the identity, or all files if the identity is not found. */
function metadataFiles(written: Written): Written['files'] {
  const paths = new Set(findIdentity(written).map(({ path }) => path));
  return written.files.filter(({ path }) => paths.size === 0 || paths.has(path));
}

function findIdentity(written: Written): Place[] {
  return findId(written, written.incarnation);
}

/** Finds a byte in each copy of an id that ends with an incarnation. */
function findId({ files }: Written, id: string): Place[] {
  return findText(files, id, Buffer.from(id.slice(-32), 'hex'));
}
