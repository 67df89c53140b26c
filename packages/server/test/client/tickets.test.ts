import { encodePlain, type OutgoingRequest } from '@smalti/client/internal';
import type { TicketGrants } from '@smalti/core';
import type { KvCommand } from '@smalti/keyspace';
import { operations, touchesOf } from '@smalti/keyspace/internal';
import { askForWorkers, GRANTS } from '@smalti/node/internal';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { isQuery, randomOperations } from './random-operations.ts';
import {
  follow,
  member,
  outcomeOf,
  RawClient,
  set,
  TICKET_TTL_MS,
  testEndpoint,
  ticketFor,
  useMember,
} from './test-endpoint.ts';

useMember();

/** Returns every grant that takes patterns, each set to `pattern`. */
function everyRightOn(pattern: string): TicketGrants {
  const names = Object.entries(GRANTS).filter(([, { kind }]) => kind === 'patterns');
  return Object.fromEntries(names.map(([name]) => [name, [pattern]]));
}

/**
 * Random operations for every row of the operation table. They use only the names k0 to k7. The read barrier
 * names no key, and is always allowed.
 */
const ROWS = operations.filter(({ op }) => op !== 'effects');
const RANDOM_OPERATIONS = (await Promise.all(ROWS.map((row) => randomOperations(row, 2))))
  .flat()
  .filter((each) => touchesOf(each).length > 0);
const QUERIES = RANDOM_OPERATIONS.filter(isQuery);
const STEPS = RANDOM_OPERATIONS.filter(
  (each) => operations.find(({ op }) => op === each.op)?.allowedInTransaction !== false,
);
const keepLock = { op: 'acquire', name: 'k0', holder: 'h', ttl: 1_000, permits: 1, note: '', when: 'held' };
const observeQueue = { observe: encodePlain({ op: 'jobs', name: 'k0', after: null, dead: 0 }) };

/** Sends all requests at once, and returns the subjects of those that were not denied. */
async function allowed<Subject>(
  client: RawClient,
  subjects: Subject[],
  requestOf: (each: Subject) => OutgoingRequest,
) {
  const replies = await Promise.all(subjects.map((each) => client.ask(requestOf(each))));
  return subjects.filter((_, at) => replies[at]?.failure?.code !== 'DENIED');
}

describe('a ticket with every right on other names', () => {
  async function connect(): Promise<RawClient> {
    const client = await RawClient.connect(ticketFor(everyRightOn('mine*')));
    await client.openSession();
    return client;
  }

  it('is denied every operation, and the session stays usable', async () => {
    const client = await connect();
    expect(new Set(RANDOM_OPERATIONS.map(({ op }) => op)).size).toBe(operations.length - 1);
    expect(await allowed(client, RANDOM_OPERATIONS, (each) => client.requestOf(each))).toEqual([]);
    expect(outcomeOf(await client.call(set('mine')))).toBe('ok');
  });

  it('is denied every operation as a step after an allowed one', async () => {
    const client = await connect();
    const requestOf = (step: object) =>
      client.requestOf({ op: 'transaction', conditions: [], steps: [set('mine:step'), step] });
    expect(await allowed(client, STEPS, requestOf)).toEqual([]);
    expect(member.machine.query({ op: 'get', key: 'mine:step' })).toMatchObject({ value: null });
  });

  it.each([{ weak: true }, { paged: true }, { conditions: true }])(
    'is denied every query with %j',
    async (how) => {
      const requestOf = (query: object) => ({ read: { query: encodePlain(query), ...how } });
      expect(await allowed(await connect(), QUERIES, requestOf)).toEqual([]);
    },
  );

  it('is denied every query as the content of a watch', async () => {
    expect(await allowed(await connect(), QUERIES, (query) => follow('mine', query))).toEqual([]);
  });

  it('is denied watches, observations, conditions, lease renewals and other databases', async () => {
    const client = await connect();
    const conditions = [{ key: 'k0', held: null }];
    const requests = [
      follow('k0', { op: 'get', key: 'mine' }),
      observeQueue,
      { holds: encodePlain(conditions) },
      { write: { command: encodePlain(keepLock) } },
      client.requestOf({ op: 'transaction', conditions, steps: [set('mine')] }),
      client.requestOf({ ...set('mine'), db: 1 }),
    ];
    expect(await allowed(client, requests, (each) => each)).toEqual([]);
  });
});

