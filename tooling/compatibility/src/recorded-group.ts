import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@smalti/integration-tests/processes';
import type { StoredFacts } from './content.ts';
import { isAtLeast, type Release, recordedFile, recordedJson, unpack } from './released.ts';

/** The group's admin token. */
export const TOKEN = 'token-of-the-operator';

/** The data is opened this long after it was written. Its calendar offset is gone by then. */
export const DATA_AGE_MS = 3_600_000;

const MIB = 1024 * 1024;

/** How long a start may take on a busy machine, in milliseconds. */
export const WAIT_TIMEOUT_MS = 50_000;

/** Every configuration file setting of release 0.1.0, except those that the test cluster passes as flags. */
const CONFIGURATION = {
  network: 'smalti',
  preference: 'normal',
  policy: 'autopilot',
  'max-voters': 5,
  'promote-after': 3_600_000,
  'replace-after': 60_000,
  'forget-after': 3_600_000,
  'log-level': 'info',
  'checkpoint-bytes': 64 * MIB,
  sync: 'auto',
  // Long timeouts keep the leader stable on a busy machine. That matters because a follower would give
  // different responses than the leader.
  timing: { heartbeatMs: 100, electionMinMs: 1_000, electionMaxMs: 1_500, diskStallMs: 2_000 },
  limits: {
    maxCommandBytes: 4 * MIB,
    maxPendingBytes: 64 * MIB,
    maxPending: 10_000,
    maxHandleBytes: 16 * MIB,
    maxHandlePending: 1_024,
    maxAppendBytes: MIB,
    maxInflightBytes: 16 * MIB,
    windowBytes: 16 * MIB,
    maxRespConnections: 100,
    maxOutstanding: 1_024,
    maxOutstandingBytes: 8 * MIB,
    maxHttpConnections: 100,
  },
  checkpoints: {
    everyBytes: 64 * MIB,
    everyEntries: 1_000_000,
    everyMs: 3_600_000,
    keepBytes: MIB,
    cutBytesPerSecond: 8 * MIB,
    abandonMs: 600_000,
  },
};

/** Returns every setting that the release has. */
function configurationOf(release: Release, directory: string): object {
  if (!isAtLeast(release, '0.2.0')) return CONFIGURATION;
  const second = {
    ...CONFIGURATION,
    'max-memory': 256,
    limits: { ...CONFIGURATION.limits, maxClientBytes: 64 * MIB },
  };
  if (!isAtLeast(release, '0.3.0')) return second;
  const third = {
    ...second,
    'allowed-origins': 'https://app.example.com',
    // The archives of releases up to 0.6.0 have layout 1, so their groups need a new location.
    archive: join(directory, isAtLeast(release, '0.7.0') ? 'archive' : 'new-archive'),
    'archive-every': '15m',
    'archive-generations': 2,
    'archive-days': 7,
    checkpoints: { ...second.checkpoints, fullEveryMs: '24h', backgroundPercent: 50 },
  };
  if (!isAtLeast(release, '0.4.0')) return third;
  const fourth = {
    ...third,
    'script-time-limit': '3s',
    'sentinel-names': 'mymaster,smalti',
    limits: { ...third.limits, ticketSharePercent: 50 },
  };
  if (!isAtLeast(release, '0.6.0')) return fourth;
  const sixth = { ...fourth, 'client-query-timeout': '3s', 'require-checked-input': true };
  if (!isAtLeast(release, '0.7.0')) return sixth;
  const seventh = { ...sixth, 'archive-layout': '2', 'action-drain-timeout': '3s' };
  if (!isAtLeast(release, '0.8.0')) return seventh;
  const eighth = { ...seventh, 'directory-timeout': '1s' };
  if (!isAtLeast(release, '0.9.0')) return eighth;
  return {
    ...eighth,
    'allow-anonymous': true,
    'allowed-hosts': 'smalti.internal',
    'allow-unlocked-directory': true,
  };
}

/**
 * Starts `program` on the release's archived data directories, with a configuration that uses every setting.
 * Waits until all nodes are ready.
 */
export async function startRecordedGroup(release: Release, program: string, env = {}): Promise<Cluster> {
  const cluster = await Cluster.plan({ env: () => ({ ...env, SMALTI_TOKEN: TOKEN }) });
  try {
    unpack(recordedFile(release, 'data.tar.gz'), cluster.directory);
    writeFileSync(cluster.config, JSON.stringify(configurationOf(release, cluster.directory)));
    for (const node of cluster.nodes) node.program = program;
    cluster.launch();
    await cluster.ready(WAIT_TIMEOUT_MS);
    return cluster;
  } catch (error) {
    await cluster[Symbol.asyncDispose]();
    throw error;
  }
}

/** Returns the recorded facts about the release's data. */
export function readFacts(release: Release): StoredFacts {
  return JSON.parse(recordedJson(release, 'facts', 'data'));
}
