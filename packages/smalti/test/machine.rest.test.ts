import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freeAddresses } from '@smalti/config/free-port';
import { THOROUGH } from '@smalti/config/thorough';
import { silentLogger } from '@smalti/core';
import { afterAll, describe, expect, expectTypeOf, it, vi } from 'vitest';
import { defineMachine, jsonCodec, type NodeMachine, openSmalti, RejectCommand } from '../src/index.ts';
import { oldShop, shop } from './shop.config.ts';

const home = mkdtempSync(join(tmpdir(), 'smalti-machine-'));
afterAll(() => rmSync(home, { recursive: true }));

const [KEY, TOKEN] = ['the key of the machine tests', 'the-admin-token-of-the-machine-tests'];
const CONFIG = ['--config', join(import.meta.dirname, 'shop.config.ts')];
const KEY_FILE = ['--key-file', join(home, 'key')];
writeFileSync(join(home, 'key'), KEY, { mode: 0o600 });
const LONG_TIMEOUT = { timeout: 30_000 };
const addresses = await freeAddresses(4);

const optionsOf = (name: string, listen = addresses[3] as string) => ({
  data: join(home, name),
  listen,
  key: KEY,
  http: '127.0.0.1:0',
  adminToken: TOKEN,
  logger: silentLogger,
  timing: { heartbeatMs: 50, electionMinMs: 300, electionMaxMs: 600 },
});

async function get(member: { servers: { http: string | null } }, path: string) {
  const response = await fetch(`http://${member.servers.http}${path}`, {
    headers: { authorization: `Bearer ${TOKEN}` },
  });
  return { status: response.status, text: await response.text() };
}

/** Runs the command line, and returns what it printed, also if it failed. */
async function smalti(...args: string[]): Promise<string> {
  const command = [join(import.meta.dirname, '../src/main.ts'), ...args];
  const env = { ...process.env, SMALTI_TOKEN: TOKEN };
  const { stdout, stderr } = await promisify(execFile)(process.execPath, command, { env }).catch(
    (error) => error,
  );
  return stdout + stderr;
}

