import { toClusterId } from '@smalti/core';
import { nodePlatform } from '@smalti/platform-node';
import { MemoryArchive } from '@smalti/storage-memory';
import { describe, expect, it } from 'vitest';
import { describeCluster } from '../../src/archive/archive-labels.ts';
import { EarlierBackups } from '../../src/archive/earlier-backups.ts';
import type { AllSettings } from '../../src/settings/settings.ts';

const PRODUCTION = toClusterId('a1'.repeat(16));
const STAGING = toClusterId('b2'.repeat(16));
const OWN = toClusterId('c3'.repeat(16));
const SETTINGS = { id: 'n1', data: '/data', listen: '', peers: {}, network: 'smalti', keyFile: '/key' };

/** Returns the warning for an archive with one manifest of each cluster, in ascending order of time. */
async function warningBeside(clusters: readonly string[], origin = 'options'): Promise<string | null> {
  const archive = new MemoryArchive();
  for (const [time, cluster] of clusters.entries()) {
    const name = ['1'.padStart(16, '0'), time, 'd'.repeat(64), 'e'.repeat(16)].join('-');
    const key = `v1/${cluster}/0000000001-00000000/manifests/${name}`;
    await archive.put(key, Uint8Array.of(1), new AbortController().signal);
  }
  const settings = { ...SETTINGS, origin } as unknown as AllSettings;
  return (await EarlierBackups.open(settings, archive, nodePlatform(), () => OWN)).describe();
}

describe('the warning of an empty cluster', () => {
  it('ignores its own backups, and selects the only other cluster', async () => {
    expect(await warningBeside([OWN])).toBeNull();
    expect(await warningBeside([PRODUCTION, OWN])).toContain(`smalti restore --cluster ${PRODUCTION} `);
  });

  it.each(['options', 'flags'])('lists several clusters and selects none, with %s', async (origin) => {
    const warning = await warningBeside([PRODUCTION, STAGING, OWN], origin);
    expect(warning).toMatch(/cluster a1a1.*cluster b2b2.*CLUSTER is the id .*restore --cluster CLUSTER /);
    expect(warning).not.toContain(OWN);
  });

  it('shows the hosts and the origin of a cluster, without control characters', () => {
    const origin = { cluster: PRODUCTION, index: 7, history: '0a1b2c3d' };
    expect(describeCluster({ cluster: STAGING, time: 0, hosts: ['a\u001b', 'b'], origin })).toBe(
      `cluster ${STAGING} (last backup 1970-01-01T00:00:00.000Z, written by a? and b, restored from ${PRODUCTION} at index 7 of history 0a1b2c3d)`,
    );
  });
});
