import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { buildOutputWarning, refuseBuildOutput } from '../../src/data-directory/build-output.ts';
import { refuseUsed } from '../../src/data-directory/restore-target.ts';
import { openMember } from '../../src/embedded/open-member.ts';

const REFUSAL = {
  code: 'BAD_OPTION',
  message: expect.stringMatching(/\.next, the build output of Next\.js/),
};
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
    `--data ${join(project, path)} is inside ${join(project, output)}, the build output of ${framework}, so the next build ` +
      'can delete all its data: stop this process, move the directory out of the project, and set --data to its absolute path',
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

it('refuses a new directory in node_modules, and warns of an existing one', async () => {
  const data = join(project, 'node_modules/.cache/data');
  const risk = `is inside ${join(project, 'node_modules')}, the folder of installed packages, so the next npm ci`;
  const refusal = { code: 'BAD_OPTION', message: expect.stringContaining(risk) };
  await expect(openMember({ data })).rejects.toMatchObject(refusal);
  expect(existsSync(join(project, 'node_modules'))).toBe(false);
  expect(await buildOutputWarning(makeFolder('node_modules/.cache/data'), 'data')).toContain(risk);
});

it('judges a symbolic link by its target', async () => {
  symlinkSync(makeFolder('.next/data'), join(project, 'inward'), 'junction');
  symlinkSync(makeFolder('data'), join(project, '.next/outward'), 'junction');
  expect(await buildOutputWarning(join(project, 'inward'), 'data')).toContain('Next.js');
  expect(await buildOutputWarning(join(project, '.next/outward'), 'data')).toBeNull();
});

it('follows a link above a directory that does not exist yet', async () => {
  symlinkSync(makeFolder('.next/standalone'), join(project, 'current'), 'junction');
  await expect(refuseBuildOutput(join(project, 'current/var/data'), 'data')).rejects.toMatchObject(REFUSAL);
});

it.skipIf(process.platform === 'win32').each([
  ['.next/my volume/data', true],
  ['.next/my volume', true],
  ['.next', true],
  ['.next/other', false],
  ['', false],
])('with a bind mount at "%s", accepts the directory: %s', async (mount, isAccepted) => {
  const table = join(project, 'mountinfo');
  writeFileSync(
    table,
    `36 35 98:0 /volume ${join(project, mount).replaceAll(' ', '\\040')} rw - ext4 /dev/sda1 rw\n`,
  );
  const warning = await buildOutputWarning(makeFolder('.next/my volume/data'), 'data', table);
  expect(warning === null).toBe(isAccepted);
});

it('a member refuses a new directory without creating it, and an empty one too', async () => {
  const data = join(project, '.next/standalone/data');
  await expect(openMember({ data })).rejects.toMatchObject(REFUSAL);
  expect(existsSync(join(project, '.next'))).toBe(false);
  await expect(openMember({ data: makeFolder('.next/standalone/data') })).rejects.toMatchObject(REFUSAL);
});

it('a new cluster refuses an archive there', async () => {
  const options = { data: join(project, 'data'), archive: join(project, '.next/backups') };
  await expect(openMember({ ...options, logger: { error() {} } })).rejects.toMatchObject(REFUSAL);
});

it('a restore refuses such a directory', async () => {
  await expect(refuseUsed(join(project, '.next/data'))).rejects.toMatchObject(REFUSAL);
});

it('a member opens a directory that has data, and warns', async () => {
  await (await openMember({ data: join(project, 'data') })).close();
  const data = join(makeFolder('.next'), 'data');
  renameSync(join(project, 'data'), data);
  const warn = vi.fn();
  await (await openMember({ data, logger: { warn } })).close();
  expect(warn.mock.calls.map(([text]) => text)).toEqual([expect.stringMatching(/Next\.js.*set data to/)]);
});
