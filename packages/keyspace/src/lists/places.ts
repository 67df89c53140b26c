import type { Draft, Entry } from '../entries/types.ts';

/*
 * An element has a place: a whole number below 2^53, and as the member of the list 7 bytes, so that their order is that of the
 * places. Between two places there is room for others; where it is used up, elements around it move apart.
 */

const MIDDLE = 2 ** 52;
const MAX = 2 ** 53 - 1;
/** Between elements that are put at an end. */
const APART = 1024;
/** Elements that move apart are this many for each one that is put between others, about. */
export const MOVES = 20;

/**
 * How many elements a block of 2^i places may hold, by i. Each block is relatively emptier than the smaller ones within it: so it
 * takes long until one that was spread is full again, and an element moves O(log n) others, in the long run.
 */
const MOST: number[] = [1];
// Multiplied one by one, they are the same on every machine.
while (MOST.length <= 53) MOST.push((MOST.at(-1) ?? 1) * 1.6);

/** Puts elements before the one at that rank, or at the end. */
export function insertAt(list: Draft, rank: number, values: readonly string[]): void {
  if (values.length === 0) return;
  if (rank === list.size) push(list, values, 1);
  else if (rank === 0) push(list, [...values].reverse(), -1);
  else insertBetween(list, rank, values);
}

/** Puts elements at an end, one after the other: behind the last with 1, before the first with -1. */
export function push(list: Draft, values: readonly string[], side: 1 | -1): void {
  const end = list.at(side === 1 ? list.size - 1 : 0);
  let place = end === undefined ? MIDDLE - side * APART : numberOf(end[0]);
  const last = place + side * APART * values.length;
  if (last < 0 || last > MAX) {
    const all = [...list.walk()].map(([, value]) => value);
    spread(list, side === 1 ? [...all, ...values] : [...[...values].reverse(), ...all]);
    return;
  }
  for (const value of values) {
    place += side * APART;
    list.set(memberOf(place), value);
  }
}

function insertBetween(list: Draft, rank: number, values: readonly string[]): void {
  const [before, behind] = [placeAt(list, rank - 1), placeAt(list, rank)];
  const step = Math.floor((behind - before) / (values.length + 1));
  if (step > 0) {
    values.forEach((value, at) => {
      list.set(memberOf(before + (at + 1) * step), value);
    });
  } else if (values.length * MOVES > list.size) {
    const all = [...list.walk()].map(([, value]) => value);
    spread(list, [...all.slice(0, rank), ...values, ...all.slice(rank)]);
  } else {
    values.forEach((value, at) => {
      insertOne(list, rank + at, value);
    });
  }
}

function insertOne(list: Draft, rank: number, value: string): void {
  if (placeAt(list, rank) - placeAt(list, rank - 1) === 1) makeRoom(list, placeAt(list, rank - 1));
  const [before, behind] = [placeAt(list, rank - 1), placeAt(list, rank)];
  list.set(memberOf(before + Math.floor((behind - before) / 2)), value);
}

/** Spreads the elements of the smallest block around that place which is empty enough. */
function makeRoom(list: Draft, around: number): void {
  for (let power = 4; ; power++) {
    const size = 2 ** power;
    const start = around - (around % size);
    const first = list.rank(memberOf(start));
    const count = list.rank(memberOf(start + size)) - first;
    if (count + 1 > Math.floor(MOST[power] ?? 0)) continue;
    const step = Math.floor(size / (count + 1));
    const moved = some(list, first, count);
    for (const [member] of moved) list.delete(member);
    moved.forEach(([, value], at) => {
      list.set(memberOf(start + (at + 1) * step), value);
    });
    return;
  }
}

function some(list: Draft, from: number, count: number): readonly Entry[] {
  const found: Entry[] = [];
  for (const entry of list.walk(from)) {
    if (found.length === count) break;
    found.push(entry);
  }
  return found;
}

/** Holds these elements from now on, around the middle. */
function spread(list: Draft, values: readonly Entry[1][]): void {
  const first = MIDDLE - Math.floor(values.length / 2) * APART;
  list.refill(values.map((value, at) => [memberOf(first + at * APART), value] as const));
}

function placeAt(list: Draft, rank: number): number {
  return numberOf(list.at(rank)?.[0] ?? '');
}

function memberOf(place: number): string {
  const [high, low] = [Math.floor(place / 2 ** 32), place >>> 0];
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

function numberOf(member: string): number {
  let place = 0;
  for (let at = 0; at < member.length; at++) place = place * 256 + member.charCodeAt(at);
  return place;
}
