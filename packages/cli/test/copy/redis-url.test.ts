import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { openSocket } from '../../src/requests/redis-socket.ts';
import { copySettings } from '../../src/settings/copy-settings.ts';

const parse = (url: string) => copySettings('export', url, { http: '127.0.0.1:1' });

it.each(['/2', '?db=2', '/?DB=2', '?database=2', '/2?db=2'])('takes %s for database 2', (end) => {
  expect(parse(`redis://:p@ss@cache${end}`)).toMatchObject({ database: 2 });
});

it.each([
  ['redis://cache', 'family=0'],
  ['redis://cache/1', 'protocol=3&health_check_interval=30&socket_timeout=0.5'],
  ['rediss://cache', 'ssl_cert_reqs=CERT_REQUIRED&ssl=true'],
])('reads %s alike with the parameters %s', (url, query) => {
  expect(parse(`${url}?${query}`)).toEqual(parse(url));
});

it.each([
  ['redis://cache/0?db=2', 'databases 0 and 2'],
  ['redis://cache?db=', 'database is not a number'],
  ['redis://:hunter/2@cache', 'percent-encode'],
  ['redis://ada:12?hunter@cache', 'percent-encode'],
  ['redis://:a@hunter#2@cache', 'percent-encode'],
  ['"redis://:hunter@cache"', 'quotation marks'],
  ['redis://a:1,b:2', 'exactly one valid host'],
])('refuses %s with the cause, and without the password', (url, cause) => {
  expect(() => parse(url)).toThrow(new RegExp(`^(?!.*hunter).*${cause}`));
});

it.each([
  ['redis://cache?ssl=true&password=hunter@2', 'query parameter'],
  ['redis://cache?password=a&hunter', 'query parameter'],
  ['redis://cache?client-name=ada@home', 'query parameter'],
  ['redis://cache?ssl=true', 'write rediss://'],
  ['rediss://cache?ssl_cert_reqs=none', 'query parameter'],
  ['redis://ada:12?timeout=hunter@cache', 'query parameter'],
  ['redis://cache#hunter', 'after #'],
])('refuses the part of %s that it would ignore, without repeating it', (url, part) => {
  expect(() => parse(url)).toThrow(new RegExp(`^(?!.*hunter).*${part}`));
});

it.each([
  ['localhost', true],
  ['127.0.0.1', false],
])('names the server %s in the TLS handshake: %s', async (host, isNamed) => {
  let hello = '';
  const server = createServer((socket) =>
    socket.once('data', (bytes) => {
      hello = bytes.toString('latin1');
      socket.destroy();
    }),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  await expect(openSocket(`${host}:${port}`, { ca: null }, 10_000)).rejects.toThrow('UNREACHABLE');
  expect(hello).not.toBe('');
  expect(hello.includes(host)).toBe(isNamed);
});
