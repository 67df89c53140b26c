import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@smalti/config/free-port';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runToEnd } from '../../processes/program.ts';

/**
 * An address from a range reserved for documentation, so no machine has it. The node assumes that it might be
 * assigned later, so the exit code is 1 and not 2.
 */
const UNASSIGNED_ADDRESS = '192.0.2.1:9001';
let directory: string;
let validFlags: Record<string, string>;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'smalti-flags-'));
  writeFileSync(join(directory, 'right.key'), `${'k'.repeat(32)}\n`, { mode: 0o600 });
  writeFileSync(join(directory, 'wrong.json'), '{"timing": {"heartbeatMs": "often"}}');
  const [listen, resp, http] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  validFlags = {
    id: 'n1',
    listen: `${listen}`,
    peers: `n1=${listen}`,
    resp: `${resp}`,
    http: `${http}`,
    data: join(directory, 'data'),
    'key-file': join(directory, 'right.key'),
  };
});

afterAll(() => rmSync(directory, { recursive: true }));

let runs = 0;

async function run(command: string, flags: Readonly<Record<string, string>>) {
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  const log = join(directory, `run-${++runs}.log`);
  const { code, output } = await runToEnd([command, ...args], { log });
  return { code, output };
}

describe('a process with an invalid flag names it, exits, and creates nothing', () => {
  // These flags stand for the others, because the flag parser's own tests check every error message.
  it.each([
    ['id', 'a b', 2],
    ['listen', 'nowhere', 2],
    ['listen', '127.0.0.1:70000', 2],
    ['listen', UNASSIGNED_ADDRESS, 1],
    ['peers', 'n1', 2],
    ['peers', 'n2=127.0.0.1:9001', 2],
    ['resp', '127.0.0.1', 2],
    ['resp', UNASSIGNED_ADDRESS, 1],
    ['http', '127.0.0.1:http', 2],
    ['data', '/proc/nowhere', 1],
    ['data', '', 2],
    ['http', UNASSIGNED_ADDRESS, 1],
    ['key-file', '/nowhere/group.key', 2],
    ['network', 'a network', 2],
    ['log-level', 'loud', 2],
    ['config', '/nowhere/config.json', 2],
    ['config', 'wrong.json', 2],
    ['bootstrap', 'yes', 2],
    ['nonsense', 'x', 2],
  ] as const)('smalti node --%s=%s', async (name, given, exit) => {
    const value = given === 'wrong.json' ? join(directory, given) : given;
    const peers = name === 'listen' ? { peers: `n1=${given}` } : {};
    const { code, output } = await run('node', { ...validFlags, ...peers, [name]: value });
    const lines = output.trimEnd().split('\n');
    expect(lines).toEqual([expect.stringMatching(/^smalti: (?:BAD_OPTION|STORAGE_ACCESS) /)]);
    expect(output).toContain(
      name === 'config' && given === 'wrong.json' ? 'timing.heartbeatMs' : `--${name}`,
    );
    if (!['bootstrap', 'nonsense', 'peers'].includes(name)) expect(output).toContain(value);
    expect(code).toBe(exit);
    expect(readdirSync(directory)).not.toContain('data');
  });

  it.each([
    ['nodes', '0'],
    ['nodes', 'three'],
    ['base-port', '65000'],
    ['base-port', 'x'],
    ['data', ''],
    ['log-level', 'loud'],
    ['fresh', 'yes'],
    ['config', 'x'],
  ] as const)('smalti start --%s=%s', async (name, value) => {
    const { code, output } = await run('start', { data: join(directory, 'data'), [name]: value });
    expect(output.trimEnd().split('\n')).toEqual([expect.stringMatching(/^smalti: BAD_OPTION /)]);
    expect(output).toContain(`--${name}`);
    expect(code).toBe(2);
    expect(readdirSync(directory)).not.toContain('data');
  });
});
