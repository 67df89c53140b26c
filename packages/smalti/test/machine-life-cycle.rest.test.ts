import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { promisify } from 'node:util';
import { freeAddresses } from '@smalti/config/free-port';
import { THOROUGH } from '@smalti/config/thorough';
import { silentLogger } from '@smalti/core';
import { replaceTimers } from '@smalti/platform-node/internal';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { connectSmalti, type MachineContext, openSmalti } from '../src/index.ts';
import { testCluster } from '../src/testing.ts';
import { names, SIGNATURE as signature } from './hand-written-machine.ts';

beforeAll(() => replaceTimers(globalThis));

const home = mkdtempSync(join(tmpdir(), 'smalti-life-cycle-'));
afterAll(() => rmSync(home, { recursive: true }));

const logger = silentLogger;
const probeLock = (data: string) =>
  openSmalti({ data, id: 'one', machine: names, logger }).then(
    (member) => member.close().then(() => 'free'),
    (error) => error.code,
  );

describe('a function as the machine', () => {
  it('is called once without arguments, and its machine is closed once, also after a failed start', async () => {
    const data = join(home, 'function');
    const close = vi.fn();
    const machine = vi.fn(() => names(() => ({ close })));
    const member = await openSmalti({ data, machine, logger });
    expect([machine.mock.calls, close.mock.calls]).toEqual([[[]], []]);
    await expect(openSmalti({ data, machine, logger })).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
    expect(close).toHaveBeenCalledTimes(1);
    await Promise.all([member.close(), member.close()]);
    expect([machine.mock.calls.length, close.mock.calls.length]).toEqual([2, 2]);
  });

  it('must not return a machine that a node has used, or a promise', async () => {
    const machine = names();
    await (await openSmalti({ machine: () => machine })).close();
    await expect(openSmalti({ machine: () => machine })).rejects.toThrow('the same object');
    await expect(openSmalti({ machine: (async () => names()) as never })).rejects.toThrow('only open may');
  });
});

