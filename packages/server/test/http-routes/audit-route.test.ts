import { silentLogger } from '@smalti/core';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

const adminToken = 'the-token-of-the-operator';
const headers = { authorization: `Bearer ${adminToken}` };
let service: ReturnType<typeof fakeService>;
let server: HttpServer;
let url: string;

beforeEach(async () => {
  service = fakeService(new FakeGroup());
  server = new HttpServer(service, silentLogger, { adminToken });
  url = `http://127.0.0.1:${await server.listen('127.0.0.1:0')}/audit`;
});

afterEach(async () => {
  await server.close(10);
});

it('/audit lists admin operations and their requesters, and requires the token', async () => {
  const entry = {
    time: 1,
    node: 'n1',
    order: 'members',
    detail: 'remove n3',
    by: 'me',
    outcome: 'done',
  } as const;
  service.audit = { entries: [entry] };
  expect((await fetch(url)).status).toBe(401);
  const answer = await fetch(url, { headers });
  expect(await answer.json()).toEqual({ id: 'n1', entries: [entry] });
});

it('/audit answers 503 without an audit log, and is read-only', async () => {
  expect((await fetch(url, { headers })).status).toBe(503);
  expect((await fetch(url, { headers, method: 'DELETE' })).status).toBe(405);
});
