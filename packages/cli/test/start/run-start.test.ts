import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeBase } from '@smalti/config/free-port';
import { expect, it, onTestFinished, vi } from 'vitest';
import { runStart } from '../../src/start/run-start.ts';

it('calls a machine function once, and closes its machine before a node starts', async () => {
  const data = mkdtempSync(join(tmpdir(), 'smalti-run-start-'));
  // The handlers of signals must not outlast the test.
  const on = vi.spyOn(process, 'on').mockReturnValue(process);
  onTestFinished(() => {
    on.mockRestore();
    rmSync(data, { recursive: true });
  });
  const calls: string[] = [];
  const descriptor = { name: 'names', version: '1.0.0', contract: 'state-machine', contractVersion: 1 };
  const machine = () => {
    calls.push('create');
    const close = () => new Promise(setImmediate).then(() => calls.push('closed'));
    return { descriptor, signature: 'names/1', close } as never;
  };
  const script =
    "process.send({ type: 'online', online: true, leader: null, cluster: null }); setTimeout(() => {}, 30_000)";
  const output = {
    out(text: string) {
      if (text.startsWith('starting')) calls.push('starting');
      if (text.startsWith('ready')) on.mock.calls.find(([name]) => name === 'SIGINT')?.[1]();
    },
    error() {},
  };
  const basePort = await freeBase(1);
  const settings = { nodes: 1, basePort, data, fresh: false, logLevel: 'info', machine } as const;
  expect(await runStart(settings, [process.execPath, '--eval', script, '--'], output)).toBe(0);
  expect(calls).toEqual(['create', 'closed', 'starting']);
});
