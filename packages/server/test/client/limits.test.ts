import {
  encodeClientFrame,
  encodePlain,
  FRAME_BYTES,
  MAX_CALLS_PER_LANE,
  MAX_LANE_BYTES,
  MAX_SUBSCRIPTIONS,
  type OutgoingRequest,
} from '@smalti/client/internal';
import type { KvCommand } from '@smalti/keyspace';
import { MAX_ANSWER_BYTES } from '@smalti/keyspace/internal';
import * as fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import {
  follow,
  MAX_COMMAND_BYTES,
  member,
  outcomeOf,
  RawClient,
  set,
  testEndpoint,
  useMember,
} from './test-endpoint.ts';

useMember();

const MIB = 1024 * 1024;
const get = (key: string) => ({ op: 'get', key });
const times = <T>(length: number, create: () => T): T[] => Array.from({ length }, create);

afterEach(() => vi.restoreAllMocks());

/**
 * Returns a client that has stopped reading its socket, so that the node starts none of the client's queries.
 */
async function congestedClient(): Promise<RawClient> {
  const client = await RawClient.connect();
  client.unsentBytes = 2 * MIB;
  return client;
}

describe('the limits of a connection', () => {
  it('refuse the subscription after the 1,024th, until one is cancelled', async () => {
    const client = await RawClient.connect();
    const last = client.send(...times(MAX_SUBSCRIPTIONS - 1, () => ({ reach: 2 ** 40 })));
    expect(outcomeOf(await client.ask(follow('a')))).toBe('ok');
    expect(outcomeOf(await client.ask(follow('b')))).toBe('OVERLOADED');
    client.send({ id: last, cancel: true });
    expect(outcomeOf(await client.ask(follow('b')))).toBe('ok');
  });

  it('refuse a subscription whose request is large', async () => {
    const client = await RawClient.connect();
    const name = 'x'.repeat(17_000);
    for (const request of [
      follow(name),
      { observe: encodePlain({ op: 'jobs', name, after: null, dead: 0 }) },
    ])
      expect((await client.ask(request)).failure?.message).toMatch(/the limit is 16384/);
  });

  it('end it when more calls are in flight than three lanes hold', async () => {
    const client = await congestedClient();
    client.send(...times(3 * MAX_CALLS_PER_LANE, () => client.requestOf(get('a'))));
    expect(client.connection.isOpen).toBe(true);
    expect((await client.call(get('a'))).closing?.message).toMatch(/more than 3072 calls are in flight/);
  });

  it('end it when more bytes of calls are in flight than two lanes hold', async () => {
    const client = await congestedClient();
    const large = client.requestOf(get('k'.repeat(MAX_COMMAND_BYTES - 100)));
    client.send(
      ...times(Math.floor((2 * (MAX_LANE_BYTES + FRAME_BYTES)) / MAX_COMMAND_BYTES) + 2, () => large),
    );
    expect(client.connection.isOpen).toBe(true);
    expect((await client.ask(large)).closing?.message).toMatch(/bytes of calls are in flight/);
  });

  it('end it when more lease renewals are in flight than a lane holds', async () => {
    const client = await RawClient.connect();
    vi.spyOn(member.calls, 'execute').mockReturnValue(new Promise(() => {}));
    const command = encodePlain({
      op: 'acquire',
      name: 'a',
      holder: 'h',
      ttl: 1,
      permits: 1,
      note: '',
      when: 'held',
    });
    client.send(...times(MAX_CALLS_PER_LANE + 1, () => ({ write: { command } })));
    expect((await client.next()).closing?.message).toMatch(/more than 1024 lease renewals/);
  });

  it('refuse a result that repeats one value beyond the limit of an answer', async () => {
    await member.calls.execute(set('large', 'v'.repeat(MIB)) as KvCommand);
    const client = await RawClient.connect();
    const query = encodePlain({ op: 'mget', keys: times(MAX_ANSWER_BYTES / MIB + 1, () => 'large') });
    for (const conditions of [false, true])
      expect((await client.ask({ read: { query, conditions } })).failure?.message).toMatch(
        /read fewer values/,
      );
  });
});

