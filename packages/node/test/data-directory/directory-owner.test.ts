import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger, toIncarnation, toPeerId } from '@smalti/core';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import { openWal } from '@smalti/storage-wal';
import { expect, it, onTestFinished } from 'vitest';
import { writeStoreRecord } from '../../src/data-directory/store-record.ts';
import { memberSettings } from '../../src/embedded/member-options.ts';
import { hostId, nodeSettings } from '../../src/settings/node-settings.ts';

const node = toPeerId('old-host.1');
const discover = 'dns:app.test:9001';

const STORES: Record<string, (data: string) => Promise<unknown>> = {
  async 'the built-in store'(data) {
    const log = await openWal({
      ...nodePlatform({ logger: silentLogger }),
      disk: await openDisk(data),
      node,
    });
    await new Promise((resolve) => log.close(resolve));
  },
  'a store plugin': (data) =>
    writeStoreRecord(data, {
      name: 'plugin',
      durable: true,
      node,
      incarnation: toIncarnation('0'.repeat(32)),
    }),
};

it.each(Object.entries(STORES))(
  'a node without an id takes the one that %s has recorded',
  async (_, create) => {
    const data = mkdtempSync(join(tmpdir(), 'smalti-owner-'));
    onTestFinished(() => rmSync(data, { recursive: true }));
    const ofFlags = (flags: object) =>
      nodeSettings({ data, listen: '9001', http: '8001', 'key-file': 'k', ...flags }, {}).id;
    const ofOptions = (options: object) => memberSettings({ data, listen: '10.0.0.1:9001', ...options }).id;
    expect([ofFlags({ discover }), ofOptions({ discover })]).toEqual([hostId(), '10.0.0.1-9001']);
    expect(() => ofFlags({ bootstrap: true })).toThrow('--id: is missing');
    await create(data);
    expect([ofFlags({ discover }), ofFlags({ bootstrap: true })]).toEqual([node, node]);
    expect([ofOptions({ discover, listen: '[::]:9001' }), ofOptions({ join: ['10.0.0.2:9001'] })]).toEqual([
      node,
      node,
    ]);
    expect([ofFlags({ discover, id: 'n1' }), ofOptions({ discover, id: 'n1' })]).toEqual(['n1', 'n1']);
    // Processes that bootstrap a group name each other by their addresses.
    expect(ofOptions({ peers: ['10.0.0.2:9001'] })).toBe('10.0.0.1-9001');
  },
);
