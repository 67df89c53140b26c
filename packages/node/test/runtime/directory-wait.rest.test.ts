import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddress } from '@smalti/config/free-port';
import { SmaltiError, silentLogger } from '@smalti/core';
import type { LogStoreContext } from '@smalti/raft';
import { memoryStore } from '@smalti/storage-memory';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { HELD_LOCK_FILE, NODE_FOLDERS, NODE_LOCK } from '../../src/data-directory/layout.ts';
import { lockDirectory } from '../../src/data-directory/lock.ts';
import { beginRestore, finishRestore } from '../../src/data-directory/restore-target.ts';
import type { MemberOptions } from '../../src/embedded/generated/options.ts';
import { openMember } from '../../src/embedded/open-member.ts';
import { startWhenDirectoryIsFree } from '../../src/runtime/directory-wait.ts';

const OTHER = `process 4194305 on ${hostname()}`;
const LOCKED = new SmaltiError('STORAGE_LOCKED', 'locked', { details: { location: 'here' } });
const PORT_TAKEN = new SmaltiError('ADDRESS_IN_USE', 'port taken');

let data: string;
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'smalti-directory-wait-'));
  // Unlike `afterEach`, this runs after the members of the test have closed.
  onTestFinished(() => rmSync(data, { recursive: true, force: true, maxRetries: 5 }));
});

/** Makes the lock that this process holds look like the lock of another process. */
const disguiseHolder = (): void => writeFileSync(join(data, NODE_LOCK), `${OTHER}\n`);

async function holdAsOtherProcess(): Promise<() => Promise<void>> {
  const release = await lockDirectory(data, NODE_LOCK, 'a node');
  onTestFinished(release);
  disguiseHolder();
  return release;
}

/**
 * Runs a start that fails with each of `errors` and then succeeds. Pauses take no real time, and `onPause`
 * runs during each.
 */
function startWith(
  directoryTimeoutMs: number | undefined,
  errors: readonly Error[] = [],
  { signal, onPause }: { signal?: AbortSignal; onPause?: (nowMs: number) => unknown } = {},
) {
  let nowMs = 0;
  const clock = {
    now: () => nowMs,
    setTimer(delayMs: number, fire: () => void) {
      nowMs += delayMs;
      void Promise.resolve(onPause?.(nowMs)).then(fire);
      return { cancel: () => {} };
    },
  };
  const warn = vi.fn();
  const start = vi.fn(async () => 'started');
  for (const error of errors) start.mockRejectedValueOnce(error);
  const deps = { clock, logger: { ...silentLogger, warn }, signal };
  const outcome = startWhenDirectoryIsFree({ data, directoryTimeoutMs }, deps, start);
  return { outcome, start, warn, clock };
}

describe('with a timeout', () => {
  it('does not start before the holder has gone, and logs the holder once', async () => {
    const release = await holdAsOtherProcess();
    const { outcome, start, warn, clock } = startWith(5_000, [], {
      onPause: (nowMs) => nowMs > 1_000 && release(),
    });
    expect(await outcome).toBe('started');
    expect(clock.now()).toBeGreaterThan(1_000);
    expect(start).toHaveBeenCalledOnce();
    expect(warn.mock.calls.map(([text]) => text)).toEqual([expect.stringContaining(`in use by ${OTHER}`)]);
  });

  it('fails when the time has passed', async () => {
    await holdAsOtherProcess();
    const { outcome, start, clock } = startWith(700);
    await expect(outcome).rejects.toMatchObject({
      code: 'STORAGE_LOCKED',
      message: expect.stringMatching(/process 4194305 .*timed out after 700 ms.*raise --directory-timeout/),
    });
    expect(clock.now()).toBeCloseTo(700);
    expect(start).not.toHaveBeenCalled();
  });

  it('ends when the signal aborts, although no timer fires', async () => {
    await holdAsOtherProcess();
    const controller = new AbortController();
    const onPause = () => new Promise(() => queueMicrotask(() => controller.abort()));
    const { outcome } = startWith(5_000, [], { signal: controller.signal, onPause });
    await expect(outcome).rejects.toMatchObject({ code: 'ABORTED' });
  });

  it('retries for a holder that only a start reveals, and then for its ports', async () => {
    const { outcome, warn } = startWith(5_000, [LOCKED, LOCKED, PORT_TAKEN]);
    expect(await outcome).toBe('started');
    expect(warn).toHaveBeenCalledOnce();
  });

  it('waits for a process that has bound the ports, and locks the directory a moment later', async () => {
    const errors = [PORT_TAKEN, LOCKED, ...Array<Error>(20).fill(PORT_TAKEN)];
    const { outcome, warn } = startWith(60_000, errors);
    expect(await outcome).toBe('started');
    expect(warn.mock.calls.map(([text]) => text)).toEqual([expect.stringMatching(/: locked$/)]);
  });

  it('gives up on a port after three seconds if no process holds the directory', async () => {
    const { outcome, warn, clock } = startWith(60_000, Array<Error>(20).fill(PORT_TAKEN));
    await expect(outcome).rejects.toBe(PORT_TAKEN);
    expect(Math.floor(clock.now() / 1_000)).toBe(3);
    expect(warn).not.toHaveBeenCalled();
  });

  it('does not retry another error', async () => {
    const error = new SmaltiError('STORAGE_FOREIGN', 'foreign');
    await expect(startWith(5_000, [error]).outcome).rejects.toBe(error);
  });

  it('does not wait for this thread', async () => {
    onTestFinished(await lockDirectory(data, NODE_LOCK, 'a node'));
    await expect(startWith(5_000, [LOCKED]).outcome).rejects.toBe(LOCKED);
  });

  it('ignores the note of a holder that has died on another host, and takes no lock itself', async () => {
    writeFileSync(join(data, NODE_LOCK), 'process 1 on another-host\n');
    const { outcome, warn } = startWith(5_000);
    expect(await outcome).toBe('started');
    expect(warn).not.toHaveBeenCalled();
    expect(existsSync(join(data, HELD_LOCK_FILE))).toBe(false);
  });
});

