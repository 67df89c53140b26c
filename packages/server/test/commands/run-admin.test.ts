import { type AddressInfo, createServer, type Server } from 'node:net';
import { type AdminCommand, type AdminSettings, runAdmin } from '@smalti/cli/internal';
import { freePort } from '@smalti/config/free-port';
import { SmaltiError, silentLogger } from '@smalti/core';
import { ARCHIVE_REPORT, type ArchiveStatus, archiveReport } from '@smalti/node/internal';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { archiveStatus, FakeGroup, fakeService } from '../support/fake-group.ts';

const token = 'the-token-of-the-operator';
let group: FakeGroup;
let service: ReturnType<typeof fakeService>;
let server: HttpServer;
let nodeAddress: string;
let other: Server | null = null;

beforeEach(async () => {
  group = new FakeGroup();
  for (const [id, role] of [
    ['n10', 'learner'],
    ['n2', 'voter'],
    ['n1', 'voter'],
  ]) {
    const member = { id, role, incarnation: 'ab'.repeat(16), address: `10.0.0.1:${id?.slice(1)}` };
    group.extraStatus.members.push({
      ...member,
      preference: 'normal',
      heard: true,
      match: role === 'voter' ? 12 : null,
    });
  }
  service = fakeService(group);
  server = new HttpServer(service, silentLogger, { adminToken: token });
  nodeAddress = `127.0.0.1:${await server.listen('127.0.0.1:0')}`;
});

afterEach(async () => {
  await server.close(10);
  if (other !== null) await new Promise((resolve) => other?.close(resolve));
  other = null;
});

/** Starts a server that sends `answer` to every client, or disconnects. */
async function startForeignServer(answer: string): Promise<string> {
  other = createServer((socket) => {
    socket.on('error', () => {});
    socket.once('data', () => socket.end(answer));
  });
  await new Promise<void>((resolve) => other?.listen(0, '127.0.0.1', resolve));
  return `127.0.0.1:${(other.address() as AddressInfo).port}`;
}

async function run(command: AdminCommand, changes: Partial<AdminSettings> = {}) {
  let out = '';
  let error = '';
  const settings = {
    command,
    http: [nodeAddress],
    token,
    force: false,
    timeoutMs: 10_000,
    json: false,
    ...changes,
  };
  const code = await runAdmin(settings, {
    out: (text) => (out += text),
    error: (text) => (error += text),
  });
  return { code, out, error };
}

const REMOVE: AdminCommand = { name: 'remove', nodes: ['n2'] };

