import type { KvCommand, KvQuery } from '@smalti/keyspace';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ClientRights } from '../../src/client/client-rights.ts';
import { dedupKeysOf, withScopedDedupKeys } from '../../src/shares/scoped-dedup-keys.ts';
import { member, outcomeOf, RawClient, testEndpoint, ticketFor, useMember } from './test-endpoint.ts';

useMember();

const ADA = '["","ada"]';
const find: KvQuery = { op: 'findjob', name: 'exports', dedupKey: 'export', values: false };
const putOf = (...dedupKeys: string[]) => ({ op: 'enqueue', dedupKeys }) as unknown as KvCommand;
const keysFor = (operation: KvCommand | KvQuery, principal = ADA) =>
  dedupKeysOf(withScopedDedupKeys(operation, principal, 200));

it('the stored form of a key never changes', () => {
  expect(keysFor(putOf('export', ''))).toEqual(['ticket:DSFz-YNDJtcvwYMRHxEW1cp0Us-HWJFIyG9S-BP41L8', '']);
});

it('a put, a lookup and a cancellation agree on the key, also in a transaction', () => {
  const cancel = { op: 'canceljob', name: 'exports', by: 'dedupKey', id: 'export', running: false } as const;
  const steps = [putOf('export'), find, cancel, { ...cancel, by: 'id' }];
  const [key = ''] = keysFor(find);
  expect(keysFor({ op: 'transaction', conditions: [], steps } as KvCommand)).toEqual([key, key, key]);
  // Another holder reaches the job neither by the key, nor by its stored form.
  expect(keysFor(putOf('export', key), '["","bob"]')).not.toContain(key);
});

it('a call whose digests would exceed the size of a command is refused', () => {
  expect(() => keysFor(putOf(...'abcde'))).toThrow('split the call');
});

it.each([
  [0, false],
  [6, true],
])('with the activation %i, a key is scoped: %s', async (inForce, isScoped) => {
  const endpoint = testEndpoint();
  const rights = new ClientRights(endpoint, { end() {} } as never);
  onTestFinished(() => rights.close());
  await rights.authenticate({ ticket: ticketFor({ put: ['exports'] }), password: '' } as never, '127.0.0.1');
  const status = { ...member.group.status(), activation: { inForce, newest: 6 } };
  vi.spyOn(endpoint, 'group', 'get').mockReturnValueOnce({ briefStatus: () => status } as never);
  expect(dedupKeysOf(rights.scoped(find))).toEqual(isScoped ? keysFor(find) : ['export']);
});

it.each([
  ['a ticket', 0, false, 'closing OFFLINE'],
  ['a ticket', 0, true, 'ok'],
  ['a ticket', 6, false, 'ok'],
  ['the password', 0, false, 'ok'],
])(
  'a client with %s, at the activation %i, of a node that is online (%s): %s',
  async (given, inForce, isOnline, outcome) => {
    const status = () => ({ ...member.group.status(), activation: { inForce, newest: 6 } });
    const group = {
      handle: member.group.handle.bind(member.group),
      status,
      briefStatus: status,
      when: {
        reaches: async () => {},
        online: () => (isOnline ? Promise.resolve() : Promise.reject(new Error('timed out'))),
      },
    };
    const endpoint = Object.assign(testEndpoint(), { group });
    const ticket = given === 'a ticket' ? ticketFor({ put: ['exports'] }) : undefined;
    expect((await RawClient.connect(ticket, endpoint)).replies.map(outcomeOf)).toEqual([outcome]);
  },
);
