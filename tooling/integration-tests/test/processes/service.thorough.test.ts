import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '@smalti/config/until';
import { connectService } from 'smalti';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Cluster, SLOW_ELECTIONS } from '../../processes/cluster.ts';
import type { ClusterNode } from '../../processes/cluster-node.ts';
import { tokenFlags } from '../../processes/operator.ts';
import { Program } from '../../processes/program.ts';
import { type faultyService, RECURSION_ROWS } from '../../src/faulty-service.ts';

const CALL_OPTIONS = { timeoutMs: 60_000 };
/** Group time differs from this process's clock by less than this. */
const CLOCK_MARGIN_MS = 500;
const rejected = (reason: unknown) => ({ code: 'REJECTED', cause: { reason } });

async function connect(...nodes: ClusterNode[]) {
  const client = await connectService<typeof faultyService>(nodes.map(({ http }) => `ws://${http}`));
  onTestFinished(() => client.close());
  return client;
}

/** Starts three nodes from a config module, and connects to their leader. */
async function startService(settings: object, env: Record<string, string> = {}, hasArchive = false) {
  const cluster = await Cluster.plan({ nodes: 3, joining: true, redis: false, env: () => env });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  const config = join(cluster.directory, 'smalti.config.mjs');
  writeFileSync(
    config,
    `import { faultyService } from '${import.meta.resolve('../../src/faulty-service.ts')}';
     export default { machine: faultyService, ...${JSON.stringify(settings)} };`,
  );
  const token = tokenFlags(cluster.directory);
  const { nodes } = cluster;
  const peers = nodes.map(({ id, listen }) => `${id}=${listen}`).join(',');
  const archive = join(cluster.directory, 'archive');
  const flags = [
    '--config',
    config,
    '--peers',
    peers,
    ...token,
    ...(hasArchive ? ['--archive', archive] : []),
  ];
  for (const node of nodes) node.launch(flags);
  await Promise.all(nodes.map((node) => node.ready()));
  const leader = await cluster.leader(nodes);
  const client = await connect(leader);
  const { term } = await leader.status();
  const backupFile = join(cluster.directory, 'service.backup');
  let runs = 0;
  const smalti = async (...args: string[]) => {
    const program = new Program(args, { log: join(cluster.directory, `command-${++runs}.log`) });
    expect((await until(`${args[0]} has ended`, () => program.exit, 60_000)).code, program.output).toBe(0);
    return program.output;
  };
  const backUp = () =>
    smalti('backup', backupFile, '--fresh', '--http', leader.http, '--token-file', token[1] as string);
  const expectNoElection = async () => {
    for (const node of nodes)
      expect(await node.status()).toMatchObject({ term, leader: leader.id, online: true });
  };
  return {
    cluster,
    nodes,
    leader,
    client,
    config,
    flags,
    archive,
    backupFile,
    smalti,
    backUp,
    expectNoElection,
  };
}

