import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ProcessSettings, StartSettings } from '@smalti/node/internal';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { runProgram } from '../../src/program/program.ts';
import type { AdminSettings } from '../../src/settings/admin-settings.ts';

let dir: string;

beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'smalti-flags-'));
  const keys = {
    'good.key': 'k'.repeat(32),
    'two.key': `${'a'.repeat(16)}\r\n\n ${'b'.repeat(16)} \n`,
    'short.key': 'k'.repeat(15),
    'empty.key': '\n\n',
    'many.key': Array.from({ length: 9 }, (_, i) => `${i}`.repeat(16)).join('\n'),
    'twice.key': `${'a'.repeat(16)}\n${'a'.repeat(16)}\n`,
    'long.key': 'x'.repeat(70_000),
    'not-json.json': '{"id": ',
    'array.json': '[]',
    'unknown.json': '{"idd": "n1"}',
    'bad-id.json': '{"id": 1}',
    'proto.json': '{"__proto__": {"id": "n1"}, "constructor": 1}',
    'timing.json': '{"timing": {"heartbeatMs": 0}}',
    'timing-name.json': '{"timing": {"toString": 1}}',
    'timing-order.json': '{"timing": {"electionMinMs": 500, "electionMaxMs": 400}}',
    'timing-ratio.json': '{"timing": {"heartbeatMs": 400}}',
    'timing-type.json': '{"timing": 5}',
    'limits.json': '{"limits": {"maxCommandBytes": 99999999}}',
    'good.token': `${'t'.repeat(20)}\n`,
    'short.token': 'tttt',
    'good.json': JSON.stringify({
      id: 'n2',
      peers: { n1: '127.0.0.1:9001', n2: '127.0.0.1:9002' },
      timing: { heartbeatMs: 50, electionMinMs: 300, electionMaxMs: 600 },
      limits: { maxCommandBytes: 2048, maxOutstanding: 5 },
      bootstrap: true,
    }),
  };
  for (const [name, content] of Object.entries(keys)) writeFileSync(join(dir, name), content);
});

afterAll(() => rmSync(dir, { recursive: true }));

beforeEach(() => vi.stubEnv('SMALTI_TOKEN', undefined));
afterEach(() => vi.unstubAllEnvs());

interface RunResult {
  readonly code: number;
  readonly error: string;
  readonly node: ProcessSettings | null;
  readonly start: StartSettings | null;
  readonly admin: AdminSettings | null;
  readonly keys: number;
}

async function run(...args: string[]): Promise<RunResult> {
  let error = '';
  let node: ProcessSettings | null = null;
  let start: StartSettings | null = null;
  let admin: AdminSettings | null = null;
  let keys = 0;
  const code = await runProgram(
    args,
    {
      node: async (settings, found) => {
        node = settings;
        keys = found.keys.length;
        return 0;
      },
      start: async (settings) => {
        start = settings;
        return 0;
      },
      admin: async (settings) => {
        admin = settings;
        return 0;
      },
      backup: async () => 0,
      verify: async () => 0,
      restore: async () => 0,
      recover: async () => 0,
      forget: async () => 0,
      dump: async () => 0,
      bench: async () => 0,
      copy: async () => 0,
      doctor: async () => 0,
      watch: async () => 0,
    },
    { out: () => {}, error: (text) => (error += text) },
  );
  return { code, error, node, start, admin, keys };
}

/** Returns valid node flags, with one of them changed or, if `value` is undefined, omitted. */
function nodeArgs(name?: string, value?: string): string[] {
  const flags: Record<string, string | undefined> = {
    id: 'n1',
    listen: '127.0.0.1:9001',
    peers: 'n1=127.0.0.1:9001,n2=127.0.0.1:9002',
    resp: '127.0.0.1:7001',
    http: '127.0.0.1:8001',
    data: join(dir, 'data'),
    'key-file': join(dir, 'good.key'),
  };
  if (name !== undefined) flags[name] = value;
  return [
    'node',
    ...Object.entries(flags).flatMap(([flag, given]) => (given === undefined ? [] : [`--${flag}=${given}`])),
  ];
}

