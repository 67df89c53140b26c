import { check, same } from '../suite/expect.ts';
import type { SyncCase } from './case-list.ts';
import { copyStrategy, HEARTBEAT_MS } from './cluster.ts';
import type { Scenario, SyncFixture } from './fixture.ts';

/**
 * The time within which a stalled sync session must end: the sync host's timeout of 30 seconds, plus a
 * margin.
 */
const DEADLINE_MS = 35_000;
const OBSERVE_MS = 20_000;
const DEFAULT_HELD_BYTES = 1024 * 1024;

/** Stalls a sync session with `hinder`, and checks that the session fails with a reason. */
async function checkStallFails(
  fixture: SyncFixture,
  hinder: (scenario: Scenario) => Promise<void> | void,
): Promise<Scenario> {
  const scenario = await fixture.withGap({ entries: 200 });
  await scenario.untilFetched(0.2);
  const { cluster, joiner } = scenario;
  await hinder(scenario);
  await cluster.until('the session ends', () => cluster.totals(joiner).failed > 0, DEADLINE_MS);
  await cluster.until(
    'the failure is reported',
    () => cluster.status(joiner).sync?.failure != null,
    DEADLINE_MS,
  );
  const failure = cluster.status(joiner).sync?.failure;
  same(failure?.code, 'CANNOT_SYNC', 'the code');
  check((failure?.message.length ?? 0) > 10, `the failure should say why: ${failure?.message}`);
  const { role, leader } = cluster.status(joiner);
  check(role === 'follower' && leader !== null, 'the node should follow its leader, even if sessions fail');
  return scenario;
}

/** Ends a sync session from outside while it is running, and checks that none of its work continues. */
async function checkEndsCleanly(
  fixture: SyncFixture,
  end: (scenario: Scenario) => Promise<void>,
): Promise<Scenario> {
  const scenario = await fixture.withGap();
  await scenario.untilFetched(0.4);
  const session = scenario.cluster.observer.sessions.at(-1);
  await end(scenario);
  await scenario.cluster.until('the session is closed', () => session?.isClosed === true);
  await scenario.cluster.sim.runFor(3000);
  scenario.checkContract();
  return scenario;
}

/** Returns the digest of a run with load and faults. */
async function runForDigest(fixture: SyncFixture, seed: number): Promise<string> {
  const scenario = await fixture.withGap({ seed, entries: 150 });
  const { cluster } = scenario;
  await scenario.untilFetched(0.3);
  scenario.writer.start(50);
  const provider = scenario.provider();
  cluster.kill(provider);
  await cluster.sim.runFor(800);
  await cluster.boot(provider);
  await scenario.recover();
  scenario.checkCaughtUp('peers');
  return cluster.sim.digest;
}