describe('smalti status on the backups', () => {
  const FAILING = { ageMs: 720_000, error: '403 \u001b[2J\nDenied', warnings: ['a second \u009b writer'] };
  const FAILURE_LINES = [
    'backups to s3://b/p FAIL, and the last good backup is 12 min old: 403 \\u001b[2J\\nDenied',
    'backup warning: a second \\u009b writer',
  ];
  const lines = async (changes?: Partial<AdminSettings>) => {
    const { code, out } = await run({ name: 'status' }, changes);
    expect(code).toBe(0);
    return out.split('\n').filter((line) => /^[a-z ]*backup/.test(line));
  };
  const answer = (peer: string, status: ArchiveStatus | null) => {
    const report = archiveReport({ archive: status === null ? null : { status } });
    group.answers.set(`${peer} ${ARCHIVE_REPORT}`, JSON.stringify(report));
  };
  const follow = (leader: string | null) => {
    const status = group.status();
    group.status = () => ({ ...status, role: 'follower', leader }) as never;
  };

  it('prints nothing without an archive', async () => {
    answer('n2', null);
    expect(await lines()).toEqual([]);
  });

  it.each([
    [{ ageMs: 4_000 }, ['backups to s3://b/p work; the last good backup is 4 s old']],
    [{}, ["no backup is known yet in s3://b/p; the leader's first attempt has not finished"]],
    [{ error: 'timed out' }, ['backups to s3://b/p FAIL, and no good backup is known: timed out']],
    [FAILING, FAILURE_LINES],
    [{ ageMs: 0, history: '0a1b2c3d' }, [expect.stringContaining('work'), 'backup history: 0a1b2c3d']],
  ])('describes %j on the leader, and on a follower without an archive', async (status, expected) => {
    service.archive = { status: archiveStatus(status) };
    expect(await lines()).toEqual(expected);
    service.archive = null;
    follow('n2');
    answer('n2', archiveStatus(status));
    const warning = expect.stringMatching(/^backup warning: no archive is configured on n1,/);
    expect(await lines()).toEqual([...expected, warning]);
  });

  it("sets the leader's trouble, and keeps its state", async () => {
    service.archive = { status: archiveStatus({ error: 'timed out' }) };
    expect((await run({ name: 'status' })).out).toMatch(/ online; backups fail$/m);
    expect(JSON.parse((await run({ name: 'status' }, { json: true })).out)[0].status).toMatchObject({
      trouble: 'backups fail: timed out',
      backups: { state: 'failing', reason: 'timed out', ageMs: null },
    });
  });

  it.each(['n2', 'n10'])('fails if only %s has an archive, which does not lead', async (peer) => {
    answer(peer, archiveStatus());
    expect(await lines()).toEqual([expect.stringMatching(/FAIL.*no archive is configured on the leader n1/)]);
  });

  it('admits that it does not know without an answer of a leader', async () => {
    service.archive = { status: archiveStatus() };
    follow('n2');
    expect(await lines()).toEqual([expect.stringMatching(/is unknown: the leader n2 did not report/)]);
    follow(null);
    expect(await lines()).toEqual([expect.stringMatching(/is unknown: there is no leader/)]);
  });
});

