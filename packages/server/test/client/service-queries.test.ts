import type { ServiceHooks } from '@smalti/core-internal';
import { expect, it, vi } from 'vitest';
import { ServiceQueries } from '../../src/client/service-queries.ts';

function setUp() {
  const queued = new Map<unknown, Parameters<ServiceHooks['ask']>[1]>();
  const tenant = { spend: vi.fn() };
  const queries = new ServiceQueries({ ask: (query, done) => void queued.set(query, done) }, tenant);
  const replies: string[] = [];
  return {
    tenant,
    replies,
    ask: (name: string, isWeak = false) => queries.ask(name, isWeak, () => replies.push(name)),
    write: (name: string) => queries.afterQueries(() => replies.push(name)),
    finish: (name: string, ms = 0) => queued.get(name)?.({ error: new Error(name) }, ms),
  };
}

it('the reply to a write waits for earlier queries, but not for later ones', () => {
  const { ask, write, finish, replies } = setUp();
  ask('first');
  ask('second');
  write('write');
  ask('later');
  finish('second');
  expect(replies).toEqual([]);
  finish('first');
  expect(replies).toEqual(['first', 'second', 'write']);
});

it('a weak query delays no reply, and each query is charged', () => {
  const { ask, write, finish, replies, tenant } = setUp();
  ask('weak', true);
  write('write');
  ask('strong');
  finish('weak', 3);
  finish('strong', 250);
  expect(replies).toEqual(['write', 'weak', 'strong']);
  expect(tenant.spend.mock.calls).toEqual([[3], [250]]);
});
