/*
 * Interrupts a member that has a real data directory, at each call of its plugins, of its machine and of
 * `node:fs/promises`.
 */
import { getEventListeners } from 'node:events';
import { existsSync, promises as fs, mkdtempSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Leaks } from '@smalti/config/leaks';
import { SmaltiError, type StoreCallback, silentLogger } from '@smalti/core';
import { findHolder, nodePlatform } from '@smalti/platform-node';
import { MemorySnapshotStore, memoryStore } from '@smalti/storage-memory';
import { memoryHub } from '@smalti/transport-memory';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { type MachineMember, openSmalti } from '../../src/index.ts';
import { names, SIGNATURE } from '../hand-written-machine.ts';

const FILE_CALLS = ['mkdir', 'open', 'rename', 'rm', 'writeFile'] as const;

const home = mkdtempSync(join(tmpdir(), 'smalti-points-'));
let current: Run | null = null;

beforeAll(() => {
  const real = { ...fs };
  for (const name of FILE_CALLS) {
    const call = async (path: unknown, ...rest: unknown[]) => {
      // The lock's trial file has a random suffix.
      const stablePath = String(path).replace(/(?<=\.flock-)\w+$/, 'trial');
      if (current !== null && stablePath.startsWith(current.data))
        current.reach(
          `${name} .${stablePath.slice(current.data.length)}`,
          Object.assign(new Error('injected'), { code: 'EIO' }),
        );
      return await Reflect.apply(real[name], fs, [path, ...rest]);
    };
    Object.assign(fs, { [name]: call });
  }
  syncBuiltinESMExports();
  return () => {
    for (const name of FILE_CALLS) Object.assign(fs, { [name]: real[name] });
    syncBuiltinESMExports();
  };
});
afterAll(() => rmSync(home, { recursive: true }));

/**
 * Each function is called when its point is first reached, with the error that a failure there would have.
 */
type Events = Record<string, (run: Run, error: Error) => void>;

const abort: Events[string] = (run) => run.abort.abort();
const fail: Events[string] = (_, error) => {
  throw error;
};

/** One start and close in a new directory. */
class Run {
  readonly data = join(mkdtempSync(join(home, 'run-')), 'data');
  readonly abort = new AbortController();
  readonly leaks = new Leaks();
  /** The points that were reached, in order. */
  readonly points: string[] = [];
  member: MachineMember<string, string | null, number> | null = null;
  readonly #events: Events;

  constructor(events: Events = {}) {
    this.#events = events;
  }

  reach(point: string, error: Error = new SmaltiError('STORAGE_FAILED', `injected as the ${point}`)): void {
    const isFirst = !this.points.includes(point);
    this.points.push(point);
    if (isFirst) this.#events[point]?.(this, error);
  }

  /** Resolves with the error of the start or of the close, or with null. */
  async openAndClose(): Promise<unknown> {
    current = this;
    try {
      this.member = await this.#open();
      this.reach('online');
      await this.member.close();
      return null;
    } catch (error) {
      return error;
    }
  }

