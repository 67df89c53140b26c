import { silentLogger } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { ResultTrimmer } from '../../src/runtime/result-trimmer.ts';

/** With this limit, the three tiers start below 800, 600 and 500 free bytes. */
const LIMIT = 3_200;
const RUN_BYTES = 100;
const RUNS_PER_PAGE = 2;
const TIME = 100_000;
const KINDS = {
  idle: { hasEnded: true, idleSince: 0 },
  recent: { hasEnded: true, idleSince: TIME },
  open: { hasEnded: false, idleSince: 0 },
};

/** The runs are numbered from 0. The voter's report changes only when the test sets `freeBytes`. */
function leaderWith(freeBytes: number, ...kinds: (keyof typeof KINDS)[]) {
  const sim = new Simulation({ seed: 1 });
  const { clock } = sim.node('n1');
  const sleep = (ms: number) => new Promise<void>((resolve) => clock.setTimer(ms, resolve));
  const node = { freeBytes, isLeader: true, fails: false, commands: 0, dropped: [] as number[] };
  const all = kinds.map((kind, run) => ({ run, bytes: RUN_BYTES, ...KINDS[kind] }));
  const machine = {
    memory: LIMIT - freeBytes,
    unneededResults(after: string | null) {
      const runs = all
        .filter(({ run }) => run > Number(after ?? -1) && !node.dropped.includes(run))
        .slice(0, RUNS_PER_PAGE);
      return { runs, next: runs.length === RUNS_PER_PAGE ? String(runs.at(-1)?.run) : null };
    },
  };
  const trimmer = new ResultTrimmer({
    machine,
    tightest: () => ({ bytes: node.freeBytes, limit: LIMIT }),
    isLeader: () => node.isLeader,
    time: () => TIME,
    async execute(command) {
      node.commands++;
      // A commit outlasts the interval between two checks.
      await sleep(250);
      if (node.fails || command.op !== 'dropresults') throw new Error('no quorum');
      node.dropped.push(...command.runs);
      machine.memory -= command.runs.length * RUN_BYTES;
    },
    clock,
    logger: silentLogger,
  });
  const poll = () => {
    trimmer.check();
    clock.setTimer(200, poll);
  };
  poll();
  return { node, machine, trimmer, advance: (ms = 2_000) => sim.complete(sleep(ms)) };
}

it('drops the oldest results first, and only the missing bytes', async () => {
  const { node, advance } = leaderWith(550, 'idle', 'idle', 'idle', 'idle');
  await advance();
  expect(node).toMatchObject({ dropped: [0, 1, 2], commands: 2 });
});

it.each([
  [800, []],
  [550, [3]],
  [400, [3, 2]],
  [300, [3, 2]],
  [250, [3, 2, 0]],
])(
  'with %i free bytes, drops %j: idle runs, then recent ones, then open ones',
  async (freeBytes, dropped) => {
    const { node, advance } = leaderWith(freeBytes, 'open', 'open', 'recent', 'idle');
    await advance();
    expect(node).toMatchObject({ dropped, commands: dropped.length });
  },
);

it('counts dropped results as free for some seconds, but follows the growth of the state', async () => {
  const { node, machine, advance } = leaderWith(700, 'idle', 'idle', 'idle', 'idle');
  await advance();
  expect(node.dropped).toEqual([0]);
  machine.memory += RUN_BYTES;
  await advance();
  expect(node.dropped).toEqual([0, 1]);
  await advance();
  expect(node.dropped).toEqual([0, 1, 2]);
});

it('sends nothing on a follower, and starts once it leads', async () => {
  const { node, advance } = leaderWith(0, 'idle');
  node.isLeader = false;
  await advance();
  expect(node.commands).toBe(0);
  node.isLeader = true;
  await advance();
  expect(node.dropped).toEqual([0]);
});

it('retries a failed command after a pause, until it is closed', async () => {
  const { node, trimmer, advance } = leaderWith(0, 'idle');
  node.fails = true;
  await advance();
  expect(node.commands).toBe(2);
  trimmer.close();
  await advance();
  trimmer.check();
  await advance();
  expect(node.commands).toBe(2);
});
