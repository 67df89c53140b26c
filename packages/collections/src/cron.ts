/* The entry point `@smalti/collections/cron`, for nodes and simulations. It imports the cron library statically. Programs should not import it. */
import * as cronCode from './schedule/cron-code.ts';
import { provideCron } from './schedule/with-cron.ts';

export { planChange, planFiring, planStored, type StoredPlan } from './schedule/plans.ts';
export {
  correctionText,
  leavesDue,
  missedText,
  overlapText,
  PILED_UP_RUNS,
  pileUpText,
} from './schedule/schedule-warnings.ts';
export { timingIn } from './schedule/spec.ts';
export { nextOccurrenceOf } from './schedule/stored-calls.ts';

/** Keeps schedules from loading the cron library on first use. Loading is real I/O, which a virtual clock would outrun. */
export function preloadCron(): void {
  provideCron(cronCode);
}
