/*
 * Validates kubernetes.yaml with a real API server. `micromamba create -c conda-forge kubernetes-server etcd`
 * installs the two programs.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { freePorts } from '@smalti/config/free-port';
import { until } from '@smalti/config/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Manifest, manifests, statefulSet } from '../../processes/deploy/manifests.ts';

const TOKEN = 'the-token-of-this-test';
const START_TIMEOUT_MS = 240_000;
const isInstalled = (program: string): boolean => spawnSync(program, ['--version']).status === 0;

describe.runIf(isInstalled('kube-apiserver') && isInstalled('etcd'))('a Kubernetes API server', () => {
  const children: ChildProcess[] = [];
  let home: string;
  let port: number | undefined;

  async function call(path: string, body?: object) {
    const headers = { authorization: `Bearer ${TOKEN}`, 'content-type': 'application/json' };
    // The server has generated its own certificate.
    const sent = request({
      host: '127.0.0.1',
      port,
      path,
      method: body ? 'POST' : 'GET',
      headers,
      rejectUnauthorized: false,
    });
    const [answer] = (await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage];
    return { status: answer.statusCode, warning: answer.headers.warning, body: await text(answer) };
  }

  function create(object: Manifest) {
    const group = object.apiVersion === 'v1' ? '/api/v1' : `/apis/${object.apiVersion}`;
    return call(
      `${group}/namespaces/test/${object.kind.toLowerCase()}s?fieldValidation=Strict&dryRun=All`,
      object,
    );
  }

  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'smalti-api-server-'));
    const [clients, peers, secure] = await freePorts(3);
    const [etcd, peer] = [clients, peers].map((each) => `http://127.0.0.1:${each}`);
    port = secure;
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 });
    writeFileSync(join(home, 'key.pem'), privateKey.export({ type: 'pkcs1', format: 'pem' }));
    writeFileSync(join(home, 'tokens.csv'), `${TOKEN},test,1,system:masters\n`);
    const commands = [
      `etcd --unsafe-no-fsync --listen-client-urls=${etcd} --advertise-client-urls=${etcd} --listen-peer-urls=${peer}`,
      `kube-apiserver --etcd-servers=${etcd} --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port=${port} --cert-dir=.
        --endpoint-reconciler-type=none --service-cluster-ip-range=10.0.0.0/24 --token-auth-file=tokens.csv
        --service-account-issuer=test --service-account-key-file=key.pem --service-account-signing-key-file=key.pem`,
    ];
    for (const [program = '', ...args] of commands.map((command) => command.split(/\s+/)))
      children.push(spawn(program, args, { cwd: home, stdio: 'ignore' }));
    await until(
      'the API server is ready',
      async () => (await call('/readyz')).status === 200,
      START_TIMEOUT_MS,
    );
    const labels = { 'pod-security.kubernetes.io/warn': 'restricted' };
    expect(await call('/api/v1/namespaces', { metadata: { name: 'test', labels } })).toMatchObject({
      status: 201,
    });
  }, START_TIMEOUT_MS);

  afterAll(async () => {
    await Promise.all(children.filter((child) => child.kill('SIGKILL')).map((child) => once(child, 'exit')));
    rmSync(home, { recursive: true, force: true });
  });

  it.each(manifests())('accepts the $kind $metadata.name without a warning', async (object) => {
    const answer = await create(object);
    expect(answer, answer.body).toMatchObject({ status: 201, warning: undefined });
  });

  it.each([
    ['refuses an unknown field', 'readinessProbe', 'readyProbe', { status: 400 }],
    [
      'warns of a pod that is not restricted',
      '"ALL"',
      '"KILL"',
      { warning: expect.stringContaining('restricted') },
    ],
  ])('%s', async (_, right, wrong, expected) => {
    expect(await create(JSON.parse(JSON.stringify(statefulSet()).replace(right, wrong)))).toMatchObject(
      expected,
    );
  });
});
