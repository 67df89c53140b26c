/**
 * Runs conformance suites on plugins and reports the failed cases. A copy of this file runs in a folder where
 * the release's plugins are installed together with today's core.
 *
 * Usage: node old-plugins.ts [--deliberate FILE] [PATTERN…]
 *
 * A pattern is a glob that selects cases by id, such as `transport/*`. Without patterns, all cases run. FILE
 * lists the cases that test deliberately changed behaviour, with the reasons.
 */
import { readFileSync } from 'node:fs';
import { matchesGlob } from 'node:path';
import { parseArgs } from 'node:util';
import {
  failuresOf,
  logStoreSuite,
  type SuiteCase,
  simulatedLogStore,
  simulatedSnapshotStore,
  snapshotStoreSuite,
  stateSyncSuite,
  type TransportFactory,
  transportSuite,
} from '@smalti/compliance';
import { silentLogger, type Transport, toGroupId, toIncarnation, toPeerId } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { nodePlatform } from '@smalti/platform-node';
import { snapshotSync } from '@smalti/snapshot-sync';
import { openChunks } from '@smalti/storage-chunks';
import { openWal } from '@smalti/storage-wal';
import { wsTransport } from '@smalti/transport-ws';

// The suites provoke many errors on purpose, so do not log them.
const platform = { ...nodePlatform(), logger: silentLogger };
const OWNER = {
  node: toPeerId('n1'),
  incarnation: toIncarnation('0f'.repeat(16)),
  group: toGroupId('a1'.repeat(32)),
};

const wsTransportFactory: TransportFactory = {
  abilities: [],
  async create() {
    const transports: Transport[] = [];
    const cannot = (): never => {
      throw new Error('there is neither kill nor break');
    };
    return {
      ...platform,
      async start(_name, limits = {}) {
        const transport = await wsTransport({ ...platform, limits, listen: '127.0.0.1:0' });
        transports.push(transport);
        return transport;
      },
      addressOf: () => null,
      kill: cannot,
      breakLinks: cannot,
      drive: (work) => work,
      async dispose() {
        await Promise.all(transports.map((transport) => transport.close()));
      },
    };
  },
};

const { values, positionals: patterns } = parseArgs({
  options: { deliberate: { type: 'string' } },
  allowPositionals: true,
});
const isWanted = (id: string): boolean =>
  patterns.length === 0 || patterns.some((pattern) => matchesGlob(id, pattern));
const deliberateChanges: Readonly<Record<string, string>> =
  values.deliberate === undefined ? {} : JSON.parse(readFileSync(values.deliberate, 'utf8')).suites;
const seedOptions = patterns.length === 0 ? {} : { seeds: 1 };
const abilities = ['tolerant', 'asks-again', 'several', 'spares-leader', 'reports'] as const;
const heldBytes = 256 * 1024;
const smallSyncLimits = { windowBytes: 64 * 1024, servedBytes: 64 * 1024 };
const suites: Readonly<Record<string, readonly SuiteCase[]>> = {
  'storage-wal': logStoreSuite(
    simulatedLogStore({
      open: (ports, node) => openWal({ ...ports, node, options: { segmentBytes: 8192 } }),
    }),
    seedOptions,
  ),
  'storage-chunks': snapshotStoreSuite(
    simulatedSnapshotStore({ open: (ports) => openChunks({ ...ports, owner: OWNER }) }),
    seedOptions,
  ),
  'log-replay': stateSyncSuite({ abilities, heldBytes, create: () => logReplay(smallSyncLimits) }),
  'snapshot-sync': stateSyncSuite({
    abilities: [...abilities, 'checkpoints'],
    heldBytes,
    create: () => snapshotSync(smallSyncLimits),
  }),
  'transport-ws': transportSuite(wsTransportFactory),
};

for (const [name, cases] of Object.entries(suites)) {
  const chosen = cases.filter(({ id, missing }) => missing.length === 0 && isWanted(id));
  const failures = await failuresOf(chosen);
  console.log(`${name}: ${chosen.length - failures.length} cases hold`);
  for (const { id, error } of failures) {
    const reason = deliberateChanges[id];
    if (reason === undefined) process.exitCode = 1;
    const judged = reason === undefined ? 'FAILED' : `does not hold, on purpose (${reason})`;
    console.log(`${name}: ${id} ${judged}: ${error}`);
  }
  if (chosen.length === 0) process.exitCode = 1;
}
