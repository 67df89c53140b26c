import { SimRandom } from '@smalti/simulator';
import { check } from '../suite/expect.ts';
import type { SyncCase } from './case-list.ts';
import type { Lie } from './factory.ts';
import type { Scenario, SyncFixture } from './fixture.ts';
import type { Replacement, TransitMessage } from './tampering.ts';

/**
 * Returns the messages that a faulty peer sends instead of the genuine message. `earlier` holds the peer's
 * previous messages to the lagging node, oldest first.
 */
type Falsifier = (
  passing: TransitMessage,
  earlier: readonly TransitMessage[],
  random: SimRandom,
) => readonly Replacement[];

const replaceWith = (bytes: Uint8Array): readonly Replacement[] => [{ bytes }];

function mutatedCopy(bytes: Uint8Array, change: (copy: Uint8Array) => void): readonly Replacement[] {
  const copy = bytes.slice();
  change(copy);
  return replaceWith(copy);
}

const FALSIFIERS: Readonly<Record<string, readonly [title: string, lie: Falsifier]>> = {
  garbage: [
    'sends random bytes',
    ({ bytes }, _, random) => replaceWith(random.bytes(1 + random.below(bytes.length))),
  ],
  empty: ['sends empty messages', () => replaceWith(new Uint8Array(0))],
  'cut-short': [
    'sends truncated messages',
    ({ bytes }, _, random) => replaceWith(bytes.subarray(0, random.below(bytes.length))),
  ],
  'too-long': [
    'sends messages with trailing bytes',
    ({ bytes }, _, random) => mutatedCopy(new Uint8Array([...bytes, ...random.bytes(9)]), () => {}),
  ],
  damaged: [
    'sends messages with one flipped bit',
    ({ bytes }, _, random) =>
      mutatedCopy(bytes, (copy) => {
        const at = random.below(copy.length);
        copy[at] = (copy[at] ?? 0) ^ (1 << random.below(8));
      }),
  ],
  'damaged-end': [
    'sends messages whose last byte is wrong',
    ({ bytes }) =>
      mutatedCopy(bytes, (copy) => {
        copy[copy.length - 1] = (copy.at(-1) ?? 0) ^ 1;
      }),
  ],
  stale: [
    'replays earlier messages instead',
    ({ bytes }, earlier) => replaceWith((earlier.at(-1)?.bytes ?? bytes).slice()),
  ],
  first: [
    'repeats its first response',
    ({ bytes }, earlier) => replaceWith((earlier[0]?.bytes ?? bytes).slice()),
  ],
  babbling: [
    'sends everything five times, and random bytes',
    ({ bytes }, _, random) => [...Array.from({ length: 5 }, () => ({ bytes })), { bytes: random.bytes(100) }],
  ],
};

/** Applies the fault `lie` to the messages that `faultyPeers` send to the lagging node. */
function falsifyReplies(scenario: Scenario, faultyPeers: readonly string[], lie: Falsifier): void {
  const { cluster, joiner } = scenario;
  const random = new SimRandom(`lies ${cluster.sim.seed}`);
  const earlier = new Map<string, TransitMessage[]>();
  cluster.tampering.add((passing) => {
    if (passing.to !== joiner || !faultyPeers.includes(passing.from)) return null;
    const before = earlier.get(passing.from) ?? [];
    earlier.set(passing.from, [...before, passing].slice(-50));
    return lie(passing, before, random);
  });
}

/**
 * Runs the scenario twice. First, one follower starts to send wrong data during the sync session. Then, all
 * followers send wrong data. The leader stays honest.
 */
async function runWithFaultyPeer(fixture: SyncFixture, lie: Falsifier): Promise<void> {
  for (const all of [false, true]) {
    const scenario = await fixture.withGap({ entries: 200, seed: all ? 2 : 1 });
    await scenario.untilFetched(0.1);
    const { cluster, joiner } = scenario;
    const followers = scenario.others().filter((id) => id !== cluster.leader?.id);
    falsifyReplies(scenario, all ? followers : [scenario.provider()], lie);
    await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 180_000);
    await scenario.recover();
    scenario.checkCaughtUp('peers');
    check(cluster.tampering.tamperedCount > 0, 'no message was tampered with');
  }
}

