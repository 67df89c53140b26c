import {
  type GroupLog,
  noopMachine,
  SmaltiError,
  type Snapshot,
  silentLogger,
  silentMeter,
  type Transport,
  toNetworkId,
  toPeerId,
} from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { type MemoryData, MemorySnapshotStore, memoryStore } from '@smalti/storage-memory';
import { describe, expect, it, vi } from 'vitest';
import type { GroupMeter } from '../src/api/group.ts';
import { createNode } from '../src/node.ts';

/**
 * Returns a node whose components record when they are closed. The components named in `failing` fail to
 * close.
 *
 * @param data the stored data of the node's previous process.
 */
function createRecordingNode(failing: readonly string[], data?: MemoryData) {
  const sim = new Simulation();
  const { ports } = sim.node('n1');
  const closed: string[] = [];
  const close = (name: string): SmaltiError | null => {
    closed.push(name);
    return failing.includes(name) ? new SmaltiError('STORAGE_FAILED', `${name} failed`) : null;
  };
  const store = memoryStore({ ...ports, node: toPeerId('n1'), ...(data && { data }) });
  const openGroup = store.openGroup.bind(store);
  store.openGroup = (group, done) =>
    openGroup(group, (error, log) => done(error, error === null ? watched(log, close) : log));
  const closeStore = store.close.bind(store);
  store.close = (done) => {
    const failed = close('store');
    closeStore((error) => done(failed ?? error));
  };
  const transportGroup = { bonds: [], dial: () => {}, undial: () => {}, close: () => {} };
  const transport: Transport = {
    descriptor: { name: 'test/transport', version: '1.0.0', contract: 'transport', contractVersion: 1 },
    address: '',
    maxMessageBytes: 1 << 20,
    attach: () => transportGroup,
    close: async () => {
      const failed = close('transport');
      if (failed !== null) throw failed;
    },
  };
  const joined: string[] = [];
  const meter: GroupMeter = { ...silentMeter, joined: (group) => joined.push(group.status().group) };
  const platform = { ...ports, logger: silentLogger, meter };
  const node = createNode({ network: toNetworkId('test'), platform, store, transport });
  const join = (key: string) =>
    sim.complete(
      node.join({ keys: [new TextEncoder().encode(key.padEnd(16))], machine: noopMachine(), sync: [] }),
    );
  return { sim, platform, node, store, join, joined, closed };
}

/** Logs are named in the order in which they are closed. */
function watched(log: GroupLog, close: (name: string) => SmaltiError | null): GroupLog {
  const end = log.close.bind(log);
  log.close = (done) => {
    const failed = close('log');
    end((error) => done(failed ?? error));
  };
  return log;
}

describe('a node that is closed', () => {
  it.each([
    { failing: [], first: null },
    { failing: ['log'], first: 'log failed' },
    { failing: ['transport', 'store'], first: 'transport failed' },
    { failing: ['log', 'transport', 'store'], first: 'log failed' },
  ])(
    'closes all its resources even if $failing fail, and reports the first failure',
    async ({ failing, first }) => {
      const { sim, node, join, closed } = createRecordingNode(failing);
      await join('one');
      await join('two');
      const output = node.close().then(
        () => null,
        (error: Error) => error.message,
      );
      expect(await sim.complete(output)).toBe(first);
      expect(closed).toEqual(['log', 'log', 'transport', 'store']);
    },
  );
});

describe('a node whose checkpoint store fails', () => {
  const empty: Snapshot = { length: 0, items: () => [], append: () => {}, release: () => {} };
  const machine = {
    ...noopMachine(),
    createSnapshot: () => empty,
    emptySnapshot: () => empty,
    installSnapshot: () => {},
  };

  it.each(['before', 'after'])(
    '%s its group is open stops, even if the store is not in use',
    async (when) => {
      const { sim, platform, node } = createRecordingNode([]);
      const store = new MemorySnapshotStore(platform);
      if (when === 'before') store.fail();
      const keys = [new TextEncoder().encode('one'.padEnd(16))];
      await sim.complete(node.join({ keys, machine, sync: [], checkpoints: { store } }));
      if (when === 'after') store.fail();
      expect(await sim.complete(node.failed)).toMatchObject({ code: 'STORAGE_FAILED' });
      await sim.complete(node.close());
    },
  );
});

