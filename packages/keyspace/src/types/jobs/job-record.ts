import type { KvJob, KvResult } from '../../operation/result.ts';
import { decodeToken, encodeToken, TOKEN_BYTES } from '../../operation/system/token.ts';
import { decodeExpiry, encodeExpiry } from '../../storage/entries/number-text.ts';
import { type JobExtras, type JobTerms, NO_EXTRAS, NO_TERMS } from './job-options.ts';
import { PackedReader, packedText } from './packed-text.ts';

/*
 * This file defines how jobs are encoded. State machine version 4 added a header to the job records. The top
 * bit of the attempt count is set if a record has a header. An empty header is left out, so the operations of
 * version 3 still write the same bytes as they did in version 3.
 */

const COUNT_BYTES = 4;
const HAS_HEADER = 2 ** 31;

/**
 * Returns the id of the job at position `place` among the jobs of one `put`. Ids sort in the order in which
 * jobs were put.
 */
export function jobId(token: number, place: number): string {
  return encodeExpiry(token) + encodeCount(place);
}

/** The random bytes that one id needs. */
export const RANDOM_ID_BYTES = COUNT_BYTES;

/**
 * Returns an id whose place is taken from the bytes for position `at` in `random`. No other job may have the
 * same token.
 */
export function randomJobId(token: number, random: string, at: number): string {
  return jobId(token, decodeCount(random, at * RANDOM_ID_BYTES));
}

/** Formats an id as users see it. */
export function formatJobId(id: string): string {
  return `${decodeExpiry(id, 0)}-${decodeCount(id, TOKEN_BYTES)}`;
}

/** Parses what {@link formatJobId} returns; null for any other text. */
export function parseJobId(shown: string): string | null {
  const [, token, place] = /^(\d{1,16})-(\d{1,10})$/.exec(shown) ?? [];
  return token === undefined || Number(place) >= 2 ** 32 ? null : jobId(Number(token), Number(place));
}

/**
 * Returns the group time at which a job was put. A job's id starts with a fencing token, whose value is that
 * time in microseconds.
 */
export function createdAt(id: string): number {
  return Math.floor(Number(decodeExpiry(id, 0)) / 1_000);
}

export interface JobHeader {
  /**
   * Set once an operation of state machine version 4 has handled the job. Only then may older operations
   * record the job in the queue collections that version 4 added.
   */
  readonly isTracked: boolean;
  /** True if the job holds one of the concurrency slots of its key. */
  readonly hasSlot: boolean;
  /** True if the deduplication key is released when the job starts, rather than when it ends. */
  readonly dedupEndsAtStart: boolean;
  /**
   * How often the job's lease ran out. Each of the job's other attempts has either failed or is still
   * running.
   */
  readonly lostLeases: number;
  /** The producer's options. */
  readonly terms: JobTerms;
  readonly extras: JobExtras;
  /**
   * Jobs with the same key share a concurrency limit. This field and `dedupKey` are empty if the job has no
   * such key.
   */
  readonly key: string;
  readonly dedupKey: string;
  /**
   * True if the job is a member of a batch, was put to wait for one, or has a deadline for starting. The
   * details are stored beside the record, and these flags spare other jobs the lookups.
   */
  readonly isMember?: boolean;
  readonly hasAfter?: boolean;
  readonly hasDeadline?: boolean;
}

export const NO_HEADER: JobHeader = Object.freeze({
  isTracked: false,
  hasSlot: false,
  dedupEndsAtStart: false,
  lostLeases: 0,
  terms: NO_TERMS,
  extras: NO_EXTRAS,
  key: '',
  dedupKey: '',
  isMember: false,
  hasAfter: false,
  hasDeadline: false,
});

/**
 * The header starts with these flags. Each of the last four flags shows that an optional part of the header
 * is present.
 */
const [TRACKED, SLOT, DEDUP_ENDS_AT_START, COUNTS, KEYS, EXTRAS, BACKOFF] = [1, 2, 4, 8, 16, 32, 64];
/** State machine version 6 added these flags. */
const [MEMBER, AFTER, DEADLINE] = [128, 256, 512];
const EMPTY_HEADER = '\0';

export function encodeJobHeader(header: JobHeader): string {
  const { lostLeases, terms, key, dedupKey } = header;
  const { priority, keepResultMs, timeLimitMs, backoff } = header.extras;
  let flags = header.isTracked ? TRACKED : 0;
  if (header.hasSlot) flags |= SLOT;
  if (header.dedupEndsAtStart) flags |= DEDUP_ENDS_AT_START;
  if (header.isMember) flags |= MEMBER;
  if (header.hasAfter) flags |= AFTER;
  if (header.hasDeadline) flags |= DEADLINE;
  let parts = '';
  const add = (flag: number, ...values: readonly (number | string)[]): void => {
    flags |= flag;
    parts += packedText(...values);
  };
  if (lostLeases || terms.attempts || terms.leaseMs || terms.maxLostLeases)
    add(COUNTS, lostLeases, terms.attempts, terms.leaseMs, terms.maxLostLeases);
  if (key || dedupKey) add(KEYS, key, dedupKey);
  if (priority || keepResultMs || timeLimitMs) add(EXTRAS, priority, keepResultMs, timeLimitMs);
  if (backoff !== null) add(BACKOFF, backoff.delayMs, backoff.maxDelayMs, backoff.jitterPercent);
  return packedText(flags) + parts;
}

