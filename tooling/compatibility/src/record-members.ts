import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort, until } from '@smalti/integration-tests/processes';
import type { Stored } from '../released/0.3.0/library/stored.ts';
import type { StoredNotes } from '../released/0.6.0/library/service.ts';
import { LIBRARY_0_3, LIBRARY_0_5, LIBRARY_0_6, LibraryProcess } from './library-process.ts';
import { type ActivatedFacts, recordActivated } from './record-activated.ts';
import { type BoardsFacts, recordBoards } from './record-boards.ts';
import { type ChoresFacts, recordChores } from './record-chores.ts';
import { pack, type Release, recordedFile, releasedProgram } from './released.ts';
import type { Observation } from './surface/observation.ts';
import { observeService } from './surface/observe.ts';
import { mustRun } from './surface/run.ts';

/** What was stored in each member's checkpoint, and in its log after the checkpoint. */
export interface MemberFacts {
  /** The group times of the bank's receipts, by prefix. */
  readonly bank: Readonly<Record<string, number>>;
  readonly sqlite: readonly Stored[];
  readonly service?: readonly StoredNotes[];
  /** How the release answered an operator of that service. */
  readonly serviceSurface?: Observation;
  readonly chores?: ChoresFacts;
  readonly boards?: BoardsFacts;
  readonly activated?: ActivatedFacts;
}

/**
 * Archives the data directories of sole members: `bank` runs a defined machine, `sqlite` keeps its log in
 * SQLite, and `paged` uses paging.
 */
export async function recordMembers(release: Release): Promise<void> {
  const scratch = mkdtempSync(join(tmpdir(), 'smalti-members-'));
  const folder = join(scratch, 'members');
  mkdirSync(folder);
  const program = LIBRARY_0_3.on(release, scratch);
  await using bank = new LibraryProcess(program);
  await using sqlite = new LibraryProcess(program);
  await bank.call('openBank', { data: join(folder, 'bank') });
  await sqlite.call('open', { data: join(folder, 'sqlite') }, 'sqlite');

  const [receipt, stored] = [
    await bank.call('storeAccounts', 'checkpoint'),
    await sqlite.call('store', 'checkpoint'),
  ];
  for (const member of [bank, sqlite]) await member.call('checkpoint');
  const facts: MemberFacts = {
    bank: { checkpoint: receipt, log: await bank.call('storeAccounts', 'log') },
    sqlite: [stored, await sqlite.call('store', 'log')],
    ...(await recordService(release, scratch, folder)),
    chores: await recordChores(release, scratch, folder),
    boards: await recordBoards(release, scratch, folder),
    activated: await recordActivated(release, scratch, folder),
  };
  await Promise.all([bank.kill(), sqlite.kill()]);
  await using paged = new LibraryProcess(LIBRARY_0_5.on(release, scratch));
  await paged.call('storeDocuments', join(folder, 'paged'));
  await paged.kill();
  writeFileSync(join(folder, 'facts.json'), JSON.stringify(facts));
  pack(folder, recordedFile(release, 'members.tar.gz'));
  rmSync(scratch, { recursive: true });
}

/**
 * Writes the directory `service`, and the same state during its conversion to format 2: as `converting`, as a
 * backup and as an archive.
 */
async function recordService(
  release: Release,
  scratch: string,
  folder: string,
): Promise<Partial<MemberFacts>> {
  const [library, program] = [LIBRARY_0_6.on(release, scratch), releasedProgram(release, scratch)];
  const [data, converting] = [join(folder, 'service'), join(folder, 'converting')];
  await using writer = new LibraryProcess(library);
  await writer.call('openService', { data });
  await writer.call('fill');
  const service = [await writer.call('storeNotes', 'checkpoint')];
  await writer.call('checkpoint');
  service.push(await writer.call('storeNotes', 'log'));
  await writer.kill();

  cpSync(data, converting, { recursive: true });
  const [http, archive] = [`127.0.0.1:${await freePort()}`, `${converting}-archive`];
  await using converter = new LibraryProcess(library);
  // With this overlay, the conversion takes about thirty steps of a second each.
  await converter.call('openService', { data: converting, http, archive, paging: { overlayBytes: 32_768 } });
  await until('the conversion has begun', async () => (await converter.call('checkpointFormat')) === 2);
  const smalti = async (...words: string[]): Promise<{ index: number }> =>
    JSON.parse(await mustRun(program, ...words, '--json'));
  const { index } = await smalti('backup', `${converting}.backup`, '--fresh', '--http', http);
  await until('the checkpoint is archived', async () => (await smalti('verify', archive)).index >= index);
  await converter.kill();

  await using observed = new LibraryProcess(library);
  await observed.call('openService', { data: join(scratch, 'observed'), http });
  return { service, serviceSurface: await observeService(observed, program, http) };
}
