/*
 * A ticket holder's deduplication keys are private to that holder. Otherwise a put with another user's key
 * would return the id of that user's job, and so its result. The node that receives a call replaces the keys
 * before the call is logged, so the state machine knows nothing of holders.
 */
import { hash } from 'node:crypto';
import { SmaltiError } from '@smalti/core';
import type { KvCommand, KvQuery } from '@smalti/keyspace';

type Operation = KvCommand | KvQuery;

const SCOPED_KEY_PREFIX = 'ticket:';
/** SHA-256 takes 43 characters in base64. */
const SCOPED_KEY_BYTES = SCOPED_KEY_PREFIX.length + 43;

/** Returns the deduplication keys in an operation, including those in the steps of a transaction. */
export function dedupKeysOf(operation: Operation): readonly string[] {
  if (operation.op === 'transaction') return operation.steps.flatMap(dedupKeysOf);
  if (operation.op === 'findjob') return [operation.dedupKey];
  if (operation.op === 'canceljob') return operation.by === 'dedupKey' ? [operation.id] : [];
  return 'dedupKeys' in operation ? operation.dedupKeys : [];
}

/**
 * Replaces each deduplication key by a digest of the key and its holder. Jobs store that digest, so its form
 * must never change.
 *
 * @param maxBytes bounds the digests together, and thereby the time that they take.
 * @throws SmaltiError `COMMAND_TOO_LARGE`.
 */
export function withScopedDedupKeys(operation: Operation, principal: string, maxBytes: number): Operation {
  const count = dedupKeysOf(operation).length;
  if (count * SCOPED_KEY_BYTES > maxBytes) {
    const text = `the call has ${count} deduplication keys, which take ${SCOPED_KEY_BYTES} bytes each for a ticket holder: split the call`;
    throw new SmaltiError('COMMAND_TOO_LARGE', text, { outcome: 'not-applied' });
  }
  // The digest has a fixed length, so no principal and key can pass for another pair.
  const holder = hash('sha256', principal, 'base64url');
  // The empty key stands for no key.
  const scope = (key: string): string => key && SCOPED_KEY_PREFIX + hash('sha256', holder + key, 'base64url');
  return replaceKeys(operation, scope);
}

function replaceKeys<Given extends Operation>(operation: Given, scope: (key: string) => string): Given {
  if (operation.op === 'transaction')
    return { ...operation, steps: operation.steps.map((step) => replaceKeys(step, scope)) };
  if (operation.op === 'findjob') return { ...operation, dedupKey: scope(operation.dedupKey) };
  if (operation.op === 'canceljob' && operation.by === 'dedupKey')
    return { ...operation, id: scope(operation.id) };
  return 'dedupKeys' in operation ? { ...operation, dedupKeys: operation.dedupKeys.map(scope) } : operation;
}
