import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { buildOutputWarning } from '../../src/data-directory/build-output.ts';
import { openMember } from '../../src/embedded/open-member.ts';

let project: string;
beforeEach(() => {
  project = realpathSync(mkdtempSync(join(tmpdir(), 'smalti-build-output-')));
});
afterEach(() => rmSync(project, { recursive: true, force: true, maxRetries: 5 }));

function makeFolder(path: string): string {
  mkdirSync(join(project, path), { recursive: true });
  return join(project, path);
}

it.each([
  ['.next/standalone/apps/web/data', '.next', 'Next.js'],
  ['.output/server/data', '.output', 'Nuxt or Nitro'],
  ['.svelte-kit/output/data', '.svelte-kit', 'SvelteKit'],
  ['.nuxt', '.nuxt', 'Nuxt'],
])('warns of %s', async (path, output, framework) => {
  expect(await buildOutputWarning(makeFolder(path), '--data')).toBe(
    `the data directory ${join(project, path)} is inside ${join(project, output)}, the build output of ${framework}, so the next build ` +
      'can delete all data: stop this process, move the directory out of the project, and set --data to its absolute path',
  );
});

it.each([
  ['out/standalone/data', 'out/required-server-files.json', 'Next.js'],
  ['build/data', '.svelte-kit', 'SvelteKit'],
  ['dist/data', 'nest-cli.json', 'NestJS'],
])('warns of %s only beside %s', async (path, marker, framework) => {
  const data = makeFolder(path);
  expect(await buildOutputWarning(data, 'data')).toBeNull();
  writeFileSync(join(project, marker), '');
  expect(await buildOutputWarning(data, 'data')).toContain(`the build output of ${framework}`);
});

it.each(['data', 'next/data', 'output/data', 'my.next/data', '.next-data', '.outputs/data'])(
  'accepts %s in a project that has been built',
  async (path) => {
    for (const output of ['.next', '.output', '.svelte-kit']) makeFolder(output);
    expect(await buildOutputWarning(makeFolder(path), 'data')).toBeNull();
  },
);

it('judges a symbolic link by its target', async () => {
  symlinkSync(makeFolder('.next/data'), join(project, 'inward'), 'junction');
  symlinkSync(makeFolder('data'), join(project, '.next/outward'), 'junction');
  expect(await buildOutputWarning(join(project, 'inward'), 'data')).toContain('Next.js');
  expect(await buildOutputWarning(join(project, '.next/outward'), 'data')).toBeNull();
});

it('a member logs the warning once, at the start that creates the directory', async () => {
  const warn = vi.fn();
  const member = await openMember({ data: join(project, '.next/standalone/data'), logger: { warn } });
  await member.close();
  expect(warn.mock.calls.map(([text]) => text)).toEqual([expect.stringMatching(/Next\.js.*set data to/)]);
});