describe('at each step of a join and of the close of its group', () => {
  it.each(['the node closes', 'the group is joined again', 'the store fails'])(
    '%s, and each machine closes once, before the store',
    async (event) => {
      for (let steps = 0, isOver = false; !isOver; steps++) {
        const { sim, node, store, closed } = createRecordingNode([]);
        const groups = new Set<{ close(): Promise<void> }>();
        const close = async (): Promise<void> => {
          await new Promise<void>((resolve) => sim.schedule(5, 'machine closes', resolve));
          closed.push('machine');
        };
        const join = async () => {
          const group = await node.join({
            keys: [new Uint8Array(16)],
            machine: { ...noopMachine(), close },
            sync: [],
          });
          groups.add(group);
          return group;
        };
        let hasEnded = false;
        const first = join()
          .then((group) => group.close())
          .catch((error) => error.code)
          .finally(() => {
            hasEnded = true;
          });
        await sim.runUntil(() => hasEnded || sim.events >= steps, 1_000);
        isOver = hasEnded;
        if (event === 'the store fails') store.fail();
        else await sim.complete<unknown>(event === 'the node closes' ? node.close() : join());
        expect(await sim.complete(first)).toBeOneOf(
          event === 'the store fails' ? [undefined, 'STORAGE_FAILED'] : [undefined],
        );
        // `await using` repeats the close, which must not affect a group that was joined since.
        await sim.complete(Promise.allSettled([[...groups][0]?.close(), node.close()]));
        expect(
          closed.filter((name) => name !== 'log'),
          `after ${steps} steps`,
        ).toEqual([...Array(groups.size).fill('machine'), 'transport', 'store']);
        expect([store.data.inUse, sim.idle]).toEqual([false, 'no event is scheduled']);
      }
    },
  );
});

it('joins a group while another one is still closing, and lets only the join of that one wait', async () => {
  const { sim, node, join, joined } = createRecordingNode([]);
  let endClose = (): void => {};
  const machine = { ...noopMachine(), close: () => new Promise<void>((resolve) => (endClose = resolve)) };
  const options = { keys: [new Uint8Array(16)], machine, sync: [] };
  const slow = await sim.complete(node.join(options));
  void slow.close();
  const again = node.join({ ...options, machine: noopMachine() });
  const other = await join('other');
  await sim.runFor(1_000);
  expect(joined).toEqual([slow.status().group, other.status().group]);
  endClose();
  expect((await sim.complete(again)).status().group).toBe(slow.status().group);
  await sim.complete(node.close());
});

it('passes each joined group to the meter once', async () => {
  const { sim, node, join, joined } = createRecordingNode([]);
  const groups = [await join('one'), await join('one'), await join('two')];
  expect(joined).toEqual([groups[0]?.id, groups[2]?.id]);
  await sim.complete(node.close());
});

it('returns the owner of a group’s checkpoints before it joins', async () => {
  const { sim, node, store, join } = createRecordingNode([]);
  const keys = [new TextEncoder().encode('one'.padEnd(16))];
  const owner = node.ownerOf({ keys, machine: noopMachine(), sync: [] });
  const group = await join('one');
  const { node: id, incarnation } = store.identity;
  expect(owner).toEqual({ node: id, incarnation, group: group.id });
  await sim.complete(node.close());
});

it('reports its stored commit index while it is still reading its log', async () => {
  const keys = [new TextEncoder().encode('one'.padEnd(16))];
  const alone = { keys, machine: noopMachine(), sync: [], peers: { n1: 'n1' }, bootstrap: true };
  const before = createRecordingNode([]);
  const group = await before.sim.complete(before.node.join(alone));
  for (let i = 0; i < 3; i++) await before.sim.complete(group.execute());
  await before.sim.complete(before.node.close());
  const [kept] = before.store.data.groups.values();
  const { commit = 0 } = kept?.hardState ?? {};
  expect(commit).toBeGreaterThan(1);

  const { sim, node, store } = createRecordingNode([], before.store.data);
  const openGroup = store.openGroup.bind(store);
  store.openGroup = (id, done) =>
    openGroup(id, (error, log) => {
      const read = log.read.bind(log);
      // A search of the log never finishes.
      log.read = (first, last, maxBytes, report) => {
        if (first === last) read(first, last, maxBytes, report);
      };
      done(error, log);
    });
  const joined = await sim.complete(node.join(alone));
  await sim.runFor(100);
  const { committed, applied } = joined.status();
  expect([committed.index, applied.index]).toEqual([commit, 0]);
});

it('refuses a machine whose apply is async', async () => {
  const { sim, node } = createRecordingNode([]);
  const keys = [new TextEncoder().encode('one'.padEnd(16))];
  const machine = { ...noopMachine(), apply: async () => {} };
  const refused = node
    .join({ keys, machine: machine as never, sync: [] })
    .catch((error: SmaltiError) => error);
  expect(await sim.complete(refused)).toMatchObject({
    code: 'PLUGIN_MISMATCH',
    message: expect.stringContaining('apply of @smalti/core is async'),
  });
  await sim.complete(node.close());
});

