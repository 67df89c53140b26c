import { SmaltiError, silentLogger } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient, request } from '../support/raw-client.ts';

let group: FakeGroup;
let server: RespServer;
let client: RawClient;

beforeEach(async () => {
  group = new FakeGroup();
  server = new RespServer(fakeService(group), silentLogger, { maxBulkBytes: 1_000 });
  client = new RawClient(await server.listen('127.0.0.1:0'));
});

afterEach(async () => {
  client.socket.destroy();
  await server.close(10);
});

const lines = (...text: string[]): string => text.map((line) => `${line}\r\n`).join('');

describe('commands that are read together', () => {
  it('are sent as one, each with its own reply', async () => {
    const sent = lines('SET a x', 'APPEND a yz', 'INCR a', 'HSET h f 1', 'GETSET a 1', 'INCR a');
    const failure = '-ERR value is not an integer or out of range';
    // GETSET's reply may be long, so it is sent separately.
    const replies = lines('+OK', ':3', failure, ':1', '$3', 'xyz', ':2');
    expect(await client.ask(sent, replies)).toBe(replies);
    expect(group.applied).toBe(3);
  });

  it('are sent before a following read or transaction', async () => {
    const sent = lines('SET a 1', 'GET a', 'SET a 2', 'MULTI', 'INCR a', 'EXEC', 'INCR a');
    const replies = lines('+OK', '$1', '1', '+OK', '+OK', '+QUEUED', '*1', ':3', ':4');
    expect(await client.ask(sent, replies)).toBe(replies);
    expect(group.applied).toBe(4);
  });

  it('are batched only up to the command size limit', async () => {
    const [value, replies] = ['v'.repeat(300), '+OK\r\n'.repeat(6)];
    expect(await client.ask(request('SET', 'a', value).repeat(6), replies)).toBe(replies);
    expect(group.applied).toBe(3);
  });

  it('share one outcome if the group does not execute them', async () => {
    group.failures.push(new SmaltiError('OFFLINE', 'no leader', { outcome: 'not-applied' }));
    const replies = lines('-TRYAGAIN OFFLINE no leader', '-TRYAGAIN OFFLINE no leader', '$-1');
    expect(await client.ask(lines('SET a 1', 'SET b 2', 'GET a'), replies)).toBe(replies);
  });
});
