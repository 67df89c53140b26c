import type { PagingOptions } from '@smalti/raft';
import { wsTransport } from '@smalti/transport-ws';
import { describe, expect, expectTypeOf, it } from 'vitest';
import type { MemberOptions } from '../../src/embedded/generated/options.ts';
import { memberSettings, parseKeys } from '../../src/embedded/member-options.ts';

const common = { data: 'data', listen: '10.0.0.1:9001', key: 'k'.repeat(32) };

it('derives node ids from addresses, identically in every process', () => {
  const [one, two] = ['10.0.0.1:9001', '[fe80::1]:9001'];
  const names = { '10.0.0.1-9001': one, 'fe80-1-9001': two };
  expect(memberSettings({ ...common, peers: [two] })).toMatchObject({
    peers: names,
    id: '10.0.0.1-9001',
    bootstrap: false,
  });
  // When all nodes share one `peers` list, the list includes this process too.
  expect(memberSettings({ ...common, listen: two, peers: [one, two] })).toMatchObject({
    peers: names,
    id: 'fe80-1-9001',
  });
  expect(memberSettings({ ...common, listen: '0.0.0.0:9001', advertise: one, peers: [two] })).toMatchObject({
    peers: names,
    id: '10.0.0.1-9001',
  });
});

it('bootstraps alone without peers, and not if it joins a group', () => {
  expect(memberSettings(common)).toMatchObject({
    bootstrap: true,
    peers: { '10.0.0.1-9001': '10.0.0.1:9001' },
  });
  const joining = memberSettings({ ...common, join: ['10.0.0.2:9001'], id: 'x' });
  expect(joining.peers).toEqual({});
  expect(joining).toMatchObject({
    bootstrap: false,
    join: ['10.0.0.2:9001'],
    id: 'x',
  });
});

it('has no servers by default, and passes on the configured ones with their passwords', () => {
  expect(memberSettings(common)).toMatchObject({ resp: null, http: null, passwords: [], tls: null });
  const { redis, http, password } = { redis: '127.0.0.1:6379', http: '127.0.0.1:8080', password: ['a', 'b'] };
  expect(memberSettings({ ...common, redis, http, password })).toMatchObject({
    resp: redis,
    http,
    passwords: password,
  });
});

