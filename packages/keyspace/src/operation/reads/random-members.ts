import type { Content, Entry } from '../../storage/entries/types.ts';
import { isLive } from '../../storage/values/item.ts';
import type { Database } from '../database.ts';
import { ANSWER_TOO_LARGE, type KvError } from '../result.ts';
import { CommandRandom } from './command-random.ts';
import type { Steps } from './listing.ts';
import { MAX_DIRECT_STEPS } from './stream.ts';

/**
 * Chooses random members, as determined by `seed`: `count` distinct members, in byte order. If `count` is
 * negative, chooses `-count` members and allows repetitions. Returns null if the result would exceed the log
 * entry's answer limit.
 */
export function chooseRandomMembers(
  database: Database,
  found: Content,
  seed: number,
  count: number,
): Iterable<string> | null {
  const random = new CommandRandom(seed);
  // The caller checks each member against the answer limit as it is produced.
  if (count < 0) return pickWithRepeats(found, random, -count);
  const max = Math.min(count, found.size);
  return database.mayAnswer(max, 0) ? pickDistinct(found, random, max) : null;
}

/** A random choice of entries that can be streamed. */
export interface Sample {
  readonly kind: 'sample';
  readonly length: number;
  steps(): Steps<Entry>;
}

/**
 * Chooses entries as {@link chooseRandomMembers} does, in steps and with bounded memory. For the same seed,
 * the two functions may choose different entries.
 */
export function sample(
  database: Database,
  found: Content | null,
  seed: number,
  count: number,
): Sample | KvError {
  if (found === null) return { kind: 'sample', length: 0, steps: () => [] };
  // With repetitions, the size of the sample is bounded only by the requested count, not by the collection.
  if (count < 0 && !database.mayAnswer(-count, 0)) return ANSWER_TOO_LARGE;
  const { time } = database;
  const length = count < 0 ? -count : Math.min(count, found.size);
  const choose = count < 0 ? sampleWithRepeats : sampleDistinct;
  return { kind: 'sample', length, steps: () => choose(found, time, new CommandRandom(seed), length) };
}

function* sampleWithRepeats(
  { stored }: Content,
  time: number,
  random: CommandRandom,
  count: number,
): Steps<Entry> {
  for (let left = count; left > 0;) {
    const entry = stored.at(random.below(stored.size));
    const chosen = entry !== undefined && isLive(entry[1], time);
    if (chosen) left--;
    yield chosen ? entry : undefined;
  }
}

function* sampleDistinct(
  { stored, size }: Content,
  time: number,
  random: CommandRandom,
  count: number,
): Steps<Entry> {
  if (count <= MAX_DIRECT_STEPS && size === stored.size) {
    for (const rank of random.distinctBelow(count, size)) yield stored.at(rank);
    return;
  }
  // Selection sampling (Knuth's algorithm S) takes one pass and no memory.
  let [wanted, unseen] = [count, size];
  for (const entry of stored.walk()) {
    if (wanted === 0) return;
    const chosen = isLive(entry[1], time) && random.below(unseen--) < wanted;
    if (chosen) wanted--;
    yield chosen ? entry : undefined;
  }
}

function pickDistinct(found: Content, random: CommandRandom, count: number): readonly string[] {
  if (count >= found.size) return [...found.walk()].map(([member]) => member);
  return random.distinctBelow(count, found.size).map((rank) => found.at(rank)?.[0] ?? '');
}

function* pickWithRepeats(found: Content, random: CommandRandom, count: number): Iterable<string> {
  for (let left = count; left > 0; left--) yield found.at(random.below(found.size))?.[0] ?? '';
}
