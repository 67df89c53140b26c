import { expiryIn, expiryText } from '../entries/number-text.ts';
import type { Content } from '../entries/types.ts';
import type { KvJob, KvResult } from '../machine/result.ts';
import { scored } from '../sorted-sets/member.ts';
import { TOKEN_BYTES, tokenIn, tokenText } from './token.ts';

/*
 * How jobs are stored. A queue is three sorted sets of the system database, whose members are job ids. The score of a waiting or running job
 * is the group time at which it can be taken, and that of a dead job the time at which it died.
 *
 * Machine version 4 added a header to the records. The top bit of the attempt count says that a record has one, and a header that would
 * be all zeros is left out, so the operations of version 3 write the same bytes as in that version.
 */

/** Returns the key of the waiting and running jobs of a queue. */
export function jobsKey(name: string): string {
  return `q${name}`;
}

/** Returns the key of the jobs that wait to be run in isolation, because they may be crashing their workers. */
export function suspectsKey(name: string): string {
  return `s${name}`;
}

/** Returns the key of the dead-letter queue. */
export function deadKey(name: string): string {
  return `d${name}`;
}

const COUNT_BYTES = 4;
const TIME_BYTES = 8;
const HAS_HEADER = 2 ** 31;
export const JOB_HEADER_BYTES = 3 * COUNT_BYTES + TIME_BYTES;

/** Returns the id of the job at `place` in one `put`. Ids sort in the order in which jobs were put. */
export function jobId(token: number, place: number): string {
  return expiryText(token) + countText(place);
}

/** Formats an id as users see it. */
export function shownId(id: string): string {
  return `${expiryIn(id, 0)}-${countIn(id, TIME_BYTES)}`;
}

/** Parses what {@link shownId} returns; null for any other text. */
export function idOf(shown: string): string | null {
  const [, token, place] = /^(\d{1,16})-(\d{1,10})$/.exec(shown) ?? [];
  return token === undefined ? null : jobId(Number(token), Number(place));
}

/** The options that a producer or a worker has set. 0 means that an option is not set. */
export interface JobTerms {
  readonly attempts: number;
  readonly leaseMs: number;
  readonly maxLostLeases: number;
}

export const NO_TERMS: JobTerms = Object.freeze({ attempts: 0, leaseMs: 0, maxLostLeases: 0 });

const DEFAULT_ATTEMPTS = 5;
const DEFAULT_LEASE_MS = 30_000;
/** This leaves a job two runs in isolation after it has become a suspect. */
const MIN_DEFAULT_LOST_LEASES = 4;

/** Returns the options that apply to a job: the producer's, then the worker's, then the defaults. Of two leases the longer applies. */
export function effectiveTerms(producer: JobTerms, worker: JobTerms): JobTerms {
  const attempts = producer.attempts || worker.attempts || DEFAULT_ATTEMPTS;
  return {
    attempts,
    leaseMs: Math.max(producer.leaseMs, worker.leaseMs) || DEFAULT_LEASE_MS,
    maxLostLeases:
      producer.maxLostLeases || worker.maxLostLeases || Math.max(attempts, MIN_DEFAULT_LOST_LEASES),
  };
}

export interface JobHeader {
  /** How often the job's lease ran out. Its other attempts have failed, or one is running. */
  readonly lostLeases: number;
  /** The producer's options. */
  readonly terms: JobTerms;
}

export const NO_HEADER: JobHeader = Object.freeze({ lostLeases: 0, terms: NO_TERMS });

export function headerText({ lostLeases, terms }: JobHeader): string {
  return (
    countText(lostLeases) +
    countText(terms.attempts) +
    countText(terms.maxLostLeases) +
    expiryText(terms.leaseMs)
  );
}

export function headerIn(text: string, from: number): JobHeader {
  const attempts = countIn(text, from + COUNT_BYTES);
  const maxLostLeases = countIn(text, from + 2 * COUNT_BYTES);
  const leaseMs = Number(expiryIn(text, from + 3 * COUNT_BYTES));
  return { lostLeases: countIn(text, from), terms: { attempts, leaseMs, maxLostLeases } };
}

function isEmpty({ lostLeases, terms }: JobHeader): boolean {
  return lostLeases === 0 && terms.attempts === 0 && terms.leaseMs === 0 && terms.maxLostLeases === 0;
}

