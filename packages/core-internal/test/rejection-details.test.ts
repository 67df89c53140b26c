import { RejectCommand } from '@smalti/core';
import { expect, it } from 'vitest';
import { joinDetails, splitDetails } from '../src/errors/rejection-details.ts';

/** Logs and client sessions store this text, so every later release must read it. */
const SAMPLE =
  'invalid input for the command add: tags.0: too short\nissues: [{"message":"too short","path":["tags",0]}]';
const MESSAGE = 'invalid input for the command add: tags.0: too short';
const ISSUES = [{ message: 'too short', path: ['tags', 0] }];

it('reads the issues of a logged rejection', () => {
  const { cause, details } = splitDetails(new RejectCommand('invalid-input', SAMPLE));
  expect(cause).toMatchObject({ reason: 'invalid-input', message: MESSAGE });
  expect(details).toEqual({ issues: ISSUES });
});

it('writes the issues as in the sample', () => {
  expect(joinDetails(MESSAGE, { issues: ISSUES })).toBe(SAMPLE);
});

it('reads a rejection that release 0.6.0 has logged, which has no issues', () => {
  const rejection = new RejectCommand('invalid-input', MESSAGE);
  expect(splitDetails(rejection)).toEqual({ cause: rejection, details: {} });
});

it('writes and reads the details of a duplicate as in the sample', () => {
  const message = 'another row of users has the same org and email';
  const sample = `${message}\nduplicate: {"map":"users","index":"byEmail","fields":["org","email"]}`;
  const duplicate = { map: 'users', index: 'byEmail', fields: ['org', 'email'] };
  expect(joinDetails(message, { duplicate })).toBe(sample);
  expect(splitDetails(new RejectCommand('duplicate', sample))).toEqual({
    cause: new RejectCommand('duplicate', message),
    details: duplicate,
  });
});

it.each([
  ['null', {}],
  ['{"map":"a","index":1,"fields":[]}', {}],
  ['{"map":"a","index":null,"fields":"b"}', {}],
  ['{"map":"a","index":null,"fields":[],"reason":"query-limit"}', { map: 'a', index: null, fields: [] }],
])("takes nothing but an index from a handler's own line %s", (json, details) => {
  const rejection = new RejectCommand('duplicate', `another row of a\nduplicate: ${json}`);
  expect(splitDetails(rejection).details).toEqual(details);
});
