import { expect, it } from 'vitest';
import { type CopySide, copyDatabases } from '../../src/copy/copy-databases.ts';
import type { CopyState } from '../../src/copy/copy-state.ts';
import { READERS } from '../../src/copy/key-commands.ts';
import { type RedisConnection, ReplyError } from '../../src/copy/redis-connection.ts';

const REPLIES: Readonly<Record<string, unknown>> = {
  SCAN: ['0', ['a', 'b', 'c']],
  MEMORY: 100,
  TYPE: 'hash',
  PTTL: -1,
  HSCAN: ['0', ['field', 'value']],
};

/** Returns a server that reports the TTLs of fields only for a whole database. */
function serverWithoutHpttl(): CopySide {
  const call = async (name: string): Promise<unknown> => {
    if (name === 'SMALTI.FIELDTTLS' || name === 'HPTTL')
      throw new ReplyError(`ERR unknown command '${name}'`);
    return REPLIES[name] ?? 'OK';
  };
  const databases = [{ db: 0, keys: 3, hasFieldTtls: true }];
  return {
    connection: { call } as unknown as RedisConnection,
    info: {
      runId: 'run',
      identity: 'id',
      majorVersion: 7,
      isSmalti: true,
      isShard: false,
      evictionPolicy: null,
      evictedKeys: 0,
      allDatabases: databases,
      databases,
    },
  };
}

it('records one problem for a database whose source cannot name the hashes with TTLs', async () => {
  const progress = { db: 0, cursor: '0', sourceRun: '', scanned: 0, copied: 0 };
  const state: CopyState = { copy: 'export', target: 'id', omissions: [], ...progress };
  const [source, target, { signal }] = [serverWithoutHpttl(), serverWithoutHpttl(), new AbortController()];
  await copyDatabases({ settings: { match: null }, source, target, state, signal, advanced() {} });
  expect(state).toMatchObject({
    copied: 3,
    omissions: [{ db: 0, key: null, reason: expect.stringContaining('TTLs of hash fields') }],
  });
});

it('leaves out a hash field that expires between the scan and the read of its TTL', async () => {
  const source = { call: async () => ['0', ['gone', '1', 'kept', '2']] } as unknown as RedisConnection;
  const commands = READERS.get('hash')?.({ source, key: 'h', hasStreamCounters: true }, async () => [-2, -1]);
  expect((await commands?.next())?.value).toEqual(['HSET', 'h', 'kept', '2']);
  expect((await commands?.next())?.done).toBe(true);
});