it.each([
  [{ key: undefined }, 'key: is missing: generate one with node -p'],
  [{ key: 'short\n' }, 'key: has 5 bytes, but needs at least 16'],
  [{ listen: 'host' }, 'listen "host": must be HOST:PORT'],
  [{ listen: 0 as never }, 'listen 0: must have a port from 1 to 65535'],
  [{ listen: undefined as never }, 'listen: is missing'],
  [{ peers: { b: '10.0.0.2:9001' } as never }, 'must be HOST:PORT'],
  // If the misspelled option were ignored, the process would bootstrap its own group.
  [{ peer: ['10.0.0.2:9001'] }, 'unknown option peer; did you mean peers?'],
  [{ tls: { certfile: 'a', keyFile: 'b' } as never }, 'tls: unknown option certfile; did you mean certFile?'],
  [{ listen: '0.0.0.0:9001' }, 'set advertise'],
  [{ peers: ['redis://b:1'] }, 'peers ["redis://b:1"]: must be HOST:PORT'],
  [{ id: 'a', peers: ['b:1'] }, 'omit the id, or join a group'],
  [{ redis: true as never }, 'redis true: must be HOST:PORT'],
  [{ redis: 'redis://default:hunter2@a:1' }, 'redis "redis://***@a:1": must not contain a password'],
  [{ http: 'https://a:1' }, 'requires TLS, which needs tls.certFile'],
  [{ http: '127.0.0.1:80800' }, 'http "127.0.0.1:80800": must be HOST:PORT'],
  // An unset environment variable gives `undefined`.
  [{ password: undefined }, 'password: is empty or undefined: set a password'],
  [{ password: '' }, 'password: is empty'],
  [{ password: null as never }, 'password: is empty'],
  [{ password: 123456 as never }, 'password: must be a string or an array of strings'],
  [{ passwordFile: 0 as never }, 'passwordFile 0: must be a non-empty string'],
  [{ adminToken: 1234 as never }, 'adminToken: must be a non-empty string'],
  [{ key: 1234 as never }, 'key: must be a string or a Uint8Array'],
  [{ key: null as never }, 'key: is missing'],
  [{ data: null as never }, 'data: is missing'],
  [{ tls: true as never }, 'tls: options must be an object with certFile'],
  [{ tls: {} as never }, 'tls.certFile: is missing'],
  [{ tls: { certFile: 'a' } as never }, 'tls.keyFile: is missing'],
  [{ signal: 5000 as never }, 'signal 5000: must be an AbortSignal'],
  [{ signal: new AbortController() as never }, 'must be an AbortSignal'],
  [{ meter: {} as never }, 'meter {}: must be a Meter'],
  [{ tracer: 1 as never }, 'tracer 1: must be a Tracer'],
  [{ maxMemoryBytes: 0 }, 'maxMemoryBytes 0: must be a size'],
  [{ maxMemoryBytes: Number.NaN }, 'maxMemoryBytes NaN: must be a size'],
  [{ timing: 100 as never }, 'timing 100: must be an object'],
  [{ timing: { heartbeat: 50 } as never }, 'timing: unknown option heartbeat; did you mean heartbeatMs?'],
  [{ timing: { heartbeatMs: '1s' } }, 'timing.electionMinMs 1000: must be at least three times'],
  [{ limits: { maxPending: 0 } }, 'limits.maxPending 0: must be a whole number'],
  [{ cluster: 'prod' }, 'cluster "prod": must be 32 hex digits'],
  [{ password: 'p', passwordFile: 'f' }, 'give only one of them'],
  [{ adminToken: 'short' }, 'adminToken: must contain a token of 16 to 1024'],
  [{ maxMemoryBytes: 512 }, 'maxMemoryBytes 512: must be a size from 32MiB'],
])('explains what is wrong with %j', (wrong, message) => {
  const options = { ...common, ...wrong };
  expect(() => [memberSettings(options), parseKeys(options)]).toThrow(message);
});

it.each([
  [{ listen: 9001 }, { listen: '127.0.0.1:9001' }],
  [
    { redis: 0, http: '8080' },
    { resp: '127.0.0.1:0', http: '127.0.0.1:8080' },
  ],
  [{ join: 'a:1, b:2' }, { join: ['a:1', 'b:2'] }],
  [{ peers: 'a:1,b:2' }, { peers: { 'a-1': 'a:1', 'b-2': 'b:2' }, bootstrap: false }],
  [{ peers: '', join: [] }, { bootstrap: true }],
  [
    { peers: null, join: null, advertise: null, id: null, preference: null, signal: null },
    { bootstrap: true },
  ],
  [
    { redis: false, http: null, tls: false, adminToken: null },
    { resp: null, http: null, tls: null },
  ],
  [{ tls: { certFile: 'a', keyFile: 'b', optional: 'false' } }, { tls: { optional: false } }],
  [{ maxMemoryBytes: '67108864' }, { maxMemoryBytes: 2 ** 26 }],
  [{ maxMemoryBytes: '2G' }, { maxMemoryBytes: 2 ** 31 }],
  [{ timing: { electionMinMs: '2s', heartbeatMs: undefined } }, { timing: { electionMinMs: 2000 } }],
  [
    { limits: { maxCommandBytes: '1M', maxOutstanding: 5 } },
    { limits: { maxCommandBytes: 2 ** 20 }, servers: { maxOutstanding: 5 } },
  ],
  [{ checkpoints: { everyMs: '5m' } }, { checkpoints: { everyMs: 300_000 } }],
  [{ cluster: 'a'.repeat(32) }, { cluster: 'a'.repeat(32), bootstrap: false }],
])('accepts %j', (given, expected) => {
  expect(memberSettings({ ...common, ...(given as object) })).toMatchObject(expected);
});

