import type { LogFields, Logger } from '@smalti/core';
import type { LogLevel } from '@smalti/node/internal';
import { adaptLogger } from '@smalti/platform-node';
import { pino } from 'pino';
import type { LogOutput } from './log-output.ts';

/** Writes JSON, a line an event. */
export function pinoLogger(level: LogLevel, fields: LogFields, output: Pick<LogOutput, 'write'>): Logger {
  return adaptLogger(pino({ level, base: { ...fields } }, output));
}
