/*
 * The entry point `@smalti/collections/internal/cron`, for nodes and simulations. It imports the cron library
 * statically. Programs should not import it.
 */
import * as cronCode from './jobs/schedule/cron-code.ts';
import { provideCron } from './jobs/schedule/with-cron.ts';

export { planChange, planFiring, planStored, type StoredPlan } from './jobs/schedule/plans.ts';
export {
  correctionText,
  isNextOccurrenceDue,
  missedText,
  overlapText,
  PILED_UP_RUNS,
  pileUpText,
} from './jobs/schedule/schedule-warnings.ts';
export { nextOccurrenceOf } from './jobs/schedule/stored-schedule-calls.ts';
export { parseTiming, resolveTiming, type Timing } from './jobs/schedule/timing.ts';

/**
 * Keeps schedules from loading the cron library on first use. Loading is real I/O, which a virtual clock
 * would outrun.
 */
export function preloadCron(): void {
  provideCron(cronCode);
}
