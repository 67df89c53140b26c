/** Parses ticket keys: shared secrets on one line each, PEM blocks, or JSON with one JWK or a JWK set. */
import {
  createPrivateKey,
  createPublicKey,
  createSecretKey,
  type KeyObject,
  type webcrypto,
} from 'node:crypto';
import { describePem } from '../settings/pem-hints.ts';
import { describeWeakLine, describeWrapping, secretLines, secretWarnings } from '../settings/secret-lines.ts';
import { describeNonSecret } from './mistaken-secrets.ts';

/** RFC 7518 requires a secret to be at least as long as the output of SHA-256. */
const MIN_SECRET_BYTES = 32;
/** The number of keys is limited, because a ticket is tried against each key that supports its algorithm. */
export const MAX_KEYS = 16;
const MIN_RSA_BITS = 2_048;
const PEM_BLOCK = /-----BEGIN ([A-Z ]+)-----([^-]*)-----END [A-Z ]+-----/g;
/** Matches the lines that `openssl pkcs12` and `openssl pkcs7` write before a block. */
const PEM_ATTRIBUTE = /^(?:(?:Bag|Key) Attributes|subject=|issuer=|\s+(?:localKeyID|friendlyName):)/;

type Algorithms = readonly [string, ...string[]];
type KeyHalf = 'public' | 'private';

/**
 * Receives the description of a part of a text that is ignored, or probably misread. The description never
 * shows a key.
 */
export type Warn = (warning: string) => void;

/**
 * The algorithms of each type of key or elliptic curve. The first algorithm in each list is used for signing.
 */
const PUBLIC_KEY_ALGORITHMS: Readonly<Record<string, Algorithms>> = {
  ed25519: ['EdDSA', 'Ed25519'],
  prime256v1: ['ES256'],
  secp384r1: ['ES384'],
  secp521r1: ['ES512'],
  rsa: ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'],
};
const SECRET_ALGORITHMS: Algorithms = ['HS256', 'HS384', 'HS512'];

/**
 * A key and the algorithms that are allowed with it. This prevents algorithm confusion: a ticket cannot have
 * a public key used as a shared secret.
 */
export interface TicketKey {
  /**
   * A `KeyObject`. That type is not imported, because the published declarations must compile without the
   * types of Node.js.
   */
  readonly key: { readonly type: string };
  readonly algorithms: Algorithms;
  /** The `kid` of a JWK. */
  readonly id?: string;
}

/**
 * Returns a key in the form to give to `jose`. That library would export a secret as a `Buffer`, and then
 * refuse it where `Buffer` belongs to another realm, as under jsdom.
 */
export function forJose(key: TicketKey['key']): TicketKey['key'] | Uint8Array {
  return key.type === 'secret' ? new Uint8Array((key as KeyObject).export()) : key;
}

export function isPublicKeyAlgorithm(algorithm: string): boolean {
  return Object.values(PUBLIC_KEY_ALGORITHMS).some((algorithms) => algorithms.includes(algorithm));
}

/** @throws RangeError that states the violated rule. The message never shows a key. */
export function verificationKeysIn(texts: string | readonly string[], warn?: Warn): readonly TicketKey[] {
  const keys = [texts].flat().flatMap((text) => parseKeys(text, 'public', warn));
  if (keys.length === 0) throw noKeyError([texts].flat().join('\n'));
  if (keys.length > MAX_KEYS) throw new RangeError(`contains more than ${MAX_KEYS} keys`);
  return keys;
}

/**
 * Returns the first key in `text`. That key must be a shared secret or a private key.
 * @throws RangeError that states the violated rule.
 */
export function signingKeyIn(text: string, warn?: Warn): TicketKey {
  const [key] = parseKeys(text, 'private', warn);
  if (key === undefined) throw noKeyError(text);
  return key;
}

