/**
 * Tests `smalti start` with a simulated Windows platform and injected Windows errors. `pnpm test:windows`
 * runs the real command under Wine.
 */
import { existsSync, mkdirSync, mkdtempSync, promises, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { showCommand } from '@smalti/node/internal';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { createLayout, type NodeLayout } from '../../src/local-cluster/layout.ts';
import { ChildNode } from '../../src/start/child-node.ts';
import { removeCreatedFiles } from '../../src/start/fresh.ts';

/**
 * Makes removals fail with EBUSY: once for each name in `scanned`, and always for a lock file that is held.
 */
function refuseOpenFiles(scanned: Set<string>): void {
  for (const name of ['unlink', 'rmdir'] as const) {
    const remove = promises[name];
    vi.spyOn(promises, name).mockImplementation(async (target: unknown) => {
      const path = String(target);
      // The lock holder writes the file `lock`, and removes that file when releasing `.smalti-lock`.
      const isHeld = basename(path) === '.smalti-lock' && existsSync(join(dirname(path), 'lock'));
      if (isHeld || scanned.delete(basename(path)))
        throw Object.assign(new Error('EBUSY'), { code: 'EBUSY' });
      await remove(path);
    });
  }
  syncBuiltinESMExports();
}

const { platform } = process;
let data: string;

function onWindows<T>(work: () => T): T {
  Object.defineProperty(process, 'platform', { value: 'win32' });
  try {
    return work();
  } finally {
    Object.defineProperty(process, 'platform', { value: platform });
  }
}

beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'smalti-windows-'));
});
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  rmSync(data, { recursive: true, force: true });
});

it('--fresh deletes no file that it holds open, and retries files that another program holds', async () => {
  mkdirSync(join(data, 'n1'));
  for (const name of ['n1/identity', 'n1/.smalti-lock', 'n1.log']) writeFileSync(join(data, name), '');
  const scanned = new Set(['identity', 'n1', 'n1.log']);
  refuseOpenFiles(scanned);
  expect(await removeCreatedFiles(data, { nodes: 1, cluster: null })).toEqual([]);
  expect(readdirSync(data)).toEqual([]);
  expect(scanned.size).toBe(0);
});

describe('a node without signals', () => {
  const source = pathToFileURL(join(import.meta.dirname, '../../src/node/demo-mode.ts'));
  /** After a pause, this program reports whether the file `resumed` existed when its event loop continued. */
  const program = `
    import { existsSync } from 'node:fs';
    import { DemoMode } from '${source}';
    process.on('message', () => process.send({ type: 'waiting', why: 'pausing' }));
    new DemoMode({ machine: { signature: 'none' } }).listen();
    process.on('message', () => process.connected && process.send({ type: 'waiting', why: 'resumed: ' + existsSync(process.argv[1]) }, () => {}));
    process.on('disconnect', () => process.exit(0));`;

  async function pausedNode(): Promise<ChildNode> {
    const place = createLayout(data, 1, 7_000).nodes[0] as NodeLayout;
    const command = [process.execPath, '--input-type=module', '--eval', program, join(data, 'resumed')];
    const node = onWindows(
      () => new ChildNode(place, command, { changed() {}, advanced() {}, requested() {} }),
    );
    const kill = vi.spyOn(node, 'kill');
    // Pausing twice must not require resuming twice.
    node.pause(true);
    node.pause(true);
    await expect.poll(() => node.waitsFor, { timeout: 30_000 }).toBe('pausing');
    expect(kill).not.toHaveBeenCalled();
    return node;
  }

  it('blocks while it is paused, and continues afterwards', async () => {
    const node = await pausedNode();
    writeFileSync(join(data, 'resumed'), '');
    node.pause(false);
    await expect.poll(() => node.waitsFor, { timeout: 30_000 }).toBe('resumed: true');
    node.stop();
    expect(await node.ended).toMatch(/^exit code 0/);
  });

  it('shuts down cleanly while it is paused', async () => {
    const node = await pausedNode();
    node.stop();
    expect(await node.ended).toMatch(/^exit code 0/);
  });
});

it('quotes commands for cmd.exe', () => {
  const command = ['C:\\Program Files\\node.exe', '--data', 'C:\\data\\n1', 'a,b', 'my data\\'];
  expect(onWindows(() => showCommand(command))).toBe(
    '"C:\\Program Files\\node.exe" --data C:\\data\\n1 "a,b" "my data\\\\"',
  );
});
