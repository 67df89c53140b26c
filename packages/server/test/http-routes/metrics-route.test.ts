import { silentLogger } from '@smalti/core';
import { NodeMetrics } from '@smalti/node/internal';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

let service: ReturnType<typeof fakeService>;
let server: HttpServer;
let url: string;

beforeEach(async () => {
  service = fakeService(new FakeGroup());
  service.metrics = new NodeMetrics(service);
  server = new HttpServer(service, silentLogger);
  service.traffic = {
    redis: null,
    get http() {
      return server.counts;
    },
  };
  url = `http://127.0.0.1:${await server.listen('127.0.0.1:0')}`;
});

afterEach(async () => {
  await server.close(10);
});

it('/metrics serves the metrics of the server to Prometheus', async () => {
  expect((await fetch(`${url}/nothing`)).status).toBe(404);
  expect((await fetch(`${url}/kv/nobody`)).status).toBe(404);
  const answer = await fetch(`${url}/metrics`);
  expect(answer.headers.get('content-type')).toBe('text/plain; version=0.0.4; charset=utf-8');
  const text = await answer.text();
  expect(text).toContain('smalti_http_errors_total{code="NOT_FOUND",node="n1"} 1\n');
  expect(text).toContain('smalti_http_errors_total{code="KEY_NOT_FOUND",node="n1"} 1\n');
  expect(text).toContain('smalti_server_requests_total{protocol="http",node="n1"} 3\n');
  expect(text).not.toContain('protocol="redis"');
});

it('/metrics is read-only', async () => {
  const answer = await fetch(`${url}/metrics`, { method: 'POST' });
  expect([answer.status, answer.headers.get('allow')]).toEqual([405, 'GET, HEAD']);
});
