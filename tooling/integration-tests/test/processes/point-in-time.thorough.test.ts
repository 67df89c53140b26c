import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { needs } from '@smalti/config/requirements';
import { RespClient } from '@smalti/config/resp-client';
import { until } from '@smalti/config/until';
import { openSmalti } from 'smalti';
import { expect, it } from 'vitest';
import { fill } from '../../processes/fill.ts';
import { Cluster, type ClusterNode } from '../../processes/index.ts';
import { runToEnd } from '../../processes/program.ts';
import { S3Server } from '../../processes/s3-server.ts';

const KEYS = 1_000;
/** Writing continues until just before another upload of the log, when the most would be lost. */
const MORE_WRITING_MS = 19_000;

it('three nodes that lose their disks are restored from a bucket, also to the second before a FLUSHALL', {
  ...needs('seaweedfs'),
  timeout: 180_000,
}, async () => {
  await using server = await S3Server.start();
  const url = server.urlOf('orders');
  await using cluster = await Cluster.start({ flags: ['--archive', url], env: () => server.environment });
  const leader = await cluster.leader();
  const logIndex = async (): Promise<number> =>
    ((await leader.status()) as unknown as { archive: { logIndex: number | null } }).archive.logIndex ?? 0;
  await until('the first backup is complete', async () => (await logIndex()) > 0);

  await fill(leader, KEYS, 'v');
  const second = Math.ceil(Date.now() / 1_000 + 0.1) * 1_000;
  await until('the next second has begun', () => Date.now() > second + 100);
  const client = await RespClient.connect(leader.resp);
  expect(await client.call('FLUSHALL')).toBe('OK');
  let acknowledgedAt = 0;
  const write = async (): Promise<void> => {
    acknowledgedAt = Date.now();
    expect(await client.call('SET', 'time', String(acknowledgedAt))).toBe('OK');
  };
  await write();
  const { committed, cluster: old } = await leader.status();
  await until(
    'the FLUSHALL is archived',
    () => write().then(async () => (await logIndex()) >= committed),
    30_000,
  );
  const end = Date.now() + MORE_WRITING_MS;
  while (Date.now() < end) await write();
  client.close();
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) node.wipe();

  /** Restores the archive, and returns the reply of the new node to a command. */
  const restored = async (flags: string[], ...command: string[]): Promise<unknown> => {
    const place = ['--data', leader.location.data, '--id', leader.id, '--listen', leader.listen];
    const { code, output } = await runToEnd(
      ['restore', url, ...place, '--key-file', cluster.keyFile, ...flags],
      {
        log: join(cluster.directory, `${command[0]}.log`),
        env: server.environment,
      },
    );
    expect(code, output).toBe(0);
    leader.launch();
    await leader.ready();
    const reader = await RespClient.connect(leader.resp);
    const reply = await reader.call(...command);
    reader.close();
    await leader.kill();
    leader.wipe();
    return reply;
  };
  expect(acknowledgedAt - Number(await restored([], 'GET', 'time'))).toBeLessThanOrEqual(15_000);
  const to = new Date(second).toISOString().replace('T', ' ').replace('.000', '');
  expect(await restored(['--cluster', old ?? '', '--to', to], 'DBSIZE')).toBe(KEYS);
});

it('a custom state machine is restored to a log index, and to its last write before a clean stop', async () => {
  await using cluster = await Cluster.plan({ nodes: 1 });
  const { id, listen } = cluster.nodes[0] as ClusterNode;
  const at = (name: string): string => join(cluster.directory, name);
  writeFileSync(
    at('bank.mjs'),
    `import { defineMachine, mapOf } from '${import.meta.resolve('smalti')}';
     export default { machine: defineMachine({
       name: 'example.com/bank',
       state: { balances: mapOf() },
       commands: { deposit: ({ balances }, amount, { at }) => (balances.update('ada', (sum = 0) => sum + amount), at.index) },
       queries: { balance: ({ balances }) => balances.get('ada') },
     }) };`,
  );
  const { machine } = (await import(pathToFileURL(at('bank.mjs')).href)).default;
  const open = (data: string, more = {}): Promise<Bank> =>
    openSmalti({
      machine,
      id,
      listen,
      key: readFileSync(cluster.keyFile, 'utf8').trim(),
      data: at(data),
      ...more,
    }) as never;

  const bank = await open('old', { archive: at('archive') });
  await bank.group.checkpoints.take();
  const indexes = [];
  for (const amount of [1, 10, 100]) indexes.push(await bank.commands.deposit(amount));
  await bank.close();

  for (const [flags, balance] of [
    [['--to', String(indexes[1])], 11],
    [[], 111],
  ] as const) {
    const place = [
      '--data',
      at(`new-${balance}`),
      '--id',
      id,
      '--listen',
      listen,
      '--key-file',
      cluster.keyFile,
    ];
    const args = ['restore', at('archive'), '--config', at('bank.mjs'), ...place, ...flags];
    const { code, output } = await runToEnd(args, { log: at(`${balance}.log`) });
    expect(code, output).toBe(0);
    const restored = await open(`new-${balance}`);
    expect(await restored.queries.balance()).toBe(balance);
    await restored.close();
  }
});

it('a program without a key is restored to the state before a FLUSHALL that the list shows', async () => {
  await using cluster = await Cluster.plan({ nodes: 1 });
  const at = (name: string): string => join(cluster.directory, name);
  let runs = 0;
  const smalti = async (command: string, ...flags: string[]): Promise<string> => {
    const { code, output } = await runToEnd([command, at('archive'), ...flags], { log: at(`${++runs}.log`) });
    expect(code, output).toBe(0);
    return output;
  };
  const program = await openSmalti({ data: at('old'), archive: at('archive'), redis: '127.0.0.1:0' });
  await program.group.checkpoints.take();
  await program.cell('value').set('good');
  const client = await RespClient.connect(program.servers.redis as string);
  const before = Date.now();
  expect(await client.call('EVAL', "return redis.call('FLUSHALL')", '0')).toBe('OK');
  client.close();
  await program.close();

  const list = await smalti('verify', '--list');
  const [, time = '', index = '', to = ''] = /FLUSHALL +(\S+) \(index (\d+)\) +--to (\d+)/.exec(list) ?? [];
  expect(Math.abs(Date.parse(time) - before), list).toBeLessThan(5_000);
  expect(Number(to)).toBe(Number(index) - 1);
  const point = JSON.parse(await smalti('verify', '--to', to, '--json'));
  expect(point.index).toBe(Number(to));
  expect(point.checkpoint.index).toBeLessThan(point.index);
  expect(await smalti('restore', '--data', at('new'), '--to', to)).toContain('start the program as usual');
  const restored = await openSmalti({ data: at('new') });
  expect(await restored.cell('value').get()).toBe('good');
  await restored.close();
});

interface Bank {
  commands: { deposit(amount: number): Promise<number> };
  queries: { balance(): Promise<number> };
  group: { checkpoints: { take(): Promise<unknown> } };
  close(): Promise<void>;
}
