import { join, parse } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'rolldown';
import { expect, it } from 'vitest';
import * as client from '../src/index.ts';

/**
 * Bundles these exports for browsers. A cluster runs either the keyspace or a service, so each client has its
 * own limit.
 */
async function bundle(names: readonly string[]) {
  const source = `export { ${names} } from ${JSON.stringify(join(import.meta.dirname, '../src/index.ts'))}`;
  const entry = {
    name: 'entry',
    resolveId: (id: string) => (id === 'page' ? id : null),
    load: (id: string) => (id === 'page' ? source : null),
  };
  // As in an application's bundle, the entry may export what the later chunk shares with it.
  const options = { input: 'page', platform: 'browser', preserveEntrySignatures: 'allow-extension' } as const;
  return (await build({ ...options, plugins: [entry], write: false, output: { minify: true } })).output;
}

it('the client bundles for browsers, with all its exports but connectService, into less than 93 kB gzipped, and loads only the code of schedules later', async () => {
  const output = await bundle(Object.keys(client).filter((name) => name !== 'connectService'));
  expect(output.map(({ name }) => name)).toEqual(['page', 'cron-code']);
  expect(output[0].imports).toEqual([]);
  expect(gzipSync(output[0].code).length).toBeLessThan(93_000);
});

it('both clients together, with the value codec of services, bundle into less than 99 kB gzipped', async () => {
  const output = await bundle(Object.keys(client));
  expect(output.map(({ name }) => name)).toEqual(['page', 'cron-code']);
  expect(output[0].imports).toEqual([]);
  expect(gzipSync(output[0].code).length).toBeLessThan(99_000);
});

it('connectService bundles into less than 38 kB gzipped, without a store or the code that runs handlers', async () => {
  const [{ code, imports, modules }] = await bundle(['connectService']);
  const machineFiles = Object.keys(modules).filter((id) => /[\\/]packages[\\/]machine[\\/]/.test(id));
  expect(machineFiles.map((id) => parse(id).name).sort()).toEqual([
    'binary-string',
    'raw-call',
    'value-codec',
    'value-format',
    'value-reader',
    'value-writer',
  ]);
  expect(imports).toEqual([]);
  expect(gzipSync(code).length).toBeLessThan(38_000);
});
