import { type Bug, bugsFor } from '@smalti/simulation/bug';

async function runSlowest(seed: number): Promise<void> {
  const { runSlowHosts, SLOWEST_PLAN } = await import('./run.ts');
  await runSlowHosts({ ...SLOWEST_PLAN, seed });
}

/** Bugs by which slow hosts take a group down. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(runSlowest, /no writes are served/, {
    'late-votes-are-lost': {
      what: 'A candidate that has timed out counts no votes',
      marks: { 'counted-votes': "(core.role === 'candidate' ? validVotes(core) : null)" },
    },
    'hung-leader-stays': {
      what: 'H29: A leader whose disk hangs never steps down',
      symptom: /after the leader has a hung disk/,
      marks: { 'tolerated-write': 'Infinity' },
    },
    'needless-disk-step-down': {
      what: 'A leader steps down for its disk although the other disks are as slow',
      symptom: /no writes are served|no node could do better/,
      marks: { 'tolerated-write': 'options.diskStallMs' },
    },
  }),
];