/** A waiting or running job. */
export interface KeptJob extends JobHeader {
  readonly id: string;
  /** The group time from which it can be taken. */
  readonly due: number;
  /** The fencing token of the worker that has it; 0 while it waits. */
  readonly token: number;
  /** The number of attempts. */
  readonly attempt: number;
  readonly payload: string;
}

export function jobText(job: Omit<KeptJob, 'id' | 'due'>): string {
  const counts = isEmpty(job)
    ? countText(job.attempt)
    : countText(HAS_HEADER + job.attempt) + headerText(job);
  return tokenText(job.token) + counts + job.payload;
}

export function jobIn(jobs: Content, id: string): KeptJob | null {
  const item = jobs.get(id);
  if (item === undefined) return null;
  const { score: due, value } = scored(id, item);
  const text = value ?? '';
  const { attempt, header, end } = countsIn(text, TOKEN_BYTES);
  return { id, due, token: tokenIn(text), attempt, ...(header ?? NO_HEADER), payload: text.slice(end) };
}

/** A job in the dead-letter queue. */
export interface KeptDeadJob extends JobHeader {
  readonly attempt: number;
  readonly reason: string;
  /** The error of the last attempt as JSON; empty if there is none. */
  readonly error: string;
  readonly payload: string;
}

export function deadText(job: KeptDeadJob): string {
  const { attempt, reason, error, payload } = job;
  if (isEmpty(job) && error === '') return countText(attempt) + withLength(reason) + payload;
  return countText(HAS_HEADER + attempt) + headerText(job) + withLength(reason) + withLength(error) + payload;
}

export function deadIn(text: string): KeptDeadJob {
  const { attempt, header, end } = countsIn(text, 0);
  const reason = textIn(text, end);
  const reasonEnd = end + COUNT_BYTES + reason.length;
  if (header === null) return { attempt, ...NO_HEADER, reason, error: '', payload: text.slice(reasonEnd) };
  const error = textIn(text, reasonEnd);
  return { attempt, ...header, reason, error, payload: text.slice(reasonEnd + COUNT_BYTES + error.length) };
}

/** Reads the attempt count, and the header if the record has one. */
function countsIn(text: string, from: number): { attempt: number; header: JobHeader | null; end: number } {
  const count = countIn(text, from);
  const end = from + COUNT_BYTES;
  if (count < HAS_HEADER) return { attempt: count, header: null, end };
  return { attempt: count - HAS_HEADER, header: headerIn(text, end), end: end + JOB_HEADER_BYTES };
}

function withLength(text: string): string {
  return countText(text.length) + text;
}

function textIn(text: string, from: number): string {
  return text.slice(from + COUNT_BYTES, from + COUNT_BYTES + countIn(text, from));
}

/** Encodes a number from 0 to 2^32 - 1 in four characters. */
function countText(count: number): string {
  return expiryText(count).slice(COUNT_BYTES);
}

function countIn(text: string, from: number): number {
  return Number(expiryIn(`\0\0\0\0${text.slice(from, from + COUNT_BYTES)}`, 0));
}

export interface TakenJob extends KvJob, JobHeader {}

/** A lease that a take found expired. */
export interface ExpiredLease {
  readonly id: string;
  readonly lostLeases: number;
  /** True if the job was moved to the dead-letter queue. */
  readonly isDead: boolean;
}

export interface TakenJobs {
  readonly jobs: readonly TakenJob[];
  readonly expired: readonly ExpiredLease[];
}

/** Reads the result of `takejobs`, or of its fallback `take`. */
export function takenIn(result: KvResult): TakenJobs {
  if (result.kind === 'jobs')
    return { jobs: result.jobs.map((job) => ({ ...job, ...NO_HEADER })), expired: [] };
  const [taken, expired] = result.kind === 'results' ? result.results : [];
  return {
    jobs: (taken?.kind === 'jobs' ? taken.jobs : []).map((job) => {
      return { ...job, ...headerIn(job.value, 0), value: job.value.slice(JOB_HEADER_BYTES) };
    }),
    expired: (expired?.kind === 'scored' ? expired.members : []).flatMap((each) => {
      return each === null ? [] : { id: each.member, lostLeases: each.score, isDead: each.value !== null };
    }),
  };
}
