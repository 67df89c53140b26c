import { damagedLogs } from './damage.ts';
import { invalidHardState, invalidLastBatch, invalidRecords, invalidSegment } from './invalid-records.ts';
import type { LogScenario } from './standalone-program.ts';

/**
 * The scenarios that corrupt a log in ways that depend on its format. `damagedLogs` has many variants, so it
 * is listed three times.
 */
export const LOG_SCENARIOS: readonly LogScenario[] = [
  damagedLogs,
  damagedLogs,
  damagedLogs,
  invalidRecords,
  invalidSegment,
  invalidLastBatch,
  invalidHardState,
];
