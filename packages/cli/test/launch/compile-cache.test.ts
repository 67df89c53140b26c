import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { prepareCacheDirectory } from '../../src/launch/compile-cache.ts';

const USER = process.geteuid?.() ?? 0;
const OTHER_USER = USER + 1;
let home: string;
let base: string;
let cache: string;

beforeEach(() => {
  home = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'smalti-cache-')));
  base = join(home, '.cache');
  cache = join(base, 'smalti');
  fs.mkdirSync(base, 0o755);
});
afterEach(() => fs.rmSync(home, { recursive: true }));

const prepare = (environment = {}) => prepareCacheDirectory({ HOME: home, ...environment }, USER);

describe.skipIf(process.platform === 'win32')('the directory of the compile cache', () => {
  it('is created for its user alone, and used again', () => {
    expect([prepare(), prepare()]).toEqual([cache, cache]);
    expect(fs.statSync(cache).mode & 0o777).toBe(0o700);
  });

  it('is in XDG_CACHE_HOME, and named by its real path', () => {
    fs.symlinkSync(home, join(base, 'link'));
    expect(prepare({ XDG_CACHE_HOME: join(base, 'link') })).toBe(join(home, 'smalti'));
  });

  it('may be in a shared directory with the sticky bit', () => {
    fs.chmodSync(base, 0o1777);
    expect(prepare()).toBe(cache);
  });

  it.each([
    ['without a home', () => ({ HOME: undefined })],
    ['in a home without .cache', () => ({ HOME: base })],
    ['at a relative path', () => ({ XDG_CACHE_HOME: relative('.', base) })],
    ['if NODE_COMPILE_CACHE names another', () => ({ NODE_COMPILE_CACHE: home })],
    ['if the cache is turned off', () => ({ NODE_DISABLE_COMPILE_CACHE: '1' })],
  ])('is not created %s', (_, environment) => {
    expect(prepare(environment())).toBeNull();
    expect(fs.readdirSync(base)).toEqual([]);
  });

  it.each([
    ['is a file', () => fs.writeFileSync(cache, '')],
    ['is a link', () => fs.symlinkSync(home, cache)],
    ['is open to its group', () => fs.chmodSync(prepare() as string, 0o750)],
    ['is in a directory that others may write to', () => fs.chmodSync(base, 0o757)],
    ['is below a directory that its group may write to', () => fs.chmodSync(home, 0o770)],
  ])('is refused if it %s', (_, arrange) => {
    arrange();
    expect(prepare()).toBeNull();
  });

  it('is refused if it belongs to another user', () => {
    expect(prepare()).toBe(cache);
    expect(prepareCacheDirectory({ HOME: home }, OTHER_USER)).toBeNull();
  });

  it("is not created in another user's home", () => {
    if (USER === 0) fs.chownSync(home, OTHER_USER, 0);
    expect(prepareCacheDirectory({ HOME: home }, USER === 0 ? USER : OTHER_USER)).toBeNull();
    expect(fs.readdirSync(base)).toEqual([]);
  });
});
