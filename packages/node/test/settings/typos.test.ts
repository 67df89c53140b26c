import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@smalti/core';
import { afterAll, describe, expect, it } from 'vitest';
import { NodeServers } from '../../src/servers/node-servers.ts';
import type { NodeService } from '../../src/service/node-service.ts';
import { checkEnvironment, type Environment } from '../../src/settings/environment.ts';
import { parseKeyOption, readKeyFile } from '../../src/settings/key-file.ts';
import { nodeSettings } from '../../src/settings/node-settings.ts';

const FLAGS = { id: 'n1', listen: '9001', http: '8001', data: 'd', 'key-file': 'k', bootstrap: true };
const SECRET = 'hunter42'.repeat(8);
const HEX = '0123456789abcdef'.repeat(4);
const { publicKey, privateKey } = generateKeyPairSync('ed25519');
const PEM = String(publicKey.export({ type: 'spki', format: 'pem' }));
const JWK = JSON.stringify(publicKey.export({ format: 'jwk' }));
const ENCRYPTED = String(
  privateKey.export({ type: 'pkcs8', format: 'pem', cipher: 'aes-128-cbc', passphrase: 'word' }),
);
const directory = mkdtempSync(join(tmpdir(), 'smalti-slips-'));
afterAll(() => rmSync(directory, { recursive: true }));

function file(content: string): string {
  const path = join(directory, 'secret');
  writeFileSync(path, content);
  return path;
}

/** Returns the warnings that a node logs for these variables. No port is opened. */
async function collectWarnings(
  environment: Environment,
  whileOpen?: (servers: NodeServers) => Promise<void>,
): Promise<string[]> {
  const warnings = checkEnvironment(environment, false);
  const logger = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
  const settings = { ...(await nodeSettings(FLAGS, environment)), http: null };
  const servers = await NodeServers.open({} as NodeService, settings, logger);
  await whileOpen?.(servers);
  await servers.close();
  expect(warnings.join()).not.toContain('hunter');
  return warnings;
}

describe('a node refuses', () => {
  it.each([
    [`${SECRET}\nabc=\n`, 'line 2 looks like the end of a wrapped line'],
    [`${SECRET}\nab\n`, 'wrapped'],
    [`"${SECRET}\nabc="`, 'wrapped'],
    [`${SECRET}ABCDEFGHIJKL\r\nabcd\r\n`, 'wrapped'],
    [`${HEX.slice(4)}\nabcd`, 'wrapped'],
    [`${HEX}\nabcd`, 'wrapped'],
    [`${SECRET}\n${SECRET.slice(44)}`, 'wrapped'],
    [`${HEX.slice(4)}\n${HEX.slice(34)}`, 'wrapped'],
    [`${SECRET}\n${SECRET.slice(20)}\n${SECRET}\nabc=`, 'line 4 looks like the end'],
    ['// production\nhunter2', 'line 1 counts as a secret'],
    ['{\n"password": "hunter2"\n}', 'JSON'],
    ['# put the password here\n', 'no other line'],
    [PEM, 'PEM block'],
    ['$REDIS_PASSWORD', 'not expanded'],
  ])('the passwords %j', async (text, cause) => {
    for (const environment of [{ SMALTI_PASSWORD: text }, { SMALTI_PASSWORD_FILE: file(text) }])
      await expect(collectWarnings(environment)).rejects.toThrow(cause);
  });

  it.each([
    ['SMALTI_TICKET_KEY', `${SECRET}\n${SECRET.slice(40)}`, 'wrapped'],
    ['SMALTI_TOKEN', '$(SMALTI_ADMIN_TOKEN)', 'not expanded'],
  ])('%s=%j', async (name, text, cause) => {
    await expect(collectWarnings({ [name]: text })).rejects.toThrow(cause);
  });
});

