import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openArchive } from '../../src/archive/open-archive.ts';
import { archiveLocation } from '../../src/settings/checks.ts';
import { checked } from '../../src/settings/flag-values.ts';
import { findMistypedArgument } from '../../src/settings/typing-hints.ts';

const parse = (value: unknown) => checked('--archive', value, archiveLocation);

it.each([
  ' s3://b/x',
  's3://b/x\r\n',
  'S3://b/x',
  '"s3://b/x"',
  "\ufeff 's3://b/x' ",
  '\u201cs3://b/x\u201d',
])('reads %j as a bucket', (location) => expect(parse(location)).toBe('s3://b/x'));

it.each([
  ...['/mnt/backups', 'backups', '../s3/x', './s3:/b', '/mnt/a:b', '/mnt/me@work/x', '-'],
  ...['C:\\backups', 'c:/backups', '\\\\nas\\backups', '\\\\?\\C:\\backups', 'db-2026-12-27T10:14:59.smalti'],
])('reads %j as a path', (location) => expect(parse(location)).toBe(location));

it.each<[RegExp, readonly unknown[]]>([
  [
    /not a valid S3 URL/,
    [
      's3:/b',
      's3:b',
      's3//b',
      's3:\\b',
      's3a://b',
      's3:http://h/b',
      '/app/s3:/b',
      'SMALTI_ARCHIVE=s3://b',
      ' "S3:/b"',
    ],
  ],
  [
    /not a valid S3 URL/,
    ['s3:/key:hid/hidden@b', 's3:key:hidden@b', 's3:/b?secret=hidden', 's3:/b?secret=a@hidden'],
  ],
  [
    /names a server/,
    ['https://h/b?X-Amz-Signature=hidden', 'minio:9000/b', 'b.s3.amazonaws.com/x', 'arn:aws:s3:::b'],
  ],
  [/path of the directory alone/, ['file:///mnt/x']],
  [
    /not supported/,
    ['gs://b', 'b2:b', 'nas:/export', 'me@nas:x', 'rest:https://me:hidden@h/', 'key:hidden@h/b'],
  ],
  [/has parameters/, ['b/x?region=eu-west-1', 'AccountName=a;AccountKey=hidden']],
  [/not expanded/, ['$BACKUPS/x', '%BACKUPS%']],
  [/expands ~/, ['~/backups']],
  [/whitespace/, [' /mnt/backups', '/mnt/backups ']],
  [/is not a location/, ['undefined/orders', 'false']],
  [/non-empty/, ['']],
  [/plugins\.archive/, [{ credentials: { secretAccessKey: 'hidden' } }]],
])('refuses with %s, and shows no secret', (message, locations) => {
  for (const location of locations) {
    expect(() => parse(location), String(location)).toThrow(message);
    expect(() => parse(location), String(location)).not.toThrow(/hidden/);
  }
});

it('looks up only a suspect path, because a hung mount would block the start', async () => {
  const exists = vi.spyOn(fs, 'existsSync').mockReturnValue(true);
  syncBuiltinESMExports();
  onTestFinished(() => {
    exists.mockRestore();
    syncBuiltinESMExports();
  });
  for (const location of ['/mnt/backups', 'false']) await openArchive(location);
  expect(exists.mock.calls).toEqual([['false']]);
});

it('checks a location that has passed no parser', async () => {
  await expect(openArchive('s3:/b')).rejects.toThrow(/not a valid S3 URL/);
});

it('shows no secret in the hint about a blank', () => {
  expect(findMistypedArgument([' s3://key:hidden@b'])?.word).toBe(' s3://***@b');
});
