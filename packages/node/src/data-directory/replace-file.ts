import { rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { SmaltiError } from '@smalti/core';
import { retryFileCall, syncFolder } from '@smalti/platform-node';

/**
 * Replaces a file atomically and durably, so a crash leaves either the old or the new content.
 * @throws the system's error.
 */
export async function replaceFile(path: string, text: string): Promise<void> {
  await writeFile(`${path}.new`, text, { mode: 0o600, flush: true });
  await retryFileCall(() => rename(`${path}.new`, path));
  await syncFolder(dirname(path));
}

/** Converts the system's error into `STORAGE_FULL`, which is retryable, or `STORAGE_ACCESS`. */
export function toWriteError(path: string, cause: unknown): SmaltiError {
  const { code } = cause as NodeJS.ErrnoException;
  const retryable = code === 'ENOSPC' || code === 'EDQUOT';
  const message = `${path} cannot be written (${code})`;
  return new SmaltiError(retryable ? 'STORAGE_FULL' : 'STORAGE_ACCESS', message, { cause, retryable });
}