describe('operator output shows', () => {
  it('members, aligned, the leader first', async () => {
    const { code, out, error } = await run({ name: 'members' }, { token: null });
    expect({ code, error }).toEqual({ code: 0, error: '' });
    expect(out).toBe(
      [
        'NODE  ROLE     HEARD  PREFERENCE  ON DISK  ADDRESS      INCARNATION',
        `n1    leader   yes    normal      12       10.0.0.1:1   ${'ab'.repeat(16)}`,
        `n2    voter    yes    normal      12       10.0.0.1:2   ${'ab'.repeat(16)}`,
        `n10   learner  yes    normal      -        10.0.0.1:10  ${'ab'.repeat(16)}`,
        '2 of 3 members vote, n1 is the leader, according to n1; committed 0',
        '',
      ].join('\n'),
    );
  });

  it.each([
    [3, ['n3'], '2 of 3 voters are up (down: n3): one more failure stops the group'],
    [5, ['n5'], '4 of 5 voters are up (down: n5): the group tolerates 1 more failure'],
    [
      3,
      ['n2', 'n3'],
      'n1 can reach 1 of 3 voters (unreachable: n2, n3): writes through this node fail until it reaches 1 more',
    ],
  ])('the consequence if, of %i voters, %j are unreachable', async (count, silent, line) => {
    group.extraStatus.members = Array.from({ length: count }, (_, i) => {
      const id = `n${i + 1}`;
      return { id, role: 'voter', incarnation: 'ab', address: `${id}:1`, heard: !silent.includes(id) };
    });
    const members = (await run({ name: 'members' })).out.split('\n');
    expect(members.filter((row) => / voter +no /.test(row))).toHaveLength(silent.length);
    expect(members.at(-2)).toBe(line);
    const { code, out } = await run({ name: 'status' });
    expect([code, out.split('\n').at(-2)]).toEqual([0, line]);
  });

  it.each([
    [['n3'], '2 of 3 voters are up (down: n3): one more failure stops the group'],
    [['n2', 'n3'], '1 of 3 voters are up (down: n2, n3): a majority needs 1 more'],
  ])('that the stalled voters %j count as down', async (stalled, line) => {
    const voter = { role: 'voter', incarnation: 'ab', address: 'x:1', heard: true };
    group.extraStatus.members = ['n1', 'n2', 'n3'].map((id) => ({
      ...voter,
      id,
      stalled: stalled.includes(id),
    }));
    const { out } = await run({ name: 'status' });
    expect(out).toContain('n3 is stalled');
    expect(out).toContain(line);
  });

  it('that two nodes run under one id, and what to do', async () => {
    const member = { id: 'n2', heard: true };
    group.extraStatus.members = [
      { ...member, role: 'learner', incarnation: 'cd', address: '10.0.0.9:2' },
      { ...member, role: 'voter', incarnation: 'ab', address: '10.0.0.1:2' },
    ];
    const { out } = await run({ name: 'members' });
    expect(out).toContain('two nodes have the id n2, at 10.0.0.1:2 and 10.0.0.9:2: ');
    expect(out).toContain('smalti remove n2@cd\n');
  });

  it('the memory, the disk and the plugins in the status', async () => {
    service.memory = { use: { used: 2 ** 20, limit: 2 ** 30 }, full: [] };
    service.disk = { used: 2_048, free: 2 ** 31, total: 2 ** 32 };
    service.plugins = { status: [{ kind: 'transport', name: 'ws', version: '1.2.3' }] };
    expect((await run({ name: 'status' })).out).toContain(
      [
        'NODE  MEMORY   LIMIT    DISK     DISK FREE',
        'n1    1.0 MiB  1.0 GiB  2.0 KiB  2.0 GiB',
        '',
        'PLUGIN  VERSION  KIND       NODES',
        'ws      1.2.3    transport  n1',
      ].join('\n'),
    );
  });

  it('no node of smalti start that the group has removed', async () => {
    const nowhere = `127.0.0.1:${await freePort()}`;
    const http = [nodeAddress, nowhere];
    expect(await run({ name: 'status' }, { http, started: ['n1', 'n3'] })).toMatchObject({
      code: 0,
      error: '',
    });
    expect(await run({ name: 'status' }, { http, started: ['n1', 'n2'] })).toMatchObject({ code: 1 });
  });

  it('the audit records of all queried nodes, without control characters', async () => {
    const entry = {
      time: 1_700_000_000_000,
      node: 'n1',
      order: 'skip',
      by: '10.0.0.9',
      outcome: 'done',
    } as const;
    service.audit = {
      entries: [
        { ...entry, detail: 'skip entry 7: \u001b[2J' },
        { ...entry, detail: 'remove n3', time: 0 },
      ],
    };
    expect(await run({ name: 'audit' }, { http: [nodeAddress, nodeAddress] })).toEqual({
      code: 0,
      error: '',
      out: [
        'TIME                  NODE  ORDER                    OUTCOME  BY',
        ...Array(2).fill('1970-01-01T00:00:00Z  n1    remove n3                done     10.0.0.9'),
        ...Array(2).fill('2023-11-14T22:13:20Z  n1    skip entry 7: \\u001b[2J  done     10.0.0.9'),
        '',
      ].join('\n'),
    });
    const { code, out, error } = await run({ name: 'audit' }, { token: null });
    expect([code, out]).toEqual([1, '']);
    expect(error).toMatch(/^smalti: UNAUTHORIZED /);
  });

  it('one JSON document for a program', async () => {
    const { code, out } = await run({ name: 'members' }, { json: true });
    expect(code).toBe(0);
    expect(JSON.parse(out)).toMatchObject({ id: 'n1', leader: 'n1', members: [{}, {}, {}] });
    const statuses = await run({ name: 'status' }, { json: true });
    expect(JSON.parse(statuses.out)).toMatchObject([
      { http: nodeAddress, status: { id: 'n1', role: 'leader' } },
    ]);
  });

  it('the status of every listed node, and which are unreachable', async () => {
    const nowhere = `127.0.0.1:${await freePort()}`;
    const { code, out, error } = await run({ name: 'status' }, { http: [nodeAddress, nowhere] });
    expect(code).toBe(1);
    const [head, first, second] = out.split('\n');
    expect(head).toMatch(/^NODE +HTTP +ROLE +VOTES +LEADER +TERM +COMMITTED +APPLIED +STATE$/);
    expect(first).toMatch(/^n1 +127.0.0.1:\d+ +leader +yes +n1 +2 +0 +0 +online$/);
    expect(second).toMatch(/^- +127.0.0.1:\d+ .* UNREACHABLE$/);
    expect(error).toMatch(/^smalti: UNREACHABLE .*ECONNREFUSED/);
  });

  it('whether a node with a divergence alarm is online', async () => {
    const status = group.status();
    const checkpoints = { kept: [], open: null, cutting: null, divergenceAlarm: 'it diverged' } as never;
    group.status = () => ({ ...status, checkpoints, trouble: 'it diverged' });
    expect((await run({ name: 'status' })).out).toMatch(/ online; it diverged$/m);
    service.online = false;
    expect((await run({ name: 'status' })).out).toMatch(/ offline; it diverged$/m);
  });

  it('why a diverged node is not repaired', async () => {
    const status = group.status();
    group.status = () => ({ ...status, trouble: 'it diverged; cannot save the state' });
    group.at = () => Promise.reject(new SmaltiError('DIVERGED', 'it diverged'));
    expect(await run({ name: 'status' })).toMatchObject({
      code: 1,
      error: expect.stringMatching(/^smalti: DIVERGED .*cannot save the state/),
    });
  });

  it('no control characters', async () => {
    group.extraStatus.members.splice(0, 3, {
      id: 'n1',
      role: 'voter',
      address: '\u001b[2Jx',
      incarnation: 'x',
    });
    expect((await run({ name: 'members' })).out).toContain('?[2Jx');
  });
});