it('names the required options if none are given', () => {
  expect(() => memberSettings(undefined as never)).toThrow('options must be an object with');
});

describe('a key that was read from a file', () => {
  const [one, two] = ['1', '2'].map((each) => Buffer.from(each.repeat(32))) as [Buffer, Buffer];

  it('is the same as text and as bytes', () => {
    expect(parseKeys({ ...common, key: `${one}\r\n` }).keys).toEqual([one]);
    const bytes = Buffer.from(`${one}\n`);
    // The raw bytes stay a key too, because an existing group may have derived its id from them.
    expect(parseKeys({ ...common, key: bytes }).keys).toEqual([one, bytes]);
  });

  it('may be one of several, one per line', () => {
    const keys = parseKeys({ ...common, key: `${one}\n${two}\n` }).keys.map((key) => Buffer.from(key));
    expect(keys).toEqual([one, two, Buffer.from(`${one}\n${two}`)]);
  });

  it.each([
    ['random bytes', Buffer.from([...one, 0x0a, 0xff, ...two, 0x0a])],
    ['PEM, whose first line is public', Buffer.from(`-----BEGIN PRIVATE KEY-----\n${one}\n`)],
    ['a text whose lines are not keys', Buffer.from(`${one}\nabc`)],
  ])('is unchanged if it is %s', (_, key) => {
    expect(parseKeys({ ...common, key }).keys).toEqual([key]);
  });
});

it('the type of paging accepts strings, and can be passed on to a group', () => {
  type Paging = Exclude<MemberOptions['paging'], boolean | undefined>;
  expectTypeOf<Paging>().toExtend<PagingOptions>();
  expectTypeOf<{ cacheBytes: string; overlayBytes: null }>().toExtend<Paging>();
});

describe('with a transport plugin', () => {
  const options = { ...common, plugins: { transport: () => expect.unreachable() } };

  it('passes on addresses of any syntax', () => {
    const [listen, advertise, other] = ['worker:0', 'unix:///run/n1.sock', 'worker-2'];
    expect(memberSettings({ ...options, listen, advertise, peers: [other] })).toMatchObject({
      listen,
      peers: { 'unix-run-n1.sock': advertise, 'worker-2': other },
    });
    expect(memberSettings({ ...options, join: [other] }).join).toEqual([other]);
    expect(() => memberSettings({ ...common, join: [other] })).toThrow('HOST:PORT');
  });

  it('does not compare the ids of peers if the process joins', () => {
    expect(memberSettings({ ...options, listen: 'a/b', peers: ['a:b'], join: ['c'] }).peers).toEqual({});
  });

  it('still checks addresses if the plugin is the built-in transport', () => {
    expect(() => memberSettings({ ...common, plugins: { transport: wsTransport }, join: ['host2'] })).toThrow(
      'HOST:PORT',
    );
  });

  it('still normalizes the addresses of the built-in transport', () => {
    expect(memberSettings({ ...options, listen: 'tcp://a:9001' })).toMatchObject({
      id: 'a-9001',
      listen: 'a:9001',
    });
  });

  it.each([
    [{ listen: '' }, 'non-empty'],
    [{ listen: 'x'.repeat(257) }, 'at most 256 bytes'],
    [{ listen: '127.0.0.1:0' }, 'port from 1'],
    [{ advertise: '0.0.0.0:9001' }, 'wildcard'],
    [{ listen: 'a/b', peers: ['a:b'] }, 'same node id'],
  ])('refuses an unusable address (%#)', (given, rule) => {
    expect(() => memberSettings({ ...options, ...given })).toThrow(rule);
  });
});
