import { encodePlain } from '@smalti/client/internal';
import { type KvCommand, KvMachine } from '@smalti/keyspace';
import type { KvStream } from '@smalti/keyspace/internal';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { UnfinishedReads } from '../../src/shares/unfinished-reads.ts';
import { follow, member, outcomeOf, RawClient, ticketFor, useMember } from './test-endpoint.ts';

useMember();
afterEach(() => vi.restoreAllMocks());

const LIMIT = 2_500_000;
const VALUE = 'v'.repeat(100_000);
const all = (key: string) => ({ op: 'hall', key, what: 'both' }) as const;
/** Writes a hash of 1 MB. */
const rewrite = (key: string): KvCommand => ({
  op: 'hset',
  key,
  when: 'always',
  expiry: 'never',
  items: Array.from({ length: 10 }, (_, at) => [String(at), VALUE]),
});

describe('the registry', () => {
  function setUp() {
    const machine = new KvMachine();
    const reads = new UnfinishedReads(machine, () => LIMIT);
    const ended: string[] = [];
    const write = async (command: KvCommand) => void machine.apply(command, { time: 0 });
    const begin = (name: string, stream: unknown, owner: object = {}, isLimited = false) =>
      reads.add((stream as KvStream).source, { owner, isLimited, end: () => ended.push(name) });
    return { machine, ended, write, begin };
  }

  it('ends no read whose data is unchanged, is shared with the others, or is small', async () => {
    const { machine, ended, write, begin } = setUp();
    for (const key of ['still', 'busy']) await write(rewrite(key));
    for (let reader = 0; reader < 10; reader++)
      for (const key of ['still', 'busy']) begin(key, machine.read(all(key)));
    await write(rewrite('busy'));
    await write(rewrite('other'));
    begin('other', machine.read(all('other')));
    for (let round = 0; round < 10; round++) await write(rewrite('other'));
    expect(ended).toEqual([]);
  });

  it.each<[string, KvCommand[]]>([
    ['overwritten', []],
    ['deleted', [{ op: 'del', keys: ['k'] }]],
    ['emptied', [{ op: 'hdel', key: 'k', fields: [...'0123456789'] }]],
    ['renamed', [{ op: 'rename', key: 'k', to: 'old', when: 'always' }]],
    ['flushed', [{ op: 'flushall' }]],
  ])('ends the reads of the client with the most, as their data is %s', async (_, commands) => {
    const { machine, ended, write, begin } = setUp();
    const hoarder = {};
    await write(rewrite('k'));
    for (const name of ['modest', 'first', 'second', 'finished']) {
      const finish = begin(name, machine.read(all('k')), name === 'modest' ? {} : hoarder);
      if (name === 'finished') finish();
      for (const command of [...commands, rewrite('k')]) await write(command);
    }
    expect(ended).toEqual(['first']);
  });

  it('ends the reads of ticket holders first, and counts strings for a read of the whole database', async () => {
    const { machine, ended, write, begin } = setUp();
    const setAll = (): KvCommand => ({ op: 'mset', items: [...'0123456789'].map((key) => [key, VALUE]) });
    const backend = {};
    await write(setAll());
    for (const name of ['backend', 'backend', 'page']) {
      begin(
        name,
        machine.keys(() => true),
        name === 'page' ? {} : backend,
        name === 'page',
      );
      await write(setAll());
    }
    expect(ended).toEqual(['page']);
  });
});

describe.each([
  ['a ticket', ticketFor({ read: ['*'] })],
  ['the password', undefined],
])('a client with %s', (_, ticket) => {
  it('gets OVERLOADED for the rest of its oldest loops, and finishes the newest', async () => {
    vi.spyOn(member.gateway, 'maxRetainedBytes', 'get').mockReturnValue(LIMIT);
    const client = await RawClient.connect(ticket);
    const ids = [];
    await member.group.execute(rewrite('map'));
    for (let round = 0; round < 4; round++) {
      ids.push((await client.ask({ read: { query: encodePlain(all('map')), paged: true } })).id);
      await member.group.execute(rewrite('map'));
    }
    const outcomes = [];
    for (const id of ids) outcomes.push(outcomeOf(await client.ask({ nextPages: id })));
    expect(outcomes).toEqual(['OVERLOADED', 'OVERLOADED', 'ok', 'ok']);
  });

  it('loses its connection if it does not read the content of a watch', async () => {
    vi.spyOn(member.gateway, 'maxRetainedBytes', 'get').mockReturnValue(LIMIT / 10);
    const client = await RawClient.connect(ticket);
    await member.group.execute(rewrite('watched'));
    const id = client.send(follow('watched'));
    await client.next((reply) => reply.id === id && reply.content != null);
    client.unsentBytes = 10_000_000;
    await member.group.execute(rewrite('watched'));
    expect(outcomeOf(await client.next())).toBe('closing OVERLOADED');
  });
});
