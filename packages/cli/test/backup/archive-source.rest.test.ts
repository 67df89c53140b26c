import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ArchiveClient, chunkSourceOf } from '@smalti/backup';
import { CheckpointUploader, listCluster } from '@smalti/backup/internal';
import { filledMachine, OLD_CLUSTER, TestCheckpoints } from '@smalti/fixtures/checkpoints';
import { NO_KEY } from '@smalti/node/internal';
import { directoryArchive, nodePlatform } from '@smalti/platform-node';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runVerify } from '../../src/backup/run-backup.ts';
import { runDump } from '../../src/backup/run-dump.ts';
import { runRestore } from '../../src/backup/run-restore.ts';
import type { RestoreSettings, VerifySettings } from '../../src/settings/backup-settings.ts';

const { signal } = new AbortController();
let directory: string;
let client: ArchiveClient;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'smalti-archive-'));
  client = new ArchiveClient(directoryArchive(directory), nodePlatform());
});
afterEach(() => rmSync(directory, { recursive: true }));

/** Stores checkpoints in layout 1 without history records, as release 0.3.0 did. */
const OLD_LAYOUT: ConstructorParameters<typeof CheckpointUploader>[1] = {
  layout: 1,
  delaysDeletion: false,
  async update({ cluster }) {
    const listing = await listCluster(client, cluster, signal);
    const history = {
      listing,
      foreignTip: null,
      deletableSegments: [],
      has: () => true,
      mayDelete: () => false,
    };
    return { history, keyFields: {}, foreignStates: [], delaysDeletion: true, sizeOf: () => 0 };
  },
  isEmptied: async () => false,
  hasChanged: async () => false,
};

async function upload(index: number, keys = index) {
  const checkpoints = new TestCheckpoints();
  const manifest = await checkpoints.keep(filledMachine(keys), index);
  return await new CheckpointUploader(client, OLD_LAYOUT, {}).upload({
    manifest,
    parts: chunkSourceOf(checkpoints.store),
    signal,
  });
}

async function manifestKeys(): Promise<string[]> {
  return (await client.list('', signal)).map(({ key }) => key).filter((key) => key.includes('/manifests/'));
}

const warnings: string[] = [];

async function verify(flags: Partial<VerifySettings> = {}): Promise<unknown> {
  let json = '';
  const output = { out: (text: string) => (json += text), error: (text: string) => void warnings.push(text) };
  await runVerify({ file: directory, json: true, ...flags }, output);
  return JSON.parse(json);
}

