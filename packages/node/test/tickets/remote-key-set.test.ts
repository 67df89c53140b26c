import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type SmaltiError, silentLogger } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { SignJWT } from 'jose/jwt/sign';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { keySetUrl } from '../../src/settings/checks.ts';
import { JwtValidator } from '../../src/tickets/jwt-validator.ts';
import { RemoteKeySet } from '../../src/tickets/remote-key-set.ts';
import { Ticket } from '../../src/tickets/ticket.ts';

const [issuer, audience] = ['https://login.example.test/', 'smalti'];
const pairs = { old: generateKeyPairSync('ed25519'), new: generateKeyPairSync('ed25519') };
type Name = keyof typeof pairs;
const keySetJson = (...names: Name[]) =>
  JSON.stringify({ keys: names.map((kid) => ({ ...pairs[kid].publicKey.export({ format: 'jwk' }), kid })) });
const token = (name: Name, header: object = {}, claims: object = {}) =>
  new SignJWT({ iss: issuer, aud: ['account', audience], sub: 'ada', exp: 4e9, smalti: {}, ...claims })
    .setProtectedHeader({ alg: 'EdDSA', kid: name, ...header })
    .sign(pairs[name].privateKey);

/** Returns a validator on virtual time. */
function nodeWith(fetch: typeof globalThis.fetch, url = 'http://127.0.0.1/keys') {
  const sim = new Simulation();
  const logger = { ...silentLogger, error: vi.fn(), warn: vi.fn(), info: vi.fn() };
  const keySet = new RemoteKeySet(url, { clock: sim.node('n1').ports.clock, fetch, logger });
  onTestFinished(() => keySet.close());
  const validator = new JwtValidator({ issuer, audience, keySet });
  const verdict = async (ticket: Promise<string>) =>
    Ticket.validate(validator, await ticket, 2e12).then(
      () => 'valid',
      ({ code }: SmaltiError) => code,
    );
  return { sim, logger, keySet, validator, verdict };
}

/** Returns a node whose provider is a mock. The provider is down while `body` is null. */
function setUp(body: string | null) {
  const provider = { body, requests: 0 };
  const node = nodeWith(async () => {
    provider.requests++;
    return new Response(provider.body, { status: provider.body === null ? 503 : 200 });
  });
  return { provider, ...node };
}

describe('the keys of a provider', () => {
  it('cannot come from a port that fetch blocks, and the log names the remedy', async () => {
    const { logger, verdict } = nodeWith(fetch, 'http://127.0.0.1:10080/keys');
    expect(await verdict(token('old'))).toBe('OFFLINE');
    expect(logger.error.mock.calls[0]?.[0]).toMatch(/fetch blocks the port; serve them on another port/);
  });

  it('are cached, and follow a rotation', async () => {
    const { provider, sim, verdict } = setUp(keySetJson('old'));
    expect([await verdict(token('old')), await verdict(token('old', { kid: undefined }))]).toEqual([
      'valid',
      'valid',
    ]);
    provider.body = keySetJson('old', 'new');
    expect(await Promise.all([verdict(token('new')), verdict(token('new'))])).toEqual(['valid', 'valid']);
    expect(provider.requests).toBe(2);
    provider.body = keySetJson('new');
    await sim.runFor(301_000);
    expect([provider.requests, await verdict(token('old'))]).toEqual([3, 'DENIED']);
  });

  it('are fetched once in five seconds for unknown key ids, and only a confirmed absence is final', async () => {
    const { provider, sim, verdict } = setUp(keySetJson('old'));
    await verdict(token('old'));
    const verdicts: string[] = [];
    for (const kid of ['a', 'a', 'b', 'old']) verdicts.push(await verdict(token('new', { kid })));
    expect([verdicts, provider.requests]).toEqual([['DENIED', 'DENIED', 'OFFLINE', 'DENIED'], 2]);
    await sim.runFor(5_000);
    expect([await verdict(token('new', { kid: 'b' })), provider.requests]).toEqual(['DENIED', 3]);
  });

  it('may be unavailable at the start, and outlast an outage by a day', async () => {
    const { provider, sim, logger, verdict } = setUp(null);
    expect(await verdict(token('old'))).toBe('OFFLINE');
    expect(await verdict(token('old', {}, { iss: 'another' }))).toBe('DENIED');
    provider.body = keySetJson('old');
    await sim.runFor(10_001);
    expect(await verdict(token('old'))).toBe('valid');
    provider.body = null;
    await sim.runFor(23 * 3_600_000);
    expect([await verdict(token('old')), await verdict(token('new'))]).toEqual(['valid', 'OFFLINE']);
    await sim.runFor(3_600_001);
    expect(await verdict(token('old'))).toBe('OFFLINE');
    expect(logger.warn).toHaveBeenCalledTimes(2);
  });

  it('may be replaced under the same key id', async () => {
    const { provider, verdict } = setUp(keySetJson('old'));
    await verdict(token('old'));
    provider.body = keySetJson('new').replace('"new"', '"old"');
    expect(await verdict(token('new', { kid: 'old' }))).toBe('valid');
  });

  it.each([audience, 'other'])('name a wrong issuer beside a key file, with the audience %s', async (aud) => {
    const { validator } = setUp(keySetJson('old'));
    const ticket = await token('old', {}, { iss: 'https://login.example.test', aud });
    await expect(validator.accept('s'.repeat(32)).validate(ticket, 2e12)).rejects.toThrow(
      'issuer differs from the ticket issuer of the node: it is "https://login.example.test"',
    );
  });

  it('verify only the tickets of their issuer, and local keys only those of others', async () => {
    const { validator, verdict } = setUp(keySetJson('old'));
    validator.accept(keySetJson('new'));
    const verdicts: string[] = [];
    for (const name of ['old', 'new'] as const)
      for (const iss of [issuer, undefined]) verdicts.push(await verdict(token(name, {}, { iss })));
    expect(verdicts).toEqual(['valid', 'DENIED', 'DENIED', 'valid']);
  });

  it('are not fetched after close', async () => {
    const { provider, sim, keySet, verdict } = setUp(keySetJson('old'));
    await verdict(token('old'));
    keySet.close();
    await sim.runFor(600_000);
    expect([await verdict(token('new')), provider.requests]).toEqual(['OFFLINE', 1]);
  });

  it('exclude a private key that was published', async () => {
    const { verdict } = setUp(JSON.stringify({ keys: [pairs.old.privateKey.export({ format: 'jwk' })] }));
    expect(await verdict(token('old'))).toBe('DENIED');
  });
});

