import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger, toPeerId } from '@smalti/core';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import { openWal } from '@smalti/storage-wal';
import { expect, it, onTestFinished } from 'vitest';
import { defaultIdIn } from '../../src/data-directory/owner.ts';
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
  async 'a store plugin'(data) {
    const record = { format: 1, name: 'plugin', durable: true, node, incarnation: '0'.repeat(32) };
    writeFileSync(join(data, 'store.json'), JSON.stringify(record));
  },
};

/**
 * Returns a new directory, and functions that return the id that the command and the library choose for it.
 */
function directory() {
  const data = mkdtempSync(join(tmpdir(), 'smalti-owner-'));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const ofFlags = async (flags: object) =>
    (await nodeSettings({ data, listen: '9001', http: '8001', 'key-file': 'k', ...flags }, {})).id;
  const ofOptions = async (options: object) =>
    memberSettings({ data, listen: '10.0.0.1:9001', ...options }, undefined, await defaultIdIn(data)).id;
  return { data, ofFlags, ofOptions };
}

it.each(Object.entries(STORES))(
  'a node without an id takes the one that %s has recorded',
  async (_, create) => {
    const { data, ofFlags, ofOptions } = directory();
    expect([await ofFlags({ discover }), await ofOptions({ discover })]).toEqual([hostId(), '10.0.0.1-9001']);
    await expect(ofFlags({ bootstrap: true })).rejects.toThrow('--id: is missing');
    await create(data);
    expect([await ofFlags({ discover }), await ofFlags({ bootstrap: true })]).toEqual([node, node]);
    expect(await ofOptions({ discover, listen: '[::]:9001' })).toBe(node);
    expect(await ofOptions({ join: ['10.0.0.2:9001'] })).toBe(node);
    expect([await ofFlags({ discover, id: 'n1' }), await ofOptions({ discover, id: 'n1' })]).toEqual([
      'n1',
      'n1',
    ]);
    // Processes that bootstrap a group name each other by their addresses.
    expect(await ofOptions({ peers: ['10.0.0.2:9001'] })).toBe('10.0.0.1-9001');
  },
);

it('reports a damaged identity file if the node has no other id, and otherwise leaves that to the log store', async () => {
  const { data, ofFlags, ofOptions } = directory();
  await STORES['the built-in store']?.(data);
  appendFileSync(join(data, 'identity'), 'x');
  const damage = {
    code: 'STORAGE_CORRUPT',
    message: expect.stringContaining('the identity file is damaged'),
  };
  const joining = { join: ['10.0.0.2:9001'] };
  await expect(ofFlags({ bootstrap: true })).rejects.toMatchObject(damage);
  await expect(ofOptions({ ...joining, listen: '[::]:9001' })).rejects.toMatchObject(damage);
  expect([await ofFlags({ discover }), await ofFlags({ bootstrap: true, id: 'n1' })]).toEqual([
    hostId(),
    'n1',
  ]);
  expect(await ofOptions(joining)).toBe('10.0.0.1-9001');
});

it('reports a missing data directory before the id that it could have held', () => {
  expect(() => memberSettings({ listen: '[::]:9001', join: ['10.0.0.2:9001'] })).toThrow('data: is missing');
});
