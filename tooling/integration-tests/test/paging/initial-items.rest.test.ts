import { failuresOf, stateMachineSuite } from '@smalti/compliance';
import { jsonCodec, type Snapshot, type SnapshotStateMachine, textCodec } from '@smalti/core';
import { PagedStore } from '@smalti/machine';
import { describe, expect, it, vi } from 'vitest';
import { SimCluster } from '../../src/sim-cluster.ts';

type Bank = SnapshotStateMachine<string, string, number>;
const PAGED = { paging: { cacheBytes: 0 } };

/** A command moves 10 from the treasury to an account. */
function bank(opensViews: boolean): Bank {
  const store = new PagedStore();
  const get = (name: string) =>
    Number(textCodec.decode(store.get(textCodec.encode(name)) ?? Uint8Array.of()));
  const add = (name: string, amount: number) =>
    store.set(textCodec.encode(name), textCodec.encode(String(get(name) + amount)));
  for (const name of ['fees', 'reserve', 'treasury']) add(name, 100);
  return {
    descriptor: { name: 'bank', version: '1.0.0', contract: 'state-machine', contractVersion: 1 },
    signature: 'example.com/bank/1',
    commands: jsonCodec(),
    queries: jsonCodec(),
    results: jsonCodec(),
    apply(name) {
      add(name, 10);
      add('treasury', -10);
      return get('treasury');
    },
    query: get,
    createSnapshot: () => store.capture(),
    emptySnapshot: () => PagedStore.snapshotOf(null),
    openSnapshot: (view) => (opensViews ? PagedStore.snapshotOf(view) : null),
    installSnapshot: (snapshot) => store.install(snapshot),
    get overlayBytes() {
      return store.overlayBytes;
    },
  };
}

describe.each([
  ['opens', () => bank(true)],
  ['declines', () => bank(false)],
])('a machine with initial items that %s views', (_, machine) => {
  async function afterPayment(size: number, isPaged: (id: string) => boolean) {
    const checkpoints = (id: string) => (isPaged(id) ? PAGED : {});
    const cluster = await new SimCluster<string, string, number, Bank>({
      size,
      machine,
      checkpoints,
    }).ready();
    await cluster.sim.complete((await cluster.untilLeader()).group.execute('ada'));
    const expectBalances = async (id: string) => {
      const { group } = cluster.member(id);
      await cluster.sim.complete(group.when.online({ timeoutMs: 60_000 }), 70_000);
      for (const [name, amount] of Object.entries({ ada: 10, fees: 100, reserve: 100, treasury: 90 }))
        expect((await cluster.sim.complete(group.query(name, 'strong'))).result, name).toBe(amount);
    };
    const checkpoint = (id: string) => cluster.sim.complete(cluster.member(id).group.checkpoints.take());
    return { cluster, expectBalances, checkpoint };
  }

  it('has the same state and checkpoint with and without paging', async () => {
    const { expectBalances, checkpoint } = await afterPayment(2, (id) => id === 'n1');
    await expectBalances('n1');
    expect((await checkpoint('n1')).root).toBe((await checkpoint('n2')).root);
    await expectBalances('n1');
  });

  it('keeps them in a restart with paging, and in a repair from the log after a start from a checkpoint', async () => {
    let isPaged = false;
    const { cluster, expectBalances, checkpoint } = await afterPayment(1, () => isPaged);
    isPaged = true;
    cluster.crash('n1');
    await cluster.boot('n1');
    await expectBalances('n1');
    await checkpoint('n1');
    cluster.crash('n1');
    await cluster.boot('n1');
    await expectBalances('n1');
    cluster.store('n1').data.parts.clear();
    const read = cluster.member('n1').group.query('fees', 'weak');
    await expect(cluster.sim.complete(read)).rejects.toMatchObject({ code: 'OFFLINE' });
    await cluster.sim.runFor(30_000);
    await expectBalances('n1');
  });

  it('passes the state machine suite', async () => {
    const suite = stateMachineSuite<string, string, number>(
      {
        abilities: ['snapshot'],
        create: machine,
        command: (random) => `account ${random.below(30)}`,
        query: () => 'treasury',
      },
      { seeds: 1 },
    );
    expect(await failuresOf(suite)).toEqual([]);
  });
});

describe('a large initial state', () => {
  const nameOf = (rank: number) => `account ${String(rank).padStart(6, '0')}`;
  const account = nameOf(77_000);

  /** Starts a sole voter whose first snapshot generates 100,000 accounts. */
  async function start(machine: Bank) {
    const items = vi.fn<Snapshot['items']>((from, to) =>
      Array.from({ length: to - from }, (_, i) => ({
        key: textCodec.encode(nameOf(from + i)),
        value: textCodec.encode(String(from + i)),
      })),
    );
    const release = vi.fn();
    vi.spyOn(machine, 'createSnapshot').mockReturnValueOnce({ length: 100_000, items, append() {}, release });
    const cluster = await new SimCluster<string, string, number, Bank>({
      size: 1,
      machine: () => machine,
      checkpoints: PAGED,
    }).ready();
    const { group, node } = cluster.member('n1');
    return { sim: cluster.sim, group, node, items, release };
  }

  it('is read on demand, and released before its machine closes', async () => {
    const close = vi.fn();
    const { sim, group, node, items, release } = await start(Object.assign(bank(true), { close }));
    await sim.complete(group.execute(account));
    expect((await sim.complete(group.query(account, 'strong'))).result).toBe(77_010);
    expect(items.mock.calls.reduce((sum, [from, to]) => sum + to - from, 0)).toBeLessThan(200);
    expect(release).not.toHaveBeenCalled();
    await sim.complete(node.close());
    expect(release).toHaveBeenCalledOnce();
    expect(close).toHaveBeenCalledAfter(release);
  });

  it.each<[string, Snapshot['items']]>([
    ['throws', () => expect.fail('the file cannot be read')],
    ['returns text', () => [{ key: textCodec.encode(account), value: 'text' as never }]],
  ])('is repaired after a read that %s, even if the command catches errors', async (_, read) => {
    const machine = bank(true);
    const { apply } = machine;
    machine.apply = (name, context) => {
      try {
        return apply(name, context);
      } catch {
        return 0;
      }
    };
    const { sim, group, items } = await start(machine);
    items.mockImplementationOnce(read);
    group.execute(account).catch(() => {});
    await sim.runFor(30_000);
    expect((await sim.complete(group.query(account, 'strong'))).result).toBe(77_010);
  });

  it('reaches a machine that declines views in batches', async () => {
    const machine = bank(false);
    const lengths: number[] = [];
    const append: Snapshot['append'] = ({ length }) => void lengths.push(length);
    machine.emptySnapshot = () => Object.assign(PagedStore.snapshotOf(null), { append });
    await start(machine);
    expect(lengths.reduce((sum, length) => sum + length)).toBe(100_000);
    expect(Math.max(...lengths)).toBeLessThanOrEqual(256);
  });
});
