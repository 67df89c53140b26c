import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { NODE_FOLDERS } from '../../src/data-directory/layout.ts';
import { lockDirectory } from '../../src/data-directory/lock.ts';
import { markRemoved, renewIfRemoved } from '../../src/data-directory/removed-marker.ts';

vi.mock('../../src/data-directory/lock.ts', { spy: true });

it('keeps the saved contents if another start has emptied the directory just before', async () => {
  const data = mkdtempSync(join(tmpdir(), 'smalti-removed-'));
  onTestFinished(() => rmSync(data, { recursive: true, force: true }));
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
