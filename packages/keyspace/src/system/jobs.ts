import { memberAt } from '../entries/collection.ts';
import type { Content, Draft } from '../entries/types.ts';
import { MAX_COLLECTION_KEY_BYTES } from '../limits.ts';
import { BYTES_PER_WORK, costAt, WRITE_WORK } from '../machine/cost.ts';
import { contentAt, type Database } from '../machine/database.ts';
import { FALLBACKS } from '../machine/fallbacks.ts';
import {
  atLeast,
  type Field,
  list,
  natural,
  oneOf,
  optional,
  position,
  text,
  tuple,
} from '../machine/fields.ts';
import { textOf } from '../machine/item.ts';
import { operation } from '../machine/operation.ts';
import { error, type KvResult, type KvScored, NO, YES } from '../machine/result.ts';
import { needs } from '../machine/touches.ts';
import { kept, scored } from '../sorted-sets/member.ts';
import {
  deadIn,
  deadKey,
  deadText,
  type JobTerms,
  jobId,
  jobIn,
  jobsKey,
  jobText,
  type KeptDeadJob,
  type KeptJob,
  NO_TERMS,
  suspectsKey,
} from './kept-job.ts';
import { newToken } from './token.ts';

/** The maximum length of a queue's name. The keys of its jobs add a one-byte prefix. */
export const MAX_QUEUE_NAME_BYTES = MAX_COLLECTION_KEY_BYTES - 1;

const NAME_TOO_LONG = error(`ERR the name of a queue has at most ${MAX_QUEUE_NAME_BYTES} bytes`);

/** One log entry hands out or gives up at most this many jobs, because every replica applies it without a pause. */
export const MAX_JOBS_PER_ENTRY = 1_000;

/** Times are safe integers, because they become scores. */
const milliseconds = position;

const termsTuple = tuple(natural, milliseconds, natural);

export const jobTerms: Field<JobTerms> = {
  bytes: ({ attempts, leaseMs, maxLostLeases }) => termsTuple.bytes([attempts, leaseMs, maxLostLeases]),
  write: (writer, { attempts, leaseMs, maxLostLeases }) =>
    termsTuple.write(writer, [attempts, leaseMs, maxLostLeases]),
  read(reader) {
    const [attempts, leaseMs, maxLostLeases] = termsTuple.read(reader);
    return { attempts, leaseMs, maxLostLeases };
  },
};

/** Adds jobs, in order, that are due in `delay` milliseconds. The result counts them. */
const put = operation({
  op: 'put',
  number: 112,
  since: 3,
  touches: needs('put'),
  grows: true,
  fields: { name: text, delay: milliseconds, payloads: list(text) },
  run: (database, command): KvResult => putjobs.run(database, { ...command, terms: NO_TERMS }),
});

/** Like `put`, and stores the producer's options with each job. */
const putjobs = operation({
  op: 'putjobs',
  number: 118,
  since: 4,
  touches: needs('put'),
  grows: true,
  fields: { name: text, delay: milliseconds, terms: jobTerms, payloads: list(text) },
  fallback: FALLBACKS.putjobs,
  run({ system, time }, { name, delay, terms, payloads }) {
    if (name.length > MAX_QUEUE_NAME_BYTES) return NAME_TOO_LONG;
    if (payloads.length === 0) return NO;
    const token = newToken(system);
    return system.change(jobsKey(name), 'zset', (jobs) => {
      payloads.forEach((payload, place) => {
        const job = { token: 0, attempt: 0, lostLeases: 0, terms, payload };
        jobs.set(jobId(token, place), kept(time + delay, jobText(job)));
      });
      return { kind: 'integer', value: payloads.length };
    });
  },
});

/**
 * Leases at most `count` due jobs for `lease` milliseconds, oldest first. A job that was already taken `attempts` times moves to the
 * dead-letter queue instead. The result is the jobs or, if there are none, the time at which the next is due. `takejobs` supersedes this.
 */
