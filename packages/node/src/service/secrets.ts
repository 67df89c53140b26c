import { createHash, timingSafeEqual } from 'node:crypto';

/** Docker and the shell of Windows leave quotation marks around what they set a variable to: either side may have them. */
const QUOTED = /^(["'])(.*)\1$/s;

/** What a token or a password is compared by, so that how long that takes says nothing of them. */
export type SecretDigest = Uint8Array;

/** @param secret bytes, as a latin1 string: as headers and Redis clients carry it. */
export function digestOfSecret(secret: string): SecretDigest {
  return createHash('sha256').update(secret.replace(QUOTED, '$2'), 'latin1').digest();
}

/** Takes as long whatever the difference, so that nobody can find a secret out piece by piece. */
export function areSameSecret(a: SecretDigest, b: SecretDigest): boolean {
  return timingSafeEqual(a, b);
}
