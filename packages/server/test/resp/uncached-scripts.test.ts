import { expect, it, vi } from 'vitest';
import { OVER_LIMIT_BYTES } from '../../src/resp/context/command.ts';
import { ScriptWindow } from '../../src/resp/context/script-window.ts';
import { UncachedScripts } from '../../src/resp/context/uncached-scripts.ts';
import { send } from '../../src/resp/execution/writes.ts';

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

it.each([
  ['-ERR the job is missing', true],
  ['-ERR Error compiling script (new function): user_script:1: unexpected symbol', false],
  ['-ERR Unknown lua shebang option: x', false],
])('after the reply %s, keeping an uncached script is %s', (reply, isKept) => {
  const scripts = new UncachedScripts(() => false);
  scripts.afterApply(scripts.beforeSend(evaluate('a', 'x')), { kind: 'values', values: [reply] });
  expect(scripts.has('a')).toBe(isKept);
});

it('pauses a pipeline only behind a command that was given a source', () => {
  const server = {
    gateway: { admit: (command: unknown) => ({ refused: null, command }) },
    scriptWindow: new ScriptWindow(),
    uncachedScripts: new UncachedScripts(() => false),
  };
  const call = { connection: { server, batcher: { tryAdd: () => false }, submit() {} }, weigh: vi.fn() };
  const steps = [evaluate('a', 'x'), evaluate('a'), evaluate('b')];
  send(call as never, { op: 'transaction', conditions: [], steps }, () => null);
  expect(call.weigh).not.toHaveBeenCalled();
  send(call as never, evaluate('a'), () => null);
  expect(call.weigh).toHaveBeenCalledWith(OVER_LIMIT_BYTES);
});
