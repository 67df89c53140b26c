import { type Bug, bugsFor } from '@smalti/simulation/bug';
import type { ScenarioName } from './scenarios.ts';

const scenario = (name: ScenarioName) => async (seed: number) =>
  (await import('./scenarios.ts')).SCENARIOS[name](seed);

/** Bugs in forming a cluster after a restore, by the scenario that must find them. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(scenario('a peer is invited once, and no other node is invited'), /the inviting has not ended/, {
    'inviting-never-ends': {
      what: 'The restore record is kept after the cluster has formed',
      marks: { 'cluster-has-formed': 'false' },
    },
    'removed-peer-is-invited': {
      what: 'A restarted node knows its former members only from the log',
      marks: { 'recorded-members': '[]' },
      symptom: /a removed member was let in/,
    },
    'stranger-is-invited': {
      what: 'A restored node adds every uninitialized node that dials it',
      marks: { 'invitee-is-listed': 'true' },
      symptom: /a stranger was let in/,
    },
  }),
  ...bugsFor(
    scenario('a peer with bootstrap waits for its invitation, even if another member reaches it first'),
    /has not formed/,
    {
      'invitee-gives-up': {
        what: 'A peer with bootstrap stops as soon as it meets the restored cluster',
        marks: { 'may-be-invited': '0' },
      },
    },
  ),
  ...bugsFor(
    scenario('a restored node with discovery does not lead beside the old cluster'),
    /two clusters lead at once/,
    {
      'leader-stops-looking': {
        what: 'A restored node ends its lookups once it leads',
        marks: { 'restored-node-looks': 'false' },
      },
      'discoveries-are-not-probed': {
        what: 'A restored node probes only its peers',
        marks: { 'probed-discoveries': 'undefined' },
      },
      'leads-before-the-lookup': {
        what: 'A restored node leads before its first lookup has finished',
        marks: { 'awaited-lookup': 'null' },
      },
      'unlisted-node-is-not-dialled': {
        what: 'A restored node does not notice that an unlisted node of the old cluster has stopped',
        marks: { 'foreign-addresses': '[]' },
        symptom: /has not resumed/,
      },
    },
  ),
];