describe('an opener as the machine', () => {
  it('opens and closes under the lock, with a directory that outlasts a restart', async () => {
    const data = join(home, 'opener');
    const seen: unknown[] = [];
    const open = async ({ id, directory }: MachineContext) => {
      seen.push([id, directory, readdirSync(directory), await probeLock(data)]);
      writeFileSync(join(directory, 'db'), '');
      return names(() => ({ close: async () => void seen.push(await probeLock(data)) }));
    };
    const options = { data, id: 'one', archive: join(home, 'archive'), machine: { signature, open }, logger };
    const first = await openSmalti(options);
    await first.execute('a');
    await first.group.checkpoints.take();
    await first.close();
    const second = await openSmalti(options);
    expect(await second.query(null)).toBe(1);
    await second.close();
    const directory = join(data, 'machine-state');
    expect(seen).toEqual([
      ['one', directory, [], 'STORAGE_LOCKED'],
      'STORAGE_LOCKED',
      ['one', directory, ['db'], 'STORAGE_LOCKED'],
      'STORAGE_LOCKED',
    ]);
    await expect(
      openSmalti({ data, id: 'one', machine: { signature: 'other', open } }),
    ).rejects.toMatchObject({
      code: 'STORAGE_FOREIGN',
    });
    expect(seen).toHaveLength(4);
  });

  it('gets a temporary directory if the node has no data', async () => {
    const open = vi.fn((_: MachineContext) => names());
    const member = await openSmalti({ machine: { signature, open } });
    const directory = open.mock.calls[0]?.[0].directory ?? '';
    expect(existsSync(directory)).toBe(true);
    await member.close();
    expect(existsSync(directory)).toBe(false);
  });

  it.each([
    ['version 1 and oldestVersion 1, but the option machine declares', 1, { version: 2 }, {}],
    ['signature other, version 1', 1, {}, { signature: 'other' }],
    ['tick of names is async', 1, {}, { tick: async () => {} }],
    ['its result has no signature', 1, {}, { signature: undefined }],
    ['must return a new StateMachine', 0, { open() {} }, {}],
    [
      `open of the state machine ${signature} failed: corrupt`,
      0,
      { open: () => Promise.reject(new Error('corrupt')) },
      {},
    ],
    ['its signature is missing', 0, { signature: undefined }, {}],
    ['the signature of the built-in keyspace', 0, { signature: 'smalti/kv/2' }, {}],
  ])('leaves nothing open after an error: %s', async (text, closes, declared, members) => {
    const data = mkdtempSync(join(home, 'error-'));
    const close = vi.fn();
    const machine = { signature, open: () => names(() => ({ close, ...members })), ...declared };
    await expect(openSmalti({ data, id: 'one', machine: machine as never, logger })).rejects.toThrow(text);
    expect(close).toHaveBeenCalledTimes(closes);
    expect(await probeLock(data)).not.toBe('STORAGE_LOCKED');
  });

  it('rejects an aborted start at once, and keeps the lock until the late machine is closed', async () => {
    const data = join(home, 'aborted');
    const [abort, close] = [new AbortController(), vi.fn()];
    let finish = (): void => {};
    const open = async () => {
      abort.abort();
      await new Promise<void>((resolve) => {
        finish = resolve;
      });
      return names(() => ({ close }));
    };
    const opening = openSmalti({
      data,
      id: 'one',
      machine: { signature, open },
      signal: abort.signal,
      logger,
    });
    await expect(opening).rejects.toMatchObject({ code: 'ABORTED' });
    expect(readFileSync(join(data, 'lock'), 'utf8')).toContain(`process ${process.pid}`);

    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const retry = (signal?: AbortSignal) =>
      openSmalti({ data, id: 'one', machine: names, logger, ...(signal && { signal }) });
    const untilWaiting = async () => {
      // A start also sets shorter timers, which watch its disk.
      const setTimer = vi.spyOn(globalThis, 'setTimeout');
      while (!setTimer.mock.calls.some(([, ms]) => ms === 5_000)) await nextTurn();
      // After `mockRestore`, a later file's `restoreAllMocks` would put the fake timer back.
      vi.restoreAllMocks();
    };
    const tooEarly = retry().catch((error) => error);
    await untilWaiting();
    vi.advanceTimersByTime(5_000);
    expect(await tooEarly).toMatchObject({
      code: 'STORAGE_LOCKED',
      message: expect.stringContaining('still held by an aborted start'),
    });
    await expect(retry(AbortSignal.abort())).rejects.toMatchObject({ code: 'ABORTED' });

    const inTime = retry();
    await untilWaiting();
    vi.useRealTimers();
    finish();
    await (await inTime).close();
    expect(close).toHaveBeenCalledOnce();
  });

  it('does not blame the machine for an abort before its open', async () => {
    const open = vi.fn(() => names());
    const opening = openSmalti({ machine: { signature, open }, signal: AbortSignal.abort(), logger });
    await expect(opening).rejects.toMatchObject({
      code: 'ABORTED',
      message: expect.not.stringContaining('machine'),
    });
    expect(open).not.toHaveBeenCalled();
  });

  it('answers HTTP requests while it opens, and then serves a client that has only the codecs', async () => {
    const [http = ''] = await freeAddresses(1);
    const statuses: number[] = [];
    const open = async () => {
      for (const path of ['metrics', 'status']) statuses.push((await fetch(`http://${http}/${path}`)).status);
      return names();
    };
    await using member = await openSmalti({ inMemory: true, http, machine: { signature, open }, logger });
    expect(statuses).toEqual([200, 503]);
    const { commands, queries, results } = names();
    await using client = await connectSmalti(`${member.servers.http}`, {
      machine: () => ({ signature, commands, queries, results }),
    });
    expect(await client.execute('a')).toBe(1);
  });

  it('reports an error of close, and still unlocks the directory', async () => {
    const data = join(home, 'close');
    const open = () => names(() => ({ close: () => Promise.reject(new Error('busy')) }));
    const member = await openSmalti({ data, id: 'one', machine: { signature, open }, logger });
    await expect(member.close()).rejects.toThrow(`close of the state machine ${signature} failed: busy`);
    expect(await probeLock(data)).toBe('free');
  });

  it('runs in a test cluster, whose clock waits for it, and is closed at a crash and at the end', async () => {
    const calls: string[] = [];
    const directories = new Set<string>();
    const open = async ({ id, directory }: MachineContext) => {
      await nextTurn();
      directories.add(directory);
      calls.push(`open ${id}`);
      return names(() => ({ close: () => nextTurn().then(() => calls.push(`close ${id}`)) }));
    };
    const cluster = await testCluster({ nodes: 2, machine: { signature, open } });
    await (await cluster.connect()).execute('a');
    expect(await (await cluster.restart('n2')).query(null)).toBe(1);
    await cluster.close();
    expect(calls).toEqual(['open n1', 'open n2', 'close n2', 'open n2', 'close n1', 'close n2']);
    expect([...directories].map((each) => existsSync(each))).toEqual([false, false]);
  });
});

describe('a test cluster with a machine that closes by real I/O', () => {
  const tracked = (members: object = {}) => {
    const live = new Set<object>();
    const open = async () => {
      await nextTurn();
      const machine = names(() => ({ ...members, close: () => nextTurn().then(() => live.delete(machine)) }));
      live.add(machine);
      return machine;
    };
    return { live, machine: { signature, open } };
  };

  it('closes it with its node, and after a crash or the end during a restart', async () => {
    const { live, machine } = tracked();
    const cluster = await testCluster({ machine });
    await cluster.node('n1').close();
    expect(live.size).toBe(2);
    const restarts = Promise.allSettled([cluster.restart('n1'), cluster.restart('n2')]);
    cluster.crash('n1');
    await cluster.close();
    const reason = { code: 'STOPPED' };
    expect([await restarts, live.size]).toMatchObject([[{ reason }, { reason }], 0]);
  });

  it('closes it after a failed start, and reports the cause', async () => {
    const { live, machine } = tracked({ tick: async () => {} });
    await expect(testCluster({ machine })).rejects.toThrow('tick of names is async');
    expect(live.size).toBe(0);
  });
});