it('a call that waits does not refer to its frame', async () => {
  await member.calls.execute(set('waited for', 'found') as KvCommand);
  const client = await congestedClient();
  const frame = Buffer.from(encodeClientFrame([{ id: 99, ...client.requestOf(get('waited for')) }]));
  client.connection.receive(frame);
  frame.fill(0);
  client.unsentBytes = 0;
  const { answer } = await client.next(({ id }) => id === 99);
  expect(Buffer.from(answer?.results[0] ?? []).toString()).toContain('found');
});

it('a connection that ends sends no reply to a write, because it has dropped the reply to an earlier read', async () => {
  const client = await RawClient.connect();
  await client.openSession();
  // The last write is refused, and that pending refusal keeps the connection open until the first write has
  // been applied.
  const requests = [get('a'), set('overtaking'), { op: 'unknown' }].map((each) => client.requestOf(each));
  const refused = client.send(...requests);
  client.send({ hello: {} });
  await client.next();
  expect(member.machine.query({ op: 'get', key: 'overtaking' })).toMatchObject({ value: '1' });
  expect(client.replies.slice(2).map(({ id }) => id)).toEqual([refused, 0]);
});

it('a client gets the token of its session back if it leaves while it waits, or says goodbye', async () => {
  const endpoint = testEndpoint();
  const take = vi.spyOn(endpoint.shares, 'takeSession');
  const [polite, impatient] = [
    await RawClient.connect(undefined, endpoint),
    await RawClient.connect(undefined, endpoint),
  ];
  await polite.openSession();
  polite.send({ goodbye: true });
  impatient.send({ openSession: true });
  impatient.connection.closed();
  expect(take.mock.calls.map(([, count]) => count)).toEqual([1, -1, 1, -1]);
});

it('no sequence of requests, damaged or not, throws or disturbs another client', async () => {
  const number = fc.constantFrom(0, 1, 2, 3, 2 ** 32 - 1, Number.MAX_SAFE_INTEGER);
  const bytes = fc.oneof(
    fc.uint8Array({ maxLength: 32 }),
    fc.constantFrom(
      ...[
        get('a'),
        set('fuzzed'),
        { op: 'hall', key: 'a', what: 'both' },
        [{ key: 'a', held: null }],
        null,
      ].map(encodePlain),
    ),
  );
  const flag = fc.boolean();
  const subject = fc.oneof(bytes, fc.constant(follow('a').follow?.subject));
  const bodies = {
    write: fc.record({ sequence: number, through: number, first: flag, fill: flag, command: bytes }),
    read: fc.record({ query: bytes, weak: flag, conditions: flag, paged: flag, maxAgeMs: fc.double() }),
    follow: fc.record({
      subject,
      merges: flag,
      contentOnly: flag,
      index: number,
      ordinal: number,
      credit: number,
    }),
    resumeSession: fc.constant(new Uint8Array(32)),
    renew: fc.string(),
    ...{ nextPages: number, reach: number, credit: number, holds: bytes, observe: bytes },
    ...{ openSession: flag, cancel: flag, ping: flag, goodbye: flag },
  };
  const request = fc.oneof(
    ...Object.entries(bodies).map(([name, body]) => fc.record({ id: number, [name]: body })),
  );
  const damage = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 1 });
  const runs = await fc.sample(fc.tuple(fc.array(request, { minLength: 1 }), damage), {
    seed: 45,
    numRuns: 300,
  });
  const endings = runs.map(async ([requests, changes]) => {
    const client = await RawClient.connect();
    await client.openSession();
    const frame = Buffer.from(encodeClientFrame(requests as OutgoingRequest[]));
    for (const [at, byte] of changes) frame[at % frame.length] = byte;
    client.connection.receive(frame);
    return (await client.ask({ reach: 0 })).closing?.code ?? 'open';
  });
  expect([...new Set(await Promise.all(endings))].sort()).toEqual(['ENCODING', 'open']);
  const bystander = await RawClient.connect();
  await bystander.openSession();
  expect(outcomeOf(await bystander.call(set('afterwards')))).toBe('ok');
});
