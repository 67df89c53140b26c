/**
 * Recognizes text that is given as a shared secret by mistake. Anyone who knows such a text could sign
 * tickets. Each pattern is specific enough that a random secret practically never matches it, so bare key
 * material is not recognized.
 */
import { ECDH } from 'node:crypto';

const PUBLIC_KEY_ADVICE = 'give a public key in PEM format, with its BEGIN and END lines, or as a JWK';
const JWKS_URL_ADVICE = 'give the URL of a key set with --ticket-jwks-url, or the option ticketJwksUrl';
const SECRET_ADVICE = 'generate a secret with openssl rand -hex 32';

/**
 * The formats of keys. Binary formats are matched after decoding as UTF-8, which replaces most bytes above
 * 127 by U+FFFD.
 */
const KEY_FORMATS: readonly RegExp[] = [
  // DER with the object identifier of an Edwards curve, of RSA or of an elliptic curve: a key, a certificate
  // or a key store.
  // biome-ignore lint/suspicious/noControlCharactersInRegex: DER is a binary format.
  /^0.{0,200}\x06(?:\x03\+e[n-q]|[\x07-\x0b]\*\uFFFDH|\x05\+\uFFFD\x04\0)/s,
  // DER of PKCS #1, which has no object identifier.
  // biome-ignore lint/suspicious/noControlCharactersInRegex: DER is a binary format.
  /^0\uFFFD.{1,2}(?:\x02\x01\0)?\x02\uFFFD.{1,2}\0/s,
  /^\0\0\0.(?:ssh|ecdsa|sk)-|^openssh-key-v1/s,
  /-----BEGIN|["']kty\\*["']|<RSAKeyValue|^Modulus=[\dA-F]+$|^did:key:/,
];

const OTHER_FORMATS: readonly (readonly [pattern: RegExp, description: string])[] = [
  [/^[a-z][a-z\d+]+:\\?\/\\?\//i, `a URL: ${JWKS_URL_ADVICE}`],
  [/^(?:[a-z\d-]+\.)+[a-z]{2,}(?::\d+)?\/[\w./-]*$/, `a URL: ${JWKS_URL_ADVICE}`],
  [
    /^(?:\.{1,2}|~|[A-Z]:)[\\/][\w./\\-]+$|^(?=.*[._-])(?:\/[\w.-]+)+$|^(?:\/[a-z\d]+)+$|^[\w.-]+[\\/][\w./\\-]+\.(?:pem|key|pub|crt|cer|der|json|jwks?|txt)$/,
    'the name of a file: give the content of the file, or name the file with --ticket-key-file',
  ],
  // The zero bytes would hide a public key from all other patterns.
  [/(?:\0.){8}/s, 'UTF-16 without a byte order mark: save it as UTF-8'],
  [/^eyJ[\w-]+\.eyJ/, `a ticket or another JSON Web Token: ${SECRET_ADVICE}`],
  [/^pk_(?:test|live)_|^SHA256:[\w+/]{43}=?$/, `a publishable key or a fingerprint: ${SECRET_ADVICE}`],
  [/^\$(?:\{\w+\}|[A-Z_]+)$|^%[A-Z_]+%$|^\{\{[\w.]+\}\}$/, 'a variable that was not replaced by its value'],
];

const CURVES = ['prime256v1', 'secp384r1', 'secp521r1', 'secp256k1'];

/**
 * Returns what `text` is, with advice, if it cannot be a secret; otherwise null. The result never quotes the
 * text.
 */
export function describeNonSecret(text: string): string | null {
  const unquoted = withoutQuotes(text).replaceAll(/%(?:2B|2F|3A|3D|0A)/gi, decodeURIComponent);
  for (const form of new Set([text, unquoted, withoutQuotes(unquoted.replace(/^[\w.-]+["']?[=:]/, ''))])) {
    if (isKey(form)) return `a key or a certificate in an unsupported encoding: ${PUBLIC_KEY_ADVICE}`;
    const other = OTHER_FORMATS.find(([pattern]) => pattern.test(form));
    if (other !== undefined) return other[1];
  }
  return null;
}

function withoutQuotes(text: string): string {
  return text.replace(/^["'`“‘<[(]{1,4}|["'`”’>\]),;]{1,4}$/g, '');
}

function isKey(text: string): boolean {
  if (KEY_FORMATS.some((format) => format.test(text))) return true;
  const encoded = text.replaceAll(/\\[nr]|[\\:]|^0x/g, '');
  if (!/^[\w+/-]{16,}={0,2}$/.test(encoded)) return false;
  const bytes = Buffer.from(encoded, /^[\da-f]+$/i.test(encoded) ? 'hex' : 'base64');
  // Kubernetes and other tools encode a value in base64 once more.
  return isCurvePoint(bytes) || isKey(bytes.toString().replace(/\r?\n$/, ''));
}

/** Tests for the uncompressed form only, because half of all random values are a valid compressed point. */
function isCurvePoint(bytes: Buffer): boolean {
  return (
    bytes[0] === 4 &&
    CURVES.some((curve) => {
      try {
        return ECDH.convertKey(bytes, curve).length > 0;
      } catch {
        return false;
      }
    })
  );
}