function noKeyError(text: string): RangeError {
  if (!text.includes('-----BEGIN')) return new RangeError('contains no key');
  const isComment = !/^[^#\n]*-----BEGIN/m.test(text);
  return new RangeError(
    `contains no key: ${isComment ? 'a BEGIN line in a comment makes it count as PEM' : describePem(text)}`,
  );
}

/**
 * Returns the usable keys among the members of a published JWK set. A secret or a private key that was
 * published proves nothing.
 */
export function publishedKeysIn(members: readonly unknown[]): readonly TicketKey[] {
  const isPublic = (member: unknown): boolean => !['k', 'd'].some((name) => name in Object(member));
  return readKeySet(members.filter(isPublic), 'public').keys;
}

function parseKeys(text: string, half: KeyHalf, warn?: Warn): TicketKey[] {
  if (text.includes('-----BEGIN')) return parsePemKeys(text, half, warn);
  return /^\s*\{|"kty"/.test(text) ? parseJsonKeys(text, half, warn) : parseSecrets(text, warn);
}

function parsePemKeys(text: string, half: KeyHalf, warn?: Warn): TicketKey[] {
  const content = text.replaceAll(/^[ \t]*#.*/gm, '');
  const blocks = [...content.matchAll(PEM_BLOCK)];
  // Other text never becomes a secret, because tools write public facts, such as a certificate's subject,
  // around the blocks.
  const outside = content
    .replaceAll(PEM_BLOCK, (block) => block.replaceAll(/[^\n]/g, ''))
    .replaceAll(/\\[nr]/g, '');
  const line = outside.split('\n').findIndex((each) => /\w/.test(each) && !PEM_ATTRIBUTE.test(each)) + 1;
  if (line > 0) {
    const cause = outside.includes('-----')
      ? describePem(outside)
      : 'secrets and JWKs cannot be mixed with PEM; a JWK set can hold both secrets and public keys';
    warn?.(`the text outside complete PEM blocks is ignored, first on line ${line}: ${cause}`);
  }
  // `openssl ecparam -genkey` writes the parameters of the curve before the key.
  return blocks
    .filter(([, label]) => label !== 'EC PARAMETERS')
    .map(([, label, body = '']) => {
      // In an environment variable, the line breaks are often escaped, or replaced by spaces.
      const pem = `-----BEGIN ${label}-----\n${body.replaceAll(/\\[nr]|\s/g, '')}\n-----END ${label}-----\n`;
      const create = half === 'public' ? createPublicKey : createPrivateKey;
      return withAlgorithms(parseOrThrow(half, 'PEM', () => create(pem), describePem(pem)));
    });
}

function parseJsonKeys(text: string, half: KeyHalf, warn?: Warn): TicketKey[] {
  const notJson =
    'it is not one JSON value; put several keys into {"keys": […]}, with no comment, secret or quotation mark around it';
  const json = parseOrThrow(
    half,
    'JWK',
    () => Object(JSON.parse(text.trim())) as { keys?: unknown },
    notJson,
  );
  if (Array.isArray(json))
    throw new RangeError(`must contain a valid ${half} key in JWK format: put the array into {"keys": […]}`);
  const { keys, refusals } = readKeySet(Array.isArray(json.keys) ? json.keys : [json], half);
  if (keys.length === 0 && refusals[0] !== undefined) throw refusals[0].error;
  for (const { at, error } of refusals)
    warn?.(`entry ${at + 1} of the JWK set is ignored, because it ${error.message}`);
  return keys;
}

/** Skips the keys that cannot be used, as RFC 7517, section 5, recommends. */
function readKeySet(members: readonly unknown[], half: KeyHalf) {
  const keys: TicketKey[] = [];
  const refusals: { at: number; error: Error }[] = [];
  for (const [at, member] of members.entries()) {
    try {
      keys.push(keyOfJwk(Object(member), half));
    } catch (error) {
      refusals.push({ at, error: error as Error });
    }
  }
  return { keys, refusals };
}

function keyOfJwk(jwk: webcrypto.JsonWebKey & { kid?: unknown }, half: KeyHalf): TicketKey {
  const { use = 'sig', key_ops: operations, alg, kid } = jwk;
  // A private key that may sign also serves to verify its own signatures.
  const needed = half === 'private' ? ['sign'] : jwk.d === undefined ? ['verify'] : ['verify', 'sign'];
  if (
    use !== 'sig' ||
    (operations !== undefined && !needed.some((each) => [operations].flat().includes(each)))
  )
    throw new RangeError(`contains a key whose use or key_ops does not allow it to ${needed[0]} signatures`);
  const { key, algorithms } = withAlgorithms(
    parseOrThrow(
      half,
      'JWK',
      () => {
        if (jwk.kty === 'oct') return createSecretKey(jwk.k as string, 'base64url');
        return (half === 'public' ? createPublicKey : createPrivateKey)({ key: jwk, format: 'jwk' });
      },
      half === 'private' && jwk.d === undefined
        ? 'it has no private part'
        : 'kty or another field is missing or invalid',
    ),
  );
  const id = typeof kid === 'string' ? { id: kid } : {};
  if (alg === undefined) return { key, algorithms, ...id };
  if (typeof alg !== 'string' || !algorithms.includes(alg))
    throw new RangeError(`contains a key whose alg is not ${algorithms.join(' or ')}`);
  // EdDSA and Ed25519 are two names of one algorithm.
  const aliases = jwk.kty === 'OKP' ? algorithms.filter((each) => each !== alg) : [];
  return { key, algorithms: [alg, ...aliases], ...id };
}

function parseOrThrow<T>(half: KeyHalf, format: string, parse: () => T, cause: string): T {
  try {
    return parse();
  } catch {
    throw new RangeError(`must contain a valid ${half} key in ${format} format: ${cause}`);
  }
}

function parseSecrets(text: string, warn?: Warn): TicketKey[] {
  const lines = text.split(/\r\n?|\n/).map((line) => line.trim());
  const { secrets } = secretLines(lines);
  // A key may be a binary file, or be wrapped over several lines.
  for (const each of new Set([...secrets.slice(0, MAX_KEYS), secrets.join(''), text])) {
    const mistake = describeNonSecret(each);
    if (mistake !== null)
      throw new RangeError(`must not be used as a secret, because it contains ${mistake}`);
  }
  const keys = secrets.map((line) => {
    const [name, bytes] = [`line ${lines.indexOf(line) + 1}`, Buffer.byteLength(line)];
    // A line with spaces is a comment, or a public key in another format.
    if (/\s/.test(line)) throw invalidSecretError(`${name} contains a space`);
    if (bytes < MIN_SECRET_BYTES)
      throw invalidSecretError(describeWrapping(lines) ?? `${name} has ${bytes} bytes`);
    return withAlgorithms(createSecretKey(line, 'utf8'));
  });
  const weakness = describeWeakLine(text, 'key');
  if (weakness !== null) throw new RangeError(weakness);
  if (warn !== undefined) for (const warning of secretWarnings(text, 'key')) warn(warning);
  return keys;
}

function invalidSecretError(cause: string): RangeError {
  return new RangeError(
    `must contain secrets of ${MIN_SECRET_BYTES} bytes or more without spaces, or keys in PEM or JWK format, but ${cause}; generate a secret with openssl rand -hex 32`,
  );
}

function withAlgorithms(key: KeyObject): TicketKey {
  if (key.type === 'secret') {
    if ((key.symmetricKeySize ?? 0) < MIN_SECRET_BYTES)
      throw invalidSecretError(`a secret has ${key.symmetricKeySize} bytes`);
    return { key, algorithms: SECRET_ALGORITHMS };
  }
  const { namedCurve, modulusLength = MIN_RSA_BITS, publicExponent } = key.asymmetricKeyDetails ?? {};
  const type = namedCurve ?? key.asymmetricKeyType ?? key.type;
  const algorithms = PUBLIC_KEY_ALGORITHMS[type];
  // With the exponent 1, a signature equals the padded message, so anyone can compute it.
  if (algorithms !== undefined && modulusLength >= MIN_RSA_BITS && publicExponent !== 1n)
    return { key, algorithms };
  throw new RangeError(
    `contains an unsupported ${type} key: use Ed25519, P-256, P-384, P-521, or RSA with ${MIN_RSA_BITS} bits or more`,
  );
}
