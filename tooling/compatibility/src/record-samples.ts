/**
 * Records `samples.tar.gz` of release 0.9.0. It needs the program of 0.8.0, whose node delays the activation.
 *
 * Usage: node src/record-samples.ts
 */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeAddress } from '@smalti/config/free-port';
import { until } from '@smalti/integration-tests/processes';
import { SECRETS } from '../released/0.6.0/library/service.ts';
import type { Definition } from '../released/0.9.0/library/ledger.ts';
import { type ActivationFacts, LEDGER_KEY, type LedgerFacts } from './activation-samples.ts';
import { LIBRARY_0_9, LibraryProcess } from './library-process.ts';
import { WAIT_TIMEOUT_MS } from './recorded-group.ts';
import { findRelease, pack, recordedFile, releasedProgram, scratchFolder } from './released.ts';
import { mustRun } from './surface/run.ts';

using scratch = scratchFolder();
const folder = join(scratch.path, 'samples');
mkdirSync(folder);
const at = (name: string): string => join(folder, name);
const release = findRelease('0.9.0');
const [eighth, ninth] = [
  LIBRARY_0_9.on(findRelease('0.8.0'), scratch.path),
  LIBRARY_0_9.on(release, scratch.path),
];
const program = releasedProgram(release, scratch.path);

/** The voter n1 runs 0.9.0 beside the observer n2 of 0.8.0, whose removal starts the activation. */
async function recordLedger(definition: Definition): Promise<LedgerFacts> {
  const [listen, http] = [await freeAddress(), await freeAddress()];
  const [data, archive] = [at(`${definition}-across`), at(`${definition}-archive`)];
  const voter = { id: 'n1', listen, key: LEDGER_KEY, data };
  await using founder = new LibraryProcess(eighth);
  await using observer = new LibraryProcess(eighth);
  await founder.call('openLedger', definition, voter);
  await founder.call('readLedger');
  await observer.call('openLedger', definition, {
    id: 'n2',
    preference: 'observer',
    listen: await freeAddress(),
    join: [listen],
    key: LEDGER_KEY,
    data: join(scratch.path, `${definition}-observer`),
  });
  await observer.call('readLedger');
  await founder.kill();

  const start = async (): Promise<LibraryProcess<NonNullable<typeof ninth.api>>> => {
    const started = new LibraryProcess(ninth);
    await started.call('openLedger', definition, { ...voter, ...SECRETS, http, archive });
    return started;
  };
  const archived = async () => JSON.parse(await mustRun(program, 'verify', archive, '--json'));

  await using first = await start();
  await first.call('writeLedger', 'checkpoint');
  const checkpoint = await first.call('readLedger');
  if (definition === 'service') await mustRun(program, 'dump', at('service.jsonl'), '--http', http);
  const backup = await mustRun(program, 'backup', at(`${definition}.backup`), '--http', http, '--json');
  const { index } = JSON.parse(backup);
  const before = await first.call('writeLedger', 'before');
  const without = await first.call('readLedger');
  assert.partialDeepStrictEqual(await first.call('ledgerStatus'), { activation: { inForce: 0 } });
  await until(
    'the checkpoint is archived',
    () =>
      archived().then(
        (each) => each.index === index,
        () => false,
      ),
    WAIT_TIMEOUT_MS,
  );
  await first.kill();
  cpSync(data, at(`${definition}-without`), { recursive: true });

  await using second = await start();
  await second.call('readLedger');
  await second.call('removeMember', 'n2');
  await until('activation 6', async () => (await second.call('ledgerStatus')).activation.inForce === 6);
  const sixth = await second.call('writeLedger', 'sixth');
  const across = await second.call('readLedger');
  const status = await second.call('ledgerStatus');
  await until(
    'the log is archived',
    async () => (await archived()).log?.index >= status.applied,
    WAIT_TIMEOUT_MS,
  );
  assert.deepEqual(
    [status.checkpoint, (await archived()).index],
    [index, index],
    'a later checkpoint covers the log',
  );
  return { checkpoint, without, across, index, rejected: { before, sixth } };
}

/** A ticket holder's client of 0.8.0 marks no job, so the node of 0.9.0 records the origin `untrusted`. */
async function recordUntrustedJobs(): Promise<void> {
  const http = await freeAddress();
  await using node = new LibraryProcess(ninth);
  await using client = new LibraryProcess(eighth);
  await node.call('openKeyspace', { data: at('untrusted-jobs'), http });
  await client.call('putNames', 'checkpoint', http);
  await mustRun(program, 'backup', join(scratch.path, 'untrusted.backup'), '--http', http);
  await client.call('putNames', 'log', http);
}

await recordUntrustedJobs();
const facts: ActivationFacts = {
  machine: await recordLedger('machine'),
  service: await recordLedger('service'),
  at: Date.now(),
};
writeFileSync(at('facts.json'), JSON.stringify(facts));
pack(folder, recordedFile(release, 'samples.tar.gz'));