it.each([LOCKED, PORT_TAKEN])('by default, $code fails at once and names the flag', async (error) => {
  await holdAsOtherProcess();
  const { outcome, clock } = startWith(undefined, [error]);
  await expect(outcome).rejects.toMatchObject({
    code: error.code,
    details: error.details,
    message: expect.stringMatching(new RegExp(`^${error.message}\\. .*set --directory-timeout`)),
  });
  expect(clock.now()).toBe(0);
});

it('by default, a port that an unrelated process has taken fails at once', async () => {
  await expect(startWith(undefined, [PORT_TAKEN]).outcome).rejects.toBe(PORT_TAKEN);
});

describe('a member', () => {
  async function open(options: Partial<MemberOptions>) {
    const member = await openMember({ data, logger: silentLogger, ...options });
    onTestFinished(() => member.close());
    return member;
  }

  it('names the option', async () => {
    await open({});
    disguiseHolder();
    await expect(open({})).rejects.toThrow(/is in use.* set directoryTimeoutMs /);
  });

  it('takes over the directory and the port of its predecessor', async () => {
    const options = { listen: await freeAddress(), key: 'the key of a test of waiting' };
    const old = await open(options);
    const { cluster } = old.group.status();
    disguiseHolder();
    const next = await open({ ...options, directoryTimeoutMs: '1m', logger: { warn: () => old.close() } });
    expect(next.group.status().cluster).toBe(cluster);
  });

  it('reports a running restore as the holder, and a killed one as unfinished', async () => {
    const { release } = await beginRestore(data);
    onTestFinished(release);
    await expect(open({})).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
    await release();
    await expect(open({})).rejects.toMatchObject({ code: 'STORAGE_CORRUPT' });
  });

  it('starts after the restore for which it has waited', async () => {
    const { release } = await beginRestore(data);
    onTestFinished(release);
    disguiseHolder();
    const warn = vi.fn(() => void finishRestore(data).then(release));
    await open({ directoryTimeoutMs: '1m', logger: { warn } });
    expect(warn).toHaveBeenCalledOnce();
  });

  it('refuses a restore that began and was killed during its start', async () => {
    const logStore = (context: LogStoreContext) => {
      mkdirSync(join(data, NODE_FOLDERS.unfinishedRestore));
      return memoryStore(context);
    };
    await expect(open({ plugins: { logStore } })).rejects.toThrow('holds an unfinished restore');
  });

  it('uses the id that another process has stored during the wait', async () => {
    const release = await holdAsOtherProcess();
    const seed = mkdtempSync(join(tmpdir(), 'smalti-directory-seed-'));
    onTestFinished(() => rmSync(seed, { recursive: true }));
    await (await open({ data: seed, id: 'chosen' })).close();
    const warn = (): void => {
      cpSync(seed, data, { recursive: true, filter: (file) => !file.endsWith(HELD_LOCK_FILE) });
      void release();
    };
    expect((await open({ directoryTimeoutMs: '1m', logger: { warn } })).node.id).toBe('chosen');
  });
});
