import { silentLogger } from '@smalti/core';
import { defineService } from '@smalti/machine';
import { expect, it, onTestFinished } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

const adminToken = 't'.repeat(32);
const dice = defineService({
  name: 'example.com/dice',
  state: {},
  commands: { roll: () => 4 },
  queries: { sides: () => 6 },
});

it.each([
  ['POST', '/admin/commands/roll'],
  ['POST', '/admin/queries/sides'],
  ['GET', '/admin/service'],
  ['GET', '/admin/rows?map=rolls'],
  ['GET', '/admin/indexes/rows?map=rolls&index=a'],
  ['POST', '/admin/indexes/drop?map=rolls&index=a'],
  ['POST', '/admin/tasks/hold'],
  ['POST', '/admin/tasks/cancel-all?name=nightly'],
  ['POST', '/admin/tasks/cancel?key=nightly'],
  ['POST', '/commands/roll'],
  ['POST', '/queries/sides'],
  ['GET', '/page/service'],
])('%s %s answers NOT_READY until the log is open', async (method, path) => {
  const service = Object.assign(fakeService(new FakeGroup()), { machine: dice(), group: null });
  const server = new HttpServer(service, silentLogger, { adminToken });
  const port = await server.listen('127.0.0.1:0');
  onTestFinished(() => server.close(10));
  const headers = { authorization: `Bearer ${adminToken}` };
  const response = await fetch(`http://127.0.0.1:${port}${path}`, { method, headers });
  expect(await response.json()).toMatchObject({ code: 'NOT_READY', outcome: 'not-applied' });
  expect(response.status).toBe(503);
});
