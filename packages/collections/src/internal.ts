/*
 * The entry point `@smalti/collections/internal` lets the actions of a service share the options of jobs. It
 * may change in any release.
 */
export type { JobBackoff, Rate } from '@smalti/keyspace/internal/wire';
export type { KeyspaceClient } from './backend/keyspace-client.ts';
export { type Duration, isTimestamp, millisecondsOf } from './calls/durations.ts';
export type { Placed } from './calls/results.ts';
export { isUnrecoverableError } from './jobs/model/job-error.ts';
export { parseBackoff } from './jobs/model/job-options.ts';
export { jobBackoffMs } from './jobs/worker/retry-delay.ts';
export { parseRateLimit } from './rate-limits/rate-limit.ts';
