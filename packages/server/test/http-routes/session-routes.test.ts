import { silentLogger } from '@smalti/core';
import { expect, it, onTestFinished, vi } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

const APP = 'https://app.example.com';

it.each([
  [{ origin: 'https://other.example.com' }, 403, 0],
  [{ origin: 'null' }, 403, 0],
  [{ origin: APP }, 201, 1],
  [{}, 201, 1],
])('a keyspace answers POST /sessions with %j with %i, and opens %i', async (headers, status, opened) => {
  const openSession = vi.fn(async () => 'a'.repeat(32));
  const group = Object.assign(new FakeGroup(), { openSession });
  const server = new HttpServer(fakeService(group), silentLogger, { allowedOrigins: [APP] });
  const port = await server.listen('127.0.0.1:0');
  onTestFinished(() => server.close(10));
  const response = await fetch(`http://127.0.0.1:${port}/sessions`, { method: 'POST', headers });
  expect([response.status, openSession.mock.calls.length]).toEqual([status, opened]);
});
