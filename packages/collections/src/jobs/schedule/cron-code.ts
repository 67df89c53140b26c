/* The code that `withCron` loads on first use, with the cron library. A bundler splits it off. */

export { runDeclared } from './run-declared.ts';
export {
  deleteSchedules,
  getSchedule,
  listSchedules,
  runNow,
  setPaused,
  setSchedule,
  setSchedules,
} from './stored-schedule-calls.ts';
