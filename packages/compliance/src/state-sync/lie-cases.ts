import { SimRandom } from '@smalti/simulator';
import { check } from '../suite/expect.ts';
import type { Scene, SyncBench } from './bench.ts';
import type { SyncCase } from './case-list.ts';
import type { Lie } from './factory.ts';
import type { Replacement, TransitMessage } from './tampering.ts';

/**
 * Returns the messages that a faulty peer sends instead of the genuine message. `earlier` holds the peer's previous messages to the
 * lagging node, oldest first.
 */
type ByteLie = (
  passing: TransitMessage,
  earlier: readonly TransitMessage[],
  random: SimRandom,
) => readonly Replacement[];

const only = (bytes: Uint8Array): readonly Replacement[] => [{ bytes }];

function changed(bytes: Uint8Array, change: (copy: Uint8Array) => void): readonly Replacement[] {
  const copy = bytes.slice();
  change(copy);
  return only(copy);
}

const LIES: Readonly<Record<string, readonly [title: string, lie: ByteLie]>> = {
  garbage: [
    'sends random bytes',
    ({ bytes }, _, random) => only(random.bytes(1 + random.below(bytes.length))),
  ],
  empty: ['sends empty messages', () => only(new Uint8Array(0))],
  'cut-short': [
    'sends truncated messages',
    ({ bytes }, _, random) => only(bytes.subarray(0, random.below(bytes.length))),
  ],
  'too-long': [
    'sends messages with trailing bytes',
    ({ bytes }, _, random) => changed(new Uint8Array([...bytes, ...random.bytes(9)]), () => {}),
  ],
  damaged: [
    'sends messages with one flipped bit',
    ({ bytes }, _, random) =>
      changed(bytes, (copy) => {
        const at = random.below(copy.length);
        copy[at] = (copy[at] ?? 0) ^ (1 << random.below(8));
      }),
  ],
  'damaged-end': [
    'sends messages whose last byte is wrong',
    ({ bytes }) =>
      changed(bytes, (copy) => {
        copy[copy.length - 1] = (copy.at(-1) ?? 0) ^ 1;
      }),
  ],
  stale: [
    'replays earlier messages instead',
    ({ bytes }, earlier) => only((earlier.at(-1)?.bytes ?? bytes).slice()),
  ],
  first: ['repeats its first response', ({ bytes }, earlier) => only((earlier[0]?.bytes ?? bytes).slice())],
  babbling: [
    'sends everything five times, and random bytes',
    ({ bytes }, _, random) => [...Array.from({ length: 5 }, () => ({ bytes })), { bytes: random.bytes(100) }],
  ],
};

/** Applies the fault `lie` to the messages that `liars` send to the lagging node. */
function lying(scene: Scene, liars: readonly string[], lie: ByteLie): void {
  const { cluster, joiner } = scene;
  const random = new SimRandom(`lies ${cluster.sim.seed}`);
  const earlier = new Map<string, TransitMessage[]>();
  cluster.tampering.add((passing) => {
    if (passing.to !== joiner || !liars.includes(passing.from)) return null;
    const before = earlier.get(passing.from) ?? [];
    earlier.set(passing.from, [...before, passing].slice(-50));
    return lie(passing, before, random);
  });
}

/**
 * Runs the scenario twice. First, one follower starts to send wrong data during the sync session. Then, all followers send wrong data.
 * The leader stays honest.
 */
async function runWithLie(bench: SyncBench, lie: ByteLie): Promise<void> {
  for (const all of [false, true]) {
    const scene = await bench.gap({ entries: 200, seed: all ? 2 : 1 });
    await scene.fetched(0.1);
    const { cluster, joiner } = scene;
    const followers = scene.others().filter((id) => id !== cluster.leader?.id);
    lying(scene, all ? followers : [scene.provider()], lie);
    await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 180_000);
    await scene.recover();
    scene.caughtUp('peers');
    check(cluster.tampering.tampered > 0, 'no message was tampered with');
  }
}

/** Adapts a strategy-specific `Lie` (a function that falsifies messages) to work on encoded messages. */
export function ownLies(bench: SyncBench, lie: Lie<unknown>): ByteLie {
  const strategy = bench.factory.create('liar');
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
export function ownLieCases(lies: Readonly<Record<string, Lie<unknown>>>): readonly SyncCase[] {
  return Object.entries(lies).map(([name, lie]) => ({
    id: `own-lie/${name}`,
    title: `one follower lies, or all: ${name}`,
    run: (bench) => runWithLie(bench, ownLies(bench, lie)),
  }));
}

/** Cases in which peers send wrong data. */
export const lieCases: readonly SyncCase[] = [
  ...Object.entries(LIES).map(
    ([id, [title, lie]]): SyncCase => ({
      id: `lie-${id}`,
      title: `one follower, or all of them: ${title}`,
      run: (bench) => runWithLie(bench, lie),
    }),
  ),
  {
    id: 'lie-old-session',
    title: 'ignores responses that were meant for an older session',
    async run(bench) {
      const scene = await bench.gap({ entries: 100 });
      const { cluster, joiner } = scene;
      await scene.boot();
      await scene.equal();
      const old = cluster.tampering.sent.filter(({ to }) => to === joiner);
      check(old.length > 0, 'no peer responded');
      await scene.fallBehind(200, 300, [joiner]);
      lying(scene, scene.others(), ({ from, bytes }) => {
        const theirs = old.filter((passing) => passing.from === from).slice(-20);
        return [...theirs.map((passing) => ({ bytes: passing.bytes })), { bytes }];
      });
      await scene.boot();
      await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 120_000);
      await scene.recover();
      scene.caughtUp('peers');
    },
  },
  {
    id: 'lie-echo',
    title: 'a peer echoes requests',
    async run(bench) {
      const scene = await bench.gap({ entries: 200 });
      const { cluster, joiner } = scene;
      const [liar] = scene.others().filter((id) => id !== cluster.leader?.id);
      const asked: Uint8Array[] = [];
      cluster.tampering.add(({ from, to, bytes }) => {
        if (from === joiner && to === liar) asked.push(bytes);
        if (from !== liar || to !== joiner) return null;
        const question = asked.shift();
        return question === undefined ? [] : [{ bytes: question }];
      });
      await scene.boot();
      await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 120_000);
      await scene.recover();
      scene.caughtUp('peers');
    },
  },
  {
    id: 'lie-other-mouth',
    title: 'ignores responses that come from the wrong peer',
    async run(bench) {
      const scene = await bench.gap({ entries: 200 });
      const { cluster, joiner } = scene;
      const leader = cluster.leader?.id;
      let last: Uint8Array | null = null;
      cluster.tampering.add(({ from, to, bytes }) => {
        if (to !== joiner || from === leader) return null;
        const replayed = last ?? bytes;
        last = bytes;
        return [{ bytes: replayed.slice() }];
      });
      await scene.boot();
      await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 180_000);
      await scene.recover();
      scene.caughtUp('peers');
    },
  },
  {
    id: 'lie-questions',
    title: 'providers ignore garbage and keep serving, including two seconds of corrupted requests',
    async run(bench) {
      const scene = await bench.gap({ entries: 200 });
      const { cluster, joiner } = scene;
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
      await scene.boot();
      await cluster.until('a session is done', () => cluster.totals(joiner).done > 0, 120_000);
      await scene.recover();
      scene.caughtUp('peers');
    },
  },
];
