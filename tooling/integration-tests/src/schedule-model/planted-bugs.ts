import { type Bug, bugsFor } from '@smalti/simulation/bug';

/** The models report a difference with a failed assertion. No other error counts. */
const ASSERTION_ERROR = /^AssertionError/;
const collectErrors = (test: Promise<unknown>) =>
  test.then(
    () => [],
    (error: Error) => [String(error)],
  );
const runScheduleSeed = (seed: number) =>
  collectErrors(import('./schedule-run.ts').then(({ runSchedules }) => runSchedules(seed)));
const runCronSeed = (seed: number) =>
  collectErrors(import('./cron-run.ts').then(({ CronRun }) => new CronRun(seed).run()));

/** Bugs in schedules, which their models must find. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(runScheduleSeed, ASSERTION_ERROR, {
    'fire-without-revision': {
      what: "A late fire installs an old declaration's occurrence",
      marks: { 'fires-same-revision': 'revision' },
    },
    'redeclaration-resets-next': {
      what: 'A restart loses an overdue occurrence',
      file: 'packages/keyspace/src/types/schedules/declared.ts',
      find: 'if (!isChange && ',
      replace:
        'if (record?.spec === spec && next !== null && next[0] > now) storeRecord(queue, { ...record, next });\n  if (!isChange && ',
    },
    'declares-the-past': {
      what: 'A late declaration repeats an occurrence',
      marks: { 'starts-too-early': 'Infinity' },
    },
  }),
  ...bugsFor(runCronSeed, ASSERTION_ERROR, {
    'change-drops-overdue': {
      what: 'A change forgets an overdue occurrence',
      seed: 4,
      marks: { 'pending-is-owed': 'null' },
    },
    'change-of-other-record': {
      what: 'A late change replaces a record that has moved on',
      seed: 2,
      marks: { 'replaces-other-record': 'false' },
    },
    'skip-overlaps': {
      what: "overlap: 'skip' adds a job beside an unfinished run",
      marks: { 'run-is-unfinished': '0' },
    },
    'run-never-ends': {
      what: 'A run that has ended blocks later ones',
      marks: { 'run-is-finished': 'undefined' },
    },
    'latest-cancels-started': {
      what: "overlap: 'latest' cancels a run that has started",
      marks: { 'run-has-started': '0' },
    },
    'latest-cancels-manual': {
      what: "overlap: 'latest' cancels a run by hand",
      marks: { 'run-is-occurrence': 'OCCURRENCE' },
    },
    'stored-fires-twice': {
      what: 'A deposed leader fires an occurrence again',
      marks: { 'stored-has-fired': 'at' },
    },
    'stored-fires-old-spec': {
      what: 'A late batch fires a schedule that has changed',
      seed: 10,
      marks: { 'stored-is-changed': 'revision' },
    },
    'stored-set-restarts': {
      what: 'Setting the same times counts as a change',
      marks: { 'same-stored-spec': 'null' },
    },
    'interval-forgets-start': {
      what: 'A change moves the start of an interval',
      marks: { 'interval-keeps-start': 'false' },
      symptom: /has drifted/,
    },
    'pause-is-ignored': {
      what: 'A paused schedule fires',
      marks: { 'schedule-is-paused': 'false' },
      symptom: /paused schedule has fired/,
    },
    'resume-catches-up': {
      what: 'A resumed schedule makes up for its pause',
      marks: { 'resumed-at': '0' },
      symptom: /has caught up/,
    },
    'stored-stay-ahead': {
      what: 'Stored schedules stall after a correction',
      marks: { 'sweeps-corrections': 'false' },
    },
  }),
];