function readHeader(reader: PackedReader): JobHeader {
  const flags = reader.number();
  const number = (flag: number): number => (flags & flag ? reader.number() : 0);
  const text = (): string => (flags & KEYS ? reader.text() : '');
  // The properties are evaluated in the order in which they are stored.
  return {
    isTracked: (flags & TRACKED) !== 0,
    hasSlot: (flags & SLOT) !== 0,
    dedupEndsAtStart: (flags & DEDUP_ENDS_AT_START) !== 0,
    isMember: (flags & MEMBER) !== 0,
    hasAfter: (flags & AFTER) !== 0,
    hasDeadline: (flags & DEADLINE) !== 0,
    lostLeases: number(COUNTS),
    terms: { attempts: number(COUNTS), leaseMs: number(COUNTS), maxLostLeases: number(COUNTS) },
    key: text(),
    dedupKey: text(),
    extras: {
      priority: number(EXTRAS),
      keepResultMs: number(EXTRAS),
      timeLimitMs: number(EXTRAS),
      backoff:
        flags & BACKOFF
          ? { delayMs: reader.number(), maxDelayMs: reader.number(), jitterPercent: reader.number() }
          : null,
    },
  };
}

/** A waiting or running job. */
export interface JobRecord {
  readonly id: string;
  /** The fencing token of the worker that has leased the job; 0 while the job waits. */
  readonly token: number;
  /** The number of attempts. */
  readonly attempt: number;
  readonly header: JobHeader;
  readonly payload: string;
}

export function encodeJob({ token, attempt, header, payload }: JobRecord): string {
  const text = encodeJobHeader(header);
  const counts = text === EMPTY_HEADER ? encodeCount(attempt) : encodeCount(HAS_HEADER + attempt) + text;
  return encodeToken(token) + counts + payload;
}

export function decodeJob(id: string, text: string): JobRecord {
  const count = decodeCount(text, TOKEN_BYTES);
  const reader = new PackedReader(text, TOKEN_BYTES + COUNT_BYTES);
  const header = count < HAS_HEADER ? NO_HEADER : readHeader(reader);
  return { id, token: decodeToken(text), attempt: count % HAS_HEADER, header, payload: reader.rest() };
}

/** A job in the dead-letter queue. */
export interface DeadRecord {
  readonly attempt: number;
  readonly header: JobHeader;
  readonly reason: string;
  /** The error of the last attempt as JSON; empty if there is none. */
  readonly error: string;
  readonly payload: string;
}

export function encodeDeadJob({ attempt, header, reason, error, payload }: DeadRecord): string {
  const text = encodeJobHeader(header);
  if (text === EMPTY_HEADER && error === '')
    return encodeCount(attempt) + encodeCount(reason.length) + reason + payload;
  return encodeCount(HAS_HEADER + attempt) + text + packedText(reason, error) + payload;
}

export function decodeDeadJob(text: string): DeadRecord {
  const count = decodeCount(text, 0);
  if (count < HAS_HEADER) {
    const reader = new PackedReader(text, 2 * COUNT_BYTES);
    const reason = reader.text(decodeCount(text, COUNT_BYTES));
    return { attempt: count, header: NO_HEADER, reason, error: '', payload: reader.rest() };
  }
  const reader = new PackedReader(text, COUNT_BYTES);
  const header = readHeader(reader);
  return {
    attempt: count - HAS_HEADER,
    header,
    reason: reader.text(),
    error: reader.text(),
    payload: reader.rest(),
  };
}

/** Encodes a number from 0 to 2^32 - 1 in four characters. */
function encodeCount(count: number): string {
  return String.fromCharCode(count >>> 24, (count >>> 16) & 0xff, (count >>> 8) & 0xff, count & 0xff);
}

function decodeCount(text: string, from: number): number {
  let count = 0;
  for (let at = from; at < from + COUNT_BYTES; at++) count = count * 256 + text.charCodeAt(at);
  return count;
}

export interface TakenJob extends KvJob, JobHeader {
  /** The job's notes as they are stored, if it has any: see `decodeJobNotes`. */
  readonly notes?: string | null | undefined;
  /** The job's links to batches, if it has any: see `decodeLinks`. */
  readonly links?: string | null | undefined;
}

/** A lease that a take operation found to have expired. */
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

/** Reads the result of `takejobs`, of `take`, or of `finishjobs`. */
export function decodeTakenJobs(result: KvResult): TakenJobs {
  if (result.kind === 'jobs')
    return { jobs: result.jobs.map((job) => ({ ...job, ...NO_HEADER })), expired: [] };
  const [taken, expired, , noted, linked] = result.kind === 'results' ? result.results : [];
  const notes = noted?.kind === 'values' ? noted.values : [];
  const links = linked?.kind === 'values' ? linked.values : [];
  return {
    jobs: (taken?.kind === 'jobs' ? taken.jobs : []).map(({ id, token, attempt, value }, at) => {
      const reader = new PackedReader(value);
      return Object.assign(readHeader(reader), {
        id,
        token,
        attempt,
        value: reader.rest(),
        notes: notes[at],
        links: links[at],
      });
    }),
    expired: (expired?.kind === 'scored' ? expired.members : []).flatMap((each) => {
      return each === null ? [] : { id: each.member, lostLeases: each.score, isDead: each.value !== null };
    }),
  };
}