describe('a node starts with a warning', () => {
  it.each([
    ['hunter2 # rotated in May', 'includes a comment'],
    ['SMALTI_PASSWORD=hunter2', 'name of a setting'],
    ['old\n#hunter2hunter2', 'ignored as a comment'],
    [`${SECRET}\n${SECRET.slice(21)}=`, 'wrapped'],
    [`${HEX.slice(4)}\n${HEX.slice(32)}`, 'wrapped'],
  ])('for the passwords %j', async (text, cause) => {
    for (const environment of [{ SMALTI_PASSWORD: text }, { SMALTI_PASSWORD_FILE: file(text) }])
      expect(await collectWarnings(environment)).toEqual([expect.stringContaining(cause)]);
  });

  it.each([
    ['line 1: secrets and JWKs cannot be mixed', `${SECRET}\n${PEM}`],
    ['line 4: secrets and JWKs cannot be mixed', PEM + JWK],
    ['truncated', PEM + PEM.slice(0, 60)],
    ['entry 2 of the JWK set', `{"keys":[${JWK},{"kty":"oct","k":"abcd"}]}`],
    ['quotation marks', `"${SECRET}"`],
    ['wrapped', `${SECRET}\n${SECRET.slice(21)}=`],
  ])('for ticket keys: %s', async (cause, text) => {
    for (const environment of [{ SMALTI_TICKET_KEY: text }, { SMALTI_TICKET_KEY_FILE: file(text) }])
      expect(await collectWarnings(environment)).toEqual([expect.stringContaining(cause)]);
  });

  it('for an admin token that a file replaces', async () => {
    expect(await collectWarnings({ SMALTI_TOKEN: SECRET, SMALTI_ADMIN_TOKEN_FILE: file(HEX) })).toEqual([
      expect.stringContaining('SMALTI_TOKEN is ignored'),
    ]);
  });

  it('for a wrapped group key whose last line has 128 bits, as from openssl rand -base64 64', () => {
    const text = `${SECRET}\n${SECRET.slice(42)}==\n`;
    for (const keys of [readKeyFile(file(text)), parseKeyOption(text)])
      expect(keys).toMatchObject({ weakness: null, warning: expect.stringContaining('wrapped') });
  });

  it('for a misread group key', () => {
    expect(readKeyFile(file(`${SECRET}\n${SECRET.slice(40)}`)).warning).toContain('wrapped');
    expect(parseKeyOption(`"${SECRET}"`).warning).toContain('quotation marks');
    expect(parseKeyOption(`${SECRET}\nshort`).warning).toContain('used as one key');
  });

  it('for a password that a file replaces, and keeps it when the file becomes invalid', async () => {
    const warnings = await collectWarnings(
      { SMALTI_PASSWORD: 'a', SMALTI_PASSWORD_FILE: file('b') },
      (servers) => {
        file(`${SECRET}\nabc=`);
        return servers.readFilesAgain();
      },
    );
    expect(warnings).toEqual([
      expect.stringContaining('SMALTI_PASSWORD is ignored'),
      expect.stringContaining('keeping the previous contents'),
    ]);
  });

  it.each([
    ['SMALTI_ARCHIVE_URL', 'x', 'SMALTI_ARCHIVE?'],
    ['SMALTI_CLUSTER_ID', 'x', 'SMALTI_CLUSTER?'],
    ['SMALTI_NODE_ID', 'x', 'SMALTI_ID?'],
    ['SMALTI_MAX_MEMORY_BYTES', 'x', 'SMALTI_MAX_MEMORY?'],
    ['SMALTI_JWKS_URL', 'x', 'SMALTI_TICKET_JWKS_URL?'],
    ['SMALTI_REDIS_PORT', '7001', 'SMALTI_RESP?'],
    ['SMALTI_HEARTBEAT_MS', '50', '"timing" in the configuration file'],
    ['SMALTI_SENTINEL_NAMES', '"cache,jobs"', 'quotation marks'],
    ['SMALTI_TICKET_AUDIENCE', "'orders'", 'quotation marks'],
    ['SMALTI_TICKET_ISSUER', 'login\r', 'line break'],
    ['SMALTI_JOIN_TICKET', '"hunter"', 'quotation marks'],
    ['SMALTI_TOKEN', `SMALTI_TOKEN=${SECRET}`, 'name of a setting'],
    ['SMALTI_REPLACE_AFTER', '60', 'write 60s'],
    ['SMALTI_REPLACE_AFTER', '200', 'write 200s'],
    ['SMALTI_FORGET_AFTER', '86400', 'write 86400s'],
    ['SMALTI_SCRIPT_TIME_LIMIT', '3', 'write 3s'],
  ])('for %s=%j', async (name, value, cause) => {
    const warnings = await collectWarnings({ SMALTI_TICKET_KEY: SECRET, [name]: value });
    expect(warnings).toEqual([expect.stringContaining(cause)]);
    expect(warnings[0]).toContain(name);
  });
});

