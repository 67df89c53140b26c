import { describe, expect, it } from 'vitest';
import { LAST_RELEASE, recordedJson } from '../src/released.ts';
import { findRemoved, reduceDocument } from '../src/surface/observation.ts';

// These tests check the comparison itself, on edited copies of the last release's recorded external
// interface.
const text = recordedJson(LAST_RELEASE, 'surface');
const then = JSON.parse(text);

describe('a program is broken by', () => {
  it.each([
    [
      'a flag that is gone',
      '"--max-voters <count>"',
      '"--voters <count>"',
      'flags > node > --max-voters <count>: is gone',
    ],
    ['another default', '"7000"', '"6379"', 'flags > start > --base-port <port>: is "6379", and was "7000"'],
    [
      'a route that is gone',
      '"GET /healthz": {\n      "status": 200',
      '"GET /healthz": {\n      "status": 404',
      'http > GET /healthz > status: is 404, and was 200',
    ],
    [
      'a field that is renamed',
      '"inForce"',
      '"current"',
      'http > GET /status > body > machineVersion > inForce: is gone',
    ],
    ['a command that is gone', '"strlen"', '"length"', 'redis > COMMAND > strlen: is gone'],
    [
      'another exit code',
      '"node --id n1": {\n      "code": 2',
      '"node --id n1": {\n      "code": 1',
      'exits > node --id n1 > code: is 1, and was 2',
    ],
    [
      'another error code',
      'smalti: STORAGE_ACCESS',
      'smalti: NOT_FOUND',
      'exits > verify nothing-there > failure: is "smalti: NOT_FOUND", and was "smalti: STORAGE_ACCESS"',
    ],
  ])('%s', (_, old, fresh, found) => {
    expect(text).toContain(old);
    expect(findRemoved(then, JSON.parse(text.replaceAll(old, fresh)))).toContain(found);
  });

  it('no addition', () => {
    const now = JSON.parse(text);
    now.flags.node['--planted'] = null;
    now.http['GET /status'].body.planted = 'string';
    now.redis.COMMAND.planted = null;
    expect(findRemoved(then, now)).toEqual([]);
  });
});

it('a document is compared by its fields, and a failure by its code', () => {
  const members = [
    { id: 'n1', match: null },
    { id: 'n2', match: 7 },
  ];
  expect(reduceDocument({ members, by: { n1: 1, n2: 2 }, none: [] })).toEqual({
    members: { each: { id: 'string', match: 'number' } },
    by: { 'a node': 'number' },
    none: null,
  });
  expect(reduceDocument({ code: 'TIMEOUT', cause: { code: 'A' } })).toEqual({
    code: 'TIMEOUT',
    cause: { code: 'string' },
  });
});
