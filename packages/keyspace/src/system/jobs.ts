import { memberAt } from '../entries/collection.ts';
import type { Content, Draft } from '../entries/types.ts';
import { MAX_COLLECTION_KEY_BYTES } from '../limits.ts';
import type { Database } from '../machine/database.ts';
import { atLeast, list, natural, oneOf, optional, position, text } from '../machine/fields.ts';
import { operation } from '../machine/operation.ts';
import { error, type KvResult, type KvScored, NO, YES } from '../machine/result.ts';
import { kept, scored } from '../sorted-sets/member.ts';
import {
  deadIn,
  deadKey,
  deadText,
  jobId,
  jobIn,
  jobsKey,
  jobText,
  type KeptDeadJob,
  type KeptJob,
} from './kept-job.ts';
import { newToken } from './token.ts';

/** Of a queue, in bytes: its jobs are at keys that have one more. */
export const MAX_QUEUE_NAME_BYTES = MAX_COLLECTION_KEY_BYTES - 1;

const NAME_TOO_LONG = error(`ERR the name of a queue has at most ${MAX_QUEUE_NAME_BYTES} bytes`);

/** Jobs that one entry of the log hands out, or gives up, at most: every replica does that in one go. */
const MOST_AT_ONCE = 1_000;

/** Numbers that are exact, as scores are. */
const milliseconds = position;

/** Adds jobs that can be taken in so many milliseconds, in their order. The result counts them. */
const put = operation({
  op: 'put',
  number: 112,
  since: 3,
  grows: true,
  fields: { name: text, delay: milliseconds, payloads: list(text) },
  run({ system, time }, { name, delay, payloads }) {
    if (name.length > MAX_QUEUE_NAME_BYTES) return NAME_TOO_LONG;
    if (payloads.length === 0) return NO;
    const token = newToken(system);
    return system.change(jobsKey(name), 'zset', (jobs) => {
      payloads.forEach((payload, place) => {
        const job = { token: 0, attempt: 0, payload };
        jobs.set(jobId(token, place), kept(time + delay, jobText(job)));
      });
      return { kind: 'integer', value: payloads.length };
    });
  },
});

/**
 * Takes so many jobs that are due, the first ones first: nobody else gets them for so many milliseconds. Those that were taken as often
 * as they may be are given up instead. The result is the jobs; or, if there are none, when the next is due.
 */
const take = operation({
  op: 'take',
  number: 113,
  since: 3,
  step: false,
  fields: { name: text, lease: atLeast(1, milliseconds), attempts: atLeast(1, natural), count: natural },
  run({ system, time }, { name, lease, attempts, count }) {
    return system.change(jobsKey(name), 'zset', (jobs) => {
      const { live, spent } = dueJobs(system, jobs, attempts, Math.min(count, MOST_AT_ONCE));
      for (const job of spent) giveUp(system, name, jobs, job, '');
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
 * Ends what somebody does with a job, or goes on with it, if it is still the one whose token that is: else the result is 0. `again` gives
 * it back, to be taken in so many milliseconds; `back` does as if it had not been taken; with `keep` it stays taken for so many.
 */
const settle = operation({
  op: 'settle',
  number: 114,
  since: 3,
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
      else if (how === 'dead') giveUp(system, name, jobs, job, reason);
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

/** Removes jobs that were given up, or has them done from the beginning. The result counts those that were there. */
const deadjobs = operation({
  op: 'deadjobs',
  number: 115,
  since: 3,
  fields: { name: text, ids: list(text), how: oneOf(['remove', 'revive']) },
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
          for (const [id, { payload }] of found)
            jobs.set(id, kept(time, jobText({ token: 0, attempt: 0, payload })));
          return YES;
        });
      }
      return { kind: 'integer', value: found.size };
    });
  },
});

/**
 * How a queue is: when the next job is due; how many wait or are under way; how many were given up; and so many of these, from the first
 * behind that id.
 */
const jobs = operation({
  op: 'jobs',
  number: 61,
  since: 3,
  step: false,
  fields: { name: text, after: optional(text), dead: natural },
  run({ system, time }, { name, after, dead: count }) {
    const [open, dead] = [jobsKey(name), deadKey(name)];
    return {
      kind: 'results',
      results: [
        system.read(open, 'zset', (jobs) => nextDue(jobs, time)),
        system.read(open, 'zset', (jobs) => ({ kind: 'integer', value: jobs?.size ?? 0 })),
        system.read(dead, 'zset', (jobs) => ({ kind: 'integer', value: jobs?.size ?? 0 })),
        system.read(dead, 'zset', (jobs) => membersBehind(system, jobs, after, count)),
      ],
    };
  },
});

/** What can be handed out now, and what was taken too often for that. */
function dueJobs(
  database: Database,
  jobs: Draft,
  attempts: number,
  count: number,
): { readonly live: readonly KeptJob[]; readonly spent: readonly KeptJob[] } {
  const [live, spent]: [KeptJob[], KeptJob[]] = [[], []];
  for (const [place] of jobs.order.walk()) {
    const job = jobIn(jobs, memberAt(place));
    if (job === null || job.due > database.time) break;
    if (live.length === count || spent.length === MOST_AT_ONCE) break;
    if (job.attempt >= attempts) spent.push(job);
    else if (database.mayAnswer(1, job.payload.length)) live.push(job);
    else break;
  }
  return { live, spent };
}

function giveUp(system: Database, name: string, jobs: Draft, job: KeptJob, reason: string): void {
  jobs.delete(job.id);
  system.change(deadKey(name), 'zset', (dead) => {
    dead.set(job.id, kept(system.time, deadText({ ...job, reason })));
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

export const jobCommands = [put, take, settle, deadjobs] as const;
export const jobQueries = [jobs] as const;