describe('the checkpoint that a command reads from an archive', () => {
  it('has the highest index unless --at selects another, whichever was uploaded last', async () => {
    for (const index of [20, 10]) await upload(index);
    expect(await verify()).toMatchObject({ index: 20, cluster: OLD_CLUSTER });
    expect(await verify({ at: 10 })).toMatchObject({ index: 10 });
    expect(await verify({ list: true })).toMatchObject([{ index: 10 }, { index: 20 }]);
    await expect(verify({ at: 15 })).rejects.toThrow(/matches no checkpoint; use --at 20 /);
  });

  it('needs --history or --root if there are two states at one index', async () => {
    const { root } = await upload(10, 1);
    await upload(10, 2);
    await expect(verify()).rejects.toThrow(/--history.*2 histories of this cluster/);
    expect(await verify({ root })).toMatchObject({ index: 10 });
  });

  it('needs --cluster if there are several clusters', async () => {
    await upload(10);
    const [key = ''] = await manifestKeys();
    await client.put(key.replace(OLD_CLUSTER, 'd4'.repeat(16)), Uint8Array.of(1), signal);
    await expect(verify()).rejects.toThrow(/--cluster.*is missing.*cluster c3c3.*cluster d4d4/);
    expect(await verify({ cluster: OLD_CLUSTER })).toMatchObject({ index: 10 });
  });

  it("belongs to the cluster of the node's configuration, or else to the newest, with a warning", async () => {
    await upload(10);
    const [key = ''] = await manifestKeys();
    const other = 'd4'.repeat(16);
    await client.put(key.replace(OLD_CLUSTER, other).replace('-1700', '-1600'), Uint8Array.of(1), signal);
    const configured = (cluster?: string, data?: string) =>
      verify({ configured: { cluster, data, isChecked: true, isLocationGiven: false } });
    await expect(configured(other)).rejects.toThrow(/damaged/);
    expect(warnings.at(-1)).toContain(`cluster ${OLD_CLUSTER} has a newer backup`);
    await expect(configured('e5'.repeat(16))).rejects.toThrow(
      /configured cluster "e5e5.*is not in the archive/,
    );
    writeFileSync(
      join(directory, 'archive.json'),
      JSON.stringify({ cluster: other, elections: [], uploaded: null }),
    );
    await expect(configured(undefined, directory)).rejects.toThrow(/damaged/);
    expect(await configured()).toMatchObject({ cluster: OLD_CLUSTER });
    expect(warnings.at(-1)).toContain(`this is ${OLD_CLUSTER}, which has the newest backup`);
  });

  it('may belong to another cluster than the configured one if the command line gives the archive', async () => {
    await upload(10);
    const configured = { cluster: 'e5'.repeat(16), data: undefined, isChecked: true, isLocationGiven: true };
    expect(await verify({ configured })).toMatchObject({ cluster: OLD_CLUSTER });
    expect(warnings.at(-1)).toContain(`no backup of cluster ${configured.cluster}`);
  });

  it('needs --cluster for a restore if another cluster has a newer backup than the configured one', async () => {
    await upload(10);
    const [key = ''] = await manifestKeys();
    const addCluster = (cluster: string, time: string) =>
      client.put(key.replace(OLD_CLUSTER, cluster).replace('-1700', time), Uint8Array.of(1), signal);
    const restore = (name: string, flags: Partial<RestoreSettings> = {}) =>
      runRestore(
        {
          file: directory,
          data: join(directory, name),
          id: 'n1',
          listen: '127.0.0.1:9001',
          address: '127.0.0.1:9001',
          network: 'smalti',
          keyFile: 'unused',
          json: true,
          configured: { cluster: OLD_CLUSTER, data: undefined, isChecked: false, isLocationGiven: false },
          ...flags,
        },
        { keys: [Buffer.from('the key of the new group')], exposed: false, warning: null },
        { out: () => {}, error: () => {} },
      );
    const [older, newer] = ['d4'.repeat(16), 'e5'.repeat(16)];
    await addCluster(older, '-1600');
    expect(await restore('newest')).toBe(0);
    await addCluster(newer, '-1800');
    await expect(restore('refused')).rejects.toThrow(
      `--cluster: is missing: the configuration names cluster ${OLD_CLUSTER}, but cluster ${newer} has a newer backup`,
    );
    expect(existsSync(join(directory, 'refused'))).toBe(false);
    expect(await restore('selected', { cluster: OLD_CLUSTER })).toBe(0);
  });

  it('can be selected by a Unix time', async () => {
    await upload(10);
    expect(await verify({ to: { index: 1_700_000_000 } })).toMatchObject({
      index: 10,
      checkpoint: { index: 10 },
    });
    await expect(verify({ to: { index: 1_600_000_000 } })).rejects.toThrow(
      /--to "2020-09-13T.*not in a range/,
    );
  });

  it('is listed with a large loss that follows it', async () => {
    for (const [index, keys] of [
      [10, 40],
      [20, 38],
      [30, 5],
    ] as const)
      await upload(index, keys);
    const drop = { before: { index: 20 }, after: { index: 30 } };
    expect(await verify({ list: true })).toMatchObject([{ drop: null }, { drop }, { drop: null }]);
  });

  it('needs --history or --at if a lower index has a later time', async () => {
    for (const index of [10, 20]) await upload(index);
    const [older = ''] = await manifestKeys();
    await client.delete(older, signal);
    await client.put(older.replace('-1700000000000-', '-1800000000000-'), Uint8Array.of(1), signal);
    const { message } = (await verify().catch((error) => error)) as Error;
    const [, history = ''] =
      /use --history (\w+), which ends at \S+ \(index 20\), or --history/.exec(message) ?? [];
    expect(await verify({ history })).toMatchObject({ index: 20 });
    expect(await verify({ at: 20 })).toMatchObject({ index: 20 });
  });

  it('is read by an intact manifest if the same state also has a broken one', async () => {
    await upload(10);
    const [key = ''] = await manifestKeys();
    await client.put(key.replace(/\w{16}$/, 'f'.repeat(16)), Uint8Array.of(1), signal);
    expect(await verify()).toMatchObject({ index: 10 });
  });

  it('is never replaced by an older one if it is damaged', async () => {
    for (const index of [10, 20]) await upload(index);
    await client.put((await manifestKeys()).at(-1) ?? '', Uint8Array.of(1), signal);
    await expect(verify()).rejects.toThrow(/index 20 is damaged.*run the command again.*try --at 10 /);
  });

  it('is never replaced by a nearby one if --to lies in no range', async () => {
    for (const index of [10, 20]) await upload(index);
    expect(await verify({ to: { index: 10 } })).toMatchObject({ index: 10 });
    await expect(verify({ to: { index: 15 } })).rejects.toThrow(/--to.*not in a range.*index 10.*index 20/);
  });

  it('is not called corrupt if retention deletes it while it is read', async () => {
    await upload(10);
    const [manifest = ''] = await manifestKeys();
    const archive = directoryArchive(directory);
    const get = archive.get.bind(archive);
    archive.get = (key, range) =>
      key.includes('/packs/') ? client.delete(manifest, signal).then(() => null) : get(key, range, signal);
    await expect(verify({ archive })).rejects.toThrow(/index 10 was deleted while it was read.*again/);
  });

  it('is reported as missing in an empty archive', async () => {
    await expect(verify()).rejects.toThrow(/has no checkpoints/);
  });
});