it('a ticket with every right on its names is allowed exactly the operations that name them', async () => {
  const client = await RawClient.connect(ticketFor(everyRightOn('k*')));
  await client.openSession();
  const scoped = RANDOM_OPERATIONS.filter((each) => touchesOf(each) !== 'all');
  expect(await allowed(client, RANDOM_OPERATIONS, (each) => client.requestOf(each))).toEqual(scoped);
});

it('a ticket with the grant all is allowed operations without keys', async () => {
  const client = await RawClient.connect(ticketFor({ all: true }));
  expect(outcomeOf(await client.call({ op: 'dbsize' }))).toBe('ok');
});

it('a ticket is denied a read that would block the node, but may take it in pages', async () => {
  await member.calls.execute({ op: 'sadd', key: 'lottery', members: ['a'] });
  const client = await RawClient.connect(ticketFor({ read: ['lottery'] }));
  const draw = async (count: number, how = {}) => {
    const query = encodePlain({ op: 'srandom', key: 'lottery', seed: 1, count });
    return outcomeOf(await client.ask({ read: { query, ...how } }));
  };
  for (const how of [{}, { weak: true }, { conditions: true }])
    expect(await draw(-3_000_000, how)).toBe('DENIED');
  expect([await draw(-3), await draw(-3_000_000, { paged: true })]).toEqual(['ok', 'ok']);
});

it('a read-only ticket adds nothing to the log, even with the secret of a session', async () => {
  const secret = await (await RawClient.connect(ticketFor({ write: ['*'] }))).openSession();
  const client = await RawClient.connect(ticketFor({ read: ['*'] }));
  const spies = [vi.spyOn(member.group, 'outcome'), vi.spyOn(member.group, 'openSession')];
  expect(outcomeOf(await client.ask({ openSession: true }))).toBe('DENIED');
  client.send({ resumeSession: secret });
  for (const command of [set('unwritten'), { op: 'guard', keys: ['a'] }])
    expect(outcomeOf(await client.call(command))).toBe('SESSION_UNKNOWN');
  for (const spy of spies) expect(spy).not.toHaveBeenCalled();
  expect(member.machine.query({ op: 'get', key: 'unwritten' })).toMatchObject({ value: null });
  vi.restoreAllMocks();
});

it("a session's secret is useless with the ticket of another holder", async () => {
  const secret = await (await RawClient.connect(ticketFor({ write: ['*'] }))).openSession();
  const outcomes = [{ subject: 'bob' }, { issuer: 'another' }, {}].map(async (claims) => {
    const client = await RawClient.connect(ticketFor({ write: ['*'] }, claims));
    client.send({ resumeSession: secret });
    return outcomeOf(await client.call(set('resumed')));
  });
  expect(await Promise.all(outcomes)).toEqual(['SESSION_UNKNOWN', 'SESSION_UNKNOWN', 'ok']);
});

it.each([
  ['is forged', 'forged', 'DENIED'],
  ['has expired', ticketFor({}, { expiresAt: 0 }), 'DENIED'],
  ['is too long', ticketFor({ read: ['x'.repeat(8_192)] }), 'DENIED'],
  ['makes the validator fail', 'not JSON', 'OFFLINE'],
])('a hello whose ticket %s learns nothing about the node', async (_, ticket, code) => {
  const client = await RawClient.connect(ticket);
  expect([client.replies.map(outcomeOf), client.applied]).toEqual([[`closing ${code}`], 0]);
});

