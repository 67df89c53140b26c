// This file defines the hidden row with the key that encrypts a service's cursors. A leader writes the row
// once the activation is in force, and never replaces it. Its presence decides the form of cursors, so a
// replica never needs a key that it lacks. Logs, checkpoints and dumps hold the row, so later releases must
// be able to read it.
import type { Random } from '@smalti/core';
import { isBytes } from '@smalti/core/internal';
import { isOptionsObject } from '@smalti/core-internal';
import { HIDDEN_PREFIX } from '../declaration/handler-table.ts';
import type { HandlerScope } from '../maps/machine-map.ts';
import { decodeStored, encodeStored } from '../values/value-codec.ts';

export const SECRET_KEY = `${HIDDEN_PREFIX}cursor\0secret`;
const CIPHER_KEY_BYTES = 16;

export interface CursorSecret {
  readonly key: Uint8Array;
  /** True if the state is older than its secret, so that its rows and tasks may hold plain cursors. */
  readonly readsPlain: boolean;
}

export function readSecret({ store, reads }: HandlerScope): CursorSecret | undefined {
  const stored = store.get(SECRET_KEY);
  if (stored !== undefined) return decodeStored(stored) as CursorSecret;
  // A live page must replace its plain cursors when the secret arrives, because they may then be refused.
  /* mark: records-missing-secret */ reads?.addKey(SECRET_KEY);
  return undefined;
}

/** Writes the secret, unless the state has one. The activation must be in force. */
export function ensureSecret(scope: HandlerScope, random: Random): void {
  const { store } = scope;
  if (/* mark: has-secret */ store.get(SECRET_KEY) !== undefined) return;
  const secret: CursorSecret = { key: random.bytes(CIPHER_KEY_BYTES), readsPlain: store.length > 0 };
  scope.write(SECRET_KEY, encodeStored(secret));
}

/** @throws TypeError if the row is the secret, and is malformed. */
export function checkSecretRow(storeKey: string, stored: string): void {
  if (storeKey !== SECRET_KEY) return;
  const value = decodeStored(stored);
  const { key, readsPlain } = isOptionsObject(value) ? value : {};
  if (isBytes(key) && key.length === CIPHER_KEY_BYTES && typeof readsPlain === 'boolean') return;
  throw new TypeError(
    `the secret of the map @cursor must have { key, readsPlain }, with a key of ${CIPHER_KEY_BYTES} bytes. Delete the row to let the leader draw a new secret, which makes earlier cursors invalid`,
  );
}
