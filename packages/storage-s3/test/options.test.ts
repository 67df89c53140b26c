import { expect, it } from 'vitest';
import { resolveSettings } from '../src/options.ts';

const environment = { AWS_ACCESS_KEY_ID: 'key', AWS_SECRET_ACCESS_KEY: 'hidden' };

// `resolveSettings` does no I/O, so no test case sends a request.
it.each([
  ['s3://b', {}, 'https://b.s3.us-east-1.amazonaws.com', ''],
  ['s3://b/x//y/', { AWS_REGION: 'eu-west-1' }, 'https://b.s3.eu-west-1.amazonaws.com', 'x/y/'],
  [
    's3://a.b/x?region=eu-west-2',
    { AWS_REGION: 'eu-west-1' },
    'https://s3.eu-west-2.amazonaws.com/a.b',
    'x/',
  ],
  ['s3://b', { AWS_ENDPOINT_URL: 'http://127.0.0.1:1/' }, 'http://127.0.0.1:1/b', ''],
  [
    's3://b?endpoint=http://127.0.0.1:2',
    { AWS_ENDPOINT_URL: 'http://127.0.0.1:1' },
    'http://127.0.0.1:2/b',
    '',
  ],
  [' "S3://b/x"\r\n', { AWS_REGION: '"eu-west-1"\n' }, 'https://b.s3.eu-west-1.amazonaws.com', 'x/'],
  ['s3://b?region=us-gov-west-1', {}, 'https://b.s3.us-gov-west-1.amazonaws.com', ''],
  ['s3://b?region=cn-north-1', {}, 'https://b.s3.cn-north-1.amazonaws.com.cn', ''],
  ['s3://b?region=eusc-de-east-1', {}, 'https://b.s3.eusc-de-east-1.amazonaws.eu', ''],
  ['s3://b?region=us-iso-east-1', {}, 'https://b.s3.us-iso-east-1.c2s.ic.gov', ''],
  ['s3://b?region=us-isob-east-1', {}, 'https://b.s3.us-isob-east-1.sc2s.sgov.gov', ''],
  ['s3://b?region=eu-isoe-west-1', {}, 'https://b.s3.eu-isoe-west-1.cloud.adc-e.uk', ''],
  ['s3://b?region=us-isof-south-1', {}, 'https://b.s3.us-isof-south-1.csp.hci.ic.gov', ''],
  ['s3://b?addressing=path', {}, 'https://s3.us-east-1.amazonaws.com/b', ''],
  ['s3://b/x?addressing=virtual', { AWS_ENDPOINT_URL: 'https://s3.test:9/\n' }, 'https://b.s3.test:9', 'x/'],
])('resolves %j with the variables %j', (url, variables, bucketUrl, prefix) => {
  expect(resolveSettings({ url, environment: { ...environment, ...variables } })).toMatchObject({
    bucketUrl,
    prefix,
  });
});

it.each([
  ['s3://key:hidden@b/x', /invalid S3 URL/],
  ['s3://b/../x', /invalid prefix/],
  ['s3://b?secret=hidden', /unknown parameter secret/],
  ['s3://b?region=a/b', /invalid region/],
  ['s3://b?endpoint=http://key:hidden@127.0.0.1', /invalid endpoint/],
  ['s3://key:hid/hidden@b/x', /must not contain credentials/],
  ['s3://b/x&secret=hidden', /invalid prefix: it contains "&"/],
  ['s3://b?hidden', /unknown parameter: use endpoint/],
  ['s3://b?region=eu?secret=hidden', /invalid region/],
  ['s3://$BUCKET/x', /not expanded/],
  ['s3:///x', /name of the bucket is empty/],
  ['s3://minio:9000/b', /not by a host.*endpoint=/],
  ['s3://b?endpoint=minio:9000', /invalid endpoint/],
  ['s3://b?endpoint=http://127.0.0.1:1&addressing=virtual', /needs an endpoint with a host name/],
  ['s3://b?sse=', /invalid sse: use AES256/],
  ['s3://b?sse=AES256&sseKmsKeyId=k', /needs sse=aws:kms/],
  ['s3://b?sseKmsKeyId=', /invalid sseKmsKeyId/],
  ['s3://b?auth=iam', /invalid auth: use key or role/],
])('refuses %s without showing a secret', (url, message) => {
  expect(() => resolveSettings({ url, environment })).toThrow(message);
  expect(() => resolveSettings({ url, environment })).not.toThrow(/hidden/);
});

it('requires credentials', () => {
  expect(() => resolveSettings({ url: 's3://b', environment: {} })).toThrow(
    /set AWS_ACCESS_KEY_ID.*auth=role/,
  );
});

it('refuses a role together with credentials', () => {
  const credentials = { accessKeyId: 'key', secretAccessKey: 'hidden' };
  expect(() => resolveSettings({ url: 's3://b?auth=role', credentials })).toThrow(/give only one/);
});
