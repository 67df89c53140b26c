import { cpSync, existsSync, globSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddresses } from '@smalti/config/free-port';
import { noopMachine } from '@smalti/core';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { defineService, openSmalti, type Smalti, sharedSmalti } from '../src/index.ts';

const home = mkdtempSync(join(tmpdir(), 'smalti-without-port-'));
afterAll(() => rmSync(home, { recursive: true, force: true }));

const key = 'the key of a test of growth';
const logger = { error: () => {} };
/** With this timing, a node that waits for an election timeout does not open within the test. */
const NEVER = { electionMinMs: 600_000 };

/**
 * Returns whether the node opens without waiting for an election timeout. It assumes that such an open takes
 * well under `waitMs`.
 */
async function opensAtOnce(options: Parameters<typeof openSmalti>[0], waitMs: number): Promise<boolean> {
  const smalti = await openSmalti({ ...options, timing: NEVER, signal: AbortSignal.timeout(waitMs) }).catch(
    (error) => {
      if (error.code !== 'ABORTED') throw error;
      return null;
    },
  );
  await smalti?.close();
  return smalti !== null;
}

describe('without options', () => {
  it('each instance has its own data in memory, and opens without an election timeout', async () => {
    await using first = await openSmalti();
    await using second = await openSmalti({ timing: NEVER });
    await first.map('users').set('ada', 1);
    expect(await first.map('users').get('ada')).toBe(1);
    expect(await second.map('users').get('ada')).toBeUndefined();
    expect(process.getActiveResourcesInfo()).not.toContain('TCPServerWrap');
  });

  it('checkpoints work, so the log does not grow without bound', async () => {
    await using smalti = await openSmalti({ checkpoints: { keepBytes: 0 } });
    for (const round of [1, 2, 3]) {
      await smalti.cell('round').set(round);
      await smalti.group.checkpoints.take();
    }
    await vi.waitFor(() => expect(smalti.group.status().log.first).toBeGreaterThan(1));
  });

  it.each([
    [{ data: undefined }, 'data'],
    [{ data: 'x', listen: undefined }, 'listen'],
    [{ data: 'x', peers: ['127.0.0.1:1'] }, 'listen'],
    [{ listen: '127.0.0.1:1', key }, 'data'],
    [{ data: 'x', listen: '127.0.0.1:1' }, 'key'],
  ])('%j is refused, because %s is missing', async (options, missing) => {
    await expect(openSmalti(options as never)).rejects.toThrow(new RegExp(`^${missing}.*is missing`));
  });
});

describe('with only a directory', () => {
  it('the data survives, the directory is small, and even a copy reopens at once', async () => {
    const data = join(home, 'durable');
    const first = await openSmalti({ data, timing: NEVER });
    await first.cell('name').set('Ada');
    await first.close();
    const bytes = globSync(join(data, '**')).reduce((sum, file) => sum + statSync(file).size, 0);
    expect(bytes).toBeLessThan(1024 * 1024);
    cpSync(data, `${data}-copy`, { recursive: true });
    await using again = await openSmalti({ data: `${data}-copy`, timing: NEVER });
    expect(await again.cell('name').get()).toBe('Ada');
  });

  it('with a port, the same directory reopens at once, and a copy waits for members that it may not know', async () => {
    const [listen] = (await freeAddresses(1)) as [string];
    const data = join(home, 'original');
    await (await openSmalti({ data })).close();
    cpSync(data, `${data}-copy`, { recursive: true });
    expect(await opensAtOnce({ data, listen, key }, 10_000)).toBe(true);
    expect(await opensAtOnce({ data: `${data}-copy`, listen, key }, 700)).toBe(false);
    // The previous start was aborted before any member could have reached the node, so the copied directory
    // is still not trusted.
    expect(await opensAtOnce({ data: `${data}-copy`, listen, key }, 700)).toBe(false);
  });

  it('the group grows once the directory is opened with a port, a key and peers', async () => {
    const [a, b, c] = (await freeAddresses(3)) as [string, string, string];
    const data = join(home, 'grows');
    const alone = await openSmalti({ data });
    await alone.cell('name').set('Ada');
    await alone.close();

    const timing = { heartbeatMs: 50, electionMinMs: 300 };
    const first = await openSmalti({ data, listen: a, key, peers: [b, c], timing, logger });
    const joiner = (listen: string, own: string, signal = AbortSignal.timeout(30_000)): Promise<Smalti> =>
      openSmalti({
        data: join(home, listen.replace(':', '-')),
        listen,
        key: own,
        join: [a],
        timing,
        logger,
        signal,
      });
    await expect(joiner(c, 'smalti: a group without a port', AbortSignal.timeout(700))).rejects.toThrow();
    expect(first.group.status().members).toHaveLength(1);
    const second = await joiner(b, key);
    expect(await second.cell('name').get()).toBe('Ada');
    await vi.waitFor(() =>
      expect(
        second.group
          .status()
          .members.map(({ address }) => address)
          .sort(),
      ).toEqual([a, b].sort()),
    );
    expect(existsSync(join(data, 'last-open'))).toBe(false);
    await second.close();
    await first.close();
    await expect(openSmalti({ data })).rejects.toThrow(/listen.*has other members/);
  });
});

