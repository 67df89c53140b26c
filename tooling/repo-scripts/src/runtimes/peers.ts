/** Checks that members on different runtimes encrypt their links, and refuse a relay that decrypts them. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { createPrivateKey, generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { connect as connectTls, createServer as createTlsServer } from 'node:tls';
import { promisify } from 'node:util';
import { FIRST } from '@smalti/config/certificates';
import { env, node, project } from './project.ts';

const RUNTIMES = {
  node: [node],
  bun: ['node_modules/.bin/bun'],
  deno: ['node_modules/.bin/deno', 'run', '-A'],
} as const;
type Runtime = keyof typeof RUNTIMES;

const DIAL_TIMEOUT_MS = 30_000;

/** Returns what the program `peer.js` prints when it dials the relay, which is closed afterwards. */
async function dial(runtime: Runtime, relay: Server): Promise<string> {
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  const [program, ...args] = RUNTIMES[runtime];
  const address = `127.0.0.1:${(relay.address() as AddressInfo).port}`;
  try {
    const options = { cwd: project, env, timeout: DIAL_TIMEOUT_MS };
    return (await promisify(execFile)(program, [...args, 'peer.mjs', address], options)).stdout.trim();
  } finally {
    relay.close();
  }
}

function forward(near: Socket, far: Socket, seen: Buffer[] = []): void {
  for (const [from, to] of [
    [near, far],
    [far, near],
  ] as const) {
    from.on('error', () => to.destroy()).pipe(to);
    from.on('data', (bytes: Buffer) => seen.push(bytes));
  }
}

/** Lets one runtime dial another, through a relay that only listens, and through one that terminates TLS. */
async function tryPair(dialler: Runtime, acceptor: Runtime): Promise<void> {
  const [program, ...args] = RUNTIMES[acceptor];
  const child = spawn(program, [...args, 'peer.mjs'], {
    cwd: project,
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const exited = once(child, 'exit');
  try {
    const [line] = await Promise.race([once(child.stdout, 'data'), exited]);
    const target = { host: '127.0.0.1', port: Number(String(line).split(':')[1]) };
    const pair = `${dialler} dials ${acceptor}`;
    const decrypting = createTlsServer(FIRST, (near) =>
      forward(near, connectTls({ ...target, rejectUnauthorized: false })),
    );
    assert.equal(`${pair}: ${await dial(dialler, decrypting)}`, `${pair}: BAD_PROOF`);
    const seen: Buffer[] = [];
    const listening = createServer((near) => forward(near, connect(target), seen));
    assert.equal(`${pair}: ${await dial(dialler, listening)}`, `${pair}: works`);
    assert.ok(!Buffer.concat(seen).includes('a stored value'), `${pair} in plain text`);
  } finally {
    child.kill('SIGKILL');
    await exited;
  }
}

/**
 * Deno binds the handshake to the peer's certificate. That is safe only if its TLS, which verifies no
 * certificate here, still refuses a server that lacks the certificate's private key.
 */
async function tryBorrowedCertificate(dialler: Runtime): Promise<void> {
  const { d = '' } = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ format: 'jwk' });
  const der = createPrivateKey(FIRST.key).export({ type: 'sec1', format: 'der' });
  // The public part stays, so that OpenSSL loads the pair. The private part follows a header of 7 bytes.
  der.write(d, 7, 'base64url');
  const key = createPrivateKey({ key: der, type: 'sec1', format: 'der' }).export({
    type: 'sec1',
    format: 'pem',
  });
  let isConnected = false;
  const server = createTlsServer({ cert: FIRST.cert, key }, (socket) => {
    isConnected = true;
    socket.destroy();
  });
  assert.notEqual(await dial(dialler, server), 'works');
  assert.ok(!isConnected, `${dialler} has accepted a certificate without its key`);
}

/** Checks the links of a runtime with itself, and with Node.js in both directions. */
export async function tryPeers(runtime: Runtime): Promise<void> {
  cpSync(join(import.meta.dirname, '../../programs/peer.js'), join(project, 'peer.mjs'));
  await tryPair(runtime, runtime);
  await tryPair(runtime, 'node');
  await tryPair('node', runtime);
  await tryBorrowedCertificate(runtime);
}
