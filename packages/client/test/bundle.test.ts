import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'rolldown';
import { expect, it } from 'vitest';

it('the client bundles for browsers, with all its exports, into less than 68 kB gzipped, and loads only the calendar later', {
  timeout: 60_000,
}, async () => {
  const input = join(import.meta.dirname, '../src/index.ts');
  const { output } = await build({ input, platform: 'browser', write: false, output: { minify: true } });
  expect(output.map(({ name }) => name)).toEqual(['index', 'calendar']);
  expect(output[0].imports).toEqual([]);
  expect(gzipSync(output[0].code).length).toBeLessThan(68_000);
});
