/*
 * The sample is the stored format of layout 2, so it must never be regenerated. Real nodes wrote it, with
 * their clocks on 1 June 2026:
 *
 *   10:00  Release 0.6.0 writes up to index 6.
 *   10:01  The host `production` is upgraded, and switches to layout 2. Its volume is copied at index 12. Its
 *          clock is set forward by ten minutes at index 14, and back by three seconds at index 16.
 *   10:30  The host `staging` starts from the copy.
 *   10:40  The host `restored` runs a new cluster that was restored from staging.
 *   10:50  Production is rolled back to 0.6.0, which adds the objects in `late`.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { silentLogger } from '@smalti/core';
import { NO_KEY, openMember } from '@smalti/node/internal';
import { directoryArchive } from '@smalti/platform-node';
import { beforeEach, describe, expect, it } from 'vitest';
import { signal } from '../../src/backup/archive-source.ts';
import { runVerify } from '../../src/backup/run-backup.ts';
import { runForget } from '../../src/backup/run-forget.ts';
import { runRestore } from '../../src/backup/run-restore.ts';
import type { ForgetSettings, VerifySettings } from '../../src/settings/backup-settings.ts';

const SAMPLE: Record<'objects' | 'late', Record<string, string>> = JSON.parse(
  readFileSync(new URL('archive-v2.sample.json', import.meta.url), 'utf8'),
);
const CLUSTER = '820764d356c078df744af15698cdcb8a';
const [PRODUCTION, STAGING, LATE] = ['e32a8cc5', 'a52254de', 'c1162d97'];

let archive: string;
let printed: string;
let warnings: string[];
const output = { out: (text: string) => (printed += text), error: (text: string) => warnings.push(text) };

function add(objects: Record<string, string>): void {
  for (const [key, text] of Object.entries(objects)) {
    mkdirSync(dirname(join(archive, key)), { recursive: true });
    writeFileSync(join(archive, key), text, 'base64');
  }
}

async function remove(pattern: RegExp | string): Promise<void> {
  for (const key of await listKeys()) if (key.match(pattern)) rmSync(join(archive, key));
}

beforeEach(() => {
  archive = mkdtempSync(join(tmpdir(), 'smalti-histories-'));
  add(SAMPLE.objects);
  return () => rmSync(archive, { recursive: true });
});

/** Clears the output, and returns the settings that all commands share. */
function beginCommand() {
  [printed, warnings] = ['', []];
  return { file: archive, cluster: CLUSTER, json: true };
}

async function verify(flags: Partial<VerifySettings>) {
  await runVerify({ ...beginCommand(), ...flags }, output);
  return flags.json === false ? printed : JSON.parse(printed);
}

async function forget(flags: Partial<ForgetSettings>) {
  await runForget({ ...beginCommand(), history: null, yes: false, ...flags }, output);
  return flags.json === false ? printed : JSON.parse(printed);
}

async function listKeys(): Promise<string[]> {
  const keys = [];
  for await (const { key } of directoryArchive(archive).list('', signal)) keys.push(key);
  return keys.sort();
}

describe('an archive with several histories', () => {
  it('is listed with hosts, branches and origins', async () => {
    const text = await verify({ cluster: undefined, list: true, json: false });
    expect(text).toMatch(/e32a8cc5 +production +- +-\n/);
    expect(text).toMatch(/a52254de +staging +\S+ \(index 12\) +-\n/);
    expect(text).toContain(`${CLUSTER} at index 17 of history ${STAGING}\n`);
    expect((await verify({ list: true, history: STAGING }))[0]).toMatchObject({
      host: 'staging',
      branchedAt: { index: 12 },
      origin: null,
      range: { from: { index: 4 }, to: { index: 17 } },
    });
  });

  it('leaves the choice to the operator, and shows the same labels', async () => {
    await expect(verify({ cluster: undefined })).rejects.toThrow(
      /--cluster: is missing.*written by restored, restored from 820764d3/,
    );
    await expect(verify({})).rejects.toThrow(
      /--history: is missing.*written by staging, branched at index 12.*written by production/,
    );
  });

  it('is verified with all chunks counted', async () => {
    expect((await verify({ history: STAGING })).parts).toBeGreaterThan(1);
  });

  it.each([
    [PRODUCTION, 6, 'old'],
    [PRODUCTION, 17, 'production'],
    [STAGING, 17, 'staging'],
  ])('restores %s at index %i, and records that origin', async (history, index, state) => {
    const data = join(archive, 'data');
    const node = { data, id: 'local', listen: '', address: '', network: 'smalti', keyFile: '' };
    await runRestore({ ...beginCommand(), ...node, history, to: { index } }, NO_KEY, output);
    expect(JSON.parse(printed)).toMatchObject({ index });
    const restored = await openMember({ data, logger: silentLogger });
    try {
      const { result } = await restored.group.query(
        { op: 'hget', key: 'notes', fields: ['state'] },
        'strong',
      );
      expect(result).toMatchObject({ values: [JSON.stringify(state)] });
      expect(restored.group.ancestry.current()).toMatchObject({
        epochs: [],
        origin: { cluster: CLUSTER, index, history },
      });
    } finally {
      await restored.close();
    }
  });

  it('warns of a rollback after the switch, and reads its backups only by their name', async () => {
    add(SAMPLE.late);
    expect(await verify({ history: PRODUCTION })).toMatchObject({ log: { index: 17 } });
    expect(warnings).toEqual([expect.stringMatching(`after the switch.*--history ${LATE}, .*index 22`)]);
    expect(await verify({ history: LATE })).toMatchObject({ log: { index: 22 } });
    const listed: { history: string }[] = await verify({ list: true });
    expect(listed.filter(({ history }) => history === LATE)).toMatchObject([
      { index: 4 },
      { index: 9 },
      { index: 20 },
    ]);
  });
});