describe('an admin operation', () => {
  it('goes through the first node that can run it, and is reported', async () => {
    const nowhere = `127.0.0.1:${await freePort()}`;
    const { code, out } = await run(REMOVE, { http: [nowhere, nodeAddress], force: true, timeoutMs: 77 });
    expect(code).toBe(0);
    expect(out).toMatch(/^n2: removed\nNODE /);
    expect(group.asked).toEqual([
      [
        [{ type: 'remove', node: 'n2' }],
        { force: true, timeoutMs: 77, by: '127.0.0.1, with the admin token' },
      ],
    ]);
  });

  it('reports an id that no member has, which may be a typo', async () => {
    const { code, out } = await run({ name: 'remove', nodes: ['n2', 'n22'] });
    expect(code).toBe(0);
    const lines = ['n2: removed', 'n22: not a member according to n1; nothing was changed'];
    expect(out.split('\n').slice(0, 2)).toEqual(lines);
  });

  it.each<[AdminCommand, unknown]>([
    [{ name: 'promote', nodes: ['n2', 'n3'] }, [{ type: 'promote' }, { type: 'promote', node: 'n3' }]],
    [{ name: 'demote', nodes: ['n2'] }, [{ type: 'demote', node: 'n2' }]],
    [{ name: 'transfer', to: 'n2' }, 'transfer'],
    [
      {
        name: 'add',
        id: 'n2',
        incarnation: null,
        address: '10.0.0.7:9001',
        preference: 'observer',
      },
      [{ type: 'add', member: { id: 'n2', address: '10.0.0.7:9001', preference: 'observer' } }],
    ],
  ])('%j', async (command, asked) => {
    expect(await run(command)).toMatchObject({ code: 0, error: '' });
    expect(group.asked.map(([first]) => first)).toMatchObject([asked]);
  });

  it('asks the next node for a skip if the first does not lead', async () => {
    const no = new SmaltiError('SKIP_REFUSED', 'n2 does: ask there', { details: { reason: 'not-leader' } });
    group.failures.push(no);
    const done = await run(
      { name: 'skip', index: 7, reason: 'ticket 17' },
      { http: [nodeAddress, nodeAddress] },
    );
    expect(done).toMatchObject({ code: 0, error: '' });
    expect(done.out).toMatch(/^the command in entry 7 is skipped: restart the nodes whose state machine/);
    expect(group.asked.map(([what, index]) => [what, index])).toEqual([
      ['skip', 7],
      ['skip', 7],
    ]);
    group.failures.push(new SmaltiError('SKIP_REFUSED', 'n3 may', { details: { reason: 'not-all-failed' } }));
    const refused = await run({ name: 'skip', index: 8, reason: 'x' }, { http: [nodeAddress, nodeAddress] });
    expect(refused).toMatchObject({
      code: 1,
      error: `smalti: SKIP_REFUSED (not-all-failed) ${nodeAddress}: n3 may\n`,
    });
    expect(group.asked.length).toBe(3);
  });

  it('prints a refusal with its reason, as text and as JSON', async () => {
    const no = new SmaltiError('MEMBERSHIP_REFUSED', 'too risky', {
      outcome: 'not-applied',
      details: { reason: 'quorum-at-risk' },
    });
    group.failures.push(no, no);
    const people = await run(REMOVE);
    expect(people).toMatchObject({ code: 1, out: '' });
    expect(people.error).toBe(`smalti: MEMBERSHIP_REFUSED (quorum-at-risk) ${nodeAddress}: too risky\n`);
    const programs = await run(REMOVE, { json: true });
    expect(programs.code).toBe(1);
    expect(JSON.parse(programs.out)).toMatchObject({
      code: 'MEMBERSHIP_REFUSED',
      outcome: 'not-applied',
      reason: 'quorum-at-risk',
    });
  });

  it('needs the token, and asks no other node when it is wrong', async () => {
    const { code, error } = await run(REMOVE, { token: 'another', http: [nodeAddress, nodeAddress] });
    expect(code).toBe(1);
    expect(error).toMatch(/^smalti: UNAUTHORIZED /);
    expect(group.asked).toEqual([]);
  });

  it('exits with 2 if the group rejects it as invalid', async () => {
    const { code, error } = await run({
      name: 'add',
      id: 'n77',
      incarnation: null,
      address: null,
      preference: null,
    });
    expect(code).toBe(2);
    expect(error).toMatch(/give the incarnation/);
  });

  it('does not claim that nothing happened when the response is lost, and does not try another node', async () => {
    const lost = await startForeignServer('');
    const { code, error } = await run(REMOVE, { http: [lost, nodeAddress] });
    expect(code).toBe(1);
    expect(error).toMatch(
      /^smalti: NO_ANSWER .*may have been applied, or may still be: check with smalti members/,
    );
    expect(group.asked).toEqual([]);
    const json = await run(REMOVE, { http: [lost], json: true });
    expect(JSON.parse(json.out)).toMatchObject({ code: 'NO_ANSWER', outcome: 'unknown' });
  });

  it.each([
    [
      '-ERR this port speaks the Redis protocol, and no HTTP: that is spoken at 127.0.0.1:8001\r\n',
      'this is a Redis port, not an HTTP port; use --http 127.0.0.1:8001',
    ],
    [
      '-NOAUTH Authentication required.\r\n',
      "this is a Redis port, not an HTTP port; use the node's --http address",
    ],
    ['220 mail\r\n', "this is not an HTTP port; use the node's --http address"],
  ])('detects a server that does not speak HTTP: %j', async (answer, why) => {
    const elsewhere = await startForeignServer(answer);
    const { code, error } = await run({ name: 'status' }, { http: [elsewhere] });
    expect([code, error]).toEqual([1, `smalti: NO_ANSWER ${elsewhere}: ${why}\n`]);
  });

  it('detects a server that is not Smalti', async () => {
    const elsewhere = await startForeignServer('HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n<html>');
    const { code, error } = await run({ name: 'members' }, { http: [elsewhere] });
    expect(code).toBe(1);
    expect(error).toMatch(/unexpected response with status \d+; use the node's --http address\n$/);
  });
});
