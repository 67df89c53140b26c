/** A service and its node share internal hooks, so they must come from releases with the same hooks. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { declaredMachine } from '@smalti/node/internal';
import { defineService, openSmalti } from 'smalti';
import { testService } from 'smalti/testing';
import { afterAll, expect, it } from 'vitest';
import { findRelease, releasedPackage, scratchFolder } from '../src/released.ts';

const scratch = scratchFolder();
afterAll(() => scratch[Symbol.dispose]());

const entry = join(releasedPackage(findRelease('0.6.0'), scratch.path), 'dist/index.js');
const released: typeof import('smalti') = await import(pathToFileURL(entry).href);
const declaration = { name: 'example.com/dice', state: {}, commands: { roll: () => 4 } };
const oldService = released.defineService(declaration);

const refusal = (advice: RegExp) => ({ code: 'PLUGIN_MISMATCH', message: expect.stringMatching(advice) });
const OLD_SERVICE = refusal(/example.com\/dice.*upgrade the package that defines it.*@smalti\/machine/);

it("today's node refuses a service of 0.6.0", async () => {
  const opening = openSmalti({ machine: oldService }).then((node) => node.close());
  await expect(opening).rejects.toMatchObject(OLD_SERVICE);
});

it('testService refuses a service of 0.6.0', () => {
  expect(() => testService(oldService)).toThrow(expect.objectContaining(OLD_SERVICE));
});

it("a node of 0.6.0 refuses today's service", async () => {
  const opening = released.openSmalti({ machine: defineService(declaration) }).then((node) => node.close());
  await expect(opening).rejects.toMatchObject(refusal(/state-machine 4.*upgrade/));
});

it('restore, recover and dump accept a service of 0.6.0, whose signature is unchanged', async () => {
  expect(await declaredMachine(oldService)).toEqual(await declaredMachine(defineService(declaration)));
});
