// These functions keep the replies of other holders, and the internals of a service, from the holder of a
// ticket.
import { createHash } from 'node:crypto';
import { RejectCommand, SmaltiError } from '@smalti/core';
import { type ClientSessionId, ServiceReason, toClientSessionId } from '@smalti/core-internal';

export const SESSION_SECRET_BYTES = 32;

/**
 * Returns the session id for a secret. A client presents a secret and never an id, because ids appear in logs
 * and errors. The secret is useless with another holder's ticket.
 *
 * @param principal is empty for a client without a ticket.
 */
export function deriveSessionId(
  cluster: string | null,
  principal: string,
  secret: Uint8Array,
): ClientSessionId {
  const hash = createHash('sha256').update(`smalti client session\0${cluster}\0${principal}\0`);
  return toClientSessionId(hash.update(secret).digest('hex').slice(0, 32));
}

/**
 * Removes the text of an exception from the error of a service's call, because it may quote any data. Other
 * errors are returned as they are.
 */
export function hideException(error: SmaltiError): SmaltiError {
  const { code, outcome, retryable, cause } = error;
  if (!(cause instanceof RejectCommand) || cause.reason !== ServiceReason.exception) return error;
  const text =
    'the service threw an exception, whose text a ticket holder may not read: see the logs of the nodes';
  return new SmaltiError(code, text, { outcome, retryable, cause: new RejectCommand(cause.reason, text) });
}