export const take = operation({
  op: 'take',
  number: 113,
  since: 3,
  touches: needs('work'),
  shortens: true,
  step: false,
  fields: { name: text, lease: atLeast(1, milliseconds), attempts: atLeast(1, natural), count: natural },
  run({ system, time }, { name, lease, attempts, count }) {
    return system.change(jobsKey(name), 'zset', (jobs) => {
      const { live, spent } = dueJobs(system, jobs, attempts, Math.min(count, MAX_JOBS_PER_ENTRY));
      // Each job is read only when it is moved, so that its old copy can be collected before the next.
      for (const id of spent) giveUp(system, name, jobs, jobIn(jobs, id) as KeptJob, '', '');
      if (live.length === 0) return nextDue(jobs, time);
      const token = newToken(system);
      const taken = live.map((job) => ({ ...job, token, attempt: job.attempt + 1 }));
      for (const job of taken) jobs.set(job.id, kept(time + lease, jobText(job)));
      return {
        kind: 'jobs',
        jobs: taken.map(({ id, attempt, payload: value }) => ({ id, token, attempt, value })),
      };
    });
  },
});

/**
 * Ends or extends a job's lease. The result is 0 if `token` is not the job's any more. `again` makes the job due in `delay` milliseconds;
 * `back` does the same and refunds the attempt; `keep` extends the lease to `delay` milliseconds from now.
 */
const settle = operation({
  op: 'settle',
  number: 114,
  since: 3,
  touches: needs('work'),
  priority: ({ how }) => (how === 'keep' ? 'renewal' : 'completion'),
  fields: {
    name: text,
    id: text,
    token: atLeast(1, position),
    how: oneOf(['done', 'again', 'back', 'keep', 'dead']),
    delay: milliseconds,
    reason: text,
  },
  run({ system, time }, { name, id, token, how, delay, reason }) {
    return system.change(jobsKey(name), 'zset', (jobs) => {
      const job = jobIn(jobs, id);
      if (job?.token !== token) return NO;
      const due = time + delay;
      if (how === 'done') jobs.delete(id);
      else if (how === 'dead') giveUp(system, name, jobs, job, reason, '');
      else if (how === 'keep') jobs.set(id, kept(due, jobText(job)));
      else
        jobs.set(
          id,
          kept(due, jobText({ ...job, token: 0, attempt: job.attempt - (how === 'back' ? 1 : 0) })),
        );
      return YES;
    });
  },
});

/** Like `settle` with `dead`, and stores the error of the last attempt too. While memory is full, the gateway sends the fallback. */
const bury = operation({
  op: 'bury',
  number: 120,
  since: 4,
  touches: needs('work'),
  priority: () => 'completion',
  grows: true,
  step: false,
  fields: { name: text, id: text, token: atLeast(1, position), reason: text, error: text },
  fallback: FALLBACKS.bury,
  run({ system }, { name, id, token, reason, error }) {
    return system.change(jobsKey(name), 'zset', (jobs) => {
      const job = jobIn(jobs, id);
      if (job?.token !== token) return NO;
      giveUp(system, name, jobs, job, reason, error);
      return YES;
    });
  },
});

/** Removes dead jobs, or requeues them with their counts reset. The result counts those that existed. */
const deadjobs = operation({
  op: 'deadjobs',
  number: 115,
  since: 3,
  touches: needs('work'),
  fields: { name: text, ids: list(text), how: oneOf(['remove', 'revive']) },
  // Requeuing copies each job.
  cost: ({ system }, { name, ids, how }) =>
    costAt(system, deadKey(name), 'zset', (dead) => {
      const bytes =
        how === 'remove' ? 0 : ids.reduce((sum, id) => sum + textOf(dead.get(id) ?? '').length, 0);
      return { work: ids.length * WRITE_WORK.zset + bytes / BYTES_PER_WORK, temporaryBytes: bytes };
    }),
  run({ system, time }, { name, ids, how }) {
    return system.change(deadKey(name), 'zset', (dead) => {
      const found = new Map<string, KeptDeadJob>();
      for (const id of ids) {
        const item = dead.get(id);
        if (item !== undefined) found.set(id, deadIn(scored(id, item).value ?? ''));
      }
      for (const id of found.keys()) dead.delete(id);
      if (how === 'revive' && found.size > 0) {
        system.change(jobsKey(name), 'zset', (jobs) => {
          for (const [id, { terms, payload }] of found)
            jobs.set(id, kept(time, jobText({ token: 0, attempt: 0, lostLeases: 0, terms, payload })));
          return YES;
        });
      }
      return { kind: 'integer', value: found.size };
    });
  },
});

