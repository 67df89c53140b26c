import { describe, expect, it } from 'vitest';
import type { KvCommand, KvQuery } from '../../src/index.ts';
import { isBatchable, priorityOf } from '../../src/machine/demands.ts';
import { lighten } from '../../src/machine/requirements.ts';
import { text } from '../../src/operation/fields.ts';
import { defineCommand, defineQuery } from '../../src/operation/operation.ts';
import { OK } from '../../src/operation/result.ts';
import { writesKey } from '../../src/operation/touches.ts';
import { NO_EXTRAS, NO_TERMS, overlaps } from '../../src/wire.ts';

// The type check fails if one of these incomplete rows compiles.
const row = { op: 'new', number: 255, since: 5, fields: { key: text }, run: () => OK } as const;
defineCommand({ ...row, touches: writesKey, batches: false, events: null });
// @ts-expect-error A command needs `touches`.
defineCommand({ ...row, batches: false, events: null });
// @ts-expect-error A command needs a decision on its notifications.
defineCommand({ ...row, touches: writesKey, batches: false });
// @ts-expect-error A command needs a decision on batching.
defineCommand({ ...row, touches: writesKey, events: null });
// @ts-expect-error A query needs `touches`.
defineQuery(row);

const lease = { name: 'mails', id: 'id', token: 1 };

describe('the facts of a row', () => {
  it('let a renewal overtake other calls, but not a completion', () => {
    const settle = (how: 'keep' | 'done') =>
      priorityOf({ op: 'settle', ...lease, how, delay: 1, reason: '' });
    expect([settle('keep'), settle('done')]).toEqual(['renewal', 'completion']);
  });

  it('keep a command with a long reply out of a batch', () => {
    const set = { op: 'set', key: 'a', value: '', when: 'always', expiry: 'never' } as const;
    expect([false, true].map((get) => isBatchable({ ...set, get }))).toEqual([true, false]);
  });

  it('drop the error and then the reason of a dead job when memory is short', () => {
    const dead = { op: 'settle', ...lease, how: 'dead', delay: 0 } as const;
    expect(lighten({ op: 'bury', ...lease, reason: 'why', error: '{}' })).toEqual({ ...dead, reason: 'why' });
    expect(lighten({ ...dead, reason: 'why' })).toEqual({ ...dead, reason: '' });
    expect(lighten({ ...dead, reason: '' })).toBeNull();
  });

  const hget: KvQuery = { op: 'hget', key: 'a', fields: ['x'] };
  const hset = (key: string, field: string): KvCommand => ({
    op: 'hset',
    key,
    when: 'always',
    expiry: 'never',
    items: [[field, '']],
  });
  const options = {
    delay: 0,
    terms: NO_TERMS,
    extras: NO_EXTRAS,
    dedupUntil: 'started',
    dedupMs: null,
  } as const;

  it.each<[string, KvQuery, KvCommand, boolean]>([
    ['the same field', hget, hset('a', 'x'), true],
    ['another field', hget, hset('a', 'y'), false],
    ['another key', hget, hset('b', 'x'), false],
    ['the target of a move', hget, { op: 'rename', key: 'b', to: 'a', when: 'always' }, true],
    ['a command on all keys', hget, { op: 'flushall' }, true],
    ['a read barrier', { op: 'exists', keys: [] }, { op: 'flushall' }, false],
    [
      'jobs with concurrency keys',
      { op: 'queuestats', name: 'mails' },
      { op: 'addjobs', name: 'mails', ...options, keys: ['ada'], dedupKeys: [], payloads: [''] },
      true,
    ],
  ])('show a client whether a write overlaps a read: %s', (_, query, command, expected) => {
    expect(overlaps(query, command)).toBe(expected);
  });
});
