import { createHash, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { decodeText } from '../../src/settings/text-encoding.ts';
import { signingKeyIn, verificationKeysIn } from '../../src/tickets/ticket-keys.ts';

const rsa = generateKeyPairSync('rsa', { modulusLength: 2_048 });
const ec = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const ed = generateKeyPairSync('ed25519');
const spki = (key: KeyObject) => key.export({ type: 'spki', format: 'der' });
const jwk = (key: KeyObject, members = {}) => ({ ...key.export({ format: 'jwk' }), ...members });
const base64 = (text: string) => Buffer.from(text, 'latin1').toString('base64');
const pem = ec.publicKey.export({ type: 'spki', format: 'pem' }) as string;
const line = spki(rsa.publicKey).toString('base64');
const url = 'https://login.example.test/realms/shop/keys';

describe('a key file', () => {
  it.each([
    ['an RSA key in base64', line],
    ['an EC key in base64url', spki(ec.publicKey).toString('base64url')],
    ['an Ed25519 key in hex', spki(ed.publicKey).toString('hex')],
    ['a binary key', decodeText(spki(ed.publicKey))],
    ['a key in UTF-16 without a byte order mark', decodeText(Buffer.from(line, 'utf16le'))],
    ['a key in PKCS #1', rsa.publicKey.export({ type: 'pkcs1', format: 'der' }).toString('base64')],
    ['a private key in base64', ed.privateKey.export({ type: 'pkcs8', format: 'der' }).toString('base64')],
    ['a PEM body without its first and last line', pem.split('\n').slice(1, -2).join('\r\n')],
    ['PEM in base64', base64(pem)],
    ['a JWK in base64', base64(JSON.stringify(jwk(ed.publicKey)))],
    ['a JWK in a JSON string', JSON.stringify(JSON.stringify(jwk(ed.publicKey)))],
    ['a key in base64 twice', base64(`${line}\n`)],
    ['a quoted key after a byte order mark', `\uFEFF"${line}"\r\n`],
    ['a line of a .env file', `PUBLIC_KEY='${line}'`],
    ['a key after a secret', `${'s'.repeat(32)}\n${line}`],
    ['the body of an OpenSSH key', base64(`\0\0\0\x0bssh-ed25519\0\0\0\x20${'k'.repeat(32)}`)],
    ['a point of a curve', spki(ec.publicKey).subarray(-65).toString('hex')],
    ['a percent-encoded key', encodeURIComponent(line)],
    ['a URL', url],
    ['a quoted URL', `'${url}'`],
    ['a URL without a scheme', 'login.example.test/.well-known/jwks.json'],
    ['a path', '/run/secrets/smalti/production/ticket-key'],
    ['a token', `${base64('{"alg":"HS256"}')}.${base64('{"sub":"ada"}')}.signature`],
    ['a publishable key', `pk_live_${base64('login.shop.example.test$')}`],
    ['a variable', '$THE_TICKET_KEY_OF_THE_PRODUCTION_CLUSTER'],
  ])('with %s is not used as a secret', (_, text) => {
    for (const parse of [verificationKeysIn, signingKeyIn])
      expect(() => parse(text)).toThrow(/must not be used as a secret/);
  });

  it('may hold random secrets in any usual length and encoding', () => {
    for (let seed = 0; seed < 600; seed++) {
      const outputLength = [24, 32, 48, 64, 65, 128][seed % 6] as number;
      const bytes = createHash('shake256', { outputLength }).update(String(seed)).digest();
      for (const encoding of ['hex', 'base64', 'base64url'] as const)
        expect(verificationKeysIn(bytes.toString(encoding))).toHaveLength(1);
    }
  });

  it.each([
    ['escaped line breaks', JSON.stringify(pem)],
    ['spaces for line breaks', pem.replaceAll('\n', ' ')],
    ['Windows line breaks', `\uFEFF${pem.replaceAll('\n', '\r\n')}`],
    [
      'curve parameters',
      `-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n${pem}`,
    ],
    ['a key that is commented out', `# ${JSON.stringify(pem)}\n${pem}`],
  ])('may hold PEM with %s', (_, text) => {
    expect(verificationKeysIn(text).map(({ key }) => ec.publicKey.equals(key as KeyObject))).toEqual([true]);
  });
});

describe('a JWK set', () => {
  it.each([
    ['an unknown type', { kty: 'AKP', pub: 'AAAA' }],
    ['an unsupported curve', jwk(generateKeyPairSync('ec', { namedCurve: 'secp256k1' }).publicKey)],
    ['a short modulus', jwk(generateKeyPairSync('rsa', { modulusLength: 1_024 }).publicKey)],
    ['the exponent 1', jwk(rsa.publicKey, { e: 'AQ' })],
    ['a short secret', { kty: 'oct', k: 'AAAA' }],
    ['another use', jwk(rsa.publicKey, { use: 'enc' })],
    ['other operations', jwk(rsa.publicKey, { key_ops: ['encrypt'] })],
    ['an algorithm for encryption', jwk(rsa.publicKey, { alg: 'RSA-OAEP' })],
    ['the algorithm of a secret', jwk(rsa.publicKey, { alg: 'HS256' })],
    ['no content', null],
  ])('skips a key with %s, and is refused if no other key is left', (_, unusable) => {
    const usable = jwk(rsa.publicKey, { kid: 'a', use: 'sig', key_ops: ['verify'], alg: 'PS256' });
    expect(verificationKeysIn(JSON.stringify({ keys: [unusable, usable] }))).toMatchObject([
      { id: 'a', algorithms: ['PS256'] },
    ]);
    expect(() => verificationKeysIn(JSON.stringify({ keys: [unusable] }))).toThrow(RangeError);
  });
});