it('a node has no warning for ordinary input', async () => {
  const environment = {
    SMALTI_PASSWORD: `##########\n# May\n${HEX}\n\nabcd\n"quoted"\ncorrect horse\n${SECRET}\n${SECRET.toUpperCase()}`,
    SMALTI_TICKET_KEY: `# May\nBag Attributes\n    localKeyID: 01\nsubject=CN = login\n${PEM}"${PEM.replaceAll('\n', '\\n')}"`,
    SMALTI_REPLACE_AFTER: '60ms',
    SMALTI_PROMOTE_AFTER: '200',
    SMALTI_FORGET_AFTER: '30000',
    SMALTI_SCRIPT_TIME_LIMIT: '50',
    SMALTI_HTTP_PORT: 'tcp://10.0.0.1:8001',
    SMALTI_HTTP_SERVICE_PORT: '8001',
    SMALTI_HTTP_PORT_8001_TCP_PORT: '8001',
    SMALTI_SERVICE_PORT_HTTP_PORT: '8001',
    SMALTI_NAME: '/app/smalti',
    SMALTI_ENV_SMALTI_ID: 'n2',
    SMALTI_TOKEN: SECRET,
    SMALTI_ADMIN_TOKEN_FILE: file(`${SECRET}\n`),
    SMALTI_URLS: 'ws://n1:8001',
  };
  expect(await collectWarnings(environment)).toEqual([]);
});

it.each([
  ['JOIN', 'extra comma', 'a:1,b:2,'],
  ['JOIN', 'with commas', 'a:1 b:2'],
  ['JOIN', 'without brackets', '["a:1","b:2"]'],
  ['PEERS', 'with commas', 'n1=a:1;n2=b:2'],
  ['SENTINEL_NAMES', 'extra comma', 'cache,'],
  ['ALLOWED_ORIGINS', 'with commas', 'https://a.test https://b.test'],
  ['RESP', 'must be HOST:PORT', '::1:7001'],
  ['CLUSTER', 'lower case', HEX.slice(32).toUpperCase()],
  ['CLUSTER', 'has 64 characters', HEX],
  ['REPLACE_AFTER', 'without spaces', '1h 30m'],
  ['MAX_MEMORY', 'with a point', '1,5G'],
  ['VOTERS', 'includes a comment', '3 # odd'],
  ['PASSWORD_FILE', 'is a directory', directory],
  ['TICKET_KEY', 'wrapped', `${SECRET}\nabc=`],
  ['TICKET_KEY', 'line 2 has 5 bytes', `${HEX}\nshort`],
  ['TICKET_KEY', 'truncated', PEM.slice(0, 60)],
  ['TICKET_KEY', 'passphrase', ENCRYPTED],
  ['TICKET_KEY', 'not one JSON value', `${JWK}\n${JWK}`],
])('the refusal of SMALTI_%s names the cause: %s', async (name, cause, value) => {
  await expect(collectWarnings({ [`SMALTI_${name}`]: value })).rejects.toThrow(
    new RegExp(`^(?!.*hunter).*${cause}`, 's'),
  );
});
