import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { freePorts } from '@smalti/config/free-port';
import { until } from '@smalti/config/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Cluster, FAST_ELECTIONS } from '../../processes/cluster.ts';
import { runToEnd } from '../../processes/program.ts';
import { treeHash } from '../../processes/tree-hash.ts';

/** A group in which only the third node is running. */
let cluster: Cluster;
/** A copy of n1's data directory, taken when n1 stopped. */
let data: string;
let log: string;

beforeAll(async () => {
  cluster = await Cluster.start({ timing: FAST_ELECTIONS });
  const [first, second] = cluster.nodes;
  await first?.stop();
  await second?.stop();
  data = join(cluster.directory, 'copy');
  log = join(cluster.directory, 'refused.log');
  if (first !== undefined) cpSync(first.location.data, data, { recursive: true });
}, 30_000);

afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
});

/** Runs a node on the directory, and returns its exit status and output. */
async function runUntilExit(id: string, directory: string, more: readonly string[] = []) {
  const [listen, resp, http] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const places = ['--listen', `${listen}`, '--resp', `${resp}`, '--http', `${http}`];
  const args = ['--peers', `${id}=${listen}`, '--key-file', cluster.keyFile, '--data', directory];
  writeFileSync(log, '');
  const { code, output } = await runToEnd(['node', '--id', id, ...places, ...args, ...more], { log });
  const lines = output.split('\n').filter((line) => line.startsWith('smalti: '));
  return { code, lines };
}

describe('H35: a data directory that is not this node’s', () => {
  it.each([
    ['of another node', 'n2', [], /^smalti: STORAGE_FOREIGN .*belongs to node n1, but this is node n2/],
    [
      'of a group with another network',
      'n1',
      ['--network', 'elsewhere'],
      /^smalti: STORAGE_FOREIGN .*holds the log of group \w+…, but .*the network elsewhere give group \w+…/,
    ],
  ])('%s: is refused, both are named, and nothing is changed', async (_, id, more, line) => {
    const before = treeHash(data);
    const { code, lines } = await runUntilExit(id, data, more);
    expect(lines).toEqual([expect.stringMatching(line)]);
    expect(lines[0]).toContain(data);
    expect(code).toBe(1);
    expect(treeHash(data)).toEqual(before);
  });

  it('of a group with another key: is refused, both are named, and nothing is changed', async () => {
    const key = join(cluster.directory, 'other.key');
    writeFileSync(key, `${'o'.repeat(32)}\n`, { mode: 0o600 });
    const before = treeHash(data);
    const { code, lines } = await runUntilExit('n1', data, ['--key-file', key]);
    expect(lines).toEqual([
      expect.stringMatching(/STORAGE_FOREIGN .* use the key that the group was bootstrapped/),
    ]);
    expect(lines[0]).toContain(key);
    expect(code).toBe(1);
    expect(treeHash(data)).toEqual(before);
  });

  it('of another cluster with the same key: its members refuse it, and report that', async () => {
    await using other = await Cluster.start({ timing: FAST_ELECTIONS });
    const [first, second] = other.nodes;
    await first?.stop();
    if (first === undefined || second === undefined) throw new Error('there are three');
    first.wipe();
    cpSync(data, first.location.data, { recursive: true });
    const before = treeHash(data);
    first.launch();
    const refused = await until('the stranger is refused', async () =>
      (await second.status()).refusals.find(({ code }) => code === 'WRONG_CLUSTER'),
    );
    expect(refused.detail).toMatch(/n1/);
    const reported = await until('the stranger knows', async () =>
      (await first.status()).refusals.find(({ code }) => code === 'WRONG_CLUSTER'),
    );
    expect(reported.detail).toContain((await second.status()).cluster?.slice(0, 8) ?? 'a cluster');
    await until('their logs tell it, too', () =>
      [first, second].every(({ output }) => output.includes('WRONG_CLUSTER')),
    );
    expect((await second.status()).online).toBe(true);
    expect((await first.status()).online).toBe(false);
    await first.kill();
    // Compare only the identity files. The log may grow, because it lists the addresses of its own cluster's
    // members, and one of those members is still running.
    const identity = (tree: Record<string, string>) =>
      Object.entries(tree).filter(([name]) => /identity/.test(name));
    expect(identity(treeHash(first.location.data))).toEqual(identity(before));
  });

  it('in use by another process: is refused, and nothing is changed', async () => {
    const third = cluster.node('n3');
    const before = treeHash(third.location.data);
    const { code, lines } = await runUntilExit('n3', third.location.data);
    expect(lines).toEqual([expect.stringMatching(/^smalti: STORAGE_LOCKED /)]);
    expect(lines[0]).toContain(third.location.data);
    expect(lines[0]).toContain(String(third.pid));
    expect(code).toBe(1);
    expect(treeHash(third.location.data)).toEqual(before);
    expect(third.alive).toBe(true);
  });

  it('a file, or below a file: is refused', async () => {
    const before = readFileSync(cluster.keyFile, 'utf8');
    for (const path of [cluster.keyFile, join(cluster.keyFile, 'data')]) {
      const { code, lines } = await runUntilExit('n1', path);
      expect(lines).toEqual([expect.stringMatching(/^smalti: STORAGE_ACCESS --data .*not a directory/)]);
      expect(code).toBe(1);
    }
    expect(readFileSync(cluster.keyFile, 'utf8')).toBe(before);
  });

  it('with unrelated files: is refused, and nothing is changed', async () => {
    const before = treeHash(cluster.directory);
    const { code, lines } = await runUntilExit('n1', cluster.directory);
    expect(lines).toEqual([expect.stringMatching(/^smalti: STORAGE_FOREIGN /)]);
    expect(code).toBe(1);
    const after = treeHash(cluster.directory);
    delete before['refused.log'];
    delete after['refused.log'];
    expect(after).toEqual(before);
  });

  it('of another version: is refused, both versions are named, and nothing is changed', async () => {
    const identity = join(data, 'identity');
    const right = readFileSync(identity, 'utf8');
    const text = right.replace(/^smalti wal \d+/, 'smalti wal 99').replace(/crc .*\n$/, '');
    writeFileSync(identity, `${text}crc ${crc32(text).toString(16).padStart(8, '0')}\n`);
    const before = treeHash(data);
    const { code, lines } = await runUntilExit('n1', data);
    expect(lines).toEqual([expect.stringMatching(/^smalti: STORAGE_VERSION .*version 99.*\b1\b/)]);
    expect(code).toBe(1);
    expect(treeHash(data)).toEqual(before);
    writeFileSync(identity, right);
  });
});
