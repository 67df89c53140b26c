import inspector from 'node:inspector';
import { expect, it, onTestFinished, vi } from 'vitest';
import { expectsDebugger, isInspectorOpen } from '../src/watchdog/debugger.ts';
import { vmWatchdog } from '../src/watchdog/watchdog.ts';

it.each([
  ['--inspect', true],
  ['--inspect=127.0.0.1:0', true],
  ['--inspect-brk', true],
  ['--inspect_brk=9230', true],
  ['--inspect-wait', true],
  ['--inspect-port=0', false],
  ['--inspect-publish-uid=http', false],
  ['--no-inspect', false],
  ['--allow-inspector', false],
])('%s announces a debugger: %s', (flag, expected) => {
  expect(expectsDebugger({ env: {}, execArgv: [flag] })).toBe(expected);
  for (const NODE_OPTIONS of [flag, `--no-warnings "${flag}"`])
    expect(expectsDebugger({ env: { NODE_OPTIONS }, execArgv: [] })).toBe(expected);
});

it.each([
  [{ VSCODE_INSPECTOR_OPTIONS: '{}' }, true],
  [{ JB_IDE_PORT: '50000' }, true],
  [{ SMALTI_DEBUGGER: '1' }, true],
  [{ SMALTI_DEBUGGER: '0' }, false],
  [{ VSCODE_INSPECTOR_OPTIONS: '' }, false],
])('the environment %o announces a debugger: %s', (env, expected) => {
  expect(expectsDebugger({ env, execArgv: [] })).toBe(expected);
});

it.skipIf(expectsDebugger(process))(
  'an inspector that the program opens lifts the limit only with SMALTI_DEBUGGER',
  () => {
    onTestFinished(() => void vi.unstubAllEnvs());
    vi.stubEnv('SMALTI_DEBUGGER', '1');
    expect(vmWatchdog.isInspectorOpen()).toBe(false);
    const url = vi.spyOn(inspector, 'url').mockReturnValue('ws://127.0.0.1:9229/id');
    onTestFinished(() => url.mockRestore());
    expect(vmWatchdog.isInspectorOpen()).toBe(true);
    vi.unstubAllEnvs();
    expect([isInspectorOpen(), vmWatchdog.isInspectorOpen()]).toEqual([true, false]);
  },
);
