import { readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { SmaltiError } from '@smalti/core';
import { syncFolder } from '@smalti/platform-node';
import { KEYSPACE_SIGNATURE } from '../machine/node-machine.ts';
import { NODE_FILES } from './layout.ts';
import { replaceFile, toWriteError } from './replace-file.ts';

/**
 * Returns the signature of the state machine that wrote a data directory.
 * @throws SmaltiError `STORAGE_ACCESS`.
 */
export function recordedMachine(data: string): string {
  const path = join(data, NODE_FILES.machineRecord);
  try {
    return readFileSync(path, 'utf8').replace(/\r?\n$/, '');
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENOTDIR' || code === 'EISDIR') return KEYSPACE_SIGNATURE;
    throw new SmaltiError('STORAGE_ACCESS', `${path} cannot be read (${code})`, { cause });
  }
}

/**
 * Durably records which state machine a directory belongs to, before the directory's log is created.
 * @throws SmaltiError `STORAGE_FULL`, `STORAGE_ACCESS`.
 */
export async function recordMachine(data: string, signature: string): Promise<void> {
  if (recordedMachine(data) === signature) return;
  const path = join(data, NODE_FILES.machineRecord);
  try {
    if (signature !== KEYSPACE_SIGNATURE) return await replaceFile(path, `${signature}\n`);
    await rm(path);
    await syncFolder(data);
  } catch (cause) {
    throw toWriteError(path, cause);
  }
}

/** Returns the error for a directory or backup that a different state machine wrote. */
export function machineMismatch(where: string, written: string, configured: string): SmaltiError {
  const describe = (signature: string): string =>
    signature === KEYSPACE_SIGNATURE ? 'the built-in keyspace' : `the state machine ${signature}`;
  const advice =
    written === KEYSPACE_SIGNATURE
      ? 'remove the option machine'
      : 'set the option machine to that machine (on the command line, in the module that --config names)';
  const message = `${where} holds the data of ${describe(written)}, and cannot be opened with ${describe(configured)}: ${advice}`;
  return new SmaltiError('STORAGE_FOREIGN', message, { details: { written, configured } });
}
