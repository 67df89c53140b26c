import { memberAt } from '../entries/collection.ts';
import type { Draft } from '../entries/types.ts';
import { contentAt, type Database } from '../machine/database.ts';
import { FALLBACKS } from '../machine/fallbacks.ts';
import { boolean, natural, text } from '../machine/fields.ts';
import { operation } from '../machine/operation.ts';
import { type KvResult, type KvScored, OK } from '../machine/result.ts';
import { needs } from '../machine/touches.ts';
import { kept } from '../sorted-sets/member.ts';
import { giveUp, jobTerms, MAX_JOBS_PER_ENTRY } from './jobs.ts';
import {
  effectiveTerms,
  headerText,
  type JobTerms,
  jobIn,
  jobsKey,
  jobText,
  type KeptJob,
  suspectsKey,
} from './kept-job.ts';
import { newToken } from './token.ts';

/**
 * A job becomes a suspect when it has lost this many leases. One is not enough: after an ordinary crash, a worker's whole batch would be run
 * one job at a time.
 */
const SUSPECT_LOST_LEASES = 2;

/**
 * Leases at most `count` due jobs to a worker whose options are `terms`. A due job that still has a token has lost its lease, which is
 * counted apart from its failures. Jobs that keep losing leases are set aside as suspects, and in the end move to the dead-letter queue. With
 * `suspect`, the worker gets one suspect and nothing else, if there is one. `takenIn` reads the result.
 */
export const takejobs = operation({
  op: 'takejobs',
  number: 119,
  since: 4,
  touches: needs('work'),
  step: false,
  shortens: true,
  fields: { name: text, terms: jobTerms, count: natural, suspect: boolean },
  fallback: FALLBACKS.takejobs,
  run({ system, time }, { name, terms, count, suspect }) {
    return system.change(jobsKey(name), 'zset', (jobs) => {
      const { ready, expired } = sortOutDue(system, name, jobs, terms, Math.min(count, MAX_JOBS_PER_ENTRY));
      const isolated = suspect ? removeSuspect(system, name) : null;
      // Jobs that are passed over for the suspect stay due, and their lost lease is already counted.
      const chosen = isolated === null ? ready : [isolated];
      const token = chosen.length === 0 ? 0 : newToken(system);
      const taken = chosen.map((job) => {
        const attempt = job.attempt + 1;
        jobs.set(
          job.id,
          kept(time + effectiveTerms(job.terms, terms).leaseMs, jobText({ ...job, token, attempt })),
        );
        return { id: job.id, token, attempt, value: headerText(job) + job.payload };
      });
      const results: KvResult[] = [
        { kind: 'jobs', jobs: taken },
        { kind: 'scored', key: null, members: expired },
      ];
      return { kind: 'results', results };
    });
  },
});

/** Counts lost leases, moves suspects and dead jobs away, and returns up to `count` jobs that any worker may run. */
function sortOutDue(
  system: Database,
  name: string,
  jobs: Draft,
  worker: JobTerms,
  count: number,
): { readonly ready: readonly KeptJob[]; readonly expired: readonly KvScored[] } {
  const ready: KeptJob[] = [];
  const expired: KvScored[] = [];
  for (let moved = 0; ready.length < count && moved < MAX_JOBS_PER_ENTRY; ) {
    const [place] = jobs.order.at(ready.length) ?? [];
    const found = place === undefined ? null : jobIn(jobs, memberAt(place));
    if (found === null || found.due > system.time || !system.mayAnswer(1, found.payload.length)) break;
    const isExpired = found.token !== 0;
    const job = isExpired ? { ...found, token: 0, lostLeases: found.lostLeases + 1 } : found;
    const terms = effectiveTerms(job.terms, worker);
    const reason = reasonToGiveUp(job, terms);
    if (isExpired) expired.push({ member: job.id, score: job.lostLeases, value: reason });
    if (reason === null && !isSuspect(job, terms)) {
      if (isExpired) jobs.set(job.id, kept(job.due, jobText(job)));
      ready.push(job);
      continue;
    }
    if (reason === null) setAside(system, name, jobs, job);
    else giveUp(system, name, jobs, job, reason, '');
    moved++;
  }
  return { ready, expired };
}

/** The reasons are part of the replicated state, so their wording is fixed. */
function reasonToGiveUp({ attempt, lostLeases }: KeptJob, terms: JobTerms): string | null {
  if (lostLeases >= terms.maxLostLeases)
    return `lost leases: ${lostLeases}; the job may be crashing its worker, or blocking the event loop for longer than leaseMs`;
  const failures = attempt - lostLeases;
  return failures >= terms.attempts
    ? `failures: ${failures}; the worker's attempts option allows no more`
    : null;
}

/** A job runs in isolation at least once before it dies of lost leases, unless a single one is its limit. */
function isSuspect({ lostLeases }: KeptJob, { maxLostLeases }: JobTerms): boolean {
  return lostLeases > 0 && lostLeases >= Math.min(SUSPECT_LOST_LEASES, maxLostLeases - 1);
}

function setAside(system: Database, name: string, jobs: Draft, job: KeptJob): void {
  jobs.delete(job.id);
  system.change(suspectsKey(name), 'zset', (suspects) => {
    suspects.set(job.id, kept(job.due, jobText(job)));
    return OK;
  });
}

function removeSuspect(system: Database, name: string): KeptJob | null {
  const suspects = contentAt(system, suspectsKey(name), 'zset');
  const [place] = suspects?.order.at(0) ?? [];
  const job = suspects === null || place === undefined ? null : jobIn(suspects, memberAt(place));
  if (job === null) return null;
  system.change(suspectsKey(name), 'zset', (all) => {
    all.delete(job.id);
    return OK;
  });
  return job;
}
