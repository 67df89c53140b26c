import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Logger, type Snapshot, silentLogger } from '@smalti/core';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { openSmalti, RejectCommand } from '../src/index.ts';
import { testCluster } from '../src/testing.ts';
import { names, type OverrideMembers } from './hand-written-machine.ts';

const home = mkdtempSync(join(tmpdir(), 'smalti-mistakes-'));
afterAll(() => rmSync(home, { recursive: true }));

const open = (change?: OverrideMembers, options = {}) =>
  openSmalti({ machine: () => names(change), logger: silentLogger, ...options });
const rejected = () => Promise.reject(new Error('late'));
const failure = (code: string, text: string) => ({ code, message: expect.stringContaining(text) });
const withSnapshot =
  (method: 'createSnapshot' | 'emptySnapshot', members: object): OverrideMembers =>
  (machine) => ({
    [method]: () => Object.defineProperties(machine[method](1), Object.getOwnPropertyDescriptors(members)),
  });

describe('a machine that cannot work', () => {
  it.each<[string, object]>([
    ['installSnapshot of names is async', { installSnapshot: async () => {} }],
    ['timeJumped of names is async', { timeJumped: async () => {} }],
    ['endBatch of names is a generator', { *endBatch() {} }],
    [
      'results.decode of names is async',
      { results: { encode: () => new Uint8Array(), decode: async () => 0 } },
    ],
    ['emptySnapshot of names is missing', { emptySnapshot: undefined }],
    ['apply of names is missing', { apply: undefined }],
  ])('is refused at the start: %s', async (text, members) => {
    await expect(open(() => members)).rejects.toMatchObject(failure('PLUGIN_MISMATCH', text));
  });
});

it.each<[string, () => unknown]>([
  ['is NaN', () => Number.NaN],
  ['threw an exception', () => JSON.parse('')],
])('a node goes on, and reports no size of its state, once memory %s', async (problem, read) => {
  const error = vi.fn();
  const machine = () => {
    const inner = names();
    const get = () => (inner.query(null) === 0 ? 5 : read());
    return Object.defineProperty(inner, 'memory', { get });
  };
  await using node = await openSmalti({ machine, logger: { ...silentLogger, error } });
  const reported = () => node.group.status().members[0]?.memory;
  expect(reported()).toMatchObject({ state: 5 });
  await node.group.execute('a');
  await vi.waitFor(() => expect(reported()).toEqual({ used: expect.any(Number), limit: expect.any(Number) }));
  expect(await node.group.execute('b')).toMatchObject({ result: 2 });
  expect(error.mock.calls.map(([text]) => text)).toEqual([expect.stringContaining(problem)]);
});

describe('a restart with a checkpoint of three items', () => {
  const saved = join(home, 'saved');
  let copies = 0;
  const restart = (change: OverrideMembers, logger: Logger = silentLogger) => {
    const data = join(home, `copy ${copies++}`);
    cpSync(saved, data, { recursive: true });
    return open(change, { data, logger });
  };
  beforeAll(async () => {
    await using member = await open(undefined, { data: saved });
    for (const name of ['a', 'b', 'c']) await member.execute(name);
    await member.group.checkpoints.take();
  });
  const fullDisk = () => {
    throw new Error('ENOSPC: no space left on device');
  };

  it.each<[string, OverrideMembers]>([
    ['installSnapshot of names returned a promise', () => ({ installSnapshot: rejected })],
    ['emptySnapshot of names returned a promise', () => ({ emptySnapshot: rejected })],
    ['emptySnapshot of names returned undefined', () => ({ emptySnapshot() {} })],
    ['emptySnapshot of the state machine failed: ENOSPC', () => ({ emptySnapshot: fullDisk })],
    [
      'append of the snapshot from emptySnapshot of names returned a promise',
      withSnapshot('emptySnapshot', { append: rejected }),
    ],
    ['returned before its cursor had ended', withSnapshot('emptySnapshot', { appendFrom() {} })],
    [
      'finishAppending of the snapshot from emptySnapshot of names returned undefined',
      withSnapshot('emptySnapshot', { finishAppending() {} }),
    ],
    ['names has 0 items, but the checkpoint', withSnapshot('emptySnapshot', { append() {} })],
    [
      'names has 4 items, but the checkpoint',
      (machine, set) => ({
        installSnapshot: (snapshot: Snapshot) => void [machine.installSnapshot(snapshot), set.add('old')],
      }),
    ],
    [
      'names has 0 items, but the checkpoint',
      (machine, set) => withSnapshot('emptySnapshot', { release: () => set.clear() })(machine, set),
    ],
  ])('fails: %s', async (text, change) => {
    await expect(restart(change)).rejects.toMatchObject(failure('MACHINE_FAILED', text));
  });

  it.each<[string, OverrideMembers]>([
    ['createSnapshot of names failed: ENOSPC', () => ({ createSnapshot: fullDisk })],
    [
      'release of the snapshot from emptySnapshot of names',
      withSnapshot('emptySnapshot', { release: rejected }),
    ],
  ])('only logs: %s', async (text, change) => {
    const log = vi.fn();
    const logger: Logger = { ...silentLogger, warn: log, error: log, with: () => logger };
    await using member = await restart(change, logger);
    expect(await member.query(null)).toBe(3);
    expect(log.mock.calls.join()).toContain(text);
  });
});

