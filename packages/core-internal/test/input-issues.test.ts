import { RejectCommand } from '@smalti/core';
import { expect, it } from 'vitest';
import { joinIssues, splitIssues } from '../src/errors/input-issues.ts';

/** Logs and client sessions store this text, so every later release must read it. */
const SAMPLE =
  'invalid input for the command add: tags.0: too short\nissues: [{"message":"too short","path":["tags",0]}]';
const MESSAGE = 'invalid input for the command add: tags.0: too short';
const ISSUES = [{ message: 'too short', path: ['tags', 0] }];

it('reads the issues of a logged rejection', () => {
  const { cause, details } = splitIssues(new RejectCommand('invalid-input', SAMPLE));
  expect(cause).toMatchObject({ reason: 'invalid-input', message: MESSAGE });
  expect(details).toEqual({ issues: ISSUES });
});

it('writes the issues as in the sample', () => {
  expect(joinIssues(MESSAGE, ISSUES)).toBe(SAMPLE);
});

it('reads a rejection that release 0.6.0 has logged, which has no issues', () => {
  const rejection = new RejectCommand('invalid-input', MESSAGE);
  expect(splitIssues(rejection)).toEqual({ cause: rejection, details: {} });
});
