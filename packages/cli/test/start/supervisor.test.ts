import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createLayout } from '../../src/local-cluster/layout.ts';
import { ChildNode } from '../../src/start/child-node.ts';
import { Supervisor } from '../../src/start/supervisor.ts';

it('treats a forwarded Ctrl-C as the same request, and kills the nodes on a later one', async () => {
  const data = mkdtempSync(join(tmpdir(), 'smalti-cluster-'));
  onTestFinished(() => {
    vi.restoreAllMocks();
    rmSync(data, { recursive: true });
  });
  const settings = { nodes: 1, basePort: 7_000, data, fresh: false, logLevel: 'info' } as const;
  const program = [process.execPath, '--eval', 'setTimeout(() => {}, 30_000)', '--'];
  const output = { out() {}, error() {} };
  const supervisor = new Supervisor(createLayout(data, 1, 7_000), settings, program, output, null, () => {});
  const kill = vi.spyOn(ChildNode.prototype, 'kill');
  const now = vi.spyOn(performance, 'now').mockReturnValue(1_000);
  const ended = supervisor.run();
  supervisor.stop();
  supervisor.stop();
  expect(kill.mock.calls).toEqual([['SIGINT']]);
  now.mockReturnValue(2_000);
  supervisor.stop();
  expect(kill.mock.calls).toEqual([['SIGINT'], ['SIGKILL']]);
  expect(await ended).toBe(0);
});

it('fails if the node that bootstraps exits, because the others would wait forever', async () => {
  const data = mkdtempSync(join(tmpdir(), 'smalti-cluster-'));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const settings = { nodes: 3, basePort: 7_000, data, fresh: false, logLevel: 'info' } as const;
  const script = `
    if (process.argv.includes('--bootstrap')) process.send({ type: 'failed', line: 'it has backups' }, () => process.exit(1));
    else setTimeout(() => {}, 30_000);`;
  const lines: string[] = [];
  const output = { out() {}, error: (line: string) => void lines.push(line) };
  const program = [process.execPath, '--eval', script, '--'];
  const supervisor = new Supervisor(createLayout(data, 3, 7_000), settings, program, output, null, () => {});
  expect(await supervisor.run()).toBe(1);
  expect(lines).toEqual([expect.stringMatching(/n1 .* exited: .*it has backups/)]);
});