describe('sharedSmalti', () => {
  it('returns one instance per directory, also to a module that is evaluated again, until it is closed', async () => {
    const data = join(home, 'shared');
    const again = new URL('../src/open-smalti.ts?again', import.meta.url).href;
    const reloaded: { sharedSmalti: typeof sharedSmalti } = await import(again);
    expect(reloaded.sharedSmalti).not.toBe(sharedSmalti);
    const [first, second] = await Promise.all([
      sharedSmalti({ data }),
      reloaded.sharedSmalti({ data: `${data}/.` }),
    ]);
    expect(second).toBe(first);
    await expect(openSmalti({ data })).rejects.toThrow(/this same process.*sharedSmalti/);
    await first.close();
    await using third = await sharedSmalti({ data });
    expect(third).not.toBe(first);
  });

  it('warns once of each edited machine, whose handlers do not run', async () => {
    const warn = vi.fn();
    const define = (text: string) =>
      defineService({ name: 'test/shared', state: {}, commands: { greet: () => text } });
    const [first, edited] = [define('first'), define('edited')];
    await using member = await sharedSmalti({ machine: first, logger });
    for (const machine of [first, edited, edited, define('again')])
      await sharedSmalti({ machine, logger: { warn } });
    expect(warn.mock.calls.map(([text]) => text)).toEqual(
      Array(2).fill(expect.stringContaining('restart the process')),
    );
    expect(await member.commands.greet()).toBe('first');
  });

  it('accepts the copy of a machine from another bundle in production', async () => {
    vi.stubEnv('NODE_ENV', 'production');
    onTestFinished(() => void vi.unstubAllEnvs());
    const warn = vi.fn();
    const machine = defineService({ name: 'test/shared', state: {}, commands: { greet: () => 'hello' } });
    const minified = defineService({ name: 'test/shared', state: {}, commands: { greet: (_) => 'hello' } });
    await using member = await sharedSmalti({ machine, logger });
    expect(await sharedSmalti({ machine: minified, logger: { warn } })).toBe(member);
    expect(warn).not.toHaveBeenCalled();
  });

  it.each([
    ['another service', { machine: defineService({ name: 'test/other', state: {}, commands: { a() {} } }) }],
    ['the keyspace', {}],
  ])('refuses a machine if the instance runs %s', async (_, first) => {
    const machine = defineService({ name: 'test/shared', state: {}, commands: { a() {} } });
    await using _instance = await sharedSmalti({ ...first, logger });
    await expect(sharedSmalti({ machine })).rejects.toMatchObject({
      code: 'BAD_OPTION',
      message: expect.stringMatching(/called with test\/shared.*its own data directory/),
    });
  });

  it('refuses an opener with another signature', async () => {
    vi.stubEnv('NODE_ENV', 'production');
    onTestFinished(() => void vi.unstubAllEnvs());
    const warn = vi.fn();
    const opener = (signature: string) => ({ signature, open: noopMachine });
    const { signature } = noopMachine();
    await using _instance = await sharedSmalti({ machine: opener(signature), logger });
    await sharedSmalti({ machine: opener(signature), logger: { warn } });
    expect(warn).not.toHaveBeenCalled();
    await expect(sharedSmalti({ machine: opener('test/other') })).rejects.toThrow(/its own data directory/);
  });

  it('does not take an unset data for the instance in memory', async () => {
    await using _instance = await sharedSmalti();
    await expect(sharedSmalti({ data: undefined as never })).rejects.toMatchObject({ code: 'BAD_OPTION' });
  });

  it('shares the instance in memory with a call that has inMemory and an unset data', async () => {
    await using instance = await sharedSmalti();
    expect(await sharedSmalti({ data: undefined as never, inMemory: true })).toBe(instance);
  });

  it('opens again after a failure', async () => {
    await expect(sharedSmalti({ key: 'short' })).rejects.toMatchObject({ code: 'BAD_OPTION' });
    await (await sharedSmalti()).close();
  });
});