describe('smalti node', () => {
  it('accepts valid flags', async () => {
    const { code, node, error } = await run(...nodeArgs(), '--bootstrap');
    expect(error).toBe('');
    expect(code).toBe(0);
    expect(node).toMatchObject({
      id: 'n1',
      network: 'smalti',
      cluster: null,
      group: null,
      listen: '127.0.0.1:9001',
      peers: { n1: '127.0.0.1:9001', n2: '127.0.0.1:9002' },
      bootstrap: true,
      logLevel: 'info',
    });
  });

  it('opens no Redis port without --resp', async () => {
    expect(await run(...nodeArgs('resp'))).toMatchObject({ code: 0, node: { resp: null } });
  });

  it.each(['id', 'listen', 'peers', 'http', 'data', 'key-file'])('requires --%s', async (name) => {
    const { code, error, node } = await run(...nodeArgs(name));
    expect({ code, node }).toEqual({ code: 2, node: null });
    expect(error).toMatch(new RegExp(`^smalti: BAD_OPTION --${name}: is missing: [^\\n]+\\n$`));
  });

  it.each([
    ['id', '', /must be a non-empty string/],
    ['id', 'a b', /must be 1 to 64 characters/],
    ['id', 'x'.repeat(65), /must be 1 to 64 characters/],
    ['id', 'n3', /does not list this node, n3/],
    ['listen', 'localhost', /must be HOST:PORT/],
    ['listen', '127.0.0.1:70000', /at most 65535/],
    ['listen', '127.0.0.1:0', /peers connect to it/],
    ['peers', '', /must be a non-empty string|must be a comma-separated list of ID=HOST:PORT/],
    ['peers', 'n1', /must be a comma-separated list of ID=HOST:PORT/],
    ['peers', 'n1=127.0.0.1:9001,', /remove the extra comma/],
    ['peers', 'n1=127.0.0.1', /the address of n1 must be HOST:PORT/],
    ['peers', 'n1=127.0.0.1:9001,n1=127.0.0.1:9002', /lists n1 twice/],
    ['peers', 'n1=127.0.0.1:9001,n2=127.0.0.1:9001', /gives n1 and n2 the same address/],
    ['peers', 'n2=127.0.0.1:9002', /does not list this node, n1/],
    ['peers', 'n 1=127.0.0.1:9002', /the id "n 1" must be 1 to 64/],
    ['advertise', '10.0.0.1:0', /peers connect to it/],
    ['join', '10.0.0.1', /must be HOST:PORT/],
    ['join', '10.0.0.1:9001,', /remove the extra comma/],
    ['preference', 'eager', /must be one of normal, reluctant, observer/],
    ['policy', 'some', /must be one of autopilot, none/],
    ['max-voters', '4', /must be odd: 4 voters tolerate no more failures than 3/],
    ['max-voters', '0', /must be a whole number from 1 to 255/],
    ['promote-after', 'soon', /must be a duration/],
    ['replace-after', '0', /must be a duration/],
    ['forget-after', '-1', /must be a duration/],
    ['sync', 'magic', /must be one of auto, replay, snapshot/],
    ['checkpoint-bytes', '100', /must be a size/],
    ['admin-token-file', 'nowhere.token', /cannot be read \(ENOENT\)/],
    ['admin-token-file', 'short.token', /must contain a token of 16 to 1024 .*, but has 4 characters/],
    ['resp', ':7001', /must be HOST:PORT/],
    ['resp', '127.0.0.1:9001', /is also the address of --listen/],
    ['http', '127.0.0.1:x', /must be HOST:PORT/],
    ['http', '127.0.0.1:7001', /is also the address of --resp/],
    ['data', '', /must be a non-empty string/],
    ['key-file', 'nowhere.key', /cannot be read \(ENOENT\); generate one with: node -p/],
    ['key-file', '.', /is not a file/],
    ['key-file', 'short.key', /the key on line 1 must have 16 to 1024 bytes, but has 15/],
    ['key-file', 'empty.key', /contains no key/],
    ['key-file', 'many.key', /contains more than 8 keys/],
    ['key-file', 'twice.key', /contains a duplicate key/],
    ['key-file', 'long.key', /is larger than 64 KiB/],
    ['network', 'a/b', /must be 1 to 64 characters/],
    ['cluster', 'abc', /must be 32 hex digits/],
    ['group', 'abc', /must be 64 hex digits/],
    ['log-level', 'loud', /must be one of debug, info, warn, error, silent/],
    ['config', '', /must be a non-empty string/],
    ['config', 'nowhere.json', /cannot be read \(ENOENT\)/],
    ['config', 'not-json.json', /is not valid JSON/],
    ['config', 'array.json', /must be a JSON object/],
  ])('refuses --%s %j', async (name, value, rule) => {
    const isFile = ['key-file', 'admin-token-file', 'config'].includes(name) && value !== '';
    const file = isFile ? join(dir, value) : value;
    const { code, error, node } = await run(...nodeArgs(name, file));
    expect({ code, node }).toEqual({ code: 2, node: null });
    const flag = name === 'id' && value === 'n3' ? 'peers' : name;
    expect(error.startsWith(`smalti: BAD_OPTION --${flag} "`)).toBe(true);
    expect(error).toMatch(rule);
    expect(error.match(/\n/g)).toHaveLength(1);
  });

  it.each([
    ['unknown.json', undefined, /"idd" in .*unknown.json: is unknown; expected one of id, data, listen/],
    ['proto.json', undefined, /"__proto__" in .*: is unknown/],
    ['bad-id.json', 'id', /"id" in .*bad-id.json 1: must be a non-empty string/],
    ['timing.json', undefined, /"timing.heartbeatMs" in .* 0: must be a duration from 1/],
    ['timing-name.json', undefined, /"timing.toString" in .*: is unknown/],
    ['timing-order.json', undefined, /"timing.electionMaxMs" in .* 400: must be more than electionMinMs/],
    ['timing-ratio.json', undefined, /must be at least three times heartbeatMs/],
    ['timing-type.json', undefined, /"timing" in .* 5: must be an object/],
    ['limits.json', undefined, /"limits.maxCommandBytes" in .* 99999999: must be a size/],
  ])('names what is wrong in %s', async (file, without, rule) => {
    const { code, error, node } = await run(...nodeArgs(without), '--config', join(dir, file));
    expect({ code, node }).toEqual({ code: 2, node: null });
    expect(error).toMatch(rule);
  });

  it('reads a config file with the same names, which flags override', async () => {
    const { error, node } = await run(...nodeArgs('peers'), '--config', join(dir, 'good.json'));
    expect(error).toBe('');
    expect(node).toMatchObject({
      id: 'n1',
      peers: { n1: '127.0.0.1:9001', n2: '127.0.0.1:9002' },
      bootstrap: true,
      timing: { heartbeatMs: 50, electionMinMs: 300, electionMaxMs: 600 },
      limits: { maxCommandBytes: 2048 },
      servers: { maxOutstanding: 5 },
    });
    expect(node?.limits).not.toHaveProperty('maxOutstanding');
  });

  it('joins a group without listing its members, with a role preference', async () => {
    const joining = ['--join', '10.0.0.1:9001, 10.0.0.2:9001', '--preference', 'observer'];
    const { error, node } = await run(...nodeArgs('peers'), ...joining, '--advertise', '10.0.0.9:9001');
    expect(error).toBe('');
    expect(node).toHaveProperty('peers', {});
    expect(node).toMatchObject({
      join: ['10.0.0.1:9001', '10.0.0.2:9001'],
      advertise: '10.0.0.9:9001',
      preference: 'observer',
      policy: 'autopilot',
    });
    expect(node).toHaveProperty('autopilot', {});
  });

  it('accepts a cluster id without peers, and waits to be dialled by the members', async () => {
    const cluster = 'c'.repeat(32);
    const { error, node } = await run(...nodeArgs('peers'), '--cluster', cluster);
    expect({ error, node }).toMatchObject({
      error: '',
      node: { cluster, join: [], bootstrap: false },
    });
    expect(node).toHaveProperty('peers', {});
  });

  it('accepts checkpoint and catch-up settings', async () => {
    const { node } = await run(...nodeArgs(), '--sync', 'snapshot', '--checkpoint-bytes=8192');
    expect(node).toMatchObject({ sync: 'snapshot', checkpoints: { everyBytes: 8192 } });
    const { node: usual } = await run(...nodeArgs());
    expect(usual).toHaveProperty('sync', 'auto');
    expect(usual).toHaveProperty('checkpoints', {});
  });

  it('bootstraps a group alone, with the given autopilot settings', async () => {
    const policy = ['--max-voters=3', '--promote-after=10', '--replace-after=20', '--forget-after=30'];
    const { node } = await run(...nodeArgs('peers'), '--bootstrap', ...policy);
    expect(node).toHaveProperty('peers', {});
    expect(node).toMatchObject({
      bootstrap: true,
      join: [],
      autopilot: { maxVoters: 3, promoteAfterMs: 10, replaceAfterMs: 20, forgetAfterMs: 30 },
    });
  });

  it.each([
    [['--bootstrap', '--join', '10.0.0.1:9001'], /--join "10.0.0.1:9001": cannot be given with --bootstrap/],
    [
      ['--bootstrap', '--preference', 'observer'],
      /--preference "observer": cannot be given with --bootstrap/,
    ],
    [['--policy', 'none', '--max-voters', '3'], /--policy "none": makes --max-voters ineffective/],
  ])('refuses %j', async (args, rule) => {
    const { code, error, node } = await run(...nodeArgs(), ...args);
    expect({ code, node }).toEqual({ code: 2, node: null });
    expect(error).toMatch(rule);
  });

  it('reads the token from a file or from the environment, and never prints it', async () => {
    expect((await run(...nodeArgs())).node?.adminToken).toBe(null);
    const { node } = await run(...nodeArgs('admin-token-file', join(dir, 'good.token')));
    expect(node?.adminToken).toBe('t'.repeat(20));
    vi.stubEnv('SMALTI_TOKEN', 'e'.repeat(20));
    expect((await run(...nodeArgs())).node?.adminToken).toBe('e'.repeat(20));
    vi.stubEnv('SMALTI_TOKEN', 'secret');
    const { code, error } = await run(...nodeArgs());
    expect(code).toBe(2);
    expect(error).toMatch(/^smalti: BAD_OPTION SMALTI_TOKEN: must contain a token/);
    expect(error).not.toContain('secret');
  });

  it('reads several keys from a file, with any line endings', async () => {
    expect(await run(...nodeArgs('key-file', join(dir, 'two.key')))).toMatchObject({ code: 0, keys: 2 });
  });

  it('never prints a key', async () => {
    const { error } = await run(...nodeArgs('key-file', join(dir, 'short.key')));
    expect(error).not.toContain('kkkk');
  });
});

