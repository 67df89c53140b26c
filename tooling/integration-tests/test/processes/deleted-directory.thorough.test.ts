import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openSqlite } from '@smalti/storage-sqlite';
import { openSmalti } from 'smalti';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Cluster, FAST_ELECTIONS, http, Operator, tokenFlags, until } from '../../processes/index.ts';

const GUIDE = readFileSync(new URL('../../../../docs/operating/troubleshooting.md', import.meta.url), 'utf8');
const [RESCUE = '', COPY_LOOP = ''] = /^kill -STOP.*?\n(.*?^done)$/ms.exec(GUIDE) ?? [];

function shell(script: string, pid: number, data: string): void {
  execFileSync('sh', ['-ec', script], { env: { ...process.env, PID: String(pid), DATA: data } });
}

it('nodes that have all lost their directories outlast a backup, and are rescued as the guide describes', async () => {
  await using cluster = await Cluster.plan({ timing: FAST_ELECTIONS, checkpoints: { keepBytes: 0 } });
  for (const node of cluster.nodes) node.launch(['--bootstrap', ...tokenFlags(cluster.directory)]);
  await cluster.ready();
  const operator = new Operator(cluster);
  const put = (key: string) => http(cluster.node('n1').http, `/kv/${key}`, { method: 'PUT', body: key });
  const keys = ['first', 'second', 'logged'];
  for (const key of keys) {
    await operator.mustRun('backup', join(cluster.directory, `${key}.backup`));
    expect((await put(key)).status).toBeLessThan(300);
  }
  const paths = cluster.nodes.map(({ location }) => realpathSync(location.data));
  for (const path of paths) rmSync(path, { recursive: true, maxRetries: 3 });
  const late = await operator.run([
    'backup',
    join(cluster.directory, 'late.backup'),
    '--allow-stale',
    '--timeout',
    '2s',
  ]);
  expect(late.out).toContain('stale backup');
  for (const node of cluster.nodes) {
    await until('the node is not ready', async () => (await http(node.http, '/readyz')).status === 503);
    expect((await node.status()).trouble).toContain('has lost files');
  }

  for (const [i, node] of cluster.nodes.entries()) {
    shell(RESCUE, node.pid, paths[i] as string);
    expect(await operator.run(['doctor', node.location.data], [])).toMatchObject({ code: 0 });
    await node.kill();
  }
  cluster.launch();
  await cluster.ready();
  for (const key of keys) expect((await http(cluster.node('n2').http, `/kv/${key}`)).body).toBe(key);
});

it.each([
  ['the directory of a member', '', {}],
  ['the directory of a member with SQLite', '', { logStore: openSqlite }],
  ["SQLite's write-ahead log", 'log.db-wal', { logStore: openSqlite }],
])('after %s is deleted, no write is acknowledged, and the data can be rescued', async (_, name, plugins) => {
  const home = realpathSync(mkdtempSync(join(tmpdir(), 'smalti-deleted-')));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const [data, error] = [join(home, 'data'), vi.fn()];
  const member = await openSmalti({ data, plugins, logger: { error } });
  await member.cell('before').set(1);
  rmSync(join(data, name), { recursive: true, maxRetries: 3 });
  await until('the loss is logged', async () => JSON.stringify(error.mock.calls).includes('has lost files'));
  const refused = expect(member.cell('after').set(2)).rejects.toMatchObject({ outcome: 'unknown' });
  shell(`${COPY_LOOP}; cp -a "$DATA" "$DATA.rescued"`, process.pid, data);
  await member.close();
  await refused;
  await using rescued = await openSmalti({ data: `${data}.rescued`, plugins });
  expect(await rescued.cell('before').get()).toBe(1);
});
