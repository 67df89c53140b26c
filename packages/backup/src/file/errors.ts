import { SmaltiError } from '@smalti/core';
import type { ByteSource } from './byte-source.ts';

/** Returns the error for a truncated or corrupt backup. */
export function damagedBackup(
  source: ByteSource,
  offset: number,
  what: string,
  cause?: unknown,
): SmaltiError {
  const message = `${source.name} is damaged at byte ${offset}: ${what}; use another copy of this backup, or another backup`;
  return new SmaltiError('STORAGE_CORRUPT', message, { cause, details: { file: source.name, offset } });
}

export function notABackup(source: ByteSource): SmaltiError {
  const message = `${source.name} is not a Smalti backup`;
  return new SmaltiError('STORAGE_FOREIGN', message, { details: { file: source.name } });
}

export function unknownVersion(source: ByteSource, version: number): SmaltiError {
  const message = `${source.name} has unsupported backup version ${version}: use the release that created it, or a newer one`;
  return new SmaltiError('STORAGE_VERSION', message, { details: { file: source.name, version } });
}
