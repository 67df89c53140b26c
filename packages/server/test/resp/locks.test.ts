import { silentLogger } from '@smalti/core';
import { expect, it } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient } from '../support/raw-client.ts';

it('Redis clients neither see locks nor remove them', async () => {
  const group = new FakeGroup();
  const server = new RespServer(fakeService(group), silentLogger);
  const client = new RawClient(await server.listen('127.0.0.1:0'));
  const terms = { ttl: 60_000, permits: 1, note: '', when: 'always' } as const;
  await group.execute({ op: 'acquire', name: 'x', holder: 'h', ...terms });
  const calls = ['DBSIZE', 'KEYS *', 'SCAN 0', 'DEL x lx t', 'FLUSHDB', 'FLUSHALL', 'QUIT'];
  client.send(`${calls.join('\r\n')}\r\n`);
  expect(await client.rest()).toBe(':0\r\n*0\r\n*2\r\n$1\r\n0\r\n*0\r\n:0\r\n+OK\r\n+OK\r\n+OK\r\n');
  expect(group.machine.query({ op: 'holders', name: 'x' })).toMatchObject({ members: [{ member: 'h' }] });
  client.socket.destroy();
  await server.close(10);
});
