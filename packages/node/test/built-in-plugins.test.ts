import { openChunks } from '@smalti/storage-chunks';
import { openWal } from '@smalti/storage-wal';
import { wsTransport } from '@smalti/transport-ws';
import { expect, it } from 'vitest';
import { isBuiltInPlugin } from '../src/plugins/kinds.ts';

it.each([
  [openWal, 'storage-wal/src/open-wal.ts'],
  [openChunks, 'storage-chunks/src/open-chunks.ts'],
  [wsTransport, 'transport-ws/src/ws-transport.ts'],
])('a node recognizes %o from another copy of %s, but not a wrapper', async (factory, file) => {
  const copy = (await import(`${new URL(`../../${file}`, import.meta.url)}?copy`))[factory.name];
  expect(copy).not.toBe(factory);
  expect([factory, copy, new Proxy(factory, {})].map(isBuiltInPlugin)).toEqual([true, true, false]);
});
