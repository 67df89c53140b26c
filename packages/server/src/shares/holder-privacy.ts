// This file keeps the replies of other holders from the holder of a ticket.
import { createHash } from 'node:crypto';
import { type ClientSessionId, toClientSessionId } from '@smalti/core-internal';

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
