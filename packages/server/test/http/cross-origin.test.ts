import { request } from 'node:http';
import { silentLogger } from '@smalti/core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

let server: HttpServer;
let port: number;

beforeAll(async () => {
  server = new HttpServer(fakeService(new FakeGroup()), silentLogger);
  port = await server.listen('127.0.0.1:0');
});

afterAll(() => server.close(10));

/** Returns the response status. `PORT` in a header is replaced with the server's port. */
function ask(method: string, path: string, headers: Record<string, string>): Promise<number | undefined> {
  const sent = Object.entries(headers).map(([name, value]) => [name, value.replace('PORT', String(port))]);
  return new Promise((resolve, reject) => {
    const options = { port, host: '127.0.0.1', method, path, headers: Object.fromEntries(sent) };
    const asked = request(options, (answer) => {
      answer.resume();
      answer.on('end', () => resolve(answer.statusCode));
    });
    asked.on('error', reject);
    asked.end();
  });
}

describe('a page in a browser', () => {
  it.each([
    ['PUT', '/kv/a', { host: 'evil.example:PORT', origin: 'http://evil.example:PORT' }, 403],
    ['DELETE', '/kv/a', { host: 'Evil.example:PORT', origin: 'http://evil.example:PORT' }, 403],
    ['POST', '/sessions', { host: 'evil.example:PORT', origin: 'http://evil.example:PORT' }, 403],
    // A browser sends this CORS preflight before any non-simple cross-origin request, and stops if it is
    // refused.
    ['OPTIONS', '/kv/a', { host: '127.0.0.1:PORT', origin: 'http://evil.example' }, 405],
    // These cases are non-browser clients, and web pages that are served through a proxy.
    ['PUT', '/kv/a', { host: 'node1.example:PORT' }, 204],
    ['PUT', '/kv/a', { host: '127.0.0.1:PORT', origin: 'https://app.example' }, 204],
    ['PUT', '/kv/a', { host: 'app.example', origin: 'http://app.example' }, 204],
    ['PUT', '/kv/a', { host: 'app.example', origin: 'null' }, 204],
    ['PUT', '/kv/a', { host: 'localhost:PORT', origin: 'http://localhost:PORT' }, 204],
    ['PUT', '/kv/a', { host: '[::1]:PORT', origin: 'http://[::1]:PORT' }, 204],
    ['PUT', '/kv/a', { host: '[x', origin: 'http://[x' }, 400],
    ['PUT', '/kv/a', { host: 'a:b', origin: 'http://a:b' }, 400],
    ['GET', '/kv/a', { host: 'evil.example:PORT', origin: 'http://evil.example:PORT' }, 200],
  ])('%s %s with %j is answered with %i', async (method, path, headers, status) => {
    expect(await ask(method, path, headers)).toBe(status);
  });
});