describe('values as users type them', () => {
  it('reach a node', async () => {
    const typed = '--max-memory 2G --replace-after 5m --log-level INFO --resp redis://localhost --http 8080';
    const { node } = await run(...nodeArgs(), ...typed.split(' '));
    expect(node).toMatchObject({
      maxMemoryBytes: 2 ** 31,
      autopilot: { replaceAfterMs: 300_000 },
      logLevel: 'info',
      resp: 'localhost:6379',
      http: '127.0.0.1:8080',
    });
  });

  it('add up if --peers is repeated, unless the later list names a node again', async () => {
    const peersWith = async (later: string) =>
      Object.keys((await run(...nodeArgs(), '--peers', later)).node?.peers ?? {});
    expect(await peersWith('n3=9003')).toEqual(['n1', 'n2', 'n3']);
    expect(await peersWith('n1=9001')).toEqual(['n1']);
  });

  it('reach an admin command', async () => {
    const { admin } = await run(
      'status',
      '--http',
      'http://a:8001/',
      '--http',
      '8002,b:8003',
      '--timeout',
      '2s',
    );
    expect(admin).toMatchObject({
      http: ['a:8001', '127.0.0.1:8002', 'b:8003'],
      timeoutMs: 2000,
      tls: null,
    });
  });

  it('make an admin command use TLS for an https URL', async () => {
    expect((await run('status', '--http', 'https://a')).admin).toMatchObject({
      http: ['a:443'],
      tls: { ca: null },
    });
  });

  it('stop smalti start if its nodes would silently have no password', async () => {
    vi.stubEnv('SMALTI_PASSWD', 'secret');
    expect(await run('start')).toMatchObject({
      code: 2,
      error: expect.stringContaining('did you mean SMALTI_PASSWORD?'),
    });
  });
});

