/** Parses ticket keys: shared secrets on one line each, PEM blocks, or JSON with one JWK or a JWK set. */
import { createPrivateKey, createPublicKey, createSecretKey, type KeyObject } from 'node:crypto';
import { secretLines } from '../settings/secret-lines.ts';

/** RFC 7518 requires a secret to be at least as long as the hash output. */
const MIN_SECRET_BYTES = 32;
/** The number of keys is limited, because a ticket is tried against each key that supports its algorithm. */
const MAX_KEYS = 16;
const MIN_RSA_BITS = 2_048;
const PEM_BLOCK = /-----BEGIN [A-Z ]+-----[^-]*-----END [A-Z ]+-----/g;

/** The algorithms of each type of key or elliptic curve. The first algorithm in each list is used for signing. */
const ALGORITHMS: Readonly<Record<string, readonly [string, ...string[]]>> = {
  secret: ['HS256', 'HS384', 'HS512'],
  ed25519: ['EdDSA', 'Ed25519'],
  prime256v1: ['ES256'],
  secp384r1: ['ES384'],
  secp521r1: ['ES512'],
  rsa: ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'],
};

/**
 * A key and the algorithms that are allowed with it. This prevents algorithm confusion: a ticket cannot have a public key used as a
 * shared secret.
 */
export interface TicketKey {
  /** A `KeyObject`. That type is not imported, because the published declarations must compile without the types of Node.js. */
  readonly key: { readonly type: string };
  readonly algorithms: readonly [string, ...string[]];
}

/** @throws RangeError that states the violated rule. The message never shows a key. */
export function verificationKeysIn(texts: string | readonly string[]): readonly TicketKey[] {
  const keys = [texts].flat().flatMap((text) => keysIn(text, 'public'));
  if (keys.length === 0) throw new RangeError('contains no key');
  if (keys.length > MAX_KEYS) throw new RangeError(`contains more than ${MAX_KEYS} keys`);
  return keys;
}

/** Returns the first key in `text`. That key must be a shared secret or a private key. @throws RangeError that states the violated rule. */
export function signingKeyIn(text: string): TicketKey {
  const [key] = keysIn(text, 'private');
  if (key === undefined) throw new RangeError('contains no key');
  return key;
}

function keysIn(text: string, half: 'public' | 'private'): TicketKey[] {
  const isPem = text.includes('-----BEGIN');
  if (!isPem && !/^\s*\{|"kty"/.test(text)) return secretLines(text.split(/[\r\n]/)).secrets.map(secretOf);
  const create = half === 'public' ? createPublicKey : createPrivateKey;
  let keys: KeyObject[];
  try {
    if (isPem) keys = (text.match(PEM_BLOCK) ?? []).map((block) => create(block));
    else {
      const json = JSON.parse(text) as { keys?: { use?: string }[]; use?: string };
      keys = (json.keys ?? [json])
        .filter(({ use }) => use !== 'enc')
        .map((key) => create({ key, format: 'jwk' }));
    }
  } catch {
    throw new RangeError(`must contain a valid ${half} key in ${isPem ? 'PEM' : 'JWK'} format`);
  }
  return keys.map(withAlgorithms);
}

function secretOf(line: string): TicketKey {
  // A line with spaces is a comment or a public key in another format, and must not be used as a shared secret.
  if (Buffer.byteLength(line) < MIN_SECRET_BYTES || /\s/.test(line)) {
    throw new RangeError(
      `must contain secrets of ${MIN_SECRET_BYTES} bytes or more without spaces, or keys in PEM or JWK format: generate a secret with openssl rand -hex 32`,
    );
  }
  return withAlgorithms(createSecretKey(line, 'utf8'));
}

function withAlgorithms(key: KeyObject): TicketKey {
  const { namedCurve, modulusLength = MIN_RSA_BITS } = key.asymmetricKeyDetails ?? {};
  const type = namedCurve ?? key.asymmetricKeyType ?? key.type;
  const algorithms = ALGORITHMS[type];
  if (algorithms !== undefined && modulusLength >= MIN_RSA_BITS) return { key, algorithms };
  throw new RangeError(
    `contains an unsupported ${type} key: use Ed25519, P-256, P-384, P-521, or RSA with ${MIN_RSA_BITS} bits or more`,
  );
}
