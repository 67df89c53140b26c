/** A node without a peer port: a group of one that lives in a single process. Its directory can later be opened with a port. */
import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DEFAULT_BOND_LIMITS, SmaltiError, type Transport } from '@smalti/core';
import { syncFolder } from '@smalti/platform-node';
import { VERSION } from '../service/version.ts';
import type { GroupKeys } from '../settings/key-file.ts';

/** The default id of a node without a peer port. */
export const PORTLESS_ID = 'local';

/**
 * The key from which the group id is derived if the program supplies no key. This key is public, so a node with a peer port uses it only
 * to find its log, and never accepts it from a peer.
 */
export const PORTLESS_KEY: Uint8Array = new TextEncoder().encode('smalti: a group without a port');

/** The keys of a program that supplies none. */
export const NO_KEY: GroupKeys = { keys: [PORTLESS_KEY], exposed: false, doubt: null };

/** A placeholder for this node's address in `peers`, which must not be empty. It is never recorded or dialled. */
export const NO_ADDRESS = 'none';

/** The file that holds the node's id. Without this file, a later start with a peer port would derive a different id from the address. */
export const ID_FILE = 'node-id';

/** Returns a transport that neither listens nor dials. */
export function noTransport(): Transport {
  return {
    descriptor: { name: 'none', version: VERSION, contract: 'transport', contractVersion: 1 },
    address: '',
    isPlace: () => false,
    reachedWithinMs: 0,
    maxMessageBytes: DEFAULT_BOND_LIMITS.maxMessageBytes,
    attach: () => ({ bonds: [], dial: () => {}, undial: () => {}, close: () => {} }),
    close: async () => {},
  };
}

/** Returns the id under which the directory was restored, or opened without a peer port; undefined if it never was. */
export async function storedId(data: string): Promise<string | undefined> {
  const text = await readFile(join(data, ID_FILE), 'utf8').catch(() => '');
  return text.trim() || undefined;
}

/** Stores the id durably. The caller must hold the directory's lock. @throws SmaltiError `STORAGE_ACCESS`, `STORAGE_FULL`. */
export async function storeId(data: string, id: string): Promise<void> {
  if ((await storedId(data)) === id) return;
  const file = join(data, ID_FILE);
  try {
    await writeFile(`${file}.new`, `${id}\n`, { mode: 0o600, flush: true });
    await rename(`${file}.new`, file);
    await syncFolder(data);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    const isFull = code === 'ENOSPC' || code === 'EDQUOT';
    const text = `cannot write ${file}: ${message}; ${isFull ? 'free some space' : 'check its permissions'}`;
    throw new SmaltiError(isFull ? 'STORAGE_FULL' : 'STORAGE_ACCESS', text, { cause, retryable: isFull });
  }
}
