import type { LogFields, Logger } from '@smalti/core';
import type { LogLevel } from '@smalti/node/internal';
import { adaptLogger } from '@smalti/platform-node';
import { pino } from 'pino';
import { printable } from '../terminal/format.ts';
import type { LogOutput } from '../terminal/log-output.ts';

/** Returns a logger that writes one line of JSON per event. */
export function jsonLogger(level: LogLevel, fields: LogFields, output: Pick<LogOutput, 'write'>): Logger {
  // pino leaves the C1 control characters and the line separators of Unicode unescaped.
  const write = (line: string): void => output.write(`${printable(line.trimEnd())}\n`);
  return adaptLogger(pino({ level, base: { ...fields } }, { write }));
}