describe('an archive whose other history is forgotten', () => {
  beforeEach(() => remove(STAGING));

  it('needs --history after a rollback, except for a state from before the switch', async () => {
    expect(await verify({})).toMatchObject({ log: { index: 17 } });
    add(SAMPLE.late);
    const choice = new RegExp(`--history: is missing.*--history ${LATE}, .*, or --history ${PRODUCTION}`);
    for (const to of [undefined, { index: 17 }, { index: 22 }])
      await expect(verify({ to })).rejects.toThrow(choice);
    expect(await verify({ to: { index: 6 } })).toMatchObject({ index: 6 });
    expect(warnings).toEqual([expect.stringContaining(`--history ${LATE}`)]);
  });

  it('is refused after the loss of its last epoch, also under an earlier name', async () => {
    await remove(`epochs/${PRODUCTION}`);
    const [{ history }] = await verify({ list: true });
    for (const flags of [{}, { history }])
      await expect(verify(flags)).rejects.toThrow(
        /index 17.*the epoch that leads to them is missing; --to 15/,
      );
    expect(await verify({ to: { index: 15 } })).toMatchObject({ index: 15 });
  });
});

describe('--to with a time', () => {
  const verifyAt = (time: string) =>
    verify({ history: PRODUCTION, to: { time: Date.parse(`2026-06-01T${time}Z`) } });

  it.each([
    ['10:00:06', 6],
    ['10:01:07', 12],
    ['10:11:11', 15],
  ])('selects the state at %s, which the clock showed once', async (time, index) => {
    expect(await verifyAt(time)).toMatchObject({ index });
    expect(warnings).toEqual([]);
  });

  it('warns if the clock jumped over it', async () => {
    expect(await verifyAt('10:05:00')).toMatchObject({ index: 13 });
    expect(warnings).toEqual([expect.stringMatching(/jumped over .*last state before the jump.*index 13/)]);
  });

  it('is refused with both indexes if the clock showed it twice', async () => {
    await expect(verifyAt('10:11:13')).rejects.toThrow(/ambiguous.*index 15.*index 16.*give one of these/);
  });

  it('is refused with a remedy that works if a gap cuts off one of those indexes', async () => {
    await remove('segments/0000000000000016-');
    await expect(verifyAt('10:11:13')).rejects.toThrow(/index 15.*index 16.*only --to 15 can be restored/);
    expect(await verify({ history: PRODUCTION, to: { index: 15 } })).toMatchObject({ index: 15 });
  });

  it('is refused with the ranges if a gap cuts off both indexes', async () => {
    await remove('segments/0000000000000013-0000000000000013');
    await expect(verifyAt('10:11:13')).rejects.toThrow(/not in a range.*index 12/);
  });
});

describe('smalti forget', () => {
  it('shows only the objects of that history, and changes nothing without --yes', async () => {
    const { keys, deleted } = await forget({ history: STAGING });
    const all = Object.keys(SAMPLE.objects).sort();
    expect([keys.sort(), deleted]).toEqual([all.filter((key) => key.includes(STAGING)), false]);
    expect(await forget({ history: STAGING, json: false })).toMatch(
      /5 objects.*nothing was deleted; add --yes/s,
    );
    expect(await listKeys()).toEqual(all);
  });

  it('deletes layout 1, which layout 2 does not need', async () => {
    expect(await forget({ yes: true })).toMatchObject({ deleted: true });
    expect(await listKeys()).toEqual(Object.keys(SAMPLE.objects).filter((key) => key.startsWith('v2/')));
    for (const history of [PRODUCTION, STAGING])
      expect(await verify({ history })).toMatchObject({ log: { index: 17 } });
  });

  it('refuses layout 1 after a rollback, an unknown history, and a location that is no archive', async () => {
    add(SAMPLE.late);
    await expect(forget({ yes: true })).rejects.toThrow(LATE);
    await expect(forget({ yes: true, history: 'abc' })).rejects.toThrow(PRODUCTION);
    await expect(forget({ file: '-' })).rejects.toThrow(/LOCATION .*not a directory/);
  });
});
