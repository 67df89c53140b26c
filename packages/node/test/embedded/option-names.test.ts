import { SmaltiError } from '@smalti/core';
import { expect, it } from 'vitest';
import { errorInOptions, inOptions } from '../../src/embedded/option-names.ts';

it.each([
  ['--resp 127.0.0.1:1: in use', 'redis 127.0.0.1:1: in use'],
  ['--tls-cert-file a.crt: cannot be read', 'tls.certFile a.crt: cannot be read'],
  // What is no setting of a node, or no flag, stays.
  [
    'give it more (--max-old-space-size, or --max-memory)',
    'give it more (--max-old-space-size, or maxMemoryBytes)',
  ],
  ['/my--data/dir: in use', '/my--data/dir: in use'],
])('makes of %j %j', (text, expected) => {
  expect(inOptions(text)).toBe(expected);
});

it('keeps what an error tells to programs', () => {
  const error = new SmaltiError('STORAGE_FULL', '--data d: is full', {
    retryable: true,
    details: { path: 'd' },
  });
  const told = errorInOptions(error);
  expect(told).toBeInstanceOf(SmaltiError);
  expect(told).toMatchObject({
    code: 'STORAGE_FULL',
    message: 'data d: is full',
    retryable: true,
    details: { path: 'd' },
  });
});
