import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { MAX_SESSIONS, SESSION_IDLE_MS } from '@smalti/core-internal';
import { afterEach, describe, expect, it } from 'vitest';
import { findMissingLimits, setLimits } from '../src/limits/adjustable.ts';
import { LIMITS } from '../src/limits/catalogue.ts';
import { FIXED } from '../src/limits/fixed.ts';
import { draw } from '../src/run/plan.ts';
// Load every module that a run needs.
import '../src/run/run-plan.ts';
import '@smalti/machine';

const SESSION_IDLE_LIMIT = 'core-internal/session-limits:SESSION_IDLE_MS';

afterEach(() => setLimits({}));

describe('limits of a run', () => {
  it('apply to modules that have imported them, until they are set again', () => {
    const usual = SESSION_IDLE_MS;
    setLimits({ [SESSION_IDLE_LIMIT]: 5 });
    expect(SESSION_IDLE_MS).toBe(5);
    expect(MAX_SESSIONS).toBe(65_536);
    setLimits({});
    expect(SESSION_IDLE_MS).toBe(usual);
  });

  it('all exist in the source', () => {
    expect(findMissingLimits(), 'to be changed in tooling/simulation/src/limits/catalogue.ts').toEqual([]);
  });

  it('must be in the catalogue', () => {
    expect(() => setLimits({ 'core-internal/session-limits:NONE': 5 })).toThrow('is not a limit');
  });

  it('are each sampled by some seed, and none by many', () => {
    const plans = Array.from({ length: 300 }, (_, seed) => draw(seed).settings.limits ?? {});
    const drawn = new Set(plans.flatMap((limits) => Object.keys(limits)));
    const all = Object.entries(LIMITS).flatMap(([file, some]) => some.map(({ name }) => `${file}:${name}`));
    expect(all.filter((id) => !drawn.has(id))).toEqual([]);
    expect(plans.filter((limits) => Object.keys(limits).length === 0).length).toBeGreaterThan(60);
  });
});

/** Packages whose bounds matter to a cluster. */
const PACKAGES = [
  'core',
  'core-internal',
  'raft',
  'sync-kit',
  'log-replay',
  'snapshot-sync',
  'auto-sync',
  'storage-chunks',
  'storage-wal',
];
const NUMERIC_CONSTANT =
  /^(?:export )?const ([A-Z][A-Z0-9_]*)(?:: number)? = (?:-?[0-9][^;{[]*|[A-Z][A-Z0-9_]* [*/+-] [^;{[]*);/gm;

function findNumericConstants(name: string): readonly { readonly file: string; readonly id: string }[] {
  const folder = join(import.meta.dirname, '../../../packages', name, 'src');
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((path) =>
    path.endsWith('.ts'),
  );
  return files.flatMap((path) => {
    const file = `${name}/${basename(path, '.ts')}`;
    const text = readFileSync(join(folder, path), 'utf8');
    return [...text.matchAll(NUMERIC_CONSTANT)].map(([, constant]) => ({ file, id: `${file}:${constant}` }));
  });
}

/** Matches the names of constants that limit or delay something, and some others. */
const LIMIT_NAME = /:(MAX_|MOST)|_(MS|BYTES)$/;

/** The known constants, each as `package/file:NAME` or as a whole file. */
const KNOWN = new Set([
  ...Object.entries(LIMITS).flatMap(([file, some]) =>
    some.flatMap(({ name, shares = {} }) =>
      [name, ...Object.keys(shares)].map((constant) => `${file}:${constant}`),
    ),
  ),
  ...Object.values(FIXED).flat(),
]);

it('every bound of the product is either varied by runs or listed with a reason', () => {
  const numbers = PACKAGES.flatMap(findNumericConstants).filter(({ id }) => LIMIT_NAME.test(id));
  expect(numbers.length).toBeGreaterThan(100);
  const forgotten = numbers.filter(({ file, id }) => !KNOWN.has(id) && !KNOWN.has(file)).map(({ id }) => id);
  expect(forgotten, 'to be added to tooling/simulation/src/limits/catalogue.ts, or else to fixed.ts').toEqual(
    [],
  );
});

it('no listed file is missing', () => {
  const there = new Set(PACKAGES.flatMap(findNumericConstants).map(({ file }) => file));
  const files = [...KNOWN].map((known) => known.replace(/:.*/, ''));
  expect(files.filter((file) => !there.has(file))).toEqual([]);
});