/**
 * Returns the state of a queue: when the next job is due, the number of waiting and running jobs, the number of dead jobs, up to `dead` of
 * these after the id `after`, and the number of suspects.
 */
const jobs = operation({
  op: 'jobs',
  number: 61,
  since: 3,
  touches: ({ name, dead }) => [[dead > 0 ? 'work' : 'inspect', name]],
  step: false,
  fields: { name: text, after: optional(text), dead: natural },
  run({ system, time }, { name, after, dead: count }) {
    const [open, dead] = [jobsKey(name), deadKey(name)];
    const suspects = contentAt(system, suspectsKey(name), 'zset')?.size ?? 0;
    return {
      kind: 'results',
      results: [
        system.read(open, 'zset', (jobs) => nextDue(jobs, time)),
        system.read(open, 'zset', (jobs) => ({ kind: 'integer', value: (jobs?.size ?? 0) + suspects })),
        system.read(dead, 'zset', (jobs) => ({ kind: 'integer', value: jobs?.size ?? 0 })),
        system.read(dead, 'zset', (jobs) => membersBehind(system, jobs, after, count)),
        { kind: 'integer', value: suspects },
      ],
    };
  },
});

/** Returns the due jobs that can be leased now, and the ids of those that have used up their attempts. */
function dueJobs(
  database: Database,
  jobs: Draft,
  attempts: number,
  count: number,
): { readonly live: readonly KeptJob[]; readonly spent: readonly string[] } {
  const [live, spent]: [KeptJob[], string[]] = [[], []];
  for (const [place] of jobs.order.walk()) {
    const job = jobIn(jobs, memberAt(place));
    if (job === null || job.due > database.time) break;
    if (live.length === count || spent.length === MAX_JOBS_PER_ENTRY) break;
    if (job.attempt - job.lostLeases >= (job.terms.attempts || attempts)) spent.push(job.id);
    else if (database.mayAnswer(1, job.payload.length)) live.push(job);
    else break;
  }
  return { live, spent };
}

/** Moves a job to the dead-letter queue. */
export function giveUp(
  system: Database,
  name: string,
  jobs: Draft,
  job: KeptJob,
  reason: string,
  error: string,
): void {
  jobs.delete(job.id);
  system.change(deadKey(name), 'zset', (dead) => {
    dead.set(job.id, kept(system.time, deadText({ ...job, reason, error })));
    return YES;
  });
}

function nextDue(jobs: Content | null, time: number): KvResult {
  const [first] = jobs?.order.at(0) ?? [];
  const job = jobs === null || first === undefined ? null : jobIn(jobs, memberAt(first));
  return { kind: 'expiry', at: job?.due ?? null, time };
}

function membersBehind(
  database: Database,
  set: Content | null,
  after: string | null,
  count: number,
): KvResult {
  const members: KvScored[] = [];
  const from = after === null ? 0 : (set?.rank(`${after}\0`) ?? 0);
  for (const [member, item] of set?.walk(from) ?? []) {
    const each = scored(member, item);
    if (members.length === count || !database.mayAnswer(1, each.value?.length ?? 0)) break;
    members.push(each);
  }
  return { kind: 'scored', key: null, members };
}

export const jobCommands = [put, putjobs, take, settle, bury, deadjobs] as const;
export const jobQueries = [jobs] as const;