describe('smalti start', () => {
  it('has defaults', async () => {
    const { start } = await run('start');
    expect(start).toMatchObject({ nodes: null, basePort: 7_000, fresh: false, logLevel: 'info' });
    expect(start?.data).toMatch(/\/\.smalti$/);
  });

  it('accepts a certificate and its key, as a node does', async () => {
    const cert = ['--tls-cert-file', 'a.crt'];
    const { start } = await run('start', ...cert, '--tls-key-file', 'a.key');
    expect(start?.tls).toEqual({ certFile: 'a.crt', keyFile: 'a.key', optional: false });
    expect(await run('start', ...cert)).toMatchObject({
      code: 2,
      error: expect.stringMatching(/^smalti: BAD_OPTION --tls-key-file: is missing/),
    });
  });

  it.each([
    ['--nodes', '0', /whole number from 1 to 25/],
    ['--nodes', '26', /whole number from 1 to 25/],
    ['--nodes', 'three', /whole number/],
    ['--nodes', '1.5', /whole number/],
    ['--base-port', '0', /whole number from 1 to 63510/],
    ['--base-port', '63511', /whole number from 1 to 63510/],
    ['--base-port', '-1', /whole number/],
    ['--data', '', /must be a non-empty string/],
    ['--log-level', 'x', /must be one of/],
  ])('refuses %s %j', async (flag, value, rule) => {
    const { code, error, start } = await run('start', `${flag}=${value}`);
    expect({ code, start }).toEqual({ code: 2, start: null });
    expect(error.startsWith(`smalti: BAD_OPTION ${flag} "${value}": `)).toBe(true);
    expect(error).toMatch(rule);
  });
});

