import { THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { defineMachine, mapOf, type Smalti } from '../src/index.ts';
import { type Exploration, ExploreError, explore, type WorkerContext } from '../src/testing.ts';
import * as programs from './explore-programs.ts';

const ORDERS = ['a', 'b', 'c', 'd'];

/**
 * Returns a scenario whose worker charges each order. The handler takes no time, so only a fault at a write
 * can make it run twice.
 */
const payments = (isIdempotent: boolean) =>
  async function scenario({ cluster, onEachNode, injectFaults }: Exploration) {
    const charges: string[] = [];
    for (const order of ORDERS) await cluster.node('n1').queue('payments').put(order);
    onEachNode((node, { note }) =>
      node.queue<string>('payments').work(({ value }) => {
        note(`charges ${value}`);
        if (!isIdempotent || !charges.includes(value)) charges.push(value);
      }),
    );
    await injectFaults();
    await cluster.advance(120_000);
    expect(charges.sort()).toEqual(ORDERS);
  };

const expectFailure = (run: Promise<void>): Promise<ExploreError> =>
  run.then(
    () => expect.unreachable('no seed failed'),
    (error) => error,
  );

it('finds a payment that is made twice, and its seed replays exactly', async () => {
  const found = await expectFailure(explore({ seeds: 20 }, payments(false)));
  expect(found).toBeInstanceOf(ExploreError);
  expect(found.cause).toMatchObject({ name: 'AssertionError' });
  expect(found.message).toContain(`{ seeds: [${found.seed}] }`);
  expect(found.message).toMatch(
    / s {2}n\d (crashes just before a write|is paused while it holds a job of payments)\n/,
  );
  const replayed = await expectFailure(explore({ seeds: [found.seed] }, payments(false)));
  expect(replayed.message).toBe(found.message);
});

it.runIf(THOROUGH)('passes an idempotent payment', () => explore({ seeds: 10 }, payments(true)));

it('injects each kind of fault, stops the work of a crashed node, and restarts its worker', async () => {
  const lines: string[] = [];
  for (const seed of [1, 2, 3, 4]) {
    const { timeline, cause } = await expectFailure(
      explore({ seeds: [seed] }, async ({ cluster, onEachNode, injectFaults }) => {
        let ticks: string[] = [];
        onEachNode(async (node, { id, sleep }) => {
          for (; ; await sleep(1_000)) {
            ticks.push(id);
            void node
              .cell(id)
              .increment(1)
              .catch(() => {});
          }
        });
        await injectFaults(90_000);
        await cluster.restart('n2');
        await cluster.advance(500);
        ticks = [];
        await cluster.advance(1_000);
        throw ticks.sort();
      }),
    );
    expect(cause).toEqual(['n1', 'n2', 'n3']);
    lines.push(...timeline);
  }
  for (const kind of [
    /crashes$/,
    /before a write/,
    /after a write/,
    /a partition/,
    /is cut/,
    /heals/,
    /leads/,
  ])
    expect(lines).toContainEqual(expect.stringMatching(kind));
});

it('finds a worker on clients that is not idempotent, and passes its correction with that seed', async () => {
  const style = { on: 'clients', jobs: 2, workMs: 200 } as const;
  const { seed, message } = await expectFailure(explore({ seeds: 20 }, programs.payments(style, false)));
  expect(message).toContain('an order was charged twice');
  await explore({ seeds: [seed] }, programs.payments(style, true));
});

it.each([
  { on: 'clients', by: 'run', checksSignal: true },
  { on: 'nodes', by: 'acquire', sleep: 'cluster' },
  { on: 'connect', by: 'acquire' },
] as const)('finds a write that ignores the fencing token, and shows the grants: %j', async (given) => {
  const style = { ...given, ttlMs: 2_000, rounds: 2, faultsMs: 1_000 };
  const { seed, message } = await expectFailure(explore({ seeds: 20 }, programs.writers(style, false)));
  expect(message).toMatch(
    /(\w\d) gets lock report, with the token \d+\n.*\1 is paused while it holds lock report\n[\s\S]*gets lock report[\s\S]*\1 resumes/,
  );
  await explore({ seeds: [seed] }, programs.writers(style, true));
});

it('crashes, restarts, pauses and cuts off the clients of workers, and leaves other clients alone', async () => {
  const { timeline, cause } = await expectFailure(
    explore({ seeds: 1, nodes: 1, clients: 2 }, async ({ cluster, onEachClient, injectFaults }) => {
      let ticks: string[] = [];
      onEachClient(async (_, { id, sleep }) => {
        for (; ; await sleep(10_000)) ticks.push(id);
      });
      const client = await cluster.connect();
      cluster.cut('c1', 'w1');
      await injectFaults(400_000);
      await client.cell('alive').set(true);
      ticks = [];
      await cluster.advance(10_000);
      throw ticks.sort();
    }),
  );
  expect(cause).toEqual(['w1', 'w2']);
  for (const kind of [/w\d crashes/, /w\d restarts/, /w\d is paused/, /w\d resumes/, /cuts off w\d/])
    expect(timeline).toContainEqual(expect.stringMatching(kind));
  expect(timeline.filter((line) => /c1(?! logs)/.test(line))).toEqual([]);
});

it('starts a worker once on a client that is still connecting', async () => {
  const started: string[] = [];
  await explore({ seeds: 1, nodes: 1 }, async ({ cluster, onEachClient, injectFaults }) => {
    onEachClient(() => {});
    await cluster.advance(0);
    onEachClient((_, { id }) => started.push(id));
    await cluster.advance(100);
    expect(started).toEqual(['w1', 'w2', 'w3']);
    await injectFaults(1);
  });
});

it('ends its faults if the scenario restarts a node at the moment that it resumes', async () => {
  const { message } = await expectFailure(
    explore({ seeds: [4], nodes: 1, timeoutMs: 10_000 }, async ({ cluster, injectFaults }) => {
      const faults = injectFaults(100);
      // The second timer fires after the one that ends the faults.
      await cluster.sleep(99);
      await cluster.sleep(1);
      await cluster.restart('n1');
      await faults;
      throw new Error('done');
    }),
  );
  expect(message).toMatch(/failed: done[\s\S]*n1 resumes\n.*n1 restarts/);
});

describe('a pause of a holder that outlasts the period of faults', () => {
  /**
   * Fails the first seed that pauses the only holder in its work, with a message that shows whether the work
   * has ended.
   */
  const failureWith = (
    work: (node: Smalti, sleep: WorkerContext['sleep']) => Promise<unknown>,
    timeoutMs?: number,
  ) =>
    expectFailure(
      explore(
        { seeds: 5, nodes: 1, ...(timeoutMs && { timeoutMs }) },
        async ({ cluster, onEachNode, injectFaults }) => {
          const began = cluster.now;
          const faults = injectFaults(100);
          let hasEnded = false;
          onEachNode((node, { sleep }) =>
            node
              .lock('report', { ttlMs: 2_000 })
              .run(async () => {
                await work(node, sleep);
                hasEnded = true;
              })
              .catch(() => {}),
          );
          await faults;
          if (cluster.now - began > 7_000) throw new Error(hasEnded ? 'work ended' : 'work pending');
        },
      ),
    );

  it('lets the holder catch up before injectFaults resolves', async () => {
    expect((await failureWith((_, sleep) => sleep(50))).message).toContain('failed: work ended');
  });

  it('does not count toward timeoutMs', async () => {
    expect((await failureWith((_, sleep) => sleep(50), 5_000)).message).toContain('failed: work ');
  });

  it('can begin when a node iterates over a collection', async () => {
    const { message } = await failureWith((node) =>
      node.map('rows').entries()[Symbol.asyncIterator]().next(),
    );
    expect(message).toContain('n1 is paused while it holds lock report');
  });
});

it('keeps its faults from moving a healthy job to the dead-letter queue', async () => {
  const style = { on: 'clients', jobs: 1, workMs: 40_000, leaseMs: 6_000, faultsMs: 200_000 } as const;
  await explore({ seeds: 1, nodes: 1 }, programs.payments(style, true));
});

it('shows the faults in the message, however many notes follow them', async () => {
  const { timeline, message } = await expectFailure(
    explore({ seeds: 1 }, async ({ injectFaults, note }) => {
      await injectFaults(1_000);
      for (let line = 1; line <= 500; line++) note(`note ${line}`);
      throw new Error('wrong');
    }),
  );
  expect(timeline.length).toBeGreaterThan(500);
  expect(message).toMatch(
    /faults are over[\s\S]*note 4\n\(491 more in the error's timeline property\)\n.*note 496\n/,
  );
});

it('applies each write of a client once, also with a custom machine', async () => {
  const machine = defineMachine({
    name: 'example.com/votes',
    state: { counts: mapOf<number>() },
    commands: { vote: ({ counts }, choice: string) => counts.update(choice, (count = 0) => count + 1) },
    queries: { of: ({ counts }, choice: string) => counts.get(choice) },
  });
  await explore({ seeds: 3, nodes: 5, machine }, async ({ cluster, injectFaults, random }) => {
    const client = await cluster.connect();
    const faults = injectFaults(30_000);
    for (let vote = 0; vote < 20; vote++) {
      await client.commands.vote('tea', { timeoutMs: 120_000 });
      await cluster.sleep(3_000 * random());
    }
    await faults;
    expect(await client.queries.of('tea')).toBe(20);
  });
});

it('fails a seed whose worker throws or whose scenario hangs', async () => {
  const broken = explore({ seeds: [5] }, ({ onEachNode, injectFaults }) => {
    onEachNode(() => Promise.reject(new Error('no such table')));
    return injectFaults();
  });
  await expect(broken).rejects.toThrow(/^seed 5 failed: no such table[\s\S]*the worker of n1 throws/);
  await expect(explore({ seeds: 1 }, () => new Promise(() => {}))).rejects.toThrow(
    'timed out after 3600000 ms',
  );
});

it('rejects bad options, and a scenario without faults', async () => {
  for (const seeds of [0, -1, 1.5, [], ['1'], undefined])
    await expect(explore({ seeds } as never, () => {})).rejects.toThrow('seeds must be a number of seeds');
  await expect(explore({ seeds: 1, seed: 1 } as never, () => {})).rejects.toMatchObject({
    code: 'BAD_OPTION',
  });
  for (const clients of [0, 1.5, 101, '2'])
    await expect(explore({ seeds: 1, clients } as never, () => {})).rejects.toThrow(
      'clients must be an integer',
    );
  await expect(explore({ seeds: 1 }, () => {})).rejects.toThrow('awaits injectFaults()');
});
