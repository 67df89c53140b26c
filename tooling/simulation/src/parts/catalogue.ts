import type { SimRandom } from '@smalti/simulator';
import { damagedCheckpoints } from './checkpoints/damage.ts';
import { othersCheckpoints, ownCheckpoints } from './checkpoints/directories.ts';
import { closedCheckpoints, failedCheckpoints, fullCheckpoints } from './checkpoints/endings.ts';
import { checkpointHistory, readWhileDropped } from './checkpoints/histories.ts';
import { checkpointMistakes } from './checkpoints/mistakes.ts';
import type { ComponentScenario } from './component-scenario.ts';
import { failedDisk, fullDisk } from './logs/bad-disks.ts';
import { closedProbe, closedStore } from './logs/closings.ts';
import { damagedLogs, rottenLogs } from './logs/damage.ts';
import { othersDirectory, ownDirectory } from './logs/directories.ts';
import { logHistory } from './logs/histories.ts';
import { logMistakes, manyLogs } from './logs/mistakes.ts';
import { mixedCopies } from './logs/mixed-copies.ts';
import { doubtfulEnd, logNonsense, strangePromises, strangeSegment } from './logs/nonsense.ts';

/** All scenarios that use a product component on its own. */
export const COMPONENT_SCENARIOS: readonly ComponentScenario[] = [
  logHistory,
  closedStore,
  closedProbe,
  failedDisk,
  fullDisk,
  logMistakes,
  manyLogs,
  damagedLogs,
  rottenLogs,
  othersDirectory,
  ownDirectory,
  mixedCopies,
  logNonsense,
  strangeSegment,
  doubtfulEnd,
  strangePromises,
  checkpointHistory,
  readWhileDropped,
  closedCheckpoints,
  failedCheckpoints,
  fullCheckpoints,
  checkpointMistakes,
  damagedCheckpoints,
  othersCheckpoints,
  ownCheckpoints,
];

/** Picks a scenario at random, by weight. */
export function drawComponentScenario(random: SimRandom): ComponentScenario {
  let left = random.between(
    0,
    COMPONENT_SCENARIOS.reduce((sum, { weight = 1 }) => sum + weight, 0),
  );
  const drawn = COMPONENT_SCENARIOS.find(({ weight = 1 }) => {
    left -= weight;
    return left < 0;
  });
  return drawn ?? logHistory;
}