describe('three members with a defined machine', () => {
  const peers = addresses.slice(0, 3);
  const options = (at: number) => ({
    ...optionsOf(`n${at}`, peers[at]),
    peers,
    checkpoints: { keepBytes: 0 },
  });
  const openNew = (at: number) => openSmalti({ ...options(at), machine: shop });
  type Member = Awaited<ReturnType<typeof openNew>>;
  const members: Member[] = [];
  const member = (at: number) => members[at] as Member;
  const closeAll = () => Promise.all(members.map((each) => each.close()));
  afterAll(closeAll);

  it('applies typed commands in call order, and rolls a rejected one back', async () => {
    const opened = await Promise.all([0, 1, 2].map((at) => openSmalti({ ...options(at), machine: oldShop })));
    members.push(...(opened as Member[]));
    const { commands } = member(0);
    expectTypeOf(commands.sell).returns.resolves.toEqualTypeOf<{ left: number; price: number }>();
    expectTypeOf(commands.supply).parameter(0).toEqualTypeOf<{ item: string; count: number }>();
    const calls = [commands.supply({ item: 'tea', count: 1 }), commands.sell('tea'), commands.sell('tea')];
    expect(await Promise.allSettled(calls)).toMatchObject([
      { value: 1 },
      { value: { left: 0, price: 10 } },
      { reason: { code: 'REJECTED', outcome: 'not-applied', cause: { reason: 'SOLD_OUT' } } },
    ]);
    expect(await member(1).queries.stock('tea')).toBe(0);
    await expect(commands.sell('tea', 2 as never)).rejects.toThrow('a call takes one input');
    const unknown = { ...shop.command('sell', 'tea'), name: 'steal' };
    await expect(member(0).group.execute(unknown)).rejects.toMatchObject({ code: 'ENCODING' });
  });

  it('upgrades its handlers one member at a time', async () => {
    await member(0).commands.supply({ item: 'tea', count: 10 });
    for (const at of [0, 1]) {
      await member(at).close();
      members[at] = await openNew(at);
      expect(await member(at).commands.sell('tea')).toMatchObject({ price: 10 });
    }
    await expect(member(0).commands.delist('tea', { timeoutMs: 50 })).rejects.toThrow('needs version 2');
    const held = member(0).commands.delist('coffee', { timeoutMs: 60_000 });
    await member(2).close();
    members[2] = await openNew(2);
    expect(await held).toBe(false);
    expect(await member(2).commands.sell('tea')).toEqual({ left: 7, price: 12 });
  });

  it('catches up by fetching only the chunks that changed', async () => {
    const photograph = (item: number) =>
      member(0).commands.photograph({ item: `${item}`, photo: randomBytes(8_192) });
    await Promise.all(Array.from({ length: 200 }, (_, item) => photograph(item)));
    await member(2).group.checkpoints.take();
    await member(2).close();
    for (const item of [7, 8, 9]) {
      await photograph(item);
      await Promise.all([0, 1].map((at) => member(at).group.checkpoints.take()));
    }
    const behind = member(2).group.status().log.last;
    await vi.waitFor(() => {
      for (const at of [0, 1]) expect(member(at).group.status().log.first).toBeGreaterThan(behind + 1);
    }, LONG_TIMEOUT);
    members[2] = await openNew(2);
    expect(await member(2).queries.photos()).toBe(200);
    const { entries, bySource = {} } = member(2).group.status().sync?.totals ?? {};
    const chunks = Object.values<number>(bySource).reduce((sum, count) => sum + count, 0);
    // The whole state has about a hundred chunks.
    expect([entries, chunks > 0, chunks < 25]).toEqual([0, true, true]);
    await vi.waitFor(async () => {
      const statuses = await Promise.all(members.map((each) => get(each, '/status')));
      const [digest, ...others] = statuses.map(({ text }) => JSON.parse(text).digest);
      expect(digest.sha256).toHaveLength(64);
      expect(others).toEqual([digest, digest]);
    }, LONG_TIMEOUT);
  });

  it('serves status, metrics and the dashboard, and refuses the routes of the keyspace', async () => {
    const read = async (path: string) => (await get(member(0), path)).text;
    expect(JSON.parse(await read('/status')).machine.name).toBe('example.com/shop');
    expect(JSON.parse(await read('/page/cluster')).machine).toEqual({ name: 'example.com/shop', version: 2 });
    expect(JSON.parse(await read('/admin/members')).members).toHaveLength(3);
    expect(await read('/metrics')).toMatch(/^smalti_.*applied/m);
    expect(await read('/metrics')).not.toMatch(/^smalti_keys/m);
    for (const path of ['/kv/a', '/sessions', '/page/keys']) {
      const text = expect.stringContaining('this node runs the state machine example.com/shop');
      expect(await get(member(0), path)).toEqual({ status: 404, text });
    }
  });

  it.runIf(THOROUGH)('is backed up, restored and recovered by the command line', async () => {
    const file = join(home, 'shop.smalti');
    const place = ['--listen', addresses[3] as string, ...KEY_FILE];
    const { id } = member(1).group.status();
    await smalti('backup', file, '--http', `${member(0).servers.http}`);
    await member(1).commands.sell('tea');
    await closeAll();
    const { last } = member(1).group.status().log;
    const restore = (name: string) => ['restore', file, '--data', join(home, name), '--id', 'new', ...place];
    const recover = ['recover', join(home, 'n1'), '--id', id, '--data', join(home, 'recovered'), ...place];
    const [refused, restored, examined] = await Promise.all([
      smalti(...restore('refused')),
      smalti(...restore('restored'), ...CONFIG),
      smalti('doctor', join(home, 'n0')),
      smalti(...recover, '--yes', `lose all after entry ${last}`, ...CONFIG),
    ]);
    expect(refused).toContain('holds the data of the state machine example.com/shop/defined/1');
    expect(restored).toContain(CONFIG.join(' '));
    expect(restored).not.toContain('--resp');
    expect(examined).toMatch(/state machine example.com\/shop\/defined\/1 version 2.*: whole/s);
    for (const [name, own, stock] of [
      ['restored', 'new', 7],
      ['recovered', id, 6],
    ] as const) {
      await using alone = await openSmalti({ ...optionsOf(name), id: own, machine: shop });
      expect([await alone.queries.stock('tea'), await alone.queries.photos()]).toEqual([stock, 200]);
    }
  });
});

