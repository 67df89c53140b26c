import type { QueryHooks, ServiceHooks } from '@smalti/core-internal';
import { expect, it, vi } from 'vitest';
import { ServiceQueries } from '../../src/client/service-queries.ts';
import { MAX_UNSENT_BYTES } from '../../src/shares/reply-budget.ts';

function setUp() {
  const queued = new Map<unknown, Parameters<ServiceHooks['ask']>[1]>();
  const tenant = { spend: vi.fn() };
  const queries = new ServiceQueries({ ask: (query, done) => void queued.set(query, done) }, tenant, {
    hasRoom: () => true,
    wake() {},
  });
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

it('results that wait for an earlier reply let only the first query run, until they have left', () => {
  const asked: Parameters<QueryHooks['ask']>[] = [];
  const outbox = { hasRoom: () => true, wake() {} };
  const queries = new ServiceQueries({ ask: (...given) => void asked.push(given) }, { spend() {} }, outbox);
  for (const query of ['slow', 'large', 'later']) queries.ask(query, false, () => {});
  const finish = (at: number, bytes: number) => asked[at]?.[1]({ bytes: new Uint8Array(bytes) } as never, 0);
  const resume = vi.fn();
  finish(1, MAX_UNSENT_BYTES);
  expect(queries.heldBytes).toBe(MAX_UNSENT_BYTES);
  expect([0, 2].map((at) => asked[at]?.[2]?.hasRoom?.(resume))).toEqual([true, false]);
  finish(0, 1);
  expect([queries.heldBytes, resume.mock.calls.length]).toEqual([0, 1]);
});
