import { expiryIn, expiryText } from '../entries/number-text.ts';
import type { Content } from '../entries/types.ts';
import { scored } from '../sorted-sets/member.ts';
import { TOKEN_BYTES, tokenIn, tokenText } from './token.ts';

/*
 * A queue of work is two sorted sets of the system database. Members are ids. Those of jobs that wait, or are under way, have as their
 * scores when they may be taken; those of dead ones when they died.
 */

/** Where the jobs of a queue are that wait or are under way. */
export function jobsKey(name: string): string {
  return `q${name}`;
}

/** Where those are that were given up. */
export function deadKey(name: string): string {
  return `d${name}`;
}

const COUNT_BYTES = 4;
/** In the order of their numbers, also where two jobs may be taken at the same time. */
const ID_BYTES = 8;

/** Names the job in that place among those that came together; whatever came later has a greater one. */
export function jobId(token: number, place: number): string {
  return expiryText(token) + countText(place);
}

/** An id for people. */
export function shownId(id: string): string {
  return `${expiryIn(id, 0)}-${countIn(id, ID_BYTES)}`;
}

/** The id that is shown so; null if none is. */
export function idOf(shown: string): string | null {
  const [, token, place] = /^(\d{1,16})-(\d{1,10})$/.exec(shown) ?? [];
  return token === undefined ? null : jobId(Number(token), Number(place));
}

/** A job that waits, or is under way. */
export interface KeptJob {
  readonly id: string;
  /** Group time from which on it may be taken. */
  readonly due: number;
  /** Of who has taken it last; 0 if that one gave it back, or nobody has. */
  readonly token: number;
  /** How often it was taken. */
  readonly attempt: number;
  readonly payload: string;
}

export function jobText({ token, attempt, payload }: Omit<KeptJob, 'id' | 'due'>): string {
  return tokenText(token) + countText(attempt) + payload;
}

export function jobIn(jobs: Content, id: string): KeptJob | null {
  const item = jobs.get(id);
  if (item === undefined) return null;
  const { score: due, value } = scored(id, item);
  const text = value ?? '';
  const payload = text.slice(TOKEN_BYTES + COUNT_BYTES);
  return { id, due, token: tokenIn(text), attempt: countIn(text, TOKEN_BYTES), payload };
}

/** What is kept of a job that was given up. */
export interface KeptDeadJob {
  readonly attempt: number;
  /** What whoever had it last has said of it; empty if that was never heard of again. */
  readonly reason: string;
  readonly payload: string;
}

export function deadText({ attempt, reason, payload }: KeptDeadJob): string {
  return countText(attempt) + countText(reason.length) + reason + payload;
}

export function deadIn(text: string): KeptDeadJob {
  const from = 2 * COUNT_BYTES;
  const end = from + countIn(text, COUNT_BYTES);
  return { attempt: countIn(text, 0), reason: text.slice(from, end), payload: text.slice(end) };
}

/** Four characters for a number from 0 to 2^32 - 1. */
function countText(count: number): string {
  return expiryText(count).slice(COUNT_BYTES);
}

function countIn(text: string, from: number): number {
  return Number(expiryIn(`\0\0\0\0${text.slice(from, from + COUNT_BYTES)}`, 0));
}