  #open() {
    const hub = memoryHub(nodePlatform({ logger: silentLogger }));
    return openSmalti({
      data: this.data,
      id: 'one',
      listen: '127.0.0.1:1',
      key: 'ab'.repeat(32),
      logger: silentLogger,
      signal: this.abort.signal,
      machine: {
        signature: SIGNATURE,
        open: async () => {
          const close = await this.#acquire('machine');
          return names(() => ({ close }));
        },
      },
      plugins: {
        logStore: (context) => this.#openStore('log', () => memoryStore(context)),
        checkpointStore: (context) => this.#openStore('checkpoints', () => new MemorySnapshotStore(context)),
        transport: async (context) => {
          const release = await this.#acquire('transport');
          const transport = hub.transport(context.listen, context);
          const close = transport.close.bind(transport);
          return Object.assign(transport, { close: () => close().then(release) });
        },
      },
    });
  }

  /** Opens a resource, and returns the function that closes it. Both take a turn of the event loop. */
  async #acquire(name: string): Promise<() => Promise<void>> {
    this.reach(`${name} opens`);
    const closed = this.leaks.open(name);
    await nextTurn();
    return async () => {
      await nextTurn();
      if (name !== 'transport' && name !== 'log' && !(await this.#isLocked()))
        this.leaks.open(`${name} that has outlived the lock`);
      if (this.points.includes(`${name} closes`) && name === 'machine')
        this.leaks.open('second close of the machine');
      closed();
      this.reach(`${name} closes`);
    };
  }

  async #openStore<Store extends { close(done: StoreCallback): void }>(
    name: string,
    create: () => Store,
  ): Promise<Store> {
    const release = await this.#acquire(name);
    const store = create();
    const close = store.close.bind(store);
    store.close = (done) => close(() => void release().then(() => done(null), done));
    return store;
  }

  async #isLocked(): Promise<boolean> {
    return existsSync(this.data) && (await findHolder(this.data, 'lock')) !== null;
  }

  /** Only a pending `open` of the machine may outlast an aborted start. */
  async expectRelease(): Promise<void> {
    if (this.#events['machine opens'] !== abort) return await this.expectNothingLeft();
    await vi.waitFor(() => this.expectNothingLeft(), { interval: 5, timeout: 30_000 });
  }

  async expectNothingLeft(): Promise<void> {
    const left = [...this.leaks.remaining, ...getEventListeners(this.abort.signal, 'abort')];
    expect({ left, isLocked: await this.#isLocked() }, `at ${Object.keys(this.#events)}`).toEqual({
      left: [],
      isLocked: false,
    });
  }
}

/** Returns the points of an undisturbed start, and those of its close. */
async function findPoints(): Promise<{ start: string[]; close: string[] }> {
  const run = new Run();
  expect(await run.openAndClose()).toBeNull();
  await run.expectNothingLeft();
  const points = [...new Set(run.points)];
  return {
    start: points.slice(0, points.indexOf('online')),
    close: points.slice(points.indexOf('online') + 1),
  };
}

it('a start that is aborted at any point rejects, and releases everything', async () => {
  const { start } = await findPoints();
  // A node records its start only when that has succeeded.
  for (const point of start.filter((each) => each !== 'open ./last-open')) {
    const run = new Run({ [point]: abort });
    expect(await run.openAndClose(), point).toMatchObject({ code: 'ABORTED' });
    await run.expectRelease();
    for (const later of ['machine opens', 'checkpoints opens'])
      if (later !== point && start.indexOf(point) <= start.indexOf('machine opens'))
        expect(run.points, point).not.toContain(later);
  }
});

it('a start or a close that fails at any point reports the cause, and releases everything', async () => {
  const { start, close } = await findPoints();
  for (const point of [...start, ...close]) {
    const run = new Run({ [point]: fail });
    const error = await run.openAndClose();
    // The record of the last start only shortens the next one, and the second lock only decides between
    // simultaneous starts. The node does not need its .gitignore.
    if (/(last-open|lock-smalti-node|gitignore)$/.test(point)) expect(error, point).toBeNull();
    else
      expect(error, point).toMatchObject({
        code: expect.stringMatching(/^(STORAGE|MACHINE)_/),
        message: expect.stringMatching(/injected|EIO/),
      });
    await run.expectRelease();
  }
});

it.each([
  ['machine opens', 'ABORTED', abort],
  ['checkpoints opens', 'ABORTED', abort],
  ['mkdir ./checkpoints', 'STORAGE_ACCESS', fail],
])(
  'a start that ends at "%s" with %s keeps that error if any step of its cleanup fails',
  async (first, code, event) => {
    for (const point of (await findPoints()).close) {
      const run = new Run({ [first]: event, [point]: fail });
      expect(await run.openAndClose(), point).toMatchObject({ code });
      await run.expectRelease();
    }
  },
);

it('a second close at any point of the first ends only when everything is released', async () => {
  for (const point of (await findPoints()).close) {
    let left: Promise<string[]> | undefined;
    const run = new Run({
      [point]: ({ member, leaks }) => {
        left = member?.close().then(() => leaks.remaining);
      },
    });
    expect([await run.openAndClose(), await left], point).toEqual([null, []]);
    await run.expectRelease();
  }
});