describe('at the expiry of its ticket', () => {
  const write = (key: string) =>
    member.calls.execute({
      op: 'hset',
      key,
      when: 'always',
      expiry: 'never',
      items: [['a', 'b']],
    } as KvCommand);

  it('an idle connection ends', async () => {
    const endpoint = testEndpoint();
    const client = await RawClient.connect(ticketFor({}, { expiresAt: 5 }), endpoint);
    expect(client.replies[0]?.welcome?.expiresInMs).toBe(5);
    endpoint.wallMs = 5;
    expect(outcomeOf(await client.next())).toBe('closing DENIED');
  });

  it('no call starts and no change is sent, although the timer is late', async () => {
    const endpoint = testEndpoint();
    const [caller, watcher] = (await Promise.all(
      [1, 2].map(() => RawClient.connect(ticketFor({ read: ['*'] }), endpoint)),
    )) as [RawClient, RawClient];
    await watcher.ask(follow('expiring'));
    endpoint.wallMs = TICKET_TTL_MS;
    expect(outcomeOf(await caller.call({ op: 'get', key: 'a' }))).toBe('closing DENIED');
    await write('expiring');
    expect(outcomeOf(await watcher.next(({ change }) => change != null))).toBe('closing DENIED');
  });

  it('a connection with a renewed ticket stays, without the subscriptions that it no longer grants', async () => {
    const endpoint = testEndpoint();
    const client = await RawClient.connect(ticketFor({ read: ['kept', 'lost'], put: ['k0'] }), endpoint);
    const [kept, lost, observed] = await Promise.all(
      [follow('kept'), follow('lost'), observeQueue].map((each) => client.ask(each)),
    );
    const renew = ticketFor({ read: ['kept'] }, { expiresAt: 2 * TICKET_TTL_MS });
    expect(outcomeOf(await client.ask({ renew }))).toBe('ok');
    endpoint.wallMs = TICKET_TTL_MS;
    await write('lost');
    await write('kept');
    expect((await client.next(({ change }) => change != null)).id).toBe(kept?.id);
    const denied = client.replies.filter(({ failure }) => failure?.code === 'DENIED');
    expect(denied.map(({ id }) => id)).toEqual([lost?.id, observed?.id]);
  });
});

it.each([
  ['another subject', ticketFor({ all: true }, { subject: 'bob' })],
  ['another issuer', ticketFor({ all: true }, { issuer: 'another' })],
  ['a forged ticket', 'forged'],
])('a renewal with %s is denied, and the old ticket stays in force', async (_, renew) => {
  const client = await RawClient.connect(ticketFor({ read: ['a'] }));
  expect(outcomeOf(await client.ask({ renew }))).toBe('DENIED');
  expect(outcomeOf(await client.call({ op: 'get', key: 'a' }))).toBe('ok');
  expect(outcomeOf(await client.call({ op: 'get', key: 'b' }))).toBe('DENIED');
});

it('an observation without a number counts as one worker until its connection ends, if the ticket allows work', async () => {
  const observe = encodePlain({ op: 'jobs', name: 'counted', after: null, dead: 0 });
  const workers = async () => (await askForWorkers(member, ['counted'])).counts.get('counted');
  const producer = await RawClient.connect(ticketFor({ put: ['counted'] }));
  await producer.ask({ observe });
  expect(await workers()).toBe(0);
  const worker = await RawClient.connect(ticketFor({ work: ['counted'] }));
  await worker.ask({ observe });
  expect(await workers()).toBe(1);
  worker.connection.closed();
  expect(await workers()).toBe(0);
});

it('a node that is behind a client gives its diagnosis to the password, and not to a ticket', async () => {
  const status = { ...member.group.status(), trouble: 'the disk /data is full' };
  const spies = [
    vi.spyOn(member.group, 'status').mockReturnValue(status),
    vi.spyOn(member.group.when, 'reaches').mockRejectedValue(new Error('timed out')),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
  });
  const reasonFor = async (ticket?: string) =>
    (await (await RawClient.connect(ticket)).next()).closing?.message;
  expect(await reasonFor()).toBe('the node has not applied log index 0; the disk /data is full');
  expect(await reasonFor(ticketFor({ read: ['a'] }))).toBe('the node has not applied log index 0');
});
