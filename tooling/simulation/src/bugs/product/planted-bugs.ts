import type { Bug } from '../bug.ts';
import { BATCH_BUGS } from './batches.ts';
import { CLIENT_BUGS } from './clients.ts';
import { DATA_BUGS } from './data.ts';
import { INDEX_BUGS } from './indexes.ts';
import { JOB_BUGS } from './jobs.ts';
import { LEAK_BUGS } from './leaks.ts';
import { LOCK_BUGS } from './locks.ts';
import { SERVICE_BUGS } from './services.ts';

/** Bugs that the whole-product simulation must find. */
export const BUGS: readonly Bug[] = [
  ...LOCK_BUGS,
  ...DATA_BUGS,
  ...JOB_BUGS,
  ...BATCH_BUGS,
  ...CLIENT_BUGS,
  ...LEAK_BUGS,
  ...SERVICE_BUGS,
  ...INDEX_BUGS,
];
