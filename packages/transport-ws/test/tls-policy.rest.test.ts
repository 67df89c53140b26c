import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import tls from 'node:tls';
import { FIRST } from '@smalti/config/certificates';
import { describe, expect, onTestFinished, test } from 'vitest';
import { tryHandshake } from '../src/tls-settings.ts';
import { Node, until } from './node.ts';

const CERTIFICATE = { tls: { ...FIRST, verify: false } };
const LEVEL_4 = 'DEFAULT@SECLEVEL=4';

function setDefaults(defaults: Partial<typeof tls>): void {
  const before = Object.keys(defaults).map((name) => [name, Reflect.get(tls, name)]);
  onTestFinished(() => void Object.assign(tls, Object.fromEntries(before)));
  Object.assign(tls, defaults);
}

async function expectEncryptedBond(a: Node, b: Node): Promise<void> {
  a.group.dial(b.transport.address);
  // Both nodes refuse a link in plain text.
  await until('a bond', () => a.peers.length === 1 && b.peers.length === 1);
  expect([...a.refusals, ...b.refusals]).toEqual([]);
}

describe('the TLS defaults of the process', () => {
  test.each<Partial<typeof tls>>([
    { DEFAULT_MAX_VERSION: 'TLSv1.2' },
    { DEFAULT_CIPHERS: LEVEL_4 },
    { DEFAULT_CIPHERS: 'no such cipher' },
    { DEFAULT_ECDH_CURVE: 'secp256k1' },
  ])('do not apply without a certificate: %j', async (defaults) => {
    setDefaults(defaults);
    await expectEncryptedBond(await Node.start('a'), await Node.start('b'));
  });

  test('do not limit the version with a certificate', async () => {
    setDefaults({ DEFAULT_MAX_VERSION: 'TLSv1.2' });
    await expectEncryptedBond(await Node.start('a', CERTIFICATE), await Node.start('b', CERTIFICATE));
  });

  test('reject a start with a certificate that they forbid', async () => {
    setDefaults({ DEFAULT_CIPHERS: LEVEL_4 });
    await expect(Node.start('a', CERTIFICATE)).rejects.toMatchObject({
      code: 'BAD_OPTION',
      message: expect.stringMatching(/TLS policy.*key too small/),
    });
  });

  test('fail only the dial if they forbid the certificate later', async () => {
    const [a, b] = [await Node.start('a', CERTIFICATE), await Node.start('b', CERTIFICATE)];
    setDefaults({ DEFAULT_CIPHERS: LEVEL_4 });
    a.group.dial(b.transport.address);
    await until('a refusal', () => a.refusals.length > 0);
    expect(a.refusals[0]?.detail).toMatch(/TLS failed.*key too small/);
  });
});

describe('a peer that follows the policy of its host', () => {
  test.each<tls.SecureContextOptions>([
    { ecdhCurve: 'SecP384r1MLKEM1024' },
    { ecdhCurve: 'MLKEM1024' },
    { ecdhCurve: 'brainpoolP384r1tls13' },
    { ciphers: 'TLS_AES_128_CCM_SHA256' },
  ])('has algorithms in common with a node without a certificate: %j', async (policy) => {
    const [host, port] = (await Node.start('a')).transport.address.split(':');
    const socket = tls.connect({ ...policy, host, port: Number(port), rejectUnauthorized: false });
    onTestFinished(() => void socket.destroy());
    await once(socket, 'secureConnect');
    expect(socket.getProtocol()).toBe('TLSv1.3');
    await tryHandshake(tls.createServer({ ...policy, ...FIRST }));
  });
});

/** Starts a transport in a process whose OpenSSL has these settings. Returns its address, or its error. */
async function startUnder(settings: readonly string[], options = {}): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'smalti-tls-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const head = ['nodejs_conf = init', '[init]', 'ssl_conf = ssl', '[ssl]', 'system_default = all', '[all]'];
  writeFileSync(join(folder, 'openssl.cnf'), [...head, ...settings, ''].join('\n'));
  const program = `import { nodePlatform } from '@smalti/platform-node';
    import { wsTransport } from './src/index.ts';
    const options = { ...nodePlatform(), listen: '127.0.0.1:0', ...${JSON.stringify(options)} };
    console.log(await wsTransport(options).then(({ address }) => address, (error) => error.code + ' ' + error.message));`;
  const flags = [`--openssl-config=${join(folder, 'openssl.cnf')}`, '--conditions=@smalti/source'];
  const child = spawn(process.execPath, [...flags, '--input-type=module', '-e', program], {
    cwd: join(import.meta.dirname, '..'),
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  return String(await once(child.stdout, 'data')).trim();
}

describe("OpenSSL's configuration", () => {
  test('does not apply without a certificate', async () => {
    const address = await startUnder([
      'MaxProtocol = TLSv1.2',
      `CipherString = ${LEVEL_4}`,
      'Ciphersuites = TLS_AES_128_CCM_SHA256',
      'Groups = brainpoolP512r1tls13',
      'SignatureAlgorithms = ecdsa_secp384r1_sha384',
    ]);
    const [host, port] = address.split(':');
    const socket = tls.connect({ host, port: Number(port), rejectUnauthorized: false });
    await once(socket, 'secureConnect');
    expect(socket.getProtocol()).toBe('TLSv1.3');
    socket.destroy();
  });

  test('rejects the start if it disables TLS 1.3, unless links are in plain text', async () => {
    const settings = ['Protocol = ALL, -TLSv1.3'];
    expect(await startUnder(settings)).toMatch(/^BAD_OPTION .*TLS 1\.3.*--plaintext-peers/s);
    expect(await startUnder(settings, { plaintext: true })).toMatch(/^127\.0\.0\.1:\d+$/);
  });
});
