import { type Bug, bugsFor } from '@smalti/simulation/bug';
import type { CHECKPOINT_SCENARIOS } from './earlier-checkpoints.ts';
import type { ScenarioName } from './scenarios.ts';

const scenario = (name: ScenarioName) => async (seed: number) =>
  (await import('./scenarios.ts')).SCENARIOS[name](seed);
const checkpointScenario = (name: keyof typeof CHECKPOINT_SCENARIOS) => async (seed: number) =>
  (await import('./earlier-checkpoints.ts')).CHECKPOINT_SCENARIOS[name](seed);
const HAS_ENTERED = /has entered a cluster with checkpoints of another/;
const SERVES_EMPTY_STATE = /an empty cluster has started/;

/** Bugs in the checks for earlier backups and checkpoints, by the scenario that must find them. */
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
  ...bugsFor(
    checkpointScenario('a node creates no cluster over earlier checkpoints, at any start'),
    HAS_ENTERED,
    {
      'founder-ignores-checkpoints': {
        what: 'A node creates a cluster without looking at its checkpoint store',
        marks: { 'founder-judges-checkpoints': 'null' },
      },
    },
  ),
  ...bugsFor(
    checkpointScenario("a node joins no cluster with another's checkpoints, but does with an empty store"),
    HAS_ENTERED,
    {
      'joiner-ignores-checkpoints': {
        what: 'A node joins a cluster without looking at its checkpoint store',
        marks: { 'joiner-judges-checkpoints': 'null' },
      },
    },
  ),
];
