import { expect, it } from 'vitest';
import { KvMachine } from '../../../src/index.ts';
import { NO_EXTRAS, NO_TERMS } from '../../../src/types/jobs/job-options.ts';
import { decodeTakenJobs } from '../../../src/types/jobs/job-record.ts';

const name = 'q';
const terms = { ...NO_TERMS, leaseMs: 1_000 };
const take = { op: 'takejobs', name, terms, count: 100, suspect: false } as const;

/** Returns a machine with 40 jobs of 1 MiB, which have a priority and are due at 2,000. */
function withLargeJobs(): KvMachine {
  const machine = new KvMachine();
  const extras = { ...NO_EXTRAS, priority: 1 };
  const dedup = { dedupUntil: 'finished', dedupMs: null, dedupKeys: [] } as const;
  const payloads = Array<string>(40).fill('x'.repeat(2 ** 20));
  machine.apply(
    { op: 'addjobs', name, delay: 1_000, terms, extras, ...dedup, keys: [], payloads },
    { time: 1_000 },
  );
  return machine;
}

it('a take promotes at most 16 MiB of delayed jobs, and leases none until all that are due are promoted', () => {
  const machine = withLargeJobs();
  const leased = () => decodeTakenJobs(machine.apply({ ...take, count: 1 }, { time: 2_000 })).jobs.length;
  expect([leased(), leased(), leased()]).toEqual([0, 0, 1]);
});

it('a take recovers at most 16 MiB of jobs whose leases have expired', () => {
  const machine = withLargeJobs();
  for (let i = 0; i < 42; i++) machine.apply(take, { time: 2_000 });
  const recovered = () =>
    decodeTakenJobs(machine.apply({ ...take, count: 0 }, { time: 4_000 })).expired.length;
  expect([recovered(), recovered(), recovered()]).toEqual([16, 16, 8]);
});