it.each([
  ['the type of an access token', 'valid', { typ: 'at+jwt' }, {}],
  ['the type of a logout token', 'DENIED', { typ: 'logout+jwt' }, {}],
  ['a critical extension', 'DENIED', { crit: ['b64'], b64: true }, {}],
  ['no issuer', 'DENIED', {}, { iss: undefined }],
  ['another audience', 'DENIED', {}, { aud: ['account'] }],
  ['no grants', 'DENIED', {}, { smalti: undefined }],
  ['an expiry in milliseconds', 'DENIED', {}, { exp: 2e12 + 900_000 }],
  ['an expiry that has just passed', 'DENIED', {}, { exp: 2e9 }],
  ['an issuer whose clock is 30 s ahead', 'valid', {}, { nbf: 2e9 + 30, iat: 2e9 + 30 }],
  ['an issuer whose clock is 31 s ahead', 'DENIED', {}, { nbf: 2e9 + 31 }],
])('a token with %s is %s', async (_, expected, header, claims) => {
  expect(await setUp(keySetJson('old')).verdict(token('old', header, claims))).toBe(expected);
});

it.each([
  ['/moved', /status 302/],
  ['/large', /larger than/],
  ['/configuration', /not a JWK set/],
  ['/endless', /timed out/],
])('the response of a real server at %s is refused', async (path, because) => {
  const server = createServer(({ url }, response) => {
    if (url === '/moved') response.writeHead(302, { location: '/keys' }).end();
    else if (url === '/endless') response.write('{');
    else
      response.end(
        url === '/configuration' ? '{}' : keySetJson('old').padEnd(url === '/large' ? 300_000 : 0),
      );
  }).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const requested = once(server, 'request');
  const { sim, logger, verdict } = nodeWith(
    fetch,
    `http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`,
  );
  await requested;
  if (path === '/endless') await sim.runFor(5_001);
  await vi.waitFor(() => expect(logger.warn.mock.calls[0]?.[1].because).toMatch(because), 10_000);
  if (path !== '/endless') expect(await verdict(token('old'))).toBe('OFFLINE');
});

it('the URL of a key set needs TLS unless its host is a loopback address', () => {
  for (const url of ['https://a.test/keys', 'http://127.0.0.1:8080/', 'http://[::1]/', 'http://localhost/'])
    expect(keySetUrl(url)).toBe(url);
  for (const url of [
    'http://a.test/',
    'http://127.0.0.1.a.test/',
    'file:///keys',
    'a.test',
    'https://u:p@a.test/',
  ])
    expect(() => keySetUrl(url)).toThrow(RangeError);
});