/** Cases for the lifecycle of sync sessions. */
export const lifecycleCases: readonly SyncCase[] = [
  {
    id: 'deadline',
    title: 'fails with a typed error when no peer responds, and catches up once one does',
    async run(fixture) {
      const scenario = await checkStallFails(fixture, ({ cluster, joiner }) => {
        cluster.tampering.add(({ to }) => (to === joiner ? [] : null));
      });
      await scenario.recover();
      scenario.checkCaughtUp('the node');
    },
  },
  {
    id: 'deadline-of-questions',
    title: 'fails with a typed error when its requests reach no peer',
    async run(fixture) {
      const scenario = await checkStallFails(fixture, ({ cluster, joiner }) => {
        cluster.tampering.add(({ from }) => (from === joiner ? [] : null));
      });
      await scenario.recover();
      scenario.checkCaughtUp('the node');
    },
  },
  {
    id: 'deadline-of-liars',
    title: 'fails with a typed error when all peers send garbage, and catches up once they stop',
    async run(fixture) {
      const scenario = await checkStallFails(fixture, ({ cluster, joiner }) => {
        const { random } = cluster.sim;
        cluster.tampering.add(({ to }) =>
          to === joiner ? [{ bytes: random.bytes(random.below(200)) }] : null,
        );
      });
      await scenario.recover();
      scenario.checkCaughtUp('the node');
    },
  },
  {
    id: 'again-and-again',
    title: 'keeps retrying, without flooding its peers',
    async run(fixture) {
      const scenario = await checkStallFails(fixture, ({ cluster, joiner }) => {
        cluster.tampering.add(({ to }) => (to === joiner ? [] : null));
      });
      const { cluster, joiner } = scenario;
      const asked = (): number => cluster.tampering.sent.filter(({ from }) => from === joiner).length;
      const before = asked();
      const { sessions } = cluster.totals(joiner);
      await cluster.sim.runFor(OBSERVE_MS);
      check(cluster.totals(joiner).sessions > sessions, 'no further session started');
      const more = asked() - before;
      // Allow two unanswered requests per heartbeat for each of the four peers.
      const plenty = 2 * 4 * (OBSERVE_MS / HEARTBEAT_MS);
      check(more < plenty, `${more} unanswered requests were sent in ${OBSERVE_MS} ms`);
      await scenario.recover();
      scenario.checkCaughtUp('the node');
    },
  },
  {
    id: 'ended-by-close',
    title: 'leaks nothing when the group is closed during a session',
    async run(fixture) {
      const { cluster, joiner } = await checkEndsCleanly(fixture, (scenario) =>
        scenario.cluster.sim.complete(scenario.cluster.member(scenario.joiner).group.close()),
      );
      // The node is no longer a member, so it need not match the others.
      cluster.kill(joiner);
    },
  },
  {
    id: 'ended-by-full-disk',
    title: 'leaks nothing when the disk is full, and catches up once space is free',
    async run(fixture) {
      const scenario = await checkEndsCleanly(fixture, async ({ cluster, joiner }) => {
        cluster.member(joiner).store.capacity = 1;
      });
      scenario.cluster.member(scenario.joiner).store.capacity = Number.POSITIVE_INFINITY;
      await scenario.recover();
      scenario.checkCaughtUp('the node');
    },
  },
  {
    id: 'ended-by-success',
    title: 'leaks nothing when it is done: late responses have no effect',
    async run(fixture) {
      const scenario = await fixture.withGap();
      const { cluster, joiner } = scenario;
      cluster.tampering.add(({ to, bytes }) =>
        to === joiner ? [{ bytes }, { bytes, delayMs: 5000 }] : null,
      );
      await scenario.boot();
      await scenario.checkConverges();
      scenario.checkCaughtUp();
      await cluster.sim.runFor(8000);
      same(cluster.totals(joiner).sessions, 1, 'sessions');
    },
  },
  {
    id: 'progress',
    title: 'reports progress that increases, stays within the total, and completes',
    requires: ['reports'],
    async run(fixture) {
      const scenario = await fixture.withGap();
      await scenario.boot();
      await scenario.checkConverges();
      scenario.checkCaughtUp();
      const reports = scenario.cluster.observer.sessions.flatMap((session) => session.reports);
      const first = reports[0];
      const last = reports.at(-1);
      check(first !== undefined && last !== undefined, 'nothing was reported');
      check(
        last.bytesDone > first.bytesDone,
        `${first.bytesDone} bytes at the start, and ${last.bytesDone} at the end`,
      );
      const least = 900 * scenario.entries;
      check(
        last.bytesDone >= least,
        `${last.bytesDone} bytes reported at the end, but at least ${least} were fetched`,
      );
    },
  },
  {
    id: 'bounded',
    title: 'stays within its memory bound when the disk is slower than its peers',
    async run(fixture) {
      const bound = fixture.factory.heldBytes ?? DEFAULT_HELD_BYTES;
      const entries = Math.ceil((4 * bound) / 4200);
      let slow = '';
      const scenario = await fixture.withGap({
        entries,
        bytes: 4096,
        network: { bytesPerMs: 100_000 },
        diskMsPerKib: (node) => (node === slow ? 1 : 0),
      });
      slow = scenario.joiner;
      await scenario.boot();
      const { cluster, joiner } = scenario;
      await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 120_000);
      await scenario.checkConverges();
      scenario.checkCaughtUp();
      const held = Math.max(...cluster.observer.sessions.map((session) => session.peakHeldBytes));
      check(held <= bound, `${held} bytes were received and not durable, but its bound is ${bound}`);
    },
  },
  {
    id: 'other-version',
    title: 'catches up without a peer that has no message version in common',
    async run(fixture) {
      let other = '';
      const scenario = await fixture.withGap({
        strategy: (node, usual) => {
          if (node !== other) return usual;
          const { max } = usual.wireVersions;
          const wireVersions = { min: max + 1, max: max + 1 };
          return { ...copyStrategy(usual), wireVersions, messages: () => usual.messages(max) };
        },
      });
      const { cluster, joiner } = scenario;
      other = scenario.provider();
      cluster.kill(other);
      await cluster.boot(other);
      await cluster.converge();
      const before = cluster.tampering.sent.length;
      await scenario.boot();
      await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 120_000);
      await scenario.checkConverges();
      scenario.checkCaughtUp();
      const sent = cluster.tampering.sent.slice(before);
      const mixed = sent.filter(({ from, to }) => from === other || to === other);
      same(mixed.length, 0, 'messages to or from the incompatible peer');
    },
  },
  {
    id: 'pruned-everywhere',
    title: 'fails with a typed error, or catches up another way, when every follower has pruned its log',
    async run(fixture) {
      const scenario = await fixture.withGap({ entries: 200 });
      await scenario.untilFetched(0.2);
      const { cluster, joiner } = scenario;
      for (const id of scenario.others()) if (id !== cluster.leader?.id) await cluster.prune(id);
      const over = (): boolean => cluster.totals(joiner).done + cluster.totals(joiner).failed > 0;
      await cluster.until('a session ends', over, DEADLINE_MS);
      await scenario.recover();
      scenario.checkCaughtUp('peers');
    },
  },
  {
    id: 'deterministic',
    title: 'is deterministic for a seed: it uses only the context’s clock and randomness',
    async run(fixture) {
      for (const seed of [5, 6]) {
        const [one, other] = [await runForDigest(fixture, seed), await runForDigest(fixture, seed)];
        check(one === other, `two runs with the seed ${seed} differ`);
      }
    },
  },
];
