import { SmaltiError } from '@smalti/core';
import { kvResults } from '@smalti/keyspace/internal/wire';
import { expect, it } from 'vitest';
import type { CallKind } from '../src/calls.ts';
import { type OutgoingRequest, toWireFailure } from '../src/protocol/frames.ts';
import { remoteBackend } from '../src/remote-backend.ts';
import { advance, grantSession, ScriptedNodes } from './scripted-nodes.ts';

const PAYLOAD = Uint8Array.of(1);

/**
 * For each kind of call: its request, and its error if its connection is lost after it was sent. Without an
 * error, it is sent again.
 */
const KINDS: Record<CallKind, { readonly request?: OutgoingRequest; readonly error?: object }> = {
  write: {},
  renewal: {},
  strong: { request: { read: { query: PAYLOAD } } },
  weak: { request: { read: { query: PAYLOAD, weak: true } } },
  ticket: { request: { renew: 'ticket' } },
  page: { request: { nextPages: 7 }, error: { code: 'LINK_LOST', outcome: 'none', retryable: true } },
  publish: {
    request: { publish: { topic: PAYLOAD, payload: PAYLOAD } },
    error: { code: 'LINK_LOST', outcome: 'unknown', retryable: false },
  },
};

it.each(Object.keys(KINDS) as CallKind[])(
  'a %s call whose answer is lost with its connection is sent again only if that is safe',
  async (kind) => {
    const { request, error } = KINDS[kind];
    const nodes = new ScriptedNodes();
    nodes.validationMs = 1_000;
    await nodes.open();
    let failure: unknown;
    nodes.connection
      .call({ kind, payload: PAYLOAD, operation: null, ...(request && { request }) })
      .catch((thrown) => {
        failure = thrown;
      });
    await advance(10);
    nodes.disconnect();
    await advance(100);
    expect(nodes.sockets).toHaveLength(2);
    expect(nodes.requests.filter(({ id }) => id === 1)).toHaveLength(error === undefined ? 2 : 1);
    expect({ failure }).toMatchObject({ failure: error });
  },
);

/** Resolves with the code and the outcome of a call's error, or with `done`. */
function awaitOutcome(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'done',
    ({ code, outcome }: SmaltiError) => `${code} ${outcome}`,
  );
}

it('resends writes in order under their numbers, and one that was given up without its command', async () => {
  const nodes = new ScriptedNodes();
  await nodes.open();
  const write = (timeoutMs: number) =>
    awaitOutcome(nodes.connection.call({ kind: 'write', payload: PAYLOAD, operation: null }, { timeoutMs }));
  nodes.respond = (request) => (request.write?.sequence === 1 ? { answer: {} } : grantSession(request));
  const ends = [write(1_000), write(20), write(1_000)];
  await advance(50);
  nodes.disconnect();
  ends.push(write(1));
  nodes.requests.length = 0;
  nodes.respond = ({ write }) => (write == null ? undefined : { answer: {} });
  await advance(100);
  expect(await Promise.all(ends)).toEqual(['done', 'UNKNOWN_OUTCOME unknown', 'done', 'OFFLINE not-applied']);
  expect(nodes.requests.slice(1)).toMatchObject([
    { resumeSession: { length: 32 } },
    { write: { sequence: 2, through: 1, fill: true, command: { length: 0 } } },
    { write: { sequence: 3, through: 1, fill: false, first: false, command: PAYLOAD } },
  ]);
});

it.each([
  ['read', 5, 'OVERTAKEN none'],
  ['read', 6, 'done'],
  ['other', 5, 'done'],
])(
  'a read that is repeated at index 5, after a write to the key %s at index %i, ends with %s',
  async (key, index, end) => {
    const nodes = new ScriptedNodes();
    await nodes.open();
    const { client } = nodes;
    const read = awaitOutcome(client.cell('read').get({ timeoutMs: 90 }));
    const writes = [client.cell(key).set(1), client.cell(key).set(2)];
    await advance(10);
    nodes.disconnect();
    const results = [kvResults.encode({ kind: 'value', value: null })];
    nodes.respond = ({ read, write }) =>
      read == null && write == null
        ? undefined
        : { answer: { results, index: [5, index, 7][write?.sequence ?? 0] ?? 0 } };
    await advance(100);
    await Promise.all(writes);
    expect(await read).toBe(end);
  },
);

it('a read is overtaken by a write that was answered on an earlier connection', async () => {
  const nodes = new ScriptedNodes();
  await nodes.open();
  const cell = nodes.client.cell('c');
  const ends = Promise.all([awaitOutcome(cell.get()), awaitOutcome(cell.set(1))]);
  const answer = { results: [kvResults.encode({ kind: 'value', value: null })], index: 5 };
  await advance(10);
  for (const kind of ['write', 'read'] as const) {
    nodes.disconnect();
    nodes.respond = (request) => (request[kind] == null ? undefined : { answer });
    await advance(100);
  }
  expect(await ends).toEqual(['OVERTAKEN none', 'done']);
});

