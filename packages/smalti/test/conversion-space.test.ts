import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { defineMachine, mapOf, openSmalti } from '../src/index.ts';

const machine = defineMachine({
  name: 'example.com/rows',
  state: { rows: mapOf<string>() },
  commands: { put: ({ rows }, key: string) => void rows.set(key, 'x'.repeat(10_000)) },
  queries: {},
});

it('a member whose volume is nearly full keeps checkpoint format 1, and logs why', async () => {
  const data = await fs.mkdtemp(join(tmpdir(), 'smalti-conversion-'));
  onTestFinished(async () => {
    vi.restoreAllMocks();
    syncBuiltinESMExports();
    await fs.rm(data, { recursive: true });
  });
  const unpaged = await openSmalti({ machine, data });
  await unpaged.commands.put('a');
  await unpaged.group.checkpoints.take();
  await unpaged.close();

  vi.spyOn(fs, 'statfs').mockResolvedValue({ bsize: 4096, blocks: 10_000, bavail: 1 } as never);
  syncBuiltinESMExports();
  const logs: string[] = [];
  const log = (text: string): void => void logs.push(text);
  const logger = { debug: log, info: log, warn: log, error: log };
  await using member = await openSmalti({ machine, data, paging: true, logger });
  await member.commands.put('b');
  await member.group.checkpoints.take();
  expect(member.group.status().checkpoints?.kept.at(-1)?.format).toBe(1);
  expect(logs.join()).toMatch(/waits for disk space: this node has 4\.0 KiB free, and needs [\d.]+ KiB more/);
});
