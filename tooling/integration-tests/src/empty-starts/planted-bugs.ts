import { type Bug, bugsFor } from '@smalti/simulation/bug';
import type { ScenarioName } from './scenarios.ts';

const scenario = (name: ScenarioName) => async (seed: number) =>
  (await import('./scenarios.ts')).SCENARIOS[name](seed);
const SERVES_EMPTY_STATE = /an empty cluster has started/;

/** Bugs in the check for earlier backups, by the scenario that must find them. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(
    scenario('nodes that have lost all disks need a new confirmation for each empty cluster'),
    SERVES_EMPTY_STATE,
    {
      'bootstraps-beside-backups': {
        what: 'A node bootstraps without looking at its archive',
        marks: { 'bootstrap-is-checked': 'false' },
      },
      'confirmation-lasts-forever': {
        what: 'A confirmation that was left in a manifest also serves the next loss',
        marks: { 'confirmed-clusters': '[]' },
      },
    },
  ),
  ...bugsFor(scenario('a node does not bootstrap while its archive is down'), SERVES_EMPTY_STATE, {
    'outage-counts-as-empty': {
      what: 'An archive that cannot be listed counts as empty',
      marks: { 'unlisted-archive': '[]' },
    },
  }),
  ...bugsFor(scenario('a node joins a member that makes contact during the listing'), /has not joined/, {
    'refusal-stops-a-joiner': {
      what: 'A node acts on the listing although it has found its cluster meanwhile',
      marks: { 'refusal-is-current': 'true' },
    },
  }),
];
