import type { KvCommand, KvQuery } from '@smalti/keyspace';
import { expect, it, onTestFinished } from 'vitest';
import { ClientRights } from '../../src/client/client-rights.ts';
import { dedupKeysOf, withScopedDedupKeys } from '../../src/shares/scoped-dedup-keys.ts';
import { testEndpoint, ticketFor, useMember } from './test-endpoint.ts';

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

it("a ticket holder's key is scoped", async () => {
  const rights = new ClientRights(testEndpoint(), { end() {} } as never);
  onTestFinished(() => rights.close());
  await rights.authenticate({ ticket: ticketFor({ put: ['exports'] }), password: '' } as never, '127.0.0.1');
  expect(dedupKeysOf(rights.scoped(find))).toEqual(keysFor(find));
});