describe('the advice after a restore', () => {
  const OLD_GROUP = 'a1'.repeat(32);

  async function restore(flags: object): Promise<string> {
    let text = '';
    const node = {
      data: join(directory, 'new'),
      id: 'n1',
      listen: 'h:9001',
      address: 'h:9001',
      keyFile: 'key',
    };
    await runRestore(
      { file: directory, ...node, network: 'smalti', json: false, ...flags },
      { keys: [Buffer.from('the key of the new group')], exposed: false, warning: null },
      { out: (part) => (text += part), error: (part) => (text += part) },
    );
    return text;
  }

  it("names the backup's group if the new one has another id", async () => {
    await upload(10);
    const text = await restore({});
    expect(text).toContain(`restore with --group ${OLD_GROUP}`);
  });

  it("warns if --group is not the backup's", async () => {
    await upload(10);
    const text = await restore({ group: 'b2'.repeat(32) });
    expect(text).toContain(`--group differs from the backup's group ${OLD_GROUP}`);
  });
});

describe('a log that no checkpoint leads to', () => {
  const CHECKPOINT_TIME = 1_700_000_000_000;
  const OTHER_CLUSTER = 'd4'.repeat(16);

  /**
   * Archives a checkpoint at index 20, and the key of a segment that follows a checkpoint at `after`, which
   * was never uploaded.
   */
  async function archive(cluster: string, after: number, laterMs: number): Promise<void> {
    await upload(20);
    const indexes = [after + 1, after + 3].map((index) => String(index).padStart(16, '0'));
    const [time, parent, id] = [CHECKPOINT_TIME + laterMs, 'a'.repeat(16), 'b'.repeat(16)];
    const name = [...indexes, time, time, 0, parent, id, '0'.repeat(8), `c${after}_${parent}`].join('-');
    await client.put(`log/${cluster}/segments-1/${name}`, Uint8Array.of(1), signal);
  }

  async function warningsOf(flags: Partial<VerifySettings> = {}): Promise<string[]> {
    warnings.length = 0;
    expect(await verify(flags)).toMatchObject({ index: 20 });
    return warnings;
  }

  it.each([
    ['behind a gap', OLD_CLUSTER, 30, /entries up to \S+ \(index 33\), but they cannot be restored/],
    ['in another cluster', OTHER_CLUSTER, 20, /newer log, up to \S+ \(index 23\).*cluster d4d4/],
  ])('gives a warning %s, unless a state is selected', async (_, cluster, after, warning) => {
    await archive(cluster, after, 60_000);
    expect(await warningsOf()).toEqual([expect.stringMatching(warning)]);
    expect(await warningsOf({ at: 20 })).toEqual([]);
    expect(await warningsOf({ to: { index: 20 } })).toEqual([]);
    expect(await warningsOf({ cluster: OLD_CLUSTER })).toHaveLength(cluster === OLD_CLUSTER ? 1 : 0);
  });

  it('is refused after a rollback, until a flag selects the older state', async () => {
    await archive(OLD_CLUSTER, 10, 60_000);
    // A still newer log of another cluster must not hide it.
    await archive(OTHER_CLUSTER, 20, 120_000);
    const { message } = (await verify().catch((error) => error)) as Error;
    const [, history = ''] =
      /newer log, up to \S+ \(index 13\).*add --history (\w+) or --to 20/.exec(message) ?? [];
    expect(await warningsOf({ history, cluster: OLD_CLUSTER })).toEqual([
      expect.stringContaining('another history'),
    ]);
    expect(await warningsOf({ to: { index: 20 } })).toEqual([]);
  });

  it('fails a restore and a dump behind a gap, even in a named history', async () => {
    await archive(OLD_CLUSTER, 30, 60_000);
    const [{ history }] = (await verify({ list: true })) as [{ history: string }];
    const [from, data, output] = [
      { file: directory, history },
      join(directory, 'new'),
      { out() {}, error() {} },
    ];
    const node = { data, id: 'n1', listen: '', address: '', network: 'smalti', keyFile: '', json: true };
    const refusal = /--to: is missing: .*index 33.*--to 20 selects/;
    await expect(runRestore({ ...from, ...node }, NO_KEY, output)).rejects.toThrow(refusal);
    await expect(runDump({ file: data, from, force: false, json: true }, output)).rejects.toThrow(refusal);
    expect(existsSync(data)).toBe(false);
  });

  it.each([
    ['the same history', OLD_CLUSTER, 10],
    ['an abandoned history', OLD_CLUSTER, 30],
    ['another cluster', OTHER_CLUSTER, 30],
  ])('gives no warning if it is older, and belongs to %s', async (_, cluster, after) => {
    await archive(cluster, after, -60_000);
    expect(await warningsOf()).toEqual([]);
  });
});
