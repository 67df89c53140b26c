import { expect, it } from 'vitest';
import { UncachedScripts } from '../../src/resp/context/uncached-scripts.ts';

const evaluate = (sha: string, source: string | null = null) =>
  ({ op: 'eval', mode: 'write', sha, source, keys: [], args: [] }) as const;

it('supplies the source of a stopped script once in each command, until the script is cached', () => {
  let isCached = false;
  const scripts = new UncachedScripts(() => isCached);
  scripts.afterApply(scripts.beforeSend(evaluate('a', 'é')), { kind: 'error', message: 'ERR timed out' });
  const steps = [evaluate('a'), evaluate('a'), evaluate('b')];
  expect(scripts.beforeSend({ op: 'transaction', conditions: [], steps })).toMatchObject({
    steps: [{ source: 'é' }, { source: null }, { source: null }],
  });
  isCached = true;
  scripts.afterApply(evaluate('a'), { kind: 'values', values: [':1\r\n'] });
  expect(scripts.has('a')).toBe(false);
});

it.each([
  [501, 1],
  [3, 3 * 2 ** 20],
])('drops the oldest of %i scripts of %i bytes', (count, bytes) => {
  const scripts = new UncachedScripts(() => false);
  for (let i = 0; i < count; i++) scripts.add(String(i), 'x'.repeat(bytes));
  expect([scripts.has('0'), scripts.has('1')]).toEqual([false, true]);
});
