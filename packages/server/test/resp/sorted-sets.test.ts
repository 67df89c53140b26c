/*
 * The expected replies are those of Redis 7.2. The default run has only Redis 7.0, which lacks these forms.
 */
import { silentLogger } from '@smalti/core';
import { expect, it, onTestFinished } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient, request } from '../support/raw-client.ts';
import { readReplies } from '../support/replies.ts';

/** Each call with its reply in RESP2, and in RESP3 if that differs. */
const RANKS = [
  ['ZRANK z b WITHSCORE', '*2 :1 "2.5"', '*2 :1 ,2.5'],
  ['ZREVRANK z b withscore', '*2 :0 "2.5"', '*2 :0 ,2.5'],
  ['ZRANK z none WITHSCORE', '*-1', '_'],
  ['ZRANK none a WITHSCORE', '*-1', '_'],
  ['ZRANK text a WITHSCORE', '-WRONGTYPE Operation against a key holding the wrong kind of value'],
  ['ZRANK z a WITHSCORES', '-ERR syntax error'],
  ['ZREVRANK z a WITHSCORE 1', "-ERR wrong number of arguments for 'zrevrank' command"],
] as const;

it.each([2, 3])('ZRANK returns the score too, also in a transaction, in RESP%d', async (protocol) => {
  const server = new RespServer(fakeService(new FakeGroup()), silentLogger);
  onTestFinished(() => server.close(10));
  const client = new RawClient(await server.listen('127.0.0.1:0'));
  const calls = RANKS.map(([call]) => call);
  const setUp = [`HELLO ${protocol}`, 'SELECT 1', 'ZADD z 1 a 2.5 b', 'SET text 1'];
  const lines = [...setUp, ...calls, 'MULTI', ...calls, 'ZREM z a b', 'EXEC', 'QUIT'];
  client.send(lines.map((line) => request(...line.split(' '))).join(''));
  const replies = readReplies(await client.rest()).map((reply) => reply.replaceAll('\n', ' '));
  const expected = RANKS.map(([, resp2, resp3 = resp2]) => (protocol === 2 ? resp2 : resp3));
  expect(replies.slice(setUp.length, setUp.length + calls.length)).toEqual(expected);
  expect(replies.at(-2)).toBe(`*${calls.length + 1} ${expected.join(' ')} :2`);
});
