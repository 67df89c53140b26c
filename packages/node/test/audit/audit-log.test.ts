import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type LogFields, type Logger, silentLogger } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type AuditDeps, AuditLog, readAudit } from '../../src/audit/audit-log.ts';
import { NODE_FILES } from '../../src/data-directory/layout.ts';

let directory: string;
let output: [level: string, message: string, fields: LogFields | undefined][];
let timers: (() => void)[];
let deps: AuditDeps;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'smalti-audit-'));
  output = [];
  timers = [];
  const logger: Logger = {
    ...silentLogger,
    info: (message, fields) => output.push(['info', message, fields]),
    warn: (message, fields) => output.push(['warn', message, fields]),
  };
  const setTimer = (_: number, fire: () => void) => {
    timers.push(fire);
    return { cancel: () => {} };
  };
  deps = { logger, clock: { wallNow: () => 1_700_000_000_000, setTimer } };
});

afterEach(() => rmSync(directory, { recursive: true, force: true }));

const removal = { order: 'members', detail: 'remove n3', by: '10.0.0.9', outcome: 'done' } as const;

describe('the audit log of a node', () => {
  it('survives a restart, and is also written to the logger', async () => {
    const first = await AuditLog.open(directory, 'n1', deps);
    first.record(removal);
    first.record({ ...removal, detail: 'skip entry 7: "a\nb"' });
    await first.close();
    expect(output[0]).toEqual(['info', 'audit: remove n3', { audit: true, ...removal }]);
    const { entries } = await AuditLog.open(directory, 'n1', deps);
    expect(entries).toEqual([
      { time: 1_700_000_000_000, node: 'n1', ...removal },
      { time: 1_700_000_000_000, node: 'n1', ...removal, detail: 'skip entry 7: "a\nb"' },
    ]);
    expect(statSync(join(directory, NODE_FILES.audit)).mode & 0o077).toBe(0);
  });

  it('keeps the newest records, and truncates long ones', async () => {
    const audit = await AuditLog.open(directory, 'n1', deps);
    for (let i = 0; i < 600; i++) audit.record({ ...removal, detail: `${i} ${'long '.repeat(1_000)}` });
    await audit.close();
    expect(audit.entries).toHaveLength(500);
    expect(audit.entries[0]?.detail).toMatch(/^100 long/);
    expect(audit.entries[0]?.detail).toHaveLength(1_200);
    expect(await readAudit(directory)).toEqual(audit.entries);
  });

  it('keeps calls in their own file, where they evict no other record', async () => {
    const audit = await AuditLog.open(directory, 'n1', deps);
    const kept = audit.record(removal);
    for (let i = 0; i < 600; i++) audit.record({ ...removal, order: 'calls', detail: `command c${i}` });
    await audit.close();
    expect(audit.entries.slice(0, 2)).toMatchObject([kept, { detail: 'command c100' }]);
    expect(await readAudit(directory)).toEqual(audit.entries);
    expect(JSON.parse(readFileSync(join(directory, NODE_FILES.audit), 'utf8'))).toEqual(kept);
  });

  it('keeps its order after the clock was set back', async () => {
    let time = 9;
    const audit = await AuditLog.open(directory, 'n1', {
      ...deps,
      clock: { ...deps.clock, wallNow: () => time-- },
    });
    const entries = [audit.record(removal), audit.record(removal)];
    await audit.close();
    expect(await readAudit(directory)).toEqual(entries);
  });

  it('reads the valid records of a file that was edited', async () => {
    const audit = await AuditLog.open(directory, 'n1', deps);
    audit.record(removal);
    await audit.close();
    const odd = [
      '',
      'null',
      '{"time":1}',
      '{"time":1,"node":"n1","order":"else","detail":"","by":"","outcome":""}',
    ];
    appendFileSync(join(directory, NODE_FILES.audit), `${odd.join('\n')}\n{"time":17`);
    expect(await readAudit(directory)).toEqual(audit.entries);
  });

  it('continues if the file cannot be written, warns once, and retries', async () => {
    const obstacle = join(directory, `${NODE_FILES.audit}.new`);
    mkdirSync(obstacle);
    const audit = await AuditLog.open(directory, 'n1', deps);
    audit.record(removal);
    await expect.poll(() => timers.length).toBe(1);
    timers.shift()?.();
    await expect.poll(() => timers.length).toBe(1);
    expect(output.filter(([level]) => level === 'warn')).toEqual([
      ['warn', expect.stringContaining('(EISDIR); the write will be retried'), { code: 'EISDIR' }],
    ]);
    expect(audit.entries).toHaveLength(1);
    rmdirSync(obstacle);
    timers.shift()?.();
    await audit.close();
    expect(readFileSync(join(directory, NODE_FILES.audit), 'utf8').split('\n')).toHaveLength(2);
  });

  it('does not block on close', async () => {
    const audit = await AuditLog.open(join(directory, 'gone'), 'n1', deps);
    audit.record(removal);
    await audit.close();
    expect(await readAudit(join(directory, 'gone'))).toEqual([]);
  });
});
