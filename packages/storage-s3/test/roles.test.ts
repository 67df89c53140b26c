import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { errorBody, mockServer, type Response, signal } from './mock-server.ts';

const BYTE = new Uint8Array(1);
let folder: string;

// The SDK has no source of credentials but the files and servers of each test.
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'smalti-roles-'));
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) vi.stubEnv(name, undefined);
  vi.stubEnv('AWS_CONFIG_FILE', join(folder, 'config'));
  vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', join(folder, 'credentials'));
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
});

afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

function writeProfile(token: string): void {
  const lines = [
    'aws_access_key_id = ASIAROLE',
    'aws_secret_access_key = hidden',
    `aws_session_token = ${token}`,
  ];
  writeFileSync(join(folder, 'credentials'), ['[default]', ...lines].join('\n'));
}

/** Starts an S3 server that answers the session tokens in `rejected` with `refusal`. */
async function startBucket(refusal: Response) {
  const rejected = new Set<unknown>();
  const { archive, requests } = await mockServer(
    ({ headers }) => (rejected.has(headers['x-amz-security-token']) ? refusal : [200, '']),
    { url: 's3://b?auth=role', credentials: undefined },
  );
  return {
    rejected,
    put: () => archive.put('a', BYTE, signal),
    tokens: () => requests.map(({ headers }) => headers['x-amz-security-token']),
  };
}

it.each([
  [400, 'ExpiredToken'],
  [400, 'TokenRefreshRequired'],
  [400, 'InvalidToken'],
  [403, 'InvalidAccessKeyId'],
  [403, 'SignatureDoesNotMatch'],
  [403, 'AccessDenied'],
])('reads the credentials file again after %i %s', async (status, code) => {
  const { rejected, put, tokens } = await startBucket([status, errorBody(code)]);
  writeProfile('first');
  await put();
  writeProfile('second');
  rejected.add('first');
  await put();
  await put();
  expect(tokens()).toEqual(['first', 'first', 'second', 'second']);
});

it('fails while the file has the expired key, and goes on once the key is replaced', async () => {
  const { rejected, put, tokens } = await startBucket([400, errorBody('ExpiredToken')]);
  writeProfile('first');
  rejected.add('first');
  await expect(put()).rejects.toMatchObject({ retryable: true });
  expect(tokens()).toEqual(['first']);
  writeProfile('second');
  await put();
  expect(tokens().at(-1)).toBe('second');
});

it('finds a credentials file that was missing at first', async () => {
  const { put, tokens } = await startBucket([403, '']);
  await expect(put()).rejects.toThrow('no credentials');
  writeProfile('first');
  await put();
  expect(tokens()).toEqual(['first']);
});

it("fetches a key from the container's endpoint, and a new one once for each rejected request", async () => {
  let issued = 0;
  const container = await mockServer(() => {
    const key = { AccessKeyId: 'ASIAROLE', SecretAccessKey: 'hidden', Token: `token-${++issued}` };
    return [200, JSON.stringify({ ...key, Expiration: new Date(Date.now() + 3_600_000) })];
  });
  vi.stubEnv('AWS_CONTAINER_CREDENTIALS_FULL_URI', `${container.endpoint}/role`);
  const { rejected, put, tokens } = await startBucket([403, errorBody('AccessDenied')]);
  expect(issued).toBe(0);
  await put();
  rejected.add('token-1').add('token-2');
  await expect(put()).rejects.toThrow('AccessDenied');
  expect(tokens()).toEqual(['token-1', 'token-1', 'token-2']);
});