describe('a follower that catches up by a checkpoint', () => {
  it.each<[string, OverrideMembers]>([
    ['installSnapshot of names returned a promise', () => ({ installSnapshot: () => new Promise(() => {}) })],
    ['names has 0 items, but the checkpoint', withSnapshot('emptySnapshot', { append() {} })],
  ])('never serves a state that lacks acknowledged writes: %s', async (text, change) => {
    const options = { checkpoints: { keepBytes: 0 }, logger: silentLogger };
    await using cluster = await testCluster({ ...options, machine: () => names(change) });
    const leader = await cluster.leader();
    const follower = cluster.ids.find((id) => id !== leader) as string;
    cluster.crash(follower);
    for (const name of ['a', 'b', 'c']) {
      await cluster.node(leader).execute(name);
      await cluster.run(cluster.node(leader).group.checkpoints.take());
      await cluster.advance(60_000);
    }
    await expect((await cluster.restart(follower)).query(null)).rejects.toMatchObject(
      failure('MACHINE_FAILED', text),
    );
    expect(cluster.node(follower).group.status()).toMatchObject({
      machineFailure: { skippable: false },
      trouble: expect.stringContaining(text),
    });
    expect(await cluster.node(leader).query(null)).toBe(3);
  });
});

describe('a mistake in a running machine', () => {
  const item = { key: new Uint8Array(1), value: new Uint8Array(1) };

  it.each<[string, OverrideMembers]>([
    ['createSnapshot of names returned a promise', () => ({ createSnapshot: rejected })],
    [
      'length of the snapshot from createSnapshot of names returned undefined',
      withSnapshot('createSnapshot', { length: undefined }),
    ],
    [
      'items of the snapshot from createSnapshot of names returned a promise',
      withSnapshot('createSnapshot', { items: rejected }),
    ],
    [
      'items of the snapshot from createSnapshot of names returned a string',
      withSnapshot('createSnapshot', { items: () => [{ ...item, value: 'text' }] }),
    ],
    [
      'returned an array of length 2, but must return an array of length 1',
      withSnapshot('createSnapshot', { items: () => [item, item] }),
    ],
    [
      'spans of the snapshot from createSnapshot of names returned 1',
      withSnapshot('createSnapshot', { spans: () => [1] }),
    ],
  ])('fails only the checkpoint: %s', async (text, change) => {
    await using member = await open(change);
    await member.execute('a');
    await expect(member.group.checkpoints.take()).rejects.toMatchObject(failure('CHECKPOINT_FAILED', text));
    expect(await member.execute('b')).toBe(2);
  });

  it('names the missing snapshots when a checkpoint is requested', async () => {
    await using member = await open(() => ({ createSnapshot: undefined, installSnapshot: undefined }));
    await expect(member.group.checkpoints.take()).rejects.toMatchObject(
      failure('BAD_OPTION', 'names has no snapshots'),
    );
  });

  const codec = (members: object) => ({ ...names().results, ...members });
  it.each<['query' | 'execute', string, string, object]>([
    ['query', 'PLUGIN_MISMATCH', 'query of names returned a promise', { query: rejected }],
    ['execute', 'ENCODING', 'commands.encode of', { commands: codec({ encode: JSON.stringify }) }],
    ['execute', 'ENCODING', 'commands.decode of', { commands: codec({ decode: rejected }) }],
    [
      'execute',
      'ENCODING',
      'results.encode of names returned a promise',
      { results: codec({ encode: rejected }) },
    ],
    [
      'execute',
      'PLUGIN_MISMATCH',
      'versionFor of the state machine example.com/names/1 returned a string',
      { versionFor: () => 'two' },
    ],
    [
      'execute',
      'PLUGIN_MISMATCH',
      'grows of the state machine example.com/names/1 returned a promise',
      { grows: rejected },
    ],
  ])('fails only the %s, on a member and on a client, with %s: %s', async (call, code, text, members) => {
    await using cluster = await testCluster({ nodes: 1, machine: () => names(() => members) });
    for (const caller of [cluster.node('n1'), await cluster.connect()]) {
      const error = await caller[call]('a').catch((error) => error);
      expect({ code: error.code, message: `${error.message} ${error.cause}` }).toEqual(failure(code, text));
    }
    expect(cluster.node('n1').group.status().trouble).toBeNull();
  });

  const afterCommand =
    (method: string, result: () => unknown, before: unknown): OverrideMembers =>
    (_, set) => ({
      [method]: () => (set.size > 0 ? result() : before),
    });
  const refuse = () => {
    throw new RejectCommand('BUSY', 'the database is locked');
  };
  it.each<[string, boolean, OverrideMembers]>([
    [
      'applyBatch of names returned a promise',
      true,
      () => ({ applyBatch: (all: string[]) => all.map(rejected) }),
    ],
    ['applyBatch of names returned undefined', true, () => ({ applyBatch() {} })],
    ['nextDeadline of names returned a string', false, afterCommand('nextDeadline', () => 'soon', null)],
    ['calendarLead of names returned a promise', false, afterCommand('calendarLead', rejected, 0)],
    [
      'tick of names returned a promise',
      false,
      (machine, set) => ({ ...afterCommand('nextDeadline', () => 0, null)(machine, set), tick: rejected }),
    ],
    ['beginBatch of names failed: the database is locked', false, () => ({ beginBatch: refuse })],
    ['endBatch of names returned a promise', false, () => ({ endBatch: rejected })],
    ['apply of names returned a promise', true, () => ({ apply: rejected, endBatch: refuse })],
  ])('stops the node: %s', async (text, isSkippable, change) => {
    await using cluster = await testCluster({ nodes: 1, machine: () => names(change), logger: silentLogger });
    const node = cluster.node('n1');
    await node.execute('a').catch(() => {});
    await cluster.advance(2_000);
    await expect(node.query(null, { consistency: 'weak' })).rejects.toMatchObject(
      failure('MACHINE_FAILED', text),
    );
    expect(node.group.status().machineFailure?.skippable ?? false).toBe(isSkippable);
  });
});
