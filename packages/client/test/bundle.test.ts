import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'rolldown';
import { expect, it } from 'vitest';

it('the client bundles for browsers, with all its exports, into less than 80 kB gzipped, and loads only the code of schedules later', {
  timeout: 60_000,
}, async () => {
  const input = join(import.meta.dirname, '../src/index.ts');
  // As in an application's bundle, the entry may export what the later chunk shares with it.
  const options = { input, platform: 'browser', preserveEntrySignatures: 'allow-extension' } as const;
  const { output } = await build({ ...options, write: false, output: { minify: true } });
  expect(output.map(({ name }) => name)).toEqual(['index', 'cron-code']);
  expect(output[0].imports).toEqual([]);
  expect(gzipSync(output[0].code).length).toBeLessThan(80_000);
});
