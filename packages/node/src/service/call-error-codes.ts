import type { ErrorCode } from '@smalti/core';

/** The codes with which a command or a read can fail. The error counters start at 0 for each of them. */
export const CALL_ERROR_CODES: readonly ErrorCode[] = [
  'NO_COMMANDS',
  'COMMAND_TOO_LARGE',
  'ENCODING',
  'OFFLINE',
  'TIMEOUT',
  'UNKNOWN_OUTCOME',
  'OVERTAKEN',
  'ABORTED',
  'OVERLOADED',
  'OUT_OF_MEMORY',
  'GROUP_CLOSED',
  'MACHINE_FAILED',
  'REJECTED',
  'COMMAND_SKIPPED',
  'STOPPED',
  'REMOVED',
  'INDEX_PASSED',
  'DIVERGED',
  'BAD_OPTION',
  'STORAGE_FULL',
];
