import { AsyncLocalStorage, createHook } from 'node:async_hooks';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger as logger } from '@smalti/core';
import { nodePlatform } from '@smalti/platform-node';
import { describe, expect, it, onTestFinished } from 'vitest';
import { SmaltiSessionStore } from '../src/adapters/express-session.ts';
import { connectSmalti } from '../src/client.ts';
import { type Collections, defineMachine, defineService, openSmalti } from '../src/index.ts';
import { testCluster } from '../src/testing.ts';

const request = new AsyncLocalStorage<string>();
const current = (): string => request.getStore() ?? 'none';

/** Runs `start` in a request, and resolves with the context in which its callback is called. */
function contextOf(start: (callback: () => void) => unknown): Promise<string> {
  return new Promise((resolve) => request.run('starter', start, () => resolve(current())));
}

it('the scheduler and the clock call back in the context of no request', async () => {
  const { scheduler, clock } = nodePlatform();
  expect(await contextOf((callback) => scheduler.endOfTurn(callback))).toBe('none');
  expect(await contextOf((callback) => scheduler.nextTurn(callback))).toBe('none');
  expect(await contextOf((callback) => clock.setTimer(0, callback))).toBe('none');
});

it.each([defineMachine, defineService as unknown as typeof defineMachine])(
  'the handlers of $name see no other request',
  async (define) => {
    const machine = define({
      name: 'example.com/context',
      state: {},
      commands: { write: current },
      queries: { read: current },
    });
    await using member = await request.run('opener', () =>
      openSmalti({ inMemory: true, machine, logger, http: '127.0.0.1:0' }),
    );
    await using client = await connectSmalti(`ws://${member.servers.http}`, { machine });
    await using cluster = await testCluster({ machine, nodes: 1, logger });
    for (const { commands, queries } of [member, client, cluster.node('n1')]) {
      const calls = ['a', 'b'].flatMap((name) => request.run(name, () => [commands.write(), queries.read()]));
      expect(await Promise.all(calls)).toEqual(Array(4).fill('none'));
    }
    expect(await client.queries.read(undefined, { consistency: 'weak' })).toBe('none');
  },
);

describe.each(['member', 'client'])('on a %s that a request has opened', (kind) => {
  async function use(
    test: (smalti: Collections & { close(): Promise<void> }) => Promise<void>,
  ): Promise<void> {
    await using member = await request.run('opener', () =>
      openSmalti({ inMemory: true, logger, http: '127.0.0.1:0' }),
    );
    await using client = await request.run('opener', () => connectSmalti(`ws://${member.servers.http}`));
    await test(kind === 'member' ? member : client);
  }

  it('a job sees the context of its worker, and not that of its producer or of the job before it', () =>
    use(async (smalti) => {
      const queue = smalti.queue<string>('jobs', { keepResultMs: 60_000 });
      const jobs = await Promise.all(['a', 'b'].map((name) => request.run(name, () => queue.put(name))));
      const handler = ({ value }: { value: string }): string => {
        const seen = current();
        request.enterWith(value);
        return seen;
      };
      void request.run('starter', () => queue.work(handler, { concurrency: 2 }));
      expect(await Promise.all(jobs.map(({ id }) => queue.result(id)))).toEqual(['starter', 'starter']);
    }));

  it('a schedule sees the context of its declaration', () =>
    use(async (smalti) => {
      const seen = contextOf(async (handler) => {
        await smalti.schedule('yearly', '0 0 1 1 *', handler).stored;
        await request.run('other', () => smalti.runSchedule('yearly'));
      });
      expect(await seen).toBe('starter');
    }));

  it('the callbacks of a session store keep their own request', () =>
    use(async (smalti) => {
      const store = new SmaltiSessionStore(smalti);
      const visit = () =>
        new Promise((resolve) => store.get('id', () => store.destroy('id', () => resolve(current()))));
      expect(await Promise.all(['a', 'b'].map((name) => request.run(name, visit)))).toEqual(['a', 'b']);
    }));

  it('listeners see neither the request that writes nor the one that closes', () =>
    use(async (smalti) => {
      const cell = smalti.cell<number>('cell');
      const mirror = await cell.mirror();
      const held = await smalti.lock('lock').acquire();
      const changed = contextOf((listener) => mirror.subscribe(listener));
      await request.run('writer', () => cell.set(1));
      expect(await changed).toBe('starter');
      const closed = contextOf((listener) => mirror.subscribe(listener));
      const aborted = contextOf((listener) => held.signal.addEventListener('abort', listener));
      void aborted.then(() => held.release());
      await request.run('closer', () => Promise.all([mirror.close(), smalti.close()]));
      expect([await closed, await aborted]).toEqual(['starter', 'none']);
    }));

  it('the callbacks of a call, and the loops of watchers and subscribers, keep their own request', () =>
    use(async (smalti) => {
      const [cell, topic] = [smalti.cell<string>('cell'), smalti.topic<string>('topic')];
      const run = async (): Promise<string[]> => {
        const seen = new Set<string>();
        const note = (): string => String(seen.add(current()).size);
        const streams = [cell.watch(), await topic.subscribe()];
        await smalti.lock('lock').run(note);
        await cell.update(note);
        await topic.publish('a');
        for (const stream of streams) for await (const _ of stream) if (note()) break;
        return [...seen];
      };
      expect(await Promise.all(['a', 'b'].map((name) => request.run(name, run)))).toEqual([['a'], ['b']]);
    }));
});

it('a connection listener does not see the request that closes its client', async () => {
  await using cluster = await testCluster({ nodes: 1, logger });
  const client = await cluster.connect();
  const seen = contextOf((listener) => client.onConnectionChange(listener));
  await request.run('closer', () => client.close());
  expect(await seen).toBe('starter');
});

it('each call of a ticket function sees the request that has connected', async () => {
  const ticketValidator = {
    descriptor: { name: 'names', version: '1', contract: 'ticket-validator', contractVersion: 1 },
    validate: async (subject: string, now: number) => ({ subject, expiresAt: now + 3000, grants: {} }),
  } as const;
  await using cluster = await testCluster({ nodes: 1, logger, plugins: { ticketValidator } });
  const seen: string[] = [];
  const ticket = (): string => {
    seen.push(current());
    return 'ada';
  };
  await request.run('opener', () => cluster.connect({ ticket }));
  await request.run('other', () => cluster.advance(2500));
  expect(seen).toEqual(['opener', 'opener']);
});

it('no async scope counts as an open handle for Jest', async () => {
  const data = mkdtempSync(join(tmpdir(), 'smalti-scopes-'));
  const scopes = new Set<string>();
  const hook = createHook({
    init(_id, type, _trigger, resource: { hasRef?(): boolean }) {
      if (type.startsWith('Smalti')) scopes.add(`${type}: ${resource.hasRef?.()}`);
    },
  }).enable();
  onTestFinished(() => {
    hook.disable();
    rmSync(data, { recursive: true });
  });
  await (await openSmalti({ data, logger })).close();
  expect([...scopes].sort()).toEqual(['Smalti: false', 'SmaltiDiskCall: false']);
});
