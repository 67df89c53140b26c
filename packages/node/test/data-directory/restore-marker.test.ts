import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@smalti/core';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createRestoreMarker, openRestoreMarker } from '../../src/data-directory/restore-marker.ts';

const CLUSTER = '7d90571b89b9acc646f74231a64b33b3';
/** The file as release 0.4.0 writes it. Every later release must read it. */
const SAMPLE = '{"cluster":"7d90571b89b9acc646f74231a64b33b3","joined":["n2"]}\n';

let data: string;
let file: string;
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'smalti-marker-'));
  file = join(data, 'restored');
});
afterEach(() => rmSync(data, { recursive: true }));

const open = () => openRestoreMarker(data, silentLogger);

it('writes and reads the format of release 0.4.0', async () => {
  await createRestoreMarker(data, CLUSTER);
  const marker = await open();
  expect(marker?.joined).toEqual([]);
  marker?.update(['n2']);
  await marker?.close();
  expect(readFileSync(file, 'utf8')).toBe(SAMPLE);
  expect(await open()).toMatchObject({ cluster: CLUSTER, joined: ['n2'] });
});

it('leaves nothing behind, even if it ends during an update', async () => {
  writeFileSync(file, SAMPLE);
  const marker = await open();
  marker?.update(['n2', 'n3']);
  marker?.end();
  await marker?.close();
  expect([readdirSync(data), await open()]).toEqual([[], null]);
});

it.each(['', 'null', '{"cluster":"a"}', '{"cluster":"a","joined":[2]}'])(
  'rejects the content %j',
  async (text) => {
    writeFileSync(file, text);
    await expect(open()).rejects.toMatchObject({
      code: 'STORAGE_CORRUPT',
      message: expect.stringContaining(file),
    });
  },
);
