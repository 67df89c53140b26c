import { createHmac, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { registerCases, ticketValidatorSuite } from '@smalti/compliance';
import { quickCases } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { issueTicket, signTicket } from '../../src/tickets/issue-ticket.ts';
import { JwtValidator } from '../../src/tickets/jwt-validator.ts';
import { Ticket } from '../../src/tickets/ticket.ts';
import { signingKeyIn } from '../../src/tickets/ticket-keys.ts';

const [SECRET, OTHER] = ['s'.repeat(32), 'o'.repeat(32)];
const claims = { subject: 'ada', grants: { read: ['prices'] } };
const pem = (key: KeyObject) =>
  key.export({ format: 'pem', type: key.type === 'public' ? 'spki' : 'pkcs8' }) as string;
const jwk = (key: KeyObject) => key.export({ format: 'jwk' });
const validate = (keys: string | string[], ticket: string, audience?: string) =>
  new JwtValidator({ audience }).accept(keys).validate(ticket, Date.now());

/** Signs any header and payload with HMAC, as another library would. */
function handmade(payload: object, secret = SECRET, alg = 'HS256'): string {
  const signed = [{ alg }, payload]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return `${signed}.${alg === 'none' ? '' : createHmac('sha256', secret).update(signed).digest('base64url')}`;
}

registerCases(
  { describe, it },
  'the JWT validator',
  quickCases(
    ticketValidatorSuite(async () => ({
      validator: new JwtValidator().accept(SECRET),
      issue: (given) => signTicket(signingKeyIn(SECRET), given),
      forge: (given) => signTicket(signingKeyIn(OTHER), given),
    })),
  ),
);

describe('the keys', () => {
  it.each([
    ['Ed25519', () => generateKeyPairSync('ed25519')],
    ['P-256', () => generateKeyPairSync('ec', { namedCurve: 'P-256' })],
    ['RSA', () => generateKeyPairSync('rsa', { modulusLength: 2_048 })],
  ])('may be a pair of type %s, in PEM or JWK format', async (_, generate) => {
    const { privateKey, publicKey } = generate();
    const unrelated = generateKeyPairSync('ed25519').publicKey;
    const forms = [
      [pem(privateKey), `# A comment\n${pem(unrelated)}${pem(publicKey)}`],
      [JSON.stringify(jwk(privateKey)), JSON.stringify({ keys: [jwk(unrelated), jwk(publicKey)] })],
    ] as const;
    for (const [key, keys] of forms)
      expect(await validate([SECRET, keys], await issueTicket({ ...claims, key }))).toMatchObject(claims);
  });

  it('may be the bytes of a file', async () => {
    const ticket = await issueTicket({ ...claims, key: Buffer.from(`${SECRET}\r\n`) });
    expect(await validate(SECRET, ticket)).toMatchObject(claims);
  });

  it('may be several secrets, of which the first signs', async () => {
    const ticket = await issueTicket({ ...claims, key: `# new\n${SECRET}\n${OTHER}\n` });
    expect(await validate(`${OTHER}\r\n${SECRET}`, ticket)).toMatchObject(claims);
    await expect(validate(OTHER, ticket)).rejects.toThrow(/matches none/);
  });

  it.each([
    ['', /contains no key/],
    ['short', /32 bytes or more/],
    ['# a comment that is longer than thirty-two bytes', /without spaces/],
    [`ssh-ed25519 ${'A'.repeat(68)}`, /without spaces/],
    ['-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----', /valid public key in PEM/],
    ['{"keys":[{"kty":"OKP"}]}', /valid public key in JWK/],
    [pem(generateKeyPairSync('x25519').publicKey), /unsupported x25519 key/],
    [`${SECRET}\n`.repeat(17), /more than 16 keys/],
  ])('are refused if invalid (%#)', (text, rule) => {
    expect(() => new JwtValidator().accept(text)).toThrow(rule);
  });
});

describe('a JWT from another library', () => {
  const payload = { iss: 'backend', sub: 'ada', exp: 4e9, smalti: claims.grants };
  const publicKey = pem(generateKeyPairSync('ed25519').publicKey);

  it('is accepted', async () => {
    expect(await validate(SECRET, handmade(payload))).toEqual({
      ...claims,
      issuer: 'backend',
      expiresAt: 4e12,
    });
    expect(await validate(SECRET, handmade({ ...payload, aud: ['a', 'b'] }), 'b')).toMatchObject(claims);
  });

  it.each<[string, string, string?, string?]>([
    ['has no signature', handmade(payload, '', 'none')],
    ['uses the public key as a secret', handmade(payload, publicKey), publicKey],
    ['never expires', handmade({ ...payload, exp: undefined })],
    ['is not valid yet', handmade({ ...payload, nbf: 3.9e9 })],
    ['has no subject', handmade({ ...payload, sub: undefined })],
    ['was issued for another purpose', handmade({ ...payload, smalti: undefined })],
    ['has an audience, but the node has none', handmade({ ...payload, aud: 'a' })],
    ['has another audience', handmade({ ...payload, aud: 'a' }), SECRET, 'b'],
    ['has no audience, but the node has one', handmade(payload), SECRET, 'b'],
  ])('is denied if it %s', async (_, ticket, key = SECRET, audience = undefined) => {
    await expect(validate(key, ticket, audience)).rejects.toMatchObject({ code: 'DENIED' });
  });
});

describe('grants in a string', () => {
  const ticketWith = (smalti: unknown) =>
    Ticket.validate(
      new JwtValidator().accept(SECRET),
      handmade({ sub: 'ada', exp: 4e9, smalti }),
      Date.now(),
    );

  it('allow what the object allows', async () => {
    const ticket = await ticketWith('{"read":["prices"]}');
    ticket.require('read', 'prices');
    expect(() => ticket.require('write', 'prices')).toThrow('does not grant write');
  });

  it.each(['', 'all', 'null', '[]', 'true', '{"read":"prices"}', JSON.stringify('{"all":true}')])(
    'are denied if they are %j',
    (text) =>
      expect(ticketWith(text)).rejects.toMatchObject({
        code: 'DENIED',
        message: expect.stringMatching(/must/),
      }),
  );
});

describe('a client id', () => {
  const access = { iss: 'pool', sub: 'ada', exp: 4e9, smalti: {}, client_id: 'app', token_use: 'access' };
  const verdict = (changes: object, audience?: string) =>
    new JwtValidator({ issuer: 'pool', clientId: 'app', audience })
      .accept(SECRET)
      .validate(handmade({ ...access, ...changes }), Date.now())
      .then(() => 'valid', String);

  it.each<[object, string | undefined, string]>([
    [{}, undefined, 'valid'],
    [{}, 'api', 'valid'],
    [{ aud: 'api', client_id: 'other' }, 'api', 'valid'],
    [{ aud: 'another api' }, 'api', 'audience differs'],
    [{ aud: 'another api' }, undefined, 'audience differs'],
    [{ aud: null }, undefined, 'audience differs'],
    [
      { client_id: 'other' },
      undefined,
      'client_id differs from the ticket client id of the node: it is "other"',
    ],
    [{ client_id: ['app'] }, undefined, 'client_id differs'],
    [{ client_id: undefined }, undefined, 'client_id differs'],
    [{ token_use: undefined }, undefined, 'token_use must be "access"'],
    [{ token_use: 'id' }, undefined, 'token_use must be "access"'],
    [{ token_use: 'id', aud: 'app', client_id: undefined }, undefined, 'not the ID token'],
    [{ iss: 'another pool' }, undefined, 'issuer differs'],
  ])('judges an access token with %j, and the audience %s: %s', async (changes, audience, expected) => {
    expect(await verdict(changes, audience)).toContain(expected);
  });

  it('is not implied by an audience', async () => {
    await expect(validate(SECRET, handmade(access), 'app')).rejects.toThrow('audience differs');
  });
});

describe('issueTicket', () => {
  it.each([
    [undefined, 900_000],
    ['1h', 3_600_000],
  ])('with the lifetime %s expires after %i ms', async (ttlMs, lifeMs) => {
    const before = Date.now();
    const { expiresAt } = await validate(SECRET, await issueTicket({ ...claims, key: SECRET, ttlMs }));
    expect(expiresAt).toBeGreaterThanOrEqual(before + lifeMs);
    expect(expiresAt).toBeLessThanOrEqual(Date.now() + lifeMs + 1_000);
  });

  it('writes a prefix with a final star', async () => {
    const grants = { read: ['😀', { prefix: 'cart:' }], lock: [{ prefix: '' }], queries: true };
    const ticket = await issueTicket({ ...claims, key: SECRET, grants });
    expect((await validate(SECRET, ticket)).grants).toEqual({
      read: ['😀', 'cart:*'],
      lock: ['*'],
      queries: true,
    });
  });

  it.each([
    [{ key: undefined }, /key: must be a non-empty string/],
    [{ key: 'a-short-secret' }, /^issueTicket: key: must contain secrets/],
    [{ key: pem(generateKeyPairSync('ed25519').publicKey) }, /valid private key/],
    [{ subject: '' }, /subject/],
    [{ ttl: 5 }, /ttl: is unknown/],
    [{ ttlMs: 60 }, /must be a duration from 1s/],
    [{ grants: { raed: ['a'] } }, /include raed/],
    [{ grants: { read: 'a' } }, /set read to a list of names and prefixes/],
    [{ grants: { read: ['a*b'] } }, /must not have \* in a name, but read has "a\*b"/],
    [{ grants: { put: ['inbox:*'] } }, /write a prefix as/],
    [{ grants: { join: [{ prefix: 'a*' }] } }, /must not have \* in a name/],
    [{ grants: { read: ['inbox:\ud800'] } }, /lone surrogate/],
    [{ grants: { read: [{ prefix: undefined }] } }, /list of names and prefixes/],
    [{ grants: { read: [{ prefix: 'a', suffix: 'b' }] } }, /list of names and prefixes/],
    [{ grants: { read: ['a'.repeat(7_000)] } }, /the limit is 8192/],
  ])('refuses invalid options (%#)', async (options, message) => {
    const issued = issueTicket({ ...claims, key: SECRET, ...(options as object) });
    await expect(issued).rejects.toMatchObject({
      code: 'BAD_OPTION',
      message: expect.stringMatching(message),
    });
  });
});