/** Adapts a strategy-specific `Lie` (a function that falsifies messages) to work on encoded messages. */
export function toFalsifier(fixture: SyncFixture, lie: Lie<unknown>): Falsifier {
  const strategy = fixture.factory.create('liar');
  return ({ version, bytes }, earlier) => {
    const codec = strategy.messages(version);
    const forged = lie(
      codec.decode(bytes),
      earlier.map((passing) => codec.decode(passing.bytes)),
    );
    return forged.map((message) => ({ bytes: codec.encode(message) }));
  };
}

/** Returns one case for each fault in the factory's `lies`. */
export function customLieCases(lies: Readonly<Record<string, Lie<unknown>>>): readonly SyncCase[] {
  return Object.entries(lies).map(([name, lie]) => ({
    id: `own-lie/${name}`,
    title: `one follower lies, or all: ${name}`,
    run: (fixture) => runWithFaultyPeer(fixture, toFalsifier(fixture, lie)),
  }));
}

/** Cases in which peers send wrong data. */
export const faultyPeerCases: readonly SyncCase[] = [
  ...Object.entries(FALSIFIERS).map(
    ([id, [title, lie]]): SyncCase => ({
      id: `lie-${id}`,
      title: `one follower, or all of them: ${title}`,
      run: (fixture) => runWithFaultyPeer(fixture, lie),
    }),
  ),
  {
    id: 'lie-old-session',
    title: 'ignores responses that were meant for an older session',
    async run(fixture) {
      const scenario = await fixture.withGap({ entries: 100 });
      const { cluster, joiner } = scenario;
      await scenario.boot();
      await scenario.checkConverges();
      const old = cluster.tampering.sent.filter(({ to }) => to === joiner);
      check(old.length > 0, 'no peer responded');
      await scenario.fallBehind(200, 300, [joiner]);
      falsifyReplies(scenario, scenario.others(), ({ from, bytes }) => {
        const theirs = old.filter((passing) => passing.from === from).slice(-20);
        return [...theirs.map((passing) => ({ bytes: passing.bytes })), { bytes }];
      });
      await scenario.boot();
      await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 120_000);
      await scenario.recover();
      scenario.checkCaughtUp('peers');
    },
  },
  {
    id: 'lie-echo',
    title: 'a peer echoes requests',
    async run(fixture) {
      const scenario = await fixture.withGap({ entries: 200 });
      const { cluster, joiner } = scenario;
      const [faultyPeer] = scenario.others().filter((id) => id !== cluster.leader?.id);
      const asked: Uint8Array[] = [];
      cluster.tampering.add(({ from, to, bytes }) => {
        if (from === joiner && to === faultyPeer) asked.push(bytes);
        if (from !== faultyPeer || to !== joiner) return null;
        const question = asked.shift();
        return question === undefined ? [] : [{ bytes: question }];
      });
      await scenario.boot();
      await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 120_000);
      await scenario.recover();
      scenario.checkCaughtUp('peers');
    },
  },
  {
    id: 'lie-other-mouth',
    title: 'ignores responses that come from the wrong peer',
    async run(fixture) {
      const scenario = await fixture.withGap({ entries: 200 });
      const { cluster, joiner } = scenario;
      const leader = cluster.leader?.id;
      let last: Uint8Array | null = null;
      cluster.tampering.add(({ from, to, bytes }) => {
        if (to !== joiner || from === leader) return null;
        const replayed = last ?? bytes;
        last = bytes;
        return [{ bytes: replayed.slice() }];
      });
      await scenario.boot();
      await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 180_000);
      await scenario.recover();
      scenario.checkCaughtUp('peers');
    },
  },
  {
    id: 'lie-questions',
    title: 'providers ignore garbage and keep serving, including two seconds of corrupted requests',
    async run(fixture) {
      const scenario = await fixture.withGap({ entries: 200 });
      const { cluster, joiner } = scenario;
      const random = new SimRandom('questions');
      const until = cluster.sim.now + 2000;
      cluster.tampering.add(({ from, bytes, at }) => {
        if (from !== joiner) return null;
        const damaged = Array.from({ length: at < until ? 4 : 0 }, () => {
          const worse = bytes.slice();
          worse[random.below(Math.max(1, worse.length))] = random.below(256);
          return { bytes: worse };
        });
        return [{ bytes: random.bytes(random.below(40)) }, ...damaged, { bytes }];
      });
      await scenario.boot();
      await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 120_000);
      await scenario.recover();
      scenario.checkCaughtUp('peers');
    },
  },
];
