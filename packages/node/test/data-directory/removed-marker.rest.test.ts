import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddresses } from '@smalti/config/free-port';
import { silentLogger } from '@smalti/core';
import { findHolder } from '@smalti/platform-node';
import { expect, it, onTestFinished, vi } from 'vitest';
import { NODE_FOLDERS, NODE_LOCK } from '../../src/data-directory/layout.ts';
import { lockDirectory } from '../../src/data-directory/lock.ts';
import { markRemoved, renewIfRemoved } from '../../src/data-directory/removed-marker.ts';
import { openMember } from '../../src/embedded/open-member.ts';

vi.mock('../../src/data-directory/lock.ts', { spy: true });
vi.mock('../../src/data-directory/removed-marker.ts', { spy: true });

function makeDirectory(): string {
  const data = mkdtempSync(join(tmpdir(), 'smalti-removed-'));
  onTestFinished(() => rmSync(data, { recursive: true, force: true, maxRetries: 5 }));
  return data;
}

it('keeps the saved contents if another start has emptied the directory just before', async () => {
  const data = makeDirectory();
  const cluster = 'c'.repeat(32);
  writeFileSync(join(data, 'saved'), '');
  await markRemoved(data, cluster);
  vi.mocked(lockDirectory).mockImplementationOnce(async (...args) => {
    await renewIfRemoved(data);
    return await lockDirectory(...args);
  });
  expect(await renewIfRemoved(data)).toBe(cluster);
  expect(existsSync(join(data, NODE_FOLDERS.beforeRemoval, 'saved'))).toBe(true);
});

it('an ephemeral member marks its directory before the next process can lock it', async () => {
  const [first = '', listen = ''] = await freeAddresses(2);
  const common = { key: 'the key of a test of removal', logger: silentLogger };
  const durable = await openMember({ ...common, data: makeDirectory(), listen: first });
  onTestFinished(() => durable.close());
  const member = await openMember({
    ...common,
    data: makeDirectory(),
    listen,
    join: [first],
    ephemeral: true,
  });
  let holder: unknown;
  vi.mocked(markRemoved).mockImplementationOnce(async (data) => {
    holder = await findHolder(data, NODE_LOCK);
  });
  await member.close();
  expect(holder).toMatchObject({ isSeen: true });
});
