import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { silentLogger } from '@smalti/core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { HTTP_ROUTES } from '../../src/http-routes/route-catalogue.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

const adminToken = 'the-token-of-the-operator';
const group = new FakeGroup();
const server = new HttpServer(fakeService(group), silentLogger, { adminToken });
let url: string;

beforeAll(async () => {
  url = `http://127.0.0.1:${await server.listen('127.0.0.1:0')}`;
});
afterAll(() => server.close(10));

async function send(request: string, headers: object = {}, body: string | null = null) {
  const [method = '', path] = request.split(' ');
  const response = await fetch(url + path, {
    method,
    body,
    headers: { ...headers, authorization: `Bearer ${adminToken}` },
  });
  return `${response.status} ${await response.text()}`;
}

/** Monitoring tools add parameters of their own to these paths, which select no data. */
const MONITORING_PATHS = ['/', '/healthz', '/readyz', '/status', '/metrics', '/events', '/audit'];

it.each(HTTP_ROUTES.filter(({ path }) => !MONITORING_PATHS.includes(path)))(
  '$method $path refuses an unknown parameter',
  async ({ method, path }) => {
    const response = await send(`${method} ${path.replace(/\{\w+\}/, '1')}?olderThan=7d`);
    expect(response).toMatch(/^400 .*olderThan.* is unknown/);
  },
);

it.each<[string, object, string | null, string]>([
  ['POST /admin/jobs/delete?queue=a&id=1-0&id=2-0', {}, null, 'is repeated'],
  ['POST /admin/jobs/delete?queue=a&state=dead&id', {}, null, 'has no value'],
  ['POST /admin/schedules/delete?schedule=a&queue=b', {}, null, 'is unknown'],
  ['POST /admin/queues/drain?queue=a', {}, 'olderThan=7d', 'takes no body'],
  ['POST /admin/transfer', {}, '{"to": "a node with a long name"}', 'takes no body'],
  ['POST /admin/schedules/run?schedule=a', { 'smalti-session': 'a' }, null, 'would run again'],
  ['DELETE /kv/a?_=1', {}, null, 'is unknown'],
  ['GET /kv/a?_=b', {}, null, 'is unknown'],
  ['DELETE /kv/a', {}, 'value', 'takes no body'],
  ['DELETE /kv/a', { 'if-unmodified-since': 'Tue, 05 Jan 2027 10:00:00 GMT' }, null, 'takes If-Match'],
  ['PUT /kv/a', { 'idempotency-key': '17' }, '1', 'POST /sessions'],
  ['PUT /kv/a', { 'smalti-number': '1' }, '1', 'POST /sessions'],
  ['PUT /kv/a', { 'content-encoding': 'gzip' }, '1', 'without an encoding'],
])('%s with %j and the body %j changes nothing', async (request, headers, body, cause) => {
  const { applied } = group;
  expect(await send(request, headers, body)).toMatch(new RegExp(`^400 .*${cause}.*not-applied`));
  expect(group.applied).toBe(applied);
});

it('accepts what HTTP clients send in place of nothing', async () => {
  expect(await send('PUT /kv/a?', { 'content-encoding': 'identity' }, '1')).toBe('204 ');
  expect(await send('GET /kv/a?consistency=weak&')).toBe('200 1');
  expect(await send('DELETE /kv/a', {}, '{}')).toBe('204 ');
  expect(await send('PUT /kv/a', { 'content-encoding': 'UTF-8' }, '2')).toBe('204 ');
  expect(await send('GET /kv/a?_=1799566404000')).toBe('200 2');
  expect(await send('DELETE /kv/a', {}, '[]')).toBe('204 ');
});

it.each([
  ['gzip, chunked', 501],
  [['deflate', 'chunked'], 501],
  ['gzip', 400],
  ['Chunked', 204],
  ['identity, chunked', 204],
])('answers a body with the transfer coding %j with %d', async (coding, status) => {
  const { applied } = group;
  const headers: Record<string, string | string[]> = { 'transfer-encoding': coding };
  const sent = httpRequest(`${url}/kv/coded`, { method: 'PUT', headers, agent: false }).end('1');
  const [response] = await once(sent, 'response');
  expect([response.resume().statusCode, group.applied > applied]).toEqual([status, status === 204]);
});
