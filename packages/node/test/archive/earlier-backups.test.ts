import { SmaltiError, toClusterId } from '@smalti/core';
import { nodePlatform } from '@smalti/platform-node';
import { MemoryArchive } from '@smalti/storage-memory';
import { describe, expect, it } from 'vitest';
import { describeCluster } from '../../src/archive/archive-labels.ts';
import { adviceForNode } from '../../src/archive/archive-settings.ts';
import { refuseEarlierBackups } from '../../src/archive/earlier-backups.ts';
import type { AllSettings } from '../../src/settings/settings.ts';

const PRODUCTION = toClusterId('a1'.repeat(16));
const STAGING = toClusterId('b2'.repeat(16));
const SETTINGS = { id: 'n1', data: '/data', listen: '', peers: {}, network: 'smalti', keyFile: '/key' };
const { signal } = new AbortController();

/** Returns an archive with one manifest of each cluster, in ascending order of time. */
function archiveOf(...clusters: string[]): MemoryArchive {
  const archive = new MemoryArchive();
  for (const [time, cluster] of clusters.entries()) {
    const name = ['1'.padStart(16, '0'), time, 'd'.repeat(64), 'e'.repeat(16)].join('-');
    archive.objects.set(`v1/${cluster}/0000000001-00000000/manifests/${name}`, Uint8Array.of(1));
  }
  return archive;
}

function refusalBeside(archive: MemoryArchive, more: object = {}): Promise<SmaltiError | null> {
  const settings = { ...SETTINGS, origin: 'options', ...more } as unknown as AllSettings;
  const advice = adviceForNode(settings, true);
  return refuseEarlierBackups(
    { settings: { ...settings, advice }, archive, ports: nodePlatform() },
    signal,
  ).then(
    () => null,
    (error: SmaltiError) => error,
  );
}

describe('a new cluster', () => {
  it('starts beside an empty archive, whatever confirmation was left behind', async () => {
    expect(await refusalBeside(archiveOf())).toBeNull();
    expect(await refusalBeside(archiveOf(), { confirmEmptyStart: 'empty-0' })).toBeNull();
  });

  it('is refused beside backups, with the command that restores the only cluster', async () => {
    expect(await refusalBeside(archiveOf(PRODUCTION))).toMatchObject({
      code: 'ALREADY_BORN',
      message: expect.stringMatching(/confirmEmptyStart: 'empty-\w{12}'.*smalti restore --cluster (a1){16} /),
    });
  });

  it('is refused beside several clusters, and selects none', async () => {
    const refusal = await refusalBeside(archiveOf(PRODUCTION, STAGING), { origin: 'flags' });
    expect(refusal?.message).toMatch(/cluster a1a1.*cluster b2b2.*CLUSTER is the id .*--cluster CLUSTER /);
    expect(refusal?.message).toMatch(
      /SMALTI_CONFIRM_EMPTY_START=(empty-\w+), or run smalti node with --confirm-empty-start \1\./,
    );
  });

  it('starts with a confirmation of exactly the clusters in the archive, whichever is the newest', async () => {
    const { confirmEmptyStart } = (await refusalBeside(archiveOf(PRODUCTION, STAGING)))?.details ?? {};
    expect(await refusalBeside(archiveOf(STAGING, PRODUCTION), { confirmEmptyStart })).toBeNull();
    const later = await refusalBeside(archiveOf(PRODUCTION, STAGING, 'c3'.repeat(16)), { confirmEmptyStart });
    expect(later?.message).toContain(`the given ${confirmEmptyStart} does not confirm these backups`);
  });

  it('is refused at once if the archive denies the listing', async () => {
    const archive = archiveOf();
    archive.list = () => {
      throw new SmaltiError('ARCHIVE_FAILED', 'access denied');
    };
    expect(await refusalBeside(archive)).toMatchObject({
      code: 'ARCHIVE_FAILED',
      message: expect.stringMatching(/access denied.*smalti restore.*start once without the archive/),
    });
  });

  it('reads no object to decide, and names the clusters even if their details cannot be read', async () => {
    const archive = archiveOf(PRODUCTION);
    const list = archive.list.bind(archive);
    archive.list = (prefix, aborted) => {
      if (prefix !== 'v') throw new SmaltiError('ARCHIVE_FAILED', 'access denied');
      return list(prefix, aborted);
    };
    expect((await refusalBeside(archive))?.message).toContain(`has backups of cluster ${PRODUCTION}. `);
  });
});

describe('the description of a cluster', () => {
  it('shows the hosts and the origin of a cluster, without control characters', () => {
    const origin = { cluster: PRODUCTION, index: 7, history: '0a1b2c3d' };
    expect(describeCluster({ cluster: STAGING, time: 0, hosts: ['a\u001b', 'b'], origin })).toBe(
      `cluster ${STAGING} (last backup 1970-01-01T00:00:00.000Z, written by a? and b, restored from ${PRODUCTION} at index 7 of history 0a1b2c3d)`,
    );
  });
});
