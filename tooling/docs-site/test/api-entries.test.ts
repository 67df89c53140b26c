import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { readApi } from '../src/api/entries.ts';
import { findMissingComments } from '../src/api/missing-comments.ts';
import { findUninstalledImports, renderPages } from '../src/api/pages.ts';
import { findStalePages, writePages } from '../src/api/stored-pages.ts';
import { publicEntryPoints } from '../src/api/subjects.ts';

const SOURCE_PATH = 'packages/raft/src/index.ts';
const PAGE_PATH = 'docs/api/group.md';
const SOURCE = `
interface Base {
  /** Closes the handle. */
  close(): void;
  /** Calls its own {@link close}. */
  dispose(): void;
  /** @throws Error always. */
  onlyThrows(): void;
}
interface Handle extends Base {
  linked: Report;
  /** Calls the inherited {@link close}. */
  end(): void;
  send(options?: {
    /** The number of attempts. */
    attempts?: number;
    inline?: boolean;
  }, ...rest: string[]): void;
}
interface Shared { inherited?: number }
type OpenOptions = Partial<Shared> & { intersected?: string };
const KINDS = {
  /** The log store. */
  store: 1,
  mapped: 2,
};
export type Plugins = { [Kind in keyof typeof KINDS]?: string };
/**
 * Opens a handle until {@link Handle.close}. See [locks](docs/guides/locks.md#fencing).
 * @param options the settings.
 * @throws Error if it is open.
 */
export declare function open(options: OpenOptions): Handle;
/** Closes with a reason. */
export declare function close(options: {
  /** The reason. */
  reason: string;
}): void;
/** Closes all handles. */
export declare function close(): void;
/** Waits forever. */
export declare function wait(): void;
/**
 * Waits for a time.
 * @example wait(1)
 */
export declare function wait(ms: number): void;
/** Undoes {@link close}. */
export const reopen = open as typeof open;
interface Sizes {
  /** The first size. */
  first: number;
  /** The second size. */
  second: number;
}
export interface SizeOptions {
  /** The compiler meets these names in reverse order. */
  unrelated: 'second' | 'first' | null;
  /** These fields have entries. */
  picked: Pick<Sizes, 'first' | 'second'>;
  /** This field has none. */
  record: Record<'undeclared', number>;
}
export interface Report {
  totals: { bytesReceivedFromAllPeers: number; bytesSentToAllPeers: number; millisecondsSpentWaitingForPeers: number };
}
interface OpenStore { passed: Sizes }
/**
 * Opens a store.
 * @example import { openStore } from '@smalti/raft';
 */
export declare function openStore(given: OpenStore): void;
export function bare(): void {}
`;

const root = mkdtempSync(join(tmpdir(), 'smalti-api-'));
afterAll(() => rmSync(root, { recursive: true }));
mkdirSync(dirname(join(root, SOURCE_PATH)), { recursive: true });
writeFileSync(join(root, SOURCE_PATH), SOURCE);
const api = await readApi(root, new Map([['@smalti/raft', SOURCE_PATH]]));
const pages = renderPages(api);
const page = pages.get(PAGE_PATH) ?? '';

it.each([
  [
    'a method of an unexported type',
    'send(options?: { attempts?: number; inline?: boolean }, ...rest: string[]): void',
  ],
  ['an inline option', '- `options.attempts`: The number of attempts.'],
  ['an inherited method', 'Inherited members: [`close`](#baseclose)'],
  ['an intersected option', 'Inherited members: [`inherited`](#sharedinherited)'],
  ['a mapped option', '### Plugins.store\n\n`store?: string`\n\nThe log store.'],
  ['fields in the order of their source', 'Fields: [`first`](#sizesfirst), [`second`](#sizessecond)'],
  ['a sorted union', 'unrelated: "first" | "second" | null'],
  ['a function with the type of another', '`reopen: typeof open` (see [`open`](#open))'],
  ['links', 'until [`Handle.close`](#baseclose). See [locks](../guides/locks.md#fencing).'],
  ['a bare link to a member', 'its own [`close`](#baseclose)'],
  ['a bare link to an inherited member', 'the inherited [`close`](#baseclose)'],
  ['a bare link to a function', 'Undoes [`close`](#close)'],
  ['the ordinary overload first', '#imports)\n\n```typescript\nclose(): void'],
  ['the overload with an example first', '#imports)\n\n```typescript\nwait(ms: number): void'],
  ['an option with its overload', 'Closes with a reason.\n\n- `options.reason`: The reason.'],
  ['a long object type on several lines', '```typescript\ntotals: {\n  bytesReceivedFromAllPeers: number;\n'],
  ['parameters and errors', '- `options`: the settings.\n\n**Throws** Error if it is open.'],
])('a page shows %s', (_, text) => {
  expect(page).toContain(text);
});

it('an example may import a separate package only if smalti does not export its entry', () => {
  expect(findUninstalledImports(pages)).toEqual([]);
  const entries = api.entries.map((entry) => ({
    ...entry,
    exports: [{ entryPoint: 'smalti/toolkit', name: entry.name, isValue: true }],
  }));
  const bundled = renderPages({
    entries,
    entryOf: () => undefined,
    typesUsedBy: () => [],
    inheritedBy: () => [],
    fieldsOf: () => [],
  });
  expect(findUninstalledImports(bundled)).toEqual([
    expect.stringContaining('an example of openStore imports @smalti/raft'),
  ]);
});

it('the index lists an object whose type is not exported', () => {
  expect(pages.get('docs/api/README.md')).toContain('[`Handle`](group.md#interface-handle)');
});

it('internal entry points get no entries', () => {
  const exports = { '.': { '@smalti/source': './a.ts' }, './internal': { '@smalti/source': './b.ts' } };
  const entryPoints = publicEntryPoints([
    { folder: 'packages/new', manifest: { name: '@smalti/new', exports } },
  ]);
  expect([...entryPoints]).toEqual([['@smalti/new', 'packages/new/a.ts']]);
});

it('functions, methods and options without a description are reported', () => {
  expect(findMissingComments(api)).toEqual(
    [
      'Base.onlyThrows',
      'Handle.linked',
      'Handle.send',
      'Handle.send (options.inline)',
      'OpenOptions (intersected)',
      'OpenStore.passed',
      'Plugins.mapped',
      'Shared.inherited',
      'SizeOptions.record (undeclared)',
      'bare',
    ].map((name) => `${SOURCE_PATH}: ${name}`),
  );
});

it('a page is stale if it is missing, lacks an entry, or is left over', () => {
  expect(findStalePages(root, pages)).toEqual(['docs/api/README.md', PAGE_PATH]);
  writePages(
    root,
    new Map([...pages, [PAGE_PATH, page.replace('### Handle.send', '')], ['docs/api/old.md', '']]),
  );
  expect(findStalePages(root, pages)).toEqual([PAGE_PATH, 'docs/api/old.md']);
  writePages(root, pages);
  expect(findStalePages(root, pages)).toEqual([]);
});
