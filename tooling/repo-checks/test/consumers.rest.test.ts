import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { checkConsumer, type HostTypes } from '../src/consumers.ts';
import { format, type Package } from '../src/repository.ts';

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'smalti-consumer-test-'));
});

afterEach(() => rmSync(root, { recursive: true, force: true }));

/** Returns the findings for a package with these declarations, checked against the host's types. */
function findViolations(host: HostTypes, declarations: string): string[] {
  const folder = 'packages/one';
  const types = { types: './dist/index.d.ts', default: './dist/index.js' };
  const manifest: Package['manifest'] = { name: '@smalti/one', type: 'module', exports: { '.': types } };
  mkdirSync(join(root, folder, 'dist'), { recursive: true });
  writeFileSync(join(root, folder, 'package.json'), JSON.stringify(manifest));
  writeFileSync(join(root, folder, 'dist/index.d.ts'), declarations);
  return checkConsumer(root, [{ folder, manifest }], host).map(format);
}

/** Declarations that both hosts support. */
const VALID_DECLARATIONS = ['export declare const signal: AbortSignal;', 'export type Bytes = Uint8Array;'];

it.each([
  [
    'DOM',
    {
      Buffer: 'export declare const bytes: Buffer;',
      'node:net': "export type { Server } from 'node:net';",
      AsyncDisposable: 'export interface Handle extends AsyncDisposable {}',
    },
  ],
  [
    'Node.js',
    {
      HTMLElement: 'export declare const element: HTMLElement;',
      '@smalti/two': "export type { Socket } from '@smalti/two';",
    },
  ],
] as const)('finds exactly the names that are missing with the types of %s', (host, lines) => {
  expect(findViolations(host, [...VALID_DECLARATIONS, ...Object.values(lines)].join('\n'))).toEqual(
    Object.keys(lines).map((what, i) =>
      expect.stringMatching(
        new RegExp(`^packages/one/dist/index.d.ts:${VALID_DECLARATIONS.length + i + 1}: error TS.*${what}`),
      ),
    ),
  );
});