describe('admin commands', () => {
  const incarnation = 'ab'.repeat(16);

  it.each([
    [['status'], { name: 'status' }],
    [['audit'], { name: 'audit' }],
    [['members'], { name: 'members' }],
    [['transfer'], { name: 'transfer', to: null }],
    [['transfer', 'n2'], { name: 'transfer', to: 'n2' }],
    [['skip', '7', '--reason', 'ticket 17'], { name: 'skip', index: 7, reason: 'ticket 17' }],
    [['promote', 'n2'], { name: 'promote', nodes: ['n2'] }],
    [['demote', `n2@${incarnation}`], { name: 'demote', nodes: [`n2@${incarnation}`] }],
    [['remove', 'n4', 'n5'], { name: 'remove', nodes: ['n4', 'n5'] }],
    [['add', 'n4'], { name: 'add', id: 'n4', incarnation: null, address: null, preference: null }],
    [
      ['add', `n4@${incarnation}`, '10.0.0.4:9001', '--preference', 'reluctant'],
      { name: 'add', id: 'n4', incarnation, address: '10.0.0.4:9001', preference: 'reluctant' },
    ],
  ])('accept %j', async (args, command) => {
    const { code, error, admin } = await run(...args, '--http', '127.0.0.1:1,127.0.0.1:2', '--json');
    expect({ code, error }).toEqual({ code: 0, error: '' });
    const http = ['127.0.0.1:1', '127.0.0.1:2'];
    expect(admin).toMatchObject({ command, http, json: true, force: false, timeoutMs: 10_000, token: null });
  });

  it('read a token from a private source or from the command line', async () => {
    const file = join(dir, 'good.token');
    expect((await run('transfer', '--token-file', file)).admin?.token).toBe('t'.repeat(20));
    expect((await run('transfer', '--token', 'x')).admin?.token).toBe('x');
    vi.stubEnv('SMALTI_TOKEN', 'e'.repeat(20));
    expect((await run('transfer')).admin?.token).toBe('e'.repeat(20));
  });

  it.each([
    [['remove'], /missing required argument/],
    [['add'], /missing required argument/],
    [['add', 'n4', 'nowhere'], /ADDRESS "nowhere": must be HOST:PORT/],
    [['add', 'n 4'], /NODE "n 4": must be 1 to 64 characters/],
    [['add', 'n4', '--preference', 'eager'], /--preference "eager": must be one of/],
    [['remove', 'n4@xyz'], /NODE "n4@xyz": must be ID or ID@INCARNATION/],
    [['remove', 'n4,n5'], /NODE "n4,n5": must be 1 to 64 characters/],
    [['members', 'n4'], /too many arguments/],
    [['members', '--http', 'nowhere'], /--http "nowhere": must be HOST:PORT/],
    [['transfer', '--timeout', '0'], /--timeout "0": must be a duration/],
    [['skip', '7'], /--reason: must give the reason/],
    [['skip', '7', '--reason', ' '], /--reason " ": must be a string of 1 to 1024 bytes/],
    [['skip', 'x', '--reason', 'y'], /INDEX "x": must be a whole number/],
    [['transfer', '--force'], /unknown option '--force'/],
    [['transfer', '--token', 'x', '--token-file', 'y'], /--token: cannot be given with --token-file/],
    [['transfer', '--token-file', '/nowhere/token'], /--token-file "\/nowhere\/token": cannot be read/],
  ])('refuse %j', async (args, rule) => {
    const { code, error, admin } = await run(...args);
    expect({ code, admin }).toEqual({ code: 2, admin: null });
    expect(error).toMatch(rule);
    expect(error.match(/\n/g)).toHaveLength(1);
  });
});

describe('smalti', () => {
  it.each([
    [['node', '--nope'], /unknown option '--nope'/],
    [['node', '--lissten', 'x'], /Did you mean --listen\?/],
    [['start', '--nodes'], /argument missing/],
    [['stat'], /unknown command 'stat'.*; see smalti --help/],
    [['start', 'extra'], /too many arguments.*extra; see smalti start --help/],
  ])('refuses %j', async (args, rule) => {
    const { code, error } = await run(...args);
    expect(code).toBe(2);
    expect(error).toMatch(/^smalti: BAD_OPTION /);
    expect(error).toMatch(rule);
    expect(error.match(/\n/g)).toHaveLength(1);
  });

  it('prints its usage and its version', async () => {
    expect((await run('--help')).code).toBe(0);
    expect((await run('node', '--help')).code).toBe(0);
    expect((await run('--version')).code).toBe(0);
    expect((await run()).code).toBe(2);
  });
});
