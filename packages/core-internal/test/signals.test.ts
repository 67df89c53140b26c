import { SmaltiError } from '@smalti/core';
import { expect, it } from 'vitest';
import { abortedError } from '../src/calls/signals.ts';

it('builds the error of an aborted call, also as a subclass', () => {
  class OwnError extends SmaltiError {}
  expect(abortedError()).toMatchObject({ code: 'ABORTED', outcome: 'none', retryable: false });
  const error = abortedError({ outcome: 'unknown' }, OwnError);
  expect([error.constructor, error.outcome]).toEqual([OwnError, 'unknown']);
});
