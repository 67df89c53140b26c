import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { refuseJoiningItself, refuseUnreachable } from '../../src/runtime/address-checks.ts';
import type { NodeSettings } from '../../src/settings/settings.ts';

/** No machine has this address, which is reserved for documentation. */
const ELSEWHERE = '203.0.113.9:9001';
let data: string;

beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'smalti-reach-'));
});

afterEach(() => rmSync(data, { recursive: true }));

/** Runs the check and returns its warnings. */
async function check(changes: Partial<NodeSettings>, refuse = refuseUnreachable): Promise<readonly string[]> {
  const output: string[] = [];
  const settings = {
    id: 'n2',
    listen: 'localhost:9001',
    advertise: null,
    peers: {},
    join: [ELSEWHERE],
    data,
  };
  const logger = { ...silentLogger, warn: (text: string) => void output.push(text) };
  await refuse({ ...settings, ...changes } as unknown as NodeSettings, logger);
  return output;
}

describe('a node that listens only on loopback', () => {
  it('refuses to join remote peers, and explains what to do', async () => {
    const refusal = { code: 'BAD_OPTION', message: expect.stringContaining('--advertise') };
    await expect(check({})).rejects.toMatchObject(refusal);
    const peers = { n1: ELSEWHERE, n2: '127.0.0.1:9001' };
    await expect(check({ join: [], peers })).rejects.toMatchObject(refusal);
  });

  it('continues with a warning if it is already a member', async () => {
    writeFileSync(join(data, 'identity'), '');
    expect(await check({})).toEqual([expect.stringContaining(ELSEWHERE)]);
  });

  it('joins local peers, or any peers if it advertises an address', async () => {
    expect(await check({ join: ['127.0.0.1:9002'] })).toEqual([]);
    expect(await check({ advertise: '203.0.113.8:9001' })).toEqual([]);
    expect(await check({ listen: '0.0.0.0:9001' })).toEqual([]);
  });
});

describe('a joining node', () => {
  const itself = (changes: Partial<NodeSettings>) => check(changes, refuseJoiningItself);

  it.each<Partial<NodeSettings>>([
    { join: ['localhost:9001'] },
    { join: ['127.0.0.1:9001'] },
    { listen: '0.0.0.0:9001', join: ['127.0.0.1:9001', '0.0.0.0:9001'] },
    { advertise: 'n2.example:443', join: ['n2.example:443'] },
  ])('is refused if it would join only itself: %j', async (changes) => {
    await expect(itself(changes)).rejects.toMatchObject({
      code: 'BAD_OPTION',
      message: expect.stringMatching(
        /^--join .*is this node's own address: give the address of another member/,
      ),
    });
    writeFileSync(join(data, 'identity'), '');
    expect(await itself(changes)).toEqual([expect.stringContaining('own address')]);
  });

  it('may list itself among other peers, or a peer on another port', async () => {
    expect(await itself({ join: ['localhost:9001', ELSEWHERE] })).toEqual([]);
    expect(await itself({ join: ['localhost:9002'] })).toEqual([]);
    expect(await itself({ join: [] })).toEqual([]);
  });
});
