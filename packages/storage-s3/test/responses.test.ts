/**
 * Responses that a healthy server does not send. The integration tests run the compliance suite against a
 * real server.
 */
import type { CheckpointArchive } from '@smalti/core';
import { expect, it } from 'vitest';
import { entry, errorBody, listing, mockServer, type Response, signal } from './mock-server.ts';

const PAGE = '<!DOCTYPE html><html>Sign in</html>';
const readRange = (archive: CheckpointArchive) => archive.get('a', { offset: 2, length: 3 }, signal);

it.each<[string, Response]>([
  ['the whole object', [200, 'abcdefg']],
  ['the range with status 200', [200, 'cde', { 'content-range': 'bytes 2-4/7' }]],
])('reads a range from a server that sends %s', async (_, response) => {
  const { archive } = await mockServer(() => response);
  expect(Buffer.from((await readRange(archive)) ?? []).toString()).toBe('cde');
});

it.each<[Response, RegExp, boolean]>([
  [[409, errorBody('OperationAborted')], /HTTP 409 OperationAborted/, true],
  [[409, errorBody('ObjectLockedByBucketPolicy')], /a retention rule of the bucket protects/, false],
  [[503, errorBody('SlowDown')], /HTTP 503 SlowDown; the server is overloaded/, true],
  [[400, errorBody('ThrottlingException')], /the server is overloaded/, true],
  [[400, errorBody('KMS.ThrottlingException')], /the server is overloaded/, true],
  [[509, ''], /the server is overloaded/, true],
  [[520, 'error code: 520'], /HTTP 520; the server is overloaded/, true],
  [[599, ''], /the server is overloaded/, true],
  [[400, errorBody('ClientDisconnect')], /HTTP 400 ClientDisconnect/, true],
  [[429, errorBody('QuotaExceeded')], /the server is overloaded/, true],
  [[501, ''], /HTTP 501; check the endpoint/, false],
  [[505, ''], /HTTP 505; check the endpoint/, false],
  [[507, ''], /the store is full/, false],
  [[500, errorBody('XMinioStorageFull')], /the store is full/, false],
  [[503, errorBody('QuotaExceeded')], /the store is full/, false],
  [[206, 'abc', { 'content-range': 'bytes 0-2/7' }], /wrong range/, true],
  [[404, 'no route'], /HTTP 404; check the endpoint/, false],
  [
    [403, errorBody('RequestTimeTooSkewed')],
    /correct this machine's clock; the server's time is .* GMT/,
    false,
  ],
  [[301, '', { location: '/b/a', 'x-amz-bucket-region': 'eu-west-1' }], /set the region to eu-west-1/, false],
  [
    [400, errorBody('AuthorizationHeaderMalformed', '<Region>fr-par</Region>')],
    /set the region to fr-par/,
    false,
  ],
  [[302, '', { location: 'https://login.test/?token=t' }], /redirects to https:\/\/login.test, /, false],
  [[400, errorBody('ExpiredToken')], /credentials have expired/, false],
  [[400, errorBody('TokenRefreshRequired')], /credentials have expired/, false],
  [[400, errorBody('KMS.DisabledException')], /KMS.DisabledException; check sseKmsKeyId/, false],
  [
    [403, errorBody('AccessDenied', '<Message>AKIATEST may not</Message>')],
    /s3:GetObject.*\(server: \*\*\* may not\)/,
    false,
  ],
  [[200, PAGE, { 'content-type': 'text/html' }], /does not come from S3/, true],
  [[200, ''], /does not come from S3/, true],
])('reports the response %j', async (response, message, retryable) => {
  const { archive } = await mockServer(() => response);
  const expected = { code: 'ARCHIVE_FAILED', retryable, message: expect.stringMatching(message) };
  await expect(readRange(archive)).rejects.toMatchObject(expected);
});

it.each([PAGE, 'OK', errorBody('InternalError')])(
  'does not take %s with status 200 for a write',
  async (body) => {
    const { archive } = await mockServer(() => [200, body]);
    await expect(archive.put('a', Uint8Array.of(1), signal)).rejects.toThrow(/writing a failed: HTTP 200/);
    await expect(archive.delete('a', signal)).rejects.toThrow(/deleting a failed: HTTP 200/);
  },
);

it.each<[string, Record<string, string>]>([
  [PAGE, { 'content-type': 'text/html', 'x-amz-request-id': '1' }],
  [PAGE, { 'content-type': 'application/octet-stream' }],
  ['', { etag: '"1"' }],
])('reads the object %j with the headers %j', async (body, headers) => {
  const { archive } = await mockServer(() => [200, body, headers]);
  expect(await archive.get('a', null, signal)).toHaveLength(body.length);
});

it('reports an object in cold storage', async () => {
  const { archive } = await mockServer(() => [403, errorBody('InvalidObjectState')]);
  await expect(readRange(archive)).rejects.toMatchObject({ retryable: false, details: { isCold: true } });
});

it('names the policy that can deny a deletion although s3:DeleteObject is allowed', async () => {
  const { archive } = await mockServer(() => [403, errorBody('AccessDenied')]);
  await expect(archive.delete('a', signal)).rejects.toThrow(/s3:DeleteObject;.* s3:DeleteObjectVersion/);
});

it('takes a denied key for missing only if the listing lacks it', async () => {
  const { archive } = await mockServer(({ query }) =>
    query.has('prefix') ? listing(entry('ab')) : [403, errorBody('AccessDenied')],
  );
  expect(await archive.get('a', null, signal)).toBeNull();
  await expect(archive.get('ab', null, signal)).rejects.toThrow(/403 AccessDenied/);
});

it('warns while a lifecycle rule expires the uploads of any folder', async () => {
  let expiring = '/b/v1/a';
  const expiration = { 'x-amz-expiration': 'expiry-date="Fri, 01 Jan 2027 00:00:00 GMT", rule-id="r"' };
  const { archive } = await mockServer(({ path }) => [200, '', path === expiring ? expiration : {}]);
  for (const key of ['v1/a', 'log/a']) await archive.put(key, Uint8Array.of(1), signal);
  expect(archive.warnings).toEqual([expect.stringContaining('a lifecycle rule')]);
  expiring = '';
  await archive.put('v1/a', Uint8Array.of(1), signal);
  expect(archive.warnings).toEqual([]);
});