it('leads immediately after bootstrapping alone, but waits after a restart', async () => {
  const keys = [new TextEncoder().encode('one'.padEnd(16))];
  const timing = { heartbeatMs: 1_000, electionMinMs: 60_000, electionMaxMs: 70_000 };
  const alone = { keys, machine: noopMachine(), sync: [], peers: { n1: 'n1' }, bootstrap: true, timing };
  const before = createRecordingNode([]);
  const bootstrapped = await before.sim.complete(before.node.join(alone));
  await before.sim.runFor(59_000);
  expect(bootstrapped.status()).toMatchObject({ role: 'leader', cluster: expect.any(String) });
  await before.sim.complete(before.node.close());

  const { sim, node } = createRecordingNode([], before.store.data);
  const again = await sim.complete(node.join(alone));
  await sim.runFor(59_000);
  expect(again.status().role).toBe('follower');
  await sim.complete(node.close());
});

it('runs its end-of-turn work once, however many calls were made', async () => {
  const { sim, platform, node, join } = createRecordingNode([]);
  const group = await join('one');
  const looks = vi.spyOn(platform.scheduler, 'endOfTurn');
  const asked = Array.from({ length: 100 }, () => group.execute().catch(() => {}));
  expect(looks).toHaveBeenCalledTimes(1);
  await sim.complete(node.close());
  await sim.complete(Promise.all(asked));
});

describe('a node that was in a cluster', () => {
  const keys = [new TextEncoder().encode('one'.padEnd(16))];
  const alone = { keys, machine: noopMachine(), sync: [], peers: { n1: 'n1' }, bootstrap: true };

  async function left(): Promise<MemoryData> {
    const { sim, node, store } = createRecordingNode([]);
    const group = await sim.complete(node.join(alone));
    await sim.complete(group.execute());
    await sim.complete(node.close());
    return store.data;
  }

  it('refuses to join another one with the same directory', async () => {
    const { sim, node, closed } = createRecordingNode([], await left());
    const joined = node.join({ ...alone, cluster: 'ab'.repeat(16) }).catch((error: SmaltiError) => error);
    expect(await sim.complete(joined)).toMatchObject({ code: 'STORAGE_FOREIGN' });
    expect(closed).toEqual(['log']);
    await sim.complete(node.close());
  });

  it('stops if the end of its log cannot be read, and joins nothing more', async () => {
    const { sim, node, store, join } = createRecordingNode([], await left());
    const openGroup = store.openGroup.bind(store);
    const failed = new SmaltiError('STORAGE_FAILED', 'a fault was planted');
    store.openGroup = (id, done) =>
      openGroup(id, (error, log) => {
        log.read = (_first, _last, _maxBytes, report) => report(failed, []);
        done(error, log);
      });
    await sim.complete(node.join(alone));
    expect(await sim.complete(node.failed)).toBe(failed);
    await expect(join('two')).rejects.toBe(failed);
    await sim.complete(node.close());
  });

  it('reports why it cannot start, even if closing its log then fails', async () => {
    const { sim, platform, node, store, closed } = createRecordingNode(['log'], await left());
    const openGroup = store.openGroup.bind(store);
    store.openGroup = (id, done) =>
      openGroup(id, (error, log) => {
        store.fail('the disk is gone');
        platform.clock.setTimer(1, () => done(error, log));
      });
    const joined = node.join(alone).catch((error: SmaltiError) => error);
    expect(await sim.complete(joined)).toMatchObject({ message: 'n1: the disk is gone' });
    expect(closed).toEqual(['log']);
  });

  it('continues if a callback that inspects its machine throws or aborts', async () => {
    const { sim, node } = createRecordingNode([], await left());
    const group = await sim.complete(node.join(alone));
    await sim.complete(group.execute());
    const next = group.status().applied.index + 1;
    const end = new AbortController();
    const looks = [
      group.at(next, () => {
        throw new TypeError('a bug');
      }),
      group.at(next, () => end.abort(), { signal: end.signal }),
      group.at(next, (_, { index }) => index),
    ];
    const ends = Promise.allSettled(looks);
    await sim.complete(group.execute());
    expect(await sim.complete(ends)).toEqual([
      { status: 'rejected', reason: new TypeError('a bug') },
      { status: 'rejected', reason: expect.objectContaining({ code: 'ABORTED' }) },
      { status: 'fulfilled', value: next },
    ]);
    await sim.complete(node.close());
  });
});
