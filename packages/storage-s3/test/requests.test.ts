import nodeCrypto, { createHash } from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import type { S3ArchiveOptions } from '../src/index.ts';
import { CREDENTIALS, errorBody, mockServer, signal } from './mock-server.ts';

const BYTE = Uint8Array.of(1);
const SSE = 'x-amz-server-side-encryption';
const KMS_KEY = `${SSE}-aws-kms-key-id`;

afterEach(() => {
  vi.unstubAllEnvs();
  vi.useRealTimers();
});

it('sends the checksum that Object Lock requires', async () => {
  const { archive, requests } = await mockServer(() => [200, '']);
  const body = Buffer.alloc(2_500_000, 'seven b').subarray(3);
  await archive.put('a', body, signal);
  expect(requests[0]?.headers['content-md5']).toBe(createHash('md5').update(body).digest('base64'));
});

it('sends and announces a SHA-256 checksum instead in FIPS mode', async () => {
  const { archive, requests } = await mockServer(() => [200, '']);
  const getFips = vi.spyOn(nodeCrypto, 'getFips').mockReturnValue(1);
  syncBuiltinESMExports();
  onTestFinished(() => {
    getFips.mockRestore();
    syncBuiltinESMExports();
  });
  await archive.put('a', BYTE, signal);
  expect(requests[0]?.headers).not.toHaveProperty('content-md5');
  expect(requests[0]?.headers).toMatchObject({
    'x-amz-sdk-checksum-algorithm': 'SHA256',
    'x-amz-checksum-sha256': createHash('sha256').update(BYTE).digest('base64'),
  });
});

it.each<[Partial<S3ArchiveOptions>, string | undefined, string | undefined]>([
  [{}, undefined, undefined],
  [{ url: 's3://b?sse=aes256' }, 'AES256', undefined],
  [{ url: 's3://b?sse=AES256', sse: 'aws:kms' }, 'aws:kms', undefined],
  [
    { url: 's3://b?sse-kms-key-id=arn:aws:kms:eu-west-1:1:key/k' },
    'aws:kms',
    'arn:aws:kms:eu-west-1:1:key/k',
  ],
])('requests encryption for %j, with uploads only', async (options, sse, key) => {
  const { archive, requests } = await mockServer(() => [200, '', { etag: '"1"' }], options);
  await archive.put('a', BYTE, signal);
  await archive.get('a', null, signal);
  expect(requests.map(({ headers }) => [headers[SSE], headers[KMS_KEY]])).toEqual([
    [sse, key],
    [undefined, undefined],
  ]);
  expect(requests[0]?.headers.authorization?.includes(SSE)).toBe(sse !== undefined);
});

it('ignores line breaks, blanks and byte order marks around credentials from any source', async () => {
  vi.setSystemTime(Date.UTC(2026, 0));
  const { accessKeyId, secretAccessKey } = CREDENTIALS;
  const padded = {
    accessKeyId: `\ufeff${accessKeyId} `,
    secretAccessKey: `${secretAccessKey}\r\n`,
    sessionToken: '\n',
  };
  const environment = {
    AWS_ACCESS_KEY_ID: padded.accessKeyId,
    AWS_SECRET_ACCESS_KEY: padded.secretAccessKey,
  };
  const { archive, requests, endpoint } = await mockServer(() => [200, '']);
  await archive.put('a', BYTE, signal);
  for (const credentials of [padded, async () => padded, undefined])
    await (await mockServer(() => [500, ''], { endpoint, credentials, environment })).archive.put(
      'a',
      BYTE,
      signal,
    );
  expect(requests.map(({ headers }) => headers.authorization)).toEqual(
    Array(4).fill(requests[0]?.headers.authorization),
  );
});

it.each([
  [{ secretAccessKey: '"hidden"' }, /the secret key includes literal quotation marks$/],
  [{ secretAccessKey: 'hid\nden' }, /the secret key contains whitespace or a line break$/],
  [{ sessionToken: 'hid\nden' }, /the session token contains whitespace or a line break$/],
])('names the flaw of the credentials %j', async (flawed, message) => {
  const credentials = { ...CREDENTIALS, ...flawed };
  const { archive } = await mockServer(() => [403, errorBody('SignatureDoesNotMatch')], { credentials });
  await expect(archive.put('a', BYTE, signal)).rejects.toThrow(message);
});

it('fails for good on a port that fetch blocks, and names the remedy', async () => {
  const { archive } = await mockServer(() => [200, ''], { endpoint: 'http://127.0.0.1:10080' });
  await expect(archive.put('a', BYTE, signal)).rejects.toMatchObject({
    retryable: false,
    message: expect.stringMatching(/fetch blocks the port 10080 .* another port/),
  });
});
