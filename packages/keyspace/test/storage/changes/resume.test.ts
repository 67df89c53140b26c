import { SimRandom } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { type Change, Changes } from '../../../src/storage/changes/changes.ts';

const KEYS = ['a', 'b'];
/** The step that replaces the whole state, as FLUSHDB does. */
const FLUSH = null;

/** A log entry. Each step changes one key, and has a member name that is unique in the log. */
interface Entry {
  readonly steps: readonly ((Pick<Change, 'member'> & { readonly key: string }) | typeof FLUSH)[];
  readonly transaction: 'none' | 'commits' | 'rolls back';
}

/** A feed with small limits, which restarts at a large transaction as the short feed of a node does. */
class SmallFeed extends Changes {
  maxHeld = Number.POSITIVE_INFINITY;

  override get maxPerWrite(): number {
    return this.maxHeld;
  }
}

class Replica {
  applied = 0;
  readonly feed: SmallFeed;
  /** The index that the machine knows. Installing a snapshot does not change it. */
  #machineIndex = 0;

  constructor(random: SimRandom) {
    const limits = { records: 2 + random.below(20), bytes: Number.POSITIVE_INFINITY };
    this.feed = new SmallFeed(() => this.#machineIndex, limits);
    if (random.chance(0.5)) this.feed.maxHeld = limits.records;
  }

  apply({ steps, transaction }: Entry): void {
    this.#machineIndex = ++this.applied;
    if (transaction !== 'none') this.feed.hold();
    for (const step of steps) {
      if (step === FLUSH) this.feed.replaced();
      else this.feed.add(step.key, step.member, '', 'hash');
    }
    if (transaction !== 'none') this.feed.release(transaction === 'commits');
  }

  install(index: number): void {
    this.applied = index;
    this.feed.replaced();
  }
}

function randomLog(random: SimRandom): Entry[] {
  return Array.from({ length: 12 }, (_, at) => ({
    steps: Array.from({ length: random.below(random.chance(0.3) ? 25 : 3) }, (_, step) =>
      random.chance(0.01) ? FLUSH : { key: KEYS[random.below(2)] as string, member: `${at + 1}/${step}` },
    ),
    transaction: random.chance(0.5) ? 'none' : random.chance(0.8) ? 'commits' : 'rolls back',
  }));
}

/** Returns the members that the entries change at the key, with `flush` for each replaced state. */
function changesOf(entries: readonly Entry[], key: string): unknown[] {
  const steps = entries.flatMap(({ steps, transaction }) => (transaction === 'rolls back' ? [] : steps));
  return steps.filter((step) => step === FLUSH || step.key === key).map((step) => step?.member ?? 'flush');
}

function read(feed: Changes, key: string, from: number | null): Change[] | 'lost' {
  if (from === null || !feed.keepsAllAfter(from)) return 'lost';
  const changes: Change[] = [];
  for (let next = feed.next(key, from); next !== null; next = feed.next(key, next.place)) {
    if (next === 'lost') return next;
    changes.push(next);
  }
  return changes;
}

it('a position from any replica resumes exactly on any other, or is reported as lost', () => {
  const outcomes = { exact: 0, lost: 0 };
  const wrong: string[] = [];
  for (let seed = 0; seed < 300 && wrong.length === 0; seed++) {
    const random = new SimRandom(seed);
    const log = randomLog(random);
    const replicas = [new Replica(random), new Replica(random), new Replica(random)];
    const delivered: Change[] = [];
    for (let turn = 0; turn < 40; turn++) {
      const replica = replicas[random.below(3)] as Replica;
      const { feed } = replica;
      const { place } = feed;
      const entry = log[replica.applied];
      // A snapshot is newer than the state in a catch-up, and older in a repair.
      if (random.chance(0.15))
        replica.install(Math.max(0, Math.min(12, replica.applied + random.below(5) - 2)));
      else if (entry !== undefined) replica.apply(entry);
      const live = read(feed, 'a', place);
      if (live !== 'lost') delivered.push(...live);
      for (const { index, ordinal, member } of delivered.filter(({ index }) => index <= replica.applied)) {
        const rest = read(feed, 'a', feed.placeAfter(index, ordinal));
        outcomes[rest === 'lost' ? 'lost' : 'exact']++;
        if (rest === 'lost') continue;
        const all = changesOf(log.slice(0, replica.applied), 'a');
        const [actual, expected] = [rest.map((each) => each.member), all.slice(all.indexOf(member) + 1)];
        if (String(actual) !== String(expected))
          wrong.push(`seed ${seed}: after ${member} at ${index}:${ordinal} came ${actual}, not ${expected}`);
      }
    }
  }
  expect(wrong).toEqual([]);
  expect(Math.min(outcomes.exact, outcomes.lost)).toBeGreaterThan(1_000);
});