describe('a service on three processes', { timeout: 180_000 }, () => {
  it.each([false, true])(
    'ends endless handlers without an election at the default timing, with paging %s',
    async (paging) => {
      const { leader, client, expectNoElection } = await startService({ paging });
      // The inputs differ, because a call that repeats an endless one is refused without a run.
      const keys = ['a', 'b', 'c', 'd'];
      const calls = keys.flatMap((key) => [
        client.commands.loop(`loop ${key}`, CALL_OPTIONS),
        client.commands.fill({ key, length: 36 }, CALL_OPTIONS),
      ]);
      expect(await Promise.allSettled(calls)).toMatchObject(
        keys.flatMap(() => [{ reason: rejected('time-limit') }, { status: 'fulfilled' }]),
      );
      const readers = await Promise.all(Array.from({ length: 6 }, () => connect(leader)));
      expect(
        await Promise.allSettled(readers.map(({ queries }) => queries.loop(undefined, CALL_OPTIONS))),
      ).toMatchObject(
        readers.map(() => ({ reason: { code: 'TIMEOUT', details: { reason: 'query-limit' } } })),
      );
      expect(await client.queries.size()).toBe(keys.length);
      await expectNoElection();
    },
  );

  it('fails no other call while 60 viewers watch a query that exceeds its limit', async () => {
    const { nodes, leader, expectNoElection } = await startService({});
    const others = await Promise.all(nodes.map((node) => connect(node)));
    const viewers = await Promise.all(Array.from({ length: 60 }, () => connect(leader)));
    const errors: unknown[] = [];
    // The inputs differ, so no viewer is barred for another's overrun.
    for (const [input, { live }] of viewers.entries())
      live
        .loop(input as never)
        .next()
        .catch((error: unknown) => errors.push(error));
    for (let round = 0; errors.length < 6; round++)
      for (const [place, { commands, queries, live }] of others.entries()) {
        const key = `${round} ${place}`;
        const id = await commands.fill({ key, length: 36 });
        expect(await queries.id(key)).toBe(id);
        const results = live.id(key);
        expect((await results.next()).value).toBe(id);
        await results.return?.();
      }
    expect(errors).toMatchObject(errors.map(() => ({ details: { reason: 'query-limit' } })));
    await expectNoElection();
  });

  it('rejects small calls whose writes exceed the memory, and accepts writes again after a delete', async () => {
    const { nodes, client } = await startService(
      { timing: SLOW_ELECTIONS },
      { NODE_OPTIONS: '--max-old-space-size=96' },
    );
    const fill = (key: number) => client.commands.fill({ key: String(key), length: 1_000_000 }, CALL_OPTIONS);
    const outcomes = await Promise.allSettled(Array.from({ length: 150 }, (_, key) => fill(key)));
    const errors = outcomes.flatMap((each) => (each.status === 'rejected' ? [each.reason] : []));
    expect(errors).toMatchObject(errors.map(() => rejected('out-of-memory')));
    expect(errors.length).toBeGreaterThan(0);
    expect(errors.length).toBeLessThan(outcomes.length);
    for (const node of nodes)
      expect(await (await connect(node)).queries.size()).toBe(outcomes.length - errors.length);
    await client.commands.clear();
    await until('a write is accepted', () => fill(0).catch(() => false), 90_000);
    expect(nodes.filter(({ alive }) => !alive)).toEqual([]);
  });

  it('does not take a stack overflow in a read of a paged leader for damage', async () => {
    const { leader, client, backUp, expectNoElection } = await startService({
      paging: { cacheBytes: 64 * 1024 },
      timing: SLOW_ELECTIONS,
    });
    const keys = Array.from({ length: RECURSION_ROWS }, (_, row) => String(row));
    const ids = await Promise.all(keys.map((key) => client.commands.fill({ key, length: 8_192 })));
    // The backup takes a checkpoint, which moves the rows from memory into chunks.
    await backUp();
    const failure = rejected(expect.stringMatching(/^(exception|time-limit)$/));
    await expect(client.commands.recurse(undefined, CALL_OPTIONS)).rejects.toMatchObject(failure);
    // This handler succeeds if one of its reads has enough stack within the time limit.
    await client.commands.readWhileUnwinding(undefined, CALL_OPTIONS).then(
      (row) => expect(ids).toContain(row?.slice(0, 36)),
      (error) => expect(error).toMatchObject(failure),
    );
    expect(await Promise.all(keys.map((key) => client.queries.id(key)))).toEqual(ids);
    expect(leader.output).not.toMatch(/damage|unreadable/i);
    await expectNoElection();
  });

  it('survives process.exit and rejected promises, and stops resending a call that crashes leaders', async () => {
    const { nodes, leader, client, flags } = await startService({});
    await client.commands.fill({ key: 'a', length: 36 });
    await expect(client.commands.exit()).rejects.toMatchObject(rejected('exception'));
    await client.commands.leaveRejection();
    await client.queries.readAndLeaveRejection();
    expect(await client.queries.size()).toBe(1);
    expect(nodes.filter(({ alive }) => !alive)).toEqual([]);
    await until('the rejection is logged', () =>
      leader.output.includes('the query readAndLeaveRejection started threw TypeError: a late mistake'),
    );

    const roaming = await connect(...nodes);
    const outcome = roaming.commands.crash(undefined, CALL_OPTIONS).catch((error: unknown) => error);
    await until('two leaders have ended', () => nodes.filter(({ alive }) => !alive).length === 2, 60_000);
    for (const node of nodes) if (!node.alive) node.launch(flags);
    expect(await outcome).toMatchObject({ code: 'OVERTAKEN', outcome: 'not-applied' });
    await roaming.commands.fill({ key: 'b', length: 36 }, CALL_OPTIONS);
    expect(nodes.filter(({ alive }) => !alive)).toEqual([]);
    expect(nodes.map(({ output }) => output).join()).toContain('the command crash is not run again');
  });

  it('serves again under a supervisor while 30 clients view a live query that crashes every node', async () => {
    const { nodes, flags } = await startService({});
    const backend = await connect(...nodes);
    const viewers = await Promise.all(Array.from({ length: 30 }, () => connect(...nodes)));
    const iterators = viewers.map((viewer) => viewer.live.crashOn('fatal'));
    await Promise.all(iterators.map((results) => results.next()));
    const next = Promise.all(iterators.map((results) => results.next()));
    let [crashes, writesSinceCrash] = [0, 0];
    const supervisor = setInterval(() => {
      for (const node of nodes.filter(({ alive }) => !alive)) {
        [crashes, writesSinceCrash] = [crashes + 1, 0];
        node.launch(flags);
      }
    }, 50);
    try {
      await backend.commands.fill({ key: 'fatal', length: 36 }, CALL_OPTIONS);
      // Without a backoff, the viewers end a node as soon as the group has a quorum, so all three never serve
      // together.
      const isServing = async () => {
        const statuses = await Promise.all(nodes.map((node) => node.status().catch(() => null)));
        if (crashes < 3 || !statuses.every((status) => status?.online)) return false;
        await backend.commands.fill({ key: 'other', length: 36 }, CALL_OPTIONS);
        return ++writesSinceCrash >= 50;
      };
      await until('all nodes have stayed up for 50 writes', isServing, 150_000);
      expect(crashes).toBeLessThan(50);
    } finally {
      clearInterval(supervisor);
    }
    await Promise.all(viewers.map((viewer) => viewer.close()));
    expect(await next).toMatchObject(viewers.map(() => ({ done: true })));
  });

  it('is restored from a backup, restored to a time and recovered by a configuration without handlers', async () => {
    const { cluster, nodes, leader, client, config, archive, backupFile, smalti, backUp } =
      await startService({ timing: SLOW_ELECTIONS }, {}, true);
    const write = () => client.commands.fill({ key: 'a', length: 36 });
    const untilArchived = async () => {
      const { committed } = await leader.status();
      await until(
        'the log is archived',
        async () => ((await leader.status()).archive?.logIndex ?? 0) >= committed,
        60_000,
      );
    };
    const backedUp = await write();
    await backUp();
    await untilArchived();
    // Only the log has the later writes, and a rejection.
    const beforeTime = await write();
    await expect(client.commands.mistake('a')).rejects.toMatchObject(rejected('exception'));
    const time = Date.now() + CLOCK_MARGIN_MS;
    await until('the time has passed', () => Date.now() > time + CLOCK_MARGIN_MS);
    const last = await write();
    await client.close();
    await untilArchived();
    await Promise.all(nodes.map((node) => node.kill()));

    const bare = join(cluster.directory, 'bare.config.mjs');
    writeFileSync(
      bare,
      `import { defineService } from '${import.meta.resolve('@smalti/machine')}';
       export default { machine: defineService({ name: 'example.com/faulty', state: {}, commands: {} }) };`,
    );
    const common = ['--config', bare, '--key-file', cluster.keyFile];
    /** Runs a command that creates a data directory, and reads the row from a node on that directory. */
    const readAfter = async (...command: string[]) => {
      const data = mkdtempSync(join(cluster.directory, 'restored-'));
      await smalti(...command, ...common, '--data', data, '--id', leader.id, '--listen', leader.listen);
      leader.launch(['--config', config, '--bootstrap', '--data', data]);
      await leader.ready();
      const reader = await connect(leader);
      const id = await reader.queries.id('a');
      await reader.close();
      await leader.kill();
      return id;
    };
    expect(await readAfter('restore', backupFile)).toBe(backedUp);
    expect(await readAfter('restore', archive, '--to', new Date(time).toISOString())).toBe(beforeTime);
    const recover = ['recover', leader.location.data];
    const { words } = JSON.parse(
      await smalti(...recover, ...common, '--id', leader.id, '--dry-run', '--json'),
    );
    expect(await readAfter(...recover, '--yes', words)).toBe(last);
  });
});