it('fails a repeated read if a later write to its key has an unknown outcome', async () => {
  const nodes = new ScriptedNodes();
  await nodes.open();
  const cell = nodes.client.cell('read');
  const ends = Promise.all([awaitOutcome(cell.get({ timeoutMs: 90 })), awaitOutcome(cell.set(1))]);
  await advance(10);
  nodes.disconnect();
  const answer = { results: [kvResults.encode({ kind: 'value', value: null })], index: 5 };
  const failure = toWireFailure(new SmaltiError('SESSION_UNKNOWN', 'evicted', { outcome: 'unknown' }));
  nodes.respond = ({ read, write }) => (write != null ? { failure } : read != null ? { answer } : undefined);
  await advance(100);
  expect(await ends).toEqual(['OVERTAKEN none', 'SESSION_UNKNOWN unknown']);
});

it('fails a repeated read if the client session ends before the connection does', async () => {
  const nodes = new ScriptedNodes();
  await nodes.open();
  const answer = { results: [kvResults.encode({ kind: 'value', value: null })], index: 5 };
  const failure = toWireFailure(new SmaltiError('SESSION_UNKNOWN', 'evicted', { outcome: 'unknown' }));
  let reads = 0;
  const { respond } = nodes;
  nodes.respond = (request, ...rest) => {
    if (request.read != null) return ++reads > 1 ? { answer } : undefined;
    return request.write != null ? { failure } : respond(request, ...rest);
  };
  const cell = nodes.client.cell('read');
  const ends = Promise.all([awaitOutcome(cell.get()), awaitOutcome(cell.set(1))]);
  await advance(5_000);
  expect(await ends).toEqual(['OVERTAKEN none', 'SESSION_UNKNOWN unknown']);
});

it("repeats a renewal if the node's own client session has ended, and keeps its writes", async () => {
  const nodes = new ScriptedNodes();
  await nodes.open();
  const failure = toWireFailure(new SmaltiError('SESSION_UNKNOWN', 'evicted', { outcome: 'not-applied' }));
  const answer = { results: [PAYLOAD], index: 5 };
  let renewals = 0;
  nodes.respond = (request) => {
    if (request.write == null) return grantSession(request);
    return !request.write.sequence && ++renewals === 1 ? { failure } : { answer };
  };
  const call = (kind: CallKind) =>
    awaitOutcome(nodes.connection.call({ kind, payload: PAYLOAD, operation: null }));
  const opening = call('write');
  await advance(10);
  const ends = Promise.all([opening, call('renewal'), call('write')]);
  await advance(100);
  expect(await ends).toEqual(['done', 'done', 'done']);
  expect([renewals, nodes.sockets.length]).toEqual([2, 1]);
});

it('answers a repeated read if a later write has timed out, and was never applied', async () => {
  const nodes = new ScriptedNodes();
  await nodes.open();
  const cell = nodes.client.cell('read');
  const ends = Promise.all([awaitOutcome(cell.get()), awaitOutcome(cell.set(1, { timeoutMs: 5 }))]);
  await advance(10);
  nodes.disconnect();
  const answer = { results: [kvResults.encode({ kind: 'value', value: null })], index: 5 };
  const failure = toWireFailure(new SmaltiError('OVERTAKEN', 'filled', { outcome: 'not-applied' }));
  nodes.respond = ({ read, write }) => (write != null ? { failure } : read != null ? { answer } : undefined);
  await advance(5_000);
  expect(await ends).toEqual(['done', 'UNKNOWN_OUTCOME unknown']);
});

it('fails each write of a client that is denied a client session', async () => {
  const nodes = new ScriptedNodes();
  nodes.respond = () => ({
    failure: toWireFailure(new SmaltiError('DENIED', 'the ticket grants no writes')),
  });
  await nodes.open();
  const ends = Promise.all(
    [1, 2].map((value) => awaitOutcome(nodes.client.cell('c').set(value, { timeoutMs: 50 }))),
  );
  await advance(100);
  expect(await ends).toEqual(['DENIED not-applied', 'DENIED not-applied']);
});

it('passes on which conditions the node has found to hold', async () => {
  const nodes = new ScriptedNodes();
  nodes.respond = () => ({ answer: { results: [Uint8Array.of(1, 0)] } });
  await nodes.open();
  const condition = { key: 'k', member: 'm', token: 1 };
  const holds = remoteBackend(nodes.connection).view.holds([condition, condition]);
  await advance(10);
  expect(await holds).toEqual([true, false]);
});

it.each([
  ['strong', null, true],
  ['weak', null, true],
  ['write', null, false],
  ['strong', { op: 'get', key: 'k' }, false],
] as const)(
  'a %s call with the operation %o outwaits the time limit of a silent node: %s',
  async (kind, operation, stays) => {
    const { request } = KINDS[kind];
    const nodes = new ScriptedNodes();
    await nodes.open();
    nodes.isSilent = true;
    nodes.connection.call({ kind, payload: PAYLOAD, operation, ...(request && { request }) }).catch(() => {});
    await advance(2_400);
    expect(nodes.openSockets.has(1)).toBe(stays);
    await advance(600);
    expect(nodes.openSockets.has(1)).toBe(false);
  },
);
