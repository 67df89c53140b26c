import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts } from '@smalti/config/free-port';
import { until } from '@smalti/config/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Program, runToEnd } from '../../processes/program.ts';
import { writeSampleBackup } from '../../processes/sample-backup.ts';

let directory: string;
let backup: string;
let keyFile: string;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'smalti-restored-'));
  backup = join(directory, 'a.backup');
  keyFile = join(directory, 'group.key');
  writeFileSync(keyFile, `${'k'.repeat(32)}\n`, { mode: 0o600 });
  await writeSampleBackup(backup, 10_000);
});

afterAll(() => rmSync(directory, { recursive: true, force: true }));

function restoreArgs(data: string): string[] {
  return [
    'restore',
    backup,
    '--data',
    data,
    '--id',
    'n1',
    '--listen',
    '127.0.0.1:9',
    '--key-file',
    keyFile,
    '--json',
  ];
}

/** Runs a node in the directory until it exits by itself, and returns its output. */
async function runUntilExit(data: string): Promise<string> {
  const [listen, resp, http] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const places = ['--listen', `${listen}`, '--resp', `${resp}`, '--http', `${http}`];
  const args = ['node', '--bootstrap', '--id', 'n1', '--data', data, '--key-file', keyFile, ...places];
  const { output } = await runToEnd(args, { log: join(directory, `${basename(data)}.node.log`) });
  return output.split('\n').find((line) => line.startsWith('smalti: ')) ?? '';
}

describe('smalti verify', () => {
  it('describes the contents of a file', async () => {
    const { code, output } = await runToEnd(['verify', backup, '--json'], {
      log: join(directory, 'verify.log'),
    });
    expect(code).toBe(0);
    expect(JSON.parse(output)).toMatchObject({
      index: 1_000,
      term: 5,
      sections: { machine: { items: 10_000 } },
    });
  });
});

describe('a restore that is killed', () => {
  it('leaves a directory in which no node starts until the restore is completed', async () => {
    const refused: string[] = [];
    for (const [i, afterMs] of [0, 60].entries()) {
      const data = join(directory, `data-${i}`);
      const log = join(directory, `restore-${i}.log`);
      const killed = new Program(restoreArgs(data), { log });
      const isUnfinished = (): boolean => existsSync(join(data, 'restore-unfinished'));
      await until('it has begun to write', () => isUnfinished() || killed.exit !== null);
      await pause(afterMs);
      await killed.kill();
      // The restore may have finished anyway, just before the process exited.
      if (!isUnfinished()) continue;
      refused.push(await runUntilExit(data));

      const again = await runToEnd(restoreArgs(data), { log: `${log}.again` });
      expect(again.output).toContain('"index": 1000');
      expect(again.code).toBe(0);
      expect(readdirSync(data)).toEqual(expect.arrayContaining(['checkpoints', 'identity']));
      expect(readdirSync(data)).not.toContain('restore-unfinished');
      const thrice = await runToEnd(restoreArgs(data), { log: `${log}.thrice` });
      expect([thrice.code, thrice.output]).toEqual([1, expect.stringContaining('STORAGE_FOREIGN')]);
    }
    expect(refused.length).toBeGreaterThan(0);
    for (const line of refused)
      expect(line).toMatch(
        /^smalti: STORAGE_CORRUPT .*run the same smalti restore or smalti recover command again/,
      );
  }, 60_000);
});
