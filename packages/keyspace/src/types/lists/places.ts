import type { Draft, Entry } from '../../storage/entries/types.ts';

/*
 * Each element has a position (its "place"), an integer below 2^53. The position is stored as a 7-byte
 * member, so that members sort by position. Positions leave gaps for insertions. When a gap is used up, the
 * surrounding elements are spread out.
 */

const MIDDLE_PLACE = 2 ** 52;
const MAX_PLACE = 2 ** 53 - 1;
/** The gap between elements that are pushed onto an end. */
const PUSH_GAP = 1024;
/** The approximate number of elements that move for each insertion in the middle of a list. */
export const MOVES_PER_INSERT = 20;

/**
 * The maximum number of elements in a block of 2^i positions, indexed by i. Larger blocks must be sparser
 * than the blocks within them, so a block whose elements were spread out takes many insertions to fill again.
 * An insertion therefore moves O(log n) elements, amortized.
 */
const MAX_COUNT_BY_LEVEL: number[] = [1];
// Repeated multiplication gives the same values on every host.
while (MAX_COUNT_BY_LEVEL.length <= 53) MAX_COUNT_BY_LEVEL.push((MAX_COUNT_BY_LEVEL.at(-1) ?? 1) * 1.6);

/** Inserts elements before the one at `rank`, or at the end. */
export function insertAt(list: Draft, rank: number, values: readonly string[]): void {
  if (values.length === 0) return;
  if (rank === list.size) push(list, values, 1);
  else if (rank === 0) push(list, [...values].reverse(), -1);
  else insertBetween(list, rank, values);
}

/** Pushes elements onto one end, in order: the tail if `side` is 1, and the head if it is -1. */
export function push(list: Draft, values: readonly string[], side: 1 | -1): void {
  const end = list.at(side === 1 ? list.size - 1 : 0);
  let place = end === undefined ? MIDDLE_PLACE - side * PUSH_GAP : decodePlace(end[0]);
  const last = place + side * PUSH_GAP * values.length;
  if (last < 0 || last > MAX_PLACE) {
    const all = [...list.walk()].map(([, value]) => value);
    refillEvenly(list, side === 1 ? [...all, ...values] : [...[...values].reverse(), ...all]);
    return;
  }
  for (const value of values) {
    place += side * PUSH_GAP;
    list.set(encodePlace(place), value);
  }
}

function insertBetween(list: Draft, rank: number, values: readonly string[]): void {
  const [before, behind] = [placeAt(list, rank - 1), placeAt(list, rank)];
  const step = Math.floor((behind - before) / (values.length + 1));
  if (step > 0) {
    values.forEach((value, at) => {
      list.set(encodePlace(before + (at + 1) * step), value);
    });
  } else if (values.length * MOVES_PER_INSERT > list.size) {
    const all = [...list.walk()].map(([, value]) => value);
    refillEvenly(list, [...all.slice(0, rank), ...values, ...all.slice(rank)]);
  } else {
    values.forEach((value, at) => {
      insertOne(list, rank + at, value);
    });
  }
}

function insertOne(list: Draft, rank: number, value: string): void {
  if (placeAt(list, rank) - placeAt(list, rank - 1) === 1) respaceAround(list, placeAt(list, rank - 1));
  const [before, behind] = [placeAt(list, rank - 1), placeAt(list, rank)];
  list.set(encodePlace(before + Math.floor((behind - before) / 2)), value);
}

/**
 * Finds the smallest block of positions around `around` that is sparse enough, and spreads out its elements.
 */
function respaceAround(list: Draft, around: number): void {
  for (let power = 4; ; power++) {
    const size = 2 ** power;
    const start = around - (around % size);
    const first = list.rank(encodePlace(start));
    const count = list.rank(encodePlace(start + size)) - first;
    if (count + 1 > Math.floor(MAX_COUNT_BY_LEVEL[power] ?? 0)) continue;
    const step = Math.floor(size / (count + 1));
    const moved = readEntries(list, first, count);
    for (const [member] of moved) list.delete(member);
    moved.forEach(([, value], at) => {
      list.set(encodePlace(start + (at + 1) * step), value);
    });
    return;
  }
}

function readEntries(list: Draft, from: number, count: number): readonly Entry[] {
  const found: Entry[] = [];
  for (const entry of list.walk(from)) {
    if (found.length === count) break;
    found.push(entry);
  }
  return found;
}

/** Replaces the list's elements, spacing them evenly around the middle position. */
function refillEvenly(list: Draft, values: readonly Entry[1][]): void {
  const first = MIDDLE_PLACE - Math.floor(values.length / 2) * PUSH_GAP;
  list.refill(values.map((value, at) => [encodePlace(first + at * PUSH_GAP), value] as const));
}

function placeAt(list: Draft, rank: number): number {
  return decodePlace(list.at(rank)?.[0] ?? '');
}

function encodePlace(place: number): string {
  const high = Math.floor(place / 2 ** 32);
  const low = place >>> 0;
  return String.fromCharCode(
    (high >>> 16) & 0xff,
    (high >>> 8) & 0xff,
    high & 0xff,
    low >>> 24,
    (low >>> 16) & 0xff,
    (low >>> 8) & 0xff,
    low & 0xff,
  );
}

function decodePlace(member: string): number {
  let place = 0;
  for (let at = 0; at < member.length; at++) place = place * 256 + member.charCodeAt(at);
  return place;
}