it('keeps the type of the collections for untyped options', () => {
  expectTypeOf(() => openSmalti(JSON.parse('{}'))).returns.resolves.toHaveProperty('map');
});

describe('one member', () => {
  it('starts a new group at the newest version, and accepts only commands that do not grow while memory is full', async () => {
    await using member = await openSmalti({ ...optionsOf('full'), machine: shop });
    await member.commands.supply({ item: 'tea', count: 1 });
    expect(await member.commands.sell('tea')).toMatchObject({ price: 12 });
    const photo = new Uint8Array(100);
    await member.commands.photograph({ item: 'tea', photo });
    await member.close();
    // These 40 MB of heap count against the limit.
    const ballast = new Array<number>(5_000_000).fill(0.5);
    await using full = await openSmalti({ ...optionsOf('full'), machine: shop, maxMemoryBytes: 32 << 20 });
    await expect(full.commands.photograph({ item: 'more', photo })).rejects.toMatchObject({
      code: 'OUT_OF_MEMORY',
    });
    await full.commands.discard();
    expect(await full.queries.photos()).toBe(0);
    ballast.length = 0;
  });

  it('refuses a directory of another machine, even under the id of its group', async () => {
    const custom = await openSmalti({ ...optionsOf('custom'), machine: shop });
    const { group } = custom.group.status();
    await custom.close();
    await (await openSmalti(optionsOf('keyspace'))).close();
    const other = defineMachine({ name: 'other', state: {}, commands: {} });
    const SHOP = 'the state machine example.com/shop/defined/1';
    for (const [options, message] of [
      [
        optionsOf('custom'),
        `${SHOP}, and cannot be opened with the built-in keyspace: set the option machine`,
      ],
      [
        { ...optionsOf('custom'), machine: other, group },
        `${SHOP}, and cannot be opened with the state machine other`,
      ],
      [
        { ...optionsOf('keyspace'), machine: shop },
        `keyspace, and cannot be opened with ${SHOP}: remove the option`,
      ],
    ] as const) {
      await expect(openSmalti(options)).rejects.toMatchObject({
        code: 'STORAGE_FOREIGN',
        message: expect.stringContaining(message),
      });
    }
  });

  const instance = shop();
  it.each<[object, string]>([
    [{ machine: shop, redis: '127.0.0.1:0' }, 'needs the built-in keyspace'],
    [{ machine: instance }, 'must be the result of defineMachine'],
    [{ machine: () => ({}) }, 'has no signature'],
  ])('refuses invalid options: %#', async (options, message) => {
    await expect(openSmalti({ ...optionsOf('invalid'), ...options })).rejects.toMatchObject({
      code: 'BAD_OPTION',
      message: expect.stringContaining(message),
    });
  });
});

it('runs a hand-written machine without snapshots, whose second member catches up from the log and leaves', async () => {
  function counter(): NodeMachine<number, void, number> {
    let total = 0;
    return {
      descriptor: { name: 'counter', version: '1.0.0', contract: 'state-machine', contractVersion: 1 },
      signature: 'example.com/counter/1',
      commands: jsonCodec(),
      queries: jsonCodec(),
      results: jsonCodec(),
      apply(amount) {
        if (total + amount < 0) throw new RejectCommand('NEGATIVE');
        total += amount;
        return total;
      },
      query: () => total,
    };
  }
  const options = { ...optionsOf('counter'), machine: counter };
  await using first = await openSmalti(options);
  expectTypeOf(first.execute).parameter(0).toEqualTypeOf<number>();
  expect(await first.execute(5)).toBe(5);
  await expect(first.execute(-6)).rejects.toMatchObject({ code: 'REJECTED' });
  expect((await get(first, '/admin/backup')).text).toContain('counter has no snapshots');
  expect(JSON.parse((await get(first, '/status')).text)).toMatchObject({ digest: null, checkpoints: null });
  await first.close();
  await using again = await openSmalti(options);
  await using joiner = await openSmalti({
    ...optionsOf('joiner', addresses[0]),
    machine: counter,
    join: [options.listen],
  });
  expect([await again.query(), await joiner.query()]).toEqual([5, 5]);
  await joiner.leave({ force: true });
  await vi.waitFor(() => expect(again.group.status().members).toHaveLength(1), LONG_TIMEOUT);
});
