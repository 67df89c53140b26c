/**
 * Restarts the nodes of a machine from `defineMachine` with other code. Code with the same effect must always
 * start, and code with a fee must never change an acknowledged balance.
 */
import assert from 'node:assert/strict';
import { SimRandom } from '@smalti/simulator';
import { defineMachine, type MachineMap, mapOf } from 'smalti';
import { testCluster } from 'smalti/testing';

type Balances = MachineMap<number>;
type Deposit = (balances: Balances, to: string, amount: number) => void;

const DEPOSITS = {
  original: (balances, to, amount) => void balances.update(to, (sum = 0) => sum + amount),
  refactored(balances, to, amount) {
    const sum = balances.get(to) ?? 0;
    balances.set('pending', amount);
    balances.delete(to);
    balances.set(to, sum + amount);
    balances.delete('pending');
  },
  withFee: (balances, to, amount) => void balances.update(to, (sum = 0) => sum + amount - 1),
} satisfies Record<string, Deposit>;

function bank(code: keyof typeof DEPOSITS) {
  return defineMachine({
    name: 'example.com/bank',
    state: { balances: mapOf<number>() },
    commands: {
      deposit({ balances }, [to, amount]: [string, number], { reject }) {
        DEPOSITS[code](balances, to, amount);
        if (amount < 0) reject('NEGATIVE');
      },
      reset: ({ balances }) => balances.clear(),
    },
    queries: { all: ({ balances }) => Object.fromEntries(balances) },
  });
}

/** A node records its digest within this time. */
const RECORD_MS = 1_100;

/** The seed decides who gets the edit: a single node, one of three, or all three. */
export async function editHandler(seed: number): Promise<void> {
  const random = new SimRandom(seed);
  const draw = (count: number): number => Math.floor(random.next() * count);
  const ids = seed % 3 === 1 ? ['n1'] : ['n1', 'n2', 'n3'];
  const errors: string[] = [];
  await using cluster = await testCluster({
    machine: bank('original'),
    nodes: ids.length,
    seed,
    paging: seed % 2 === 0,
    logger: { error: (message) => void errors.push(message) },
  });
  let acknowledged: Record<string, number> = {};
  const deposit = async (amount: number): Promise<void> => {
    const to = `account ${draw(3)}`;
    const call = cluster.node(ids[draw(ids.length)] as string).commands.deposit([to, amount]);
    if (amount < 0) return await assert.rejects(call, /NEGATIVE/);
    await call;
    acknowledged[to] = (acknowledged[to] ?? 0) + amount;
  };
  const takeCheckpoint = () => cluster.run(Promise.resolve(cluster.node('n1').group.checkpoints?.take()));
  /** Returns the messages of the nodes that have stopped instead of going online. */
  const restart = async (chosen: readonly string[], code: keyof typeof DEPOSITS): Promise<string[]> => {
    for (const id of chosen) cluster.crash(id);
    const start = async (id: string) =>
      (await cluster.restart(id, { machine: bank(code) })).group.when.online();
    const starts = await cluster.run(Promise.allSettled(chosen.map(start)));
    return starts.flatMap((each) => (each.status === 'rejected' ? String(each.reason) : []));
  };
  const checkBalances = async (): Promise<void> => {
    for (const id of ids)
      assert.deepEqual(
        await cluster.node(id).queries.all(),
        acknowledged,
        `${id} has lost acknowledged balances`,
      );
  };

  for (let round = 0; round < 4; round++) {
    for (let left = 1 + draw(4); left > 0; left--) await deposit(draw(12) - 2);
    if (draw(3) === 0) await takeCheckpoint();
    if (draw(4) === 0) {
      await cluster.node('n1').commands.reset();
      acknowledged = {};
    }
    await deposit(5);
    await cluster.advance(draw(2 * RECORD_MS));
    const chosen = draw(2) === 0 ? ids : [ids[draw(ids.length)] as string];
    const failures = await restart(chosen, draw(2) === 0 ? 'original' : 'refactored');
    assert.deepEqual([...failures, ...errors], [], 'code with the same effect is refused');
    await checkBalances();
  }

  await takeCheckpoint();
  await deposit(100);
  await cluster.advance(RECORD_MS);
  if (seed % 3 === 2) {
    assert.deepEqual(await restart(['n2'], 'withFee'), [], 'a member is not repaired');
    return await checkBalances();
  }
  for (let attempt = 0; attempt < 2; attempt++) {
    const failures = await restart(ids, 'withFee');
    assert.equal(failures.length, ids.length, 'a node has lost acknowledged balances, and has started');
    for (const failure of failures) assert.match(failure, /another state.*version.*acceptReplayedState/);
  }
  assert.deepEqual(await restart(ids, 'original'), [], 'the old code is refused');
  await checkBalances();
}
