import { type DefinedMachine, defineMachine, mapOf, PagedStore } from '@smalti/machine';
import { describe, expect, it } from 'vitest';
import { Cluster, counters, PAGING, TOTAL } from './counters-cluster.ts';

const HEAP_BYTES = 100_000;
/** The changes of this many rows exceed the heap. */
const TOO_MANY_ROWS = 1_000;
const HEAP_FULL = { code: 'MACHINE_FAILED', cause: { details: { reason: 'heap-full' } } };

interface Setup {
  readonly size?: number;
  readonly machine?: () => DefinedMachine;
  readonly limitOf?: (id: string) => number;
  /** Returns the used heap for the size of an overlay. By default the heap holds nothing else. */
  readonly usedBytes?: (overlayBytes: number) => number;
}

function start({
  size = 1,
  machine = counters,
  limitOf = () => HEAP_BYTES,
  usedBytes = (bytes) => bytes,
}: Setup): Promise<Cluster> {
  // A node gets its heap just before its machine, and may replay before the cluster lists it.
  let booting: { machine?: DefinedMachine } = {};
  const heap = (id: string) => {
    const node: typeof booting = {};
    booting = node;
    return {
      limit: limitOf(id),
      get lasting() {
        return usedBytes(node.machine?.overlayBytes ?? 0);
      },
    };
  };
  const createMachine = (): DefinedMachine => {
    booting.machine ??= machine();
    return booting.machine;
  };
  return new Cluster(size, () => ({ paging: PAGING }), createMachine, { heap }).ready();
}

async function restart(cluster: Cluster, ids = cluster.ids): Promise<void> {
  for (const id of ids) cluster.kill(id);
  for (const id of ids) await cluster.boot(id);
  await cluster.sim.runFor(10_000);
}

const failures = (cluster: Cluster) =>
  cluster.ids.map((id) => cluster.member(id).group.status().machineFailure);

describe('a command whose changes exceed the heap', () => {
  it.each([1, 3])('stops %i nodes at each start, until it is skipped', async (size) => {
    const cluster = await start({ size });
    await cluster.add(0, 100);
    await cluster.checkpoint();
    await cluster.add(0, 10);
    await expect(cluster.add(0, TOO_MANY_ROWS)).rejects.toMatchObject({
      ...HEAP_FULL,
      message: expect.stringMatching(/command add is out of memory.*--max-old-space-size.*smalti skip/),
    });
    await restart(cluster);
    const { at } = failures(cluster)[0] ?? expect.fail();
    expect(failures(cluster)).toEqual(Array(size).fill({ at, skippable: true, skippedBy: null }));
    const leader = cluster.running.find(({ group }) => group.status().role === 'leader') ?? expect.fail();
    await cluster.sim.complete(leader.group.skip(at.index, { reason: 'too large' }));
    await cluster.sim.runFor(1_000);
    expect(cluster.logs.splice(0).filter((text) => /damaged|repair/.test(text))).toEqual([]);
    await restart(cluster);
    await cluster.expectHealthy(110);
  });

  it.each(['returns', 'rejects'])(
    'stops only the node with the small heap if the handler catches the error and %s',
    async (reaction) => {
      const machine = defineMachine({
        name: 'example.com/careless',
        state: { rows: mapOf<number>() },
        commands: {
          add({ rows }, [from, to]: [number, number], { reject }) {
            for (let i = from; i < to; i++) {
              try {
                rows.update(`${i}`, (count = 0) => count + 1);
              } catch {
                if (reaction === 'rejects') reject('failed');
              }
            }
          },
        },
        queries: { total: ({ rows }) => [...rows.values()].reduce((sum, count) => sum + count, 0) },
      });
      let small: string | null = 'n3';
      const cluster = await start({
        size: 3,
        machine,
        limitOf: (id) => (id === small ? 1 : 10) * HEAP_BYTES,
      });
      await cluster.sim.complete(
        cluster.member('n1').group.execute(machine.command('add', [0, TOO_MANY_ROWS])),
      );
      await cluster.sim.runFor(5_000);
      expect(failures(cluster)).toMatchObject([null, null, { skippable: true }]);
      const { group, machine: stopped } = cluster.member('n3');
      expect(stopped.overlayBytes).toBeLessThan(HEAP_BYTES);
      await expect(cluster.sim.complete(group.query(TOTAL, 'weak'))).rejects.toMatchObject(HEAP_FULL);
      small = null;
      cluster.logs.length = 0;
      await restart(cluster, ['n3']);
      await cluster.expectHealthy(TOO_MANY_ROWS);
    },
  );

  it.each([0, 1])('stops a machine on a PagedStore with %i initial items', async (initialItems) => {
    const machine = (): DefinedMachine => {
      const { descriptor, signature, commands, queries, results } = counters();
      const store = new PagedStore();
      const fill = (count: number): void => {
        for (let i = 0; i < count; i++) store.set(Uint8Array.of(i >> 8, i), new Uint8Array(0));
      };
      fill(initialItems);
      return {
        descriptor,
        signature,
        commands,
        queries,
        results,
        version: 1,
        oldestVersion: 1,
        memory: 0,
        versionFor: () => 1,
        grows: () => true,
        apply: () => fill(TOO_MANY_ROWS),
        query: () => store.size,
        createSnapshot: () => store.capture(),
        emptySnapshot: () => PagedStore.snapshotOf(null),
        openSnapshot: (view) => PagedStore.snapshotOf(view),
        installSnapshot: (snapshot) => store.install(snapshot),
        get overlayBytes() {
          return store.overlayBytes;
        },
      };
    };
    await expect((await start({ machine })).add(0, 1)).rejects.toMatchObject(HEAP_FULL);
  });

  it('stops if it only enlarges values that are in the overlay', async () => {
    const machine = defineMachine({
      name: 'example.com/texts',
      state: { rows: mapOf<string>() },
      commands: {
        fill({ rows }, length: number) {
          for (let i = 0; i < 50; i++) rows.set(`${i}`, '.'.repeat(length));
        },
      },
    });
    const cluster = await start({ machine });
    const fill = (length: number) =>
      cluster.sim.complete(cluster.member('n1').group.execute(machine.command('fill', length)));
    await fill(1);
    await expect(fill(HEAP_BYTES / 25)).rejects.toMatchObject(HEAP_FULL);
  });

  it('stops in time if its changes need twice their estimate', async () => {
    let peakBytes = 0;
    const usedBytes = (overlayBytes: number): number => {
      peakBytes = 2 * overlayBytes;
      return peakBytes;
    };
    await expect((await start({ usedBytes })).add(0, TOO_MANY_ROWS)).rejects.toMatchObject(HEAP_FULL);
    expect(peakBytes).toBeLessThan(HEAP_BYTES);
  });
});

it('small commands apply although the heap is full', async () => {
  const cluster = await start({ usedBytes: () => HEAP_BYTES });
  for (let from = 0; from < 200; from += 20) await cluster.add(from, from + 20);
  await cluster.expectHealthy(200);
});

it('garbage does not stop a large command that fits', async () => {
  let samples = 0;
  const cluster = await start({ usedBytes: (bytes) => (++samples % 8 === 0 ? bytes : HEAP_BYTES) });
  await cluster.add(0, 200);
  expect(cluster.paging('n1')?.overlayBytes).toBeGreaterThan(0.4 * HEAP_BYTES);
  await cluster.expectHealthy(200);
});
