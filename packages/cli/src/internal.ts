/** Used by the tests that run commands against the servers of `@smalti/server`. These exports are not a public API. */
export * from './backup/index.ts';
export * from './bench/latencies.ts';
export * from './bench/run-bench.ts';
export * from './client/index.ts';
export * from './copy/run-copy.ts';
export { type Actions, runProgram } from './program/index.ts';
export * from './settings/index.ts';
