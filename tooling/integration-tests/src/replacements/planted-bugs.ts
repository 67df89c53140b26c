import { type Bug, bugsFor } from '@smalti/simulation/bug';
import type { ScenarioName } from './scenarios.ts';

const scenario = (name: ScenarioName) => async (seed: number) =>
  (await import('./scenarios.ts')).SCENARIOS[name](seed);
const WAITS_FOREVER = /neither votes nor stops/;

/** Bugs that keep a replacement from its vote, by the scenario that must find them. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(scenario('a distant learner that keeps up under load replaces a voter'), /gets no vote/, {
    'lag-is-a-count': {
      what: 'A learner counts as caught up only within 1,000 entries of the commit index',
      marks: { 'follower-lag': '(core.commit - progress.match > 1_000 ? Infinity : 0)' },
    },
  }),
  ...bugsFor(
    scenario('a learner that lags by more than an election timeout gets no vote, and the leader reports it'),
    /has got a vote/,
    {
      'lag-is-ignored': {
        what: 'A learner counts as caught up however long it lags',
        marks: { 'follower-lag': '0' },
      },
    },
  ),
  ...bugsFor(
    async (seed) =>
      (await import('../deploys/scenarios.ts')).run(
        'ephemeral voters that close in turn after a burst leave their successor to the last',
        seed,
      ),
    /acknowledged writes are lost/,
    {
      'only-the-last-voter-waits': {
        what: 'A closing voter that is not the last hands its vote to a learner that lacks a burst',
        marks: { 'closing-voter-waits': 'isLast' },
      },
    },
  ),
  ...bugsFor(scenario('a node that starts from the image of an earlier disk stops'), WAITS_FOREVER, {
    'replaced-awaits-notice': {
      what: 'A replaced incarnation waits for a removal notice, which no leader sends',
      marks: { 'id-is-gone': 'true' },
    },
  }),
  ...bugsFor(
    scenario('a node that starts from the image of an earlier disk stops, even without a ticket'),
    WAITS_FOREVER,
    {
      'replaced-awaits-ticket': {
        what: 'A replaced incarnation takes a refused ticket for the only obstacle',
        marks: { 'replaced-by-ticket': 'false' },
      },
    },
  ),
  ...bugsFor(
    scenario('a disk of one pack is freed of a download that shares much with the new state'),
    /keeps the disk full/,
    {
      'download-is-never-given-up': {
        what: 'Each retry leases a blocked download again',
        marks: { 'full-disk-wait': 'Infinity' },
      },
    },
  ),
];
