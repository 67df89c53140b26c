import { hash, timingSafeEqual } from 'node:crypto';

/**
 * Docker and the Windows shell keep the quotes around a variable's value, so a secret may be quoted on either
 * the client or the server.
 */
const QUOTED_PATTERN = /^(["'])(.*)\1$/s;

/** Tokens and passwords are compared by their digests, so that the timing reveals nothing about them. */
export type SecretDigest = Uint8Array;

/**
 * @param secret the secret's bytes as a latin1 string, which is how HTTP headers and Redis clients deliver
 * it.
 */
export function digestOfSecret(secret: string): SecretDigest {
  return hash('sha256', Buffer.from(secret.replace(QUOTED_PATTERN, '$2'), 'latin1'), 'buffer');
}

/** Compares two digests in constant time, to prevent timing attacks. */
export function areSameSecret(a: SecretDigest, b: SecretDigest): boolean {
  return timingSafeEqual(a, b);
}