describe.runIf(THOROUGH)('the offline commands', () => {
  it('never call open, and call a function at most once', async () => {
    const data = join(home, 'offline');
    const [backup, config, calls] = [join(home, 'backup'), join(home, 'config.mjs'), join(home, 'calls')];
    const adminToken = 'the-admin-token-of-this-test';
    const member = await openSmalti({ data, machine: names, http: '127.0.0.1:0', adminToken, logger });
    await member.execute('a');
    const response = await fetch(`http://${member.servers.http}/admin/backup`, {
      headers: { authorization: `Bearer ${adminToken}` },
    });
    writeFileSync(backup, Buffer.from(await response.arrayBuffer()));
    await member.close();
    writeFileSync(
      config,
      `import { appendFileSync } from 'node:fs';
      const note = (call) => appendFileSync(${JSON.stringify(calls)}, call + ' ');
      const declared = ${JSON.stringify({ signature, descriptor: names().descriptor })};
      const create = () => (note('create'), { ...declared, close: () => note('close') });
      export default { machine: process.env.FORM === 'opener' ? { ...declared, open: () => note('open') } : create };`,
    );
    const callsOf = async (FORM: string, ...args: string[]) => {
      writeFileSync(calls, '');
      const command = [join(import.meta.dirname, '../src/main.ts'), ...args, '--config', config];
      await promisify(execFile)(process.execPath, command, { env: { ...process.env, FORM } });
      return readFileSync(calls, 'utf8');
    };
    expect(await callsOf('function', 'doctor', data)).toBe('');
    expect(await callsOf('function', 'restore', backup, '--data', join(home, 'restored 1'))).toBe(
      'create close ',
    );
    expect(await callsOf('opener', 'restore', backup, '--data', join(home, 'restored 2'))).toBe('');
    await using restored = await openSmalti({
      data: join(home, 'restored 2'),
      machine: { signature, open: () => names() },
      logger,
    });
    expect(await restored.query(null)).toBe(1);
  });
});

describe('batches', () => {
  /** Records `(` and `)` for the borders of a batch, and a letter for each other call. */
  const recording = (calls: string[]) => () =>
    names((machine) => {
      const recorded =
        (letter: string, method: string) =>
        (...args: unknown[]) => {
          calls.push(letter);
          return Reflect.get(machine, method)?.(...args);
        };
      const letters = {
        beginBatch: '(',
        endBatch: ')',
        apply: 'a',
        query: 'q',
        createSnapshot: 's',
        installSnapshot: 'i',
        close: 'c',
      };
      const methods = Object.entries(letters).map(([method, letter]) => [method, recorded(letter, method)]);
      return Object.fromEntries(methods);
    });
  const BATCHES_HOLD_ONLY_COMMANDS = /^(\(a+\)|[qsic])*$/;

  it('hold the commands of many callers, also in a replay, and end before every other call', async () => {
    const calls: string[] = [];
    await using cluster = await testCluster({ nodes: 1, machine: recording(calls) });
    const node = cluster.node('n1');
    const write = (count: number) => Array.from({ length: count }, (_, i) => node.execute(`name ${i}`));
    await Promise.all(write(20));
    expect(calls.splice(0).join('')).toBe(`(${'a'.repeat(20)})`);

    const index = node.group.status().applied.index + 2;
    const seen = node.group.at(index, () => calls.at(-1));
    await Promise.all([
      ...write(5),
      node.query(null),
      ...write(5),
      node.group.checkpoints.take(),
      ...write(5),
    ]);
    expect(await seen).toBe(')');
    await Promise.all(write(7));
    expect(calls.splice(0).join('')).toMatch(BATCHES_HOLD_ONLY_COMMANDS);

    await (await cluster.restart('n1')).query(null);
    expect(calls.join('')).toMatch(/^cis\(a{7,}\)q$/);
  });

  it('stop the node if endBatch fails before a query, and apply nothing more', async () => {
    const apply = vi.fn(() => 0);
    const endBatch = () => {
      throw new Error('disk I/O error');
    };
    await using cluster = await testCluster({
      nodes: 1,
      machine: () => names(() => ({ apply, endBatch })),
      logger,
    });
    const node = cluster.node('n1');
    const outcomes = await Promise.allSettled([node.execute('a'), node.query(null), node.execute('b')]);
    const reason = { code: 'MACHINE_FAILED' };
    expect(outcomes).toMatchObject([{ value: 0 }, { reason }, { reason }]);
    expect(apply).toHaveBeenCalledOnce();
  });
});
