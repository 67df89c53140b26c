import { RejectCommand, SmaltiError } from '@smalti/core';
import { type KvCommand, KvMachine, type KvQuery } from '@smalti/keyspace';
import { decodeTakenJobs, operations, touchesOf } from '@smalti/keyspace/internal';
import { NO_TERMS } from '@smalti/keyspace/internal/wire';
import { Ticket } from '@smalti/node/internal';
import { describe, expect, it } from 'vitest';
import { toCallError } from '../../src/client/call-codec.ts';
import { errorFor, resultFor } from '../../src/shares/hidden-exceptions.ts';
import { isQuery, randomOperations } from '../client/random-operations.ts';

const SECRET = 'bob@example.com';
const holderOf = (grants: object) => new Ticket({ subject: 'ada', expiresAt: 1, grants });
const producer = holderOf({ put: ['*'], batch: ['*'] });

describe('errorFor', () => {
  const thrown = new Error(SECRET);
  const thrownAtLength = new Error(`${'x'.repeat(1_000)} ${SECRET}`);

  it.each([
    toCallError(thrown),
    toCallError(SECRET),
    new SmaltiError('ENCODING', `${'n'.repeat(20_000)}: ${thrownAtLength.message}`, {
      cause: thrownAtLength,
    }),
    new SmaltiError('REJECTED', SECRET, { cause: new RejectCommand('exception', SECRET) }),
    new SmaltiError('MACHINE_FAILED', `apply failed: ${SECRET}`, { details: { why: SECRET } }),
    new SmaltiError('ENCODING', `the codec failed: ${SECRET}`, { outcome: 'unknown', cause: thrown }),
    new SmaltiError('OFFLINE', SECRET, { cause: new SmaltiError('STOPPED', SECRET, { cause: thrown }) }),
  ])('hides the text of %s from every ticket holder, and keeps the code and outcome', (error) => {
    const shown = errorFor(holderOf({ all: true }), error);
    expect(JSON.stringify([shown.message, shown.details, String(shown.cause)])).not.toContain(SECRET);
    expect([shown.code, shown.outcome]).toEqual([error.code, error.outcome]);
    expect(errorFor(null, error)).toBe(error);
  });

  it.each([
    toCallError(new RejectCommand('sold-out', 'the tea is sold out')),
    new SmaltiError('DENIED', 'the ticket has expired'),
    new SmaltiError('OFFLINE', 'the ticket validator failed', { cause: thrown }),
  ])('leaves %s as it is', (error) => {
    expect(errorFor(producer, error)).toBe(error);
  });
});

describe('resultFor', () => {
  const name = 'schedule:s';

  /** Returns what the caller gets of a declared schedule whose run has died with this reason. */
  function answers(caller: Ticket, reason: string): string[] {
    const machine = new KvMachine();
    const apply = (command: object) => machine.apply(command as KvCommand, { time: 1_000 });
    apply({ op: 'declare', name, spec: '{}', skipAfterMs: null, next: null, revision: 0 });
    apply({ op: 'runschedule', name, id: '', random: 'abcd' });
    const taken = apply({ op: 'takejobs', name, terms: NO_TERMS, count: 1, suspect: false });
    const { id = '', token } = decodeTakenJobs(taken).jobs[0] ?? {};
    apply({ op: 'bury', name, id, token, reason, error: '' });
    const queries: KvQuery[] = [
      { op: 'queuestats', name },
      { op: 'getjobs', name, ids: [id], values: false },
    ];
    return queries.map((query) => JSON.stringify(resultFor(caller, query, machine.query(query))));
  }

  it("hides a worker's reason unless the ticket grants work on that queue", () => {
    for (const each of answers(holderOf({ put: [name], work: ['other'] }), SECRET))
      expect(each).not.toContain(SECRET);
    for (const each of answers(holderOf({ work: [name] }), SECRET)) expect(each).toContain(SECRET);
  });

  it('shows the reasons of the keyspace', () => {
    const reason = 'the job did not start before its deadline';
    for (const each of answers(producer, reason)) expect(each).toContain(reason);
  });

  it('knows every query on jobs that needs no grant work', async () => {
    const all = (await Promise.all(operations.map((row) => randomOperations(row, 8)))).flat().filter(isQuery);
    const open = all.filter((query) => {
      const touches = touchesOf(query);
      return touches !== 'all' && touches.some(([right]) => ['inspect', 'put', 'batch'].includes(right));
    });
    // Without the grant, `jobs` and `schedule` return only counts and times.
    const known = ['findjob', 'getbatch', 'getjobs', 'queuestats', 'jobs', 'schedule'];
    expect(open.length).toBeGreaterThan(0);
    expect(open.filter(({ op }) => !known.includes(op))).toEqual([]);
  });
});
