import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { checkEnvironment } from '../../src/settings/environment.ts';
import { nodeSettings } from '../../src/settings/node-settings.ts';

const FLAGS = {
  id: 'n1',
  listen: '9001',
  resp: '7001',
  http: '8001',
  data: 'd',
  'key-file': 'k',
  bootstrap: true,
};

it('prefers flags to variables, and variables to the config file', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'smalti-environment-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const config = join(directory, 'config.json');
  writeFileSync(
    config,
    JSON.stringify({ id: 'file', network: 'file', sync: 'replay', timing: { electionMinMs: '2s' } }),
  );
  const environment = {
    SMALTI_CONFIG: config,
    SMALTI_ID: 'variable',
    SMALTI_NETWORK: 'variable',
    SMALTI_SYNC: '',
    SMALTI_PROTECTED_MODE: '1',
    SMALTI_MAX_MEMORY: '1Gi',
  };
  expect(await nodeSettings(FLAGS, environment)).toMatchObject({
    id: 'n1',
    network: 'variable',
    sync: 'replay',
    timing: { electionMinMs: 2000 },
    protectedMode: true,
    maxMemoryBytes: 2 ** 30,
  });
});

it('refuses a JWKS URL whose audience is an empty variable', async () => {
  const environment = { SMALTI_TICKET_JWKS_URL: 'https://127.0.0.1:1/', SMALTI_TICKET_AUDIENCE: '' };
  await expect(nodeSettings({ ...FLAGS, 'ticket-issuer': 'a' }, environment)).rejects.toThrow(
    'SMALTI_TICKET_JWKS_URL: needs --ticket-audience',
  );
});

it('names the variable that has an invalid value', async () => {
  await expect(nodeSettings(FLAGS, { SMALTI_LOG_LEVEL: 'loud' })).rejects.toThrow(
    /^SMALTI_LOG_LEVEL "loud": must be one of/,
  );
});

it.each([
  ['SMALTI_PASSWORD', ''],
  ['SMALTI_PASSWORD_FILE', ''],
  ['SMALTI_PASWORD', 'hunter2'],
  ['SMALTI_PSASWORD', 'hunter2'],
  ['SMALTY_PASSWORD', 'hunter2'],
  ['ALTI_PASSWORD', 'hunter2'],
  ['X_SMALTI_PASSWORD', 'hunter2'],
  ['SNALTY_PASSWORD', 'hunter2'],
  ['smalti_password', 'hunter2'],
  ['SMALTI_PASSWORDFILE', 'hunter2'],
  ['SMALTI_REQUIREPASS', 'hunter2'],
  ['SMALTI_AUTH', 'hunter2'],
])('refuses to run without a password because of %s=%j', (name, value) => {
  const check = (hasPassword: boolean) => checkEnvironment({ [name]: value }, hasPassword);
  expect(() => check(false)).toThrow(new RegExp(`^${name}: (?!.*hunter2).*would have no password`));
  expect(check(true)).toEqual([expect.stringContaining(name)]);
});

it('warns about other empty and misspelled variables', () => {
  expect(
    checkEnvironment({ SMALTI_TLS_CERT_FILE: '', SMALTI_PROTECTEDMODE: '1', SMALTI_ADMIN_TOKEN: 't' }, false),
  ).toEqual([
    'SMALTI_TLS_CERT_FILE is empty and is ignored',
    'SMALTI_PROTECTEDMODE is not a known variable (did you mean SMALTI_PROTECTED_MODE?) and is ignored',
    'SMALTI_ADMIN_TOKEN is not a known variable (did you mean SMALTI_TOKEN?) and is ignored',
  ]);
});

it('ignores the variables of Kubernetes and of other programs', () => {
  const names = [
    'SMALTI_SERVICE_HOST',
    'SMALTI_SERVICE_PORT_HTTP',
    'SMALTI_PORT',
    'SMALTI_PORT_6379_TCP_ADDR',
    'SMALTI_PASSTHROUGH_PORT',
    'SMALTI_KEY',
    'SMALTI_THOROUGH',
    'REDIS_PASSWORD',
    'PWD',
  ];
  expect(checkEnvironment(Object.fromEntries(names.map((name) => [name, 'x'])), false)).toEqual([]);
});
