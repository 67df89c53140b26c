import { describe, expect, it } from 'vitest';
import { keysOf, memberSettings } from '../../src/embedded/member-options.ts';

const common = { data: 'data', listen: '10.0.0.1:9001', key: 'k'.repeat(32) };

it('names processes by their addresses, alike wherever that is done', () => {
  const [one, two] = ['10.0.0.1:9001', '[fe80::1]:9001'];
  const names = { '10.0.0.1-9001': one, 'fe80-1-9001': two };
  expect(memberSettings({ ...common, peers: [two] })).toMatchObject({
    peers: names,
    id: '10.0.0.1-9001',
    bootstrap: false,
  });
  // A list that is the same everywhere names the process itself, too.
  expect(memberSettings({ ...common, listen: two, peers: [one, two] })).toMatchObject({
    peers: names,
    id: 'fe80-1-9001',
  });
  expect(memberSettings({ ...common, listen: '0.0.0.0:9001', advertise: one, peers: [two] })).toMatchObject({
    peers: names,
    id: '10.0.0.1-9001',
  });
});

it('is a group by itself without others, and founds none where it joins one', () => {
  expect(memberSettings(common)).toMatchObject({
    bootstrap: true,
    peers: { '10.0.0.1-9001': '10.0.0.1:9001' },
  });
  expect(memberSettings({ ...common, join: ['10.0.0.2:9001'], id: 'x' })).toMatchObject({
    bootstrap: false,
    peers: {},
    join: ['10.0.0.2:9001'],
    id: 'x',
  });
});

it('has no servers, and serves whoever reaches those that it is to have', () => {
  expect(memberSettings(common)).toMatchObject({ resp: null, http: null, passwords: [], tls: null });
  const { redis, http, password } = { redis: '127.0.0.1:6379', http: '127.0.0.1:8080', password: ['a', 'b'] };
  expect(memberSettings({ ...common, redis, http, password })).toMatchObject({
    resp: redis,
    http,
    passwords: password,
  });
});

it.each([
  [{ key: undefined }, 'key: is missing: make one with `openssl rand -hex 32`'],
  [{ key: 'short\n' }, 'key: has 5 bytes, and must have 16 or more'],
  [{ listen: '9001' }, 'listen "9001": must be HOST:PORT'],
  [{ listen: 9001 as never }, 'listen 9001: must be HOST:PORT, such as 127.0.0.1:9001'],
  [{ listen: undefined as never }, 'listen: must be HOST:PORT'],
  [{ peers: { b: '10.0.0.2:9001' } as never }, 'must be HOST:PORT'],
  // It would found a group of its own.
  [{ peer: ['10.0.0.2:9001'] }, 'peer is no option; did you mean peers?'],
  [{ tls: { certfile: 'a', keyFile: 'b' } as never }, 'tls: certfile is no option; did you mean certFile?'],
  [{ listen: '0.0.0.0:9001' }, 'with advertise'],
  [{ peers: ['http://b:1'] }, 'peers ["http://b:1"]: must be HOST:PORT'],
  [{ id: 'a', peers: ['b:1'] }, 'leave it out, or join a group'],
  [{ redis: '6379' }, 'redis "6379": must be HOST:PORT'],
  [{ http: '127.0.0.1:80800' }, 'http "127.0.0.1:80800": must be HOST:PORT'],
  // As of an environment variable that is not set.
  [{ password: undefined }, 'password: is not there: leave the option out'],
  [{ password: '' }, 'password: is not there'],
  [{ password: 'p', passwordFile: 'f' }, 'give only one of them'],
  [{ adminToken: 'short' }, 'adminToken: must hold a token of 16 to 1024'],
  [{ maxMemoryBytes: 512 }, 'maxMemoryBytes 512: must be a whole number from 33554432'],
])('says what is wrong with %j', (wrong, message) => {
  const options = { ...common, ...wrong };
  expect(() => [memberSettings(options), keysOf(options)]).toThrow(message);
});

it('says what it needs to who gives it nothing', () => {
  expect(() => memberSettings(undefined as never)).toThrow('options are an object with');
});

describe('a key that was read from a file', () => {
  const [one, two] = ['1', '2'].map((each) => Buffer.from(each.repeat(32))) as [Buffer, Buffer];

  it('is the same as text and as bytes', () => {
    expect(keysOf({ ...common, key: `${one}\r\n` })).toEqual([one]);
    const bytes = Buffer.from(`${one}\n`);
    // A group that was founded with all of its bytes is known by them.
    expect(keysOf({ ...common, key: bytes })).toEqual([one, bytes]);
  });

  it('may be one of several, each in its line', () => {
    const keys = keysOf({ ...common, key: `${one}\n${two}\n` }).map((key) => Buffer.from(key));
    expect(keys).toEqual([one, two, Buffer.from(`${one}\n${two}`)]);
  });

  it.each([
    ['bytes by chance', Buffer.from([...one, 0x0a, 0xff, ...two, 0x0a])],
    ['PEM, of which everybody knows the first line', Buffer.from(`-----BEGIN PRIVATE KEY-----\n${one}\n`)],
    ['a text with lines that are no keys', Buffer.from(`${one}\nabc`)],
  ])('stays as it is if it is %s', (_, key) => {
    expect(keysOf({ ...common, key })).toEqual([key]);
  });
});
