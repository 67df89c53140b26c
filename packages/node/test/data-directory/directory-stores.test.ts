import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DiskError, silentLogger, toPeerId } from '@smalti/core';
import { nodePlatform } from '@smalti/platform-node';
import { memoryStore } from '@smalti/storage-memory';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DirectoryStores } from '../../src/data-directory/directory-stores.ts';
import { NodePlugins } from '../../src/plugins/node-plugins.ts';

it.each([
  ['EIO', 'STORAGE_FAILED', 'io'],
  ['EMFILE', 'STORAGE_FULL', 'full'],
  ['ENOSPC', 'a warning', 'full'],
  ['EACCES', 'a warning', 'denied'],
] as const)('%s from the lock of a log store plugin results in %s', async (code, result, meaning) => {
  const data = mkdtempSync(join(tmpdir(), 'smalti-stores-'));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const plugins = new NodePlugins({
    logStore: (context) => {
      context.disk.lock = (path, done) =>
        process.nextTick(done, new DiskError(meaning, path, code, { code }));
      return memoryStore(context);
    },
  });
  const warn = vi.fn();
  const platform = { ...nodePlatform({ logger: silentLogger }), logger: { ...silentLogger, warn } };
  const opening = new DirectoryStores(data, plugins).openLog(platform, { node: toPeerId('n1') });
  const message = expect.stringContaining(`cannot be locked (${code})`);
  if (result !== 'a warning') return await expect(opening).rejects.toMatchObject({ code: result, message });
  await opening;
  expect(warn).toHaveBeenCalledWith(message, { directory: data });
});
