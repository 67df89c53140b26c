import { damagedLogs } from './damage.ts';
import { doubtfulEnd, logNonsense, strangePromises, strangeSegment } from './nonsense.ts';
import type { LogScenario } from './standalone-program.ts';

/** The scenarios that corrupt a log in ways that depend on its format. `damagedLogs` has many variants, so it is listed three times. */
export const LOG_SCENARIOS: readonly LogScenario[] = [
  damagedLogs,
  damagedLogs,
  damagedLogs,
  logNonsense,
  strangeSegment,
  doubtfulEnd,
  strangePromises,
];
