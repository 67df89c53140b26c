import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Stored } from '../released/0.3.0/library/stored.ts';
import { LIBRARY_0_3, LIBRARY_0_5, LibraryProcess } from './library-process.ts';
import { hasClient, hasVersion6, pack, type Release, recordedFile } from './released.ts';

/** What was stored in each member's checkpoint, and in its log after the checkpoint. */
export interface MemberFacts {
  /** The group times of the bank's receipts, by prefix. */
  readonly bank: Readonly<Record<string, number>>;
  readonly sqlite: readonly Stored[];
}

/** Archives the data directories of sole members: `bank` runs a defined machine, `sqlite` keeps its log in SQLite, and `paged` uses paging. */
export async function recordMembers(release: Release): Promise<void> {
  if (!hasClient(release)) return;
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
  };
  await Promise.all([bank.kill(), sqlite.kill()]);
  if (hasVersion6(release)) {
    await using paged = new LibraryProcess(LIBRARY_0_5.on(release, scratch));
    await paged.call('storeDocuments', join(folder, 'paged'));
    await paged.kill();
  }
  writeFileSync(join(folder, 'facts.json'), JSON.stringify(facts));
  pack(folder, recordedFile(release, 'members.tar.gz'));
  rmSync(scratch, { recursive: true });
}
