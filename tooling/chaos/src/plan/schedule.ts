import { SimRandom } from '@smalti/simulator';
import type { NemesisName } from './nemesis-name.ts';

/** One fault injection. Its targets depend only on the current leader and on `picks`. */
export interface Injection {
  readonly nemesis: NemesisName;
  readonly variant: string;
  /** Pre-sampled numbers in [0, 1) for the choices made at injection time. */
  readonly picks: readonly number[];
}

/** A calm period, then a set of simultaneous faults. Afterwards all are healed and the cluster is checked. */
export interface Round {
  readonly number: number;
  readonly calmMs: number;
  readonly injections: readonly Injection[];
  readonly holdMs: number;
}

export interface Pace {
  /** The range of the calm period, in milliseconds. */
  readonly calmMs: readonly [number, number];
  /** The range of the faults' duration, in milliseconds. It is longer than an election. */
  readonly holdMs: readonly [number, number];
  /** The probability that a round has a second fault. The same probability then applies to a third. */
  readonly overlapProbability: number;
}

/** About ten rounds per minute. */
export const STEADY_PACE: Pace = { calmMs: [300, 1_500], holdMs: [2_000, 5_000], overlapProbability: 0.35 };
/** The pace for a test that must finish in half a minute. */
export const BRIEF_PACE: Pace = { calmMs: [100, 200], holdMs: [800, 1_000], overlapProbability: 0 };

/** The variants of each nemesis, with more likely variants listed several times. */
export const VARIANTS: Readonly<Record<NemesisName, readonly string[]>> = Object.freeze({
  kill: ['leader', 'leader', 'follower', 'majority', 'all', 'again and again', 'told to stop'],
  pause: ['leader', 'leader', 'follower', 'majority'],
  partition: ['leader alone', 'leader alone', 'halves', 'follower alone'],
  ring: ['ring'],
  oneway: ['leader deaf', 'leader mute', 'some links'],
  'disk-full': ['leader', 'follower'],
  bitflip: ['follower', 'leader'],
  'torn-tail': ['garbage', 'hole', 'stale', 'next segment', 'rotten batch'],
  clock: ['ahead', 'behind', 'drift', 'scattered', 'back and forth'],
});

/**
 * A round has at most one fault of each kind. During a disk fault, no other node may be down, because the
 * cluster must stay available.
 */
const KIND_BY_NEMESIS: Readonly<Record<NemesisName, 'process' | 'network' | 'disk' | 'clock'>> =
  Object.freeze({
    kill: 'process',
    pause: 'process',
    partition: 'network',
    ring: 'network',
    oneway: 'network',
    'disk-full': 'disk',
    bitflip: 'disk',
    'torn-tail': 'disk',
    clock: 'clock',
  });

const INJECTION_ORDER = ['clock', 'network', 'disk', 'process'];

/**
 * The minimum time between the first two disk-full faults, in milliseconds. The interval doubles each time.
 * These faults are expensive: a node notices a full disk only after tens of MiB of log, and every restart
 * rereads that data because logs are not compacted.
 */
const DISK_FULL_AFTER_MS = 60_000;

/**
 * Yields the endless sequence of rounds for a seed. Every nemesis (fault injector) runs once before any runs
 * twice.
 */
export function* generateRounds(seed: string, enabled: readonly NemesisName[], pace: Pace): Generator<Round> {
  const random = new SimRandom(`schedule ${seed}`);
  let deck: NemesisName[] = [];
  let elapsed = 0;
  let fullFrom = 0;
  let fullAfter = DISK_FULL_AFTER_MS;
  for (let number = 1; ; number++) {
    if (deck.length === 0) deck = random.shuffle(enabled);
    let [first = 'kill'] = deck;
    if (first === 'disk-full' && elapsed < fullFrom && enabled.length > 1) {
      // The disk-full fault is not due yet, so pick another nemesis.
      first = random.pick(enabled.filter((name) => name !== 'disk-full'));
    }
    deck.shift();
    if (first === 'disk-full') {
      fullFrom = elapsed + fullAfter;
      fullAfter *= 2;
    }
    const names = [first];
    while (names.length < 3 && random.chance(pace.overlapProbability)) {
      const second = random.pick(enabled);
      if (second !== 'disk-full' && names.every((name) => canCombine(name, second))) names.push(second);
    }
    const holdMs = Math.round(random.between(...pace.holdMs));
    const calmMs = Math.round(random.between(...pace.calmMs));
    elapsed += holdMs + calmMs;
    // Clock faults come first and process faults last, so that the target nodes still respond when an
    // injection needs to query them.
    names.sort(
      (a, b) => INJECTION_ORDER.indexOf(KIND_BY_NEMESIS[a]) - INJECTION_ORDER.indexOf(KIND_BY_NEMESIS[b]),
    );
    const injections = names.map((nemesis) => ({
      nemesis,
      variant: random.pick(VARIANTS[nemesis]),
      picks: Array.from({ length: 8 }, () => random.next()),
    }));
    yield { number, calmMs, injections, holdMs };
  }
}

export function canCombine(a: NemesisName, b: NemesisName): boolean {
  const [kindA, kindB] = [KIND_BY_NEMESIS[a], KIND_BY_NEMESIS[b]];
  if (kindA === kindB) return false;
  const isDisk = kindA === 'disk' || kindB === 'disk';
  return !isDisk || kindA === 'clock' || kindB === 'clock';
}

/** Formats a round as one line. */
export function describeRound({ number, calmMs, injections, holdMs }: Round): string {
  const what = injections.map(({ nemesis, variant }) => `${nemesis} (${variant})`).join(' + ');
  return `round ${number}: ${what} for ${formatSeconds(holdMs)}, after ${formatSeconds(calmMs)} of calm`;
}

function formatSeconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}
