import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { locationForCommand } from '../../src/archive/open-archive.ts';

const OTHER_SERVER = {
  AWS_ENDPOINT_URL: 'https://s3.test',
  AWS_REGION: 'auto',
  AWS_SECRET_ACCESS_KEY: 'secret',
};

it.each([
  ['backups', OTHER_SERVER, resolve('backups')],
  ['s3://b/orders', {}, 's3://b/orders'],
  ['s3://b/orders', OTHER_SERVER, 's3://b/orders?endpoint=https://s3.test&region=auto'],
  [
    's3://b?Endpoint=http://a:9000&auth=role',
    OTHER_SERVER,
    's3://b?Endpoint=http://a:9000&auth=role&region=auto',
  ],
  ['s3://b?sse=aws:kms&sse-kms-key-id=alias/a&endpoint=http://a/x%26y', {}, 's3://b?endpoint=http://a/x%26y'],
])('a command reaches %s in another environment (%#)', (location, environment, expected) => {
  expect(locationForCommand(location, environment)).toBe(expected);
});
