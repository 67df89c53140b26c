import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { isFree } from '@smalti/config/free-port';
import { RespClient } from '@smalti/config/resp-client';
import { THOROUGH } from '@smalti/config/thorough';
import { until } from '@smalti/config/until';
import { afterAll, describe, expect, it } from 'vitest';
import { http } from '../../processes/http.ts';
import { killAll, runToEnd } from '../../processes/program.ts';
import { isRunning, StartFixture } from '../../processes/start-process.ts';
import { treeHash } from '../../processes/tree-hash.ts';

async function call(address: string, ...words: string[]) {
  const client = await RespClient.connect(address);
  try {
    return await client.call(...words);
  } finally {
    client.close();
  }
}

describe('smalti start', () => {
  // Unlike a node, `smalti start` does not exit when its IPC channel to this process closes.
  afterAll(killAll);

  it.runIf(THOROUGH)('continues without a node that was removed, and reports that', async () => {
    await using place = await StartFixture.create();
    const start = place.launch();
    await place.ready(start);
    const operator = ['--http', place.http(1), '--token-file', `${place.data}/admin.token`];
    const removed = await runToEnd(['remove', 'n3', ...operator], { log: `${place.directory}/remove.log` });
    expect(removed).toMatchObject({ code: 0, output: expect.stringMatching(/^n3: removed\n/) });
    await until('start says so', () => start.output.includes('n3 was removed from the group and has exited'));
    expect(await call(place.resp(2), 'SET', 'a', '1')).toBe('OK');
    expect((await place.interrupt(start)).code).toBe(0);
  });

  it('prints ready, stops on Ctrl-C, and resumes with its data', async () => {
    await using place = await StartFixture.create();
    const first = place.launch();
    const ready = await place.ready(first);
    for (const i of [1, 2, 3]) {
      expect(ready).toContain(place.resp(i));
      expect(ready).toContain(place.http(i));
    }
    expect(ready).toContain(`try: redis-cli -p ${place.basePort + 1} set greeting hello`);
    expect(first.output.trimEnd().endsWith(ready)).toBe(true);
    expect(await call(place.resp(1), 'SET', 'greeting', 'hello')).toBe('OK');
    expect(await call(place.resp(3), 'GET', 'greeting')).toBe('hello');
    expect((await http(place.http(1), '/page/page.css')).body).toContain('#state');
    const before = await place.statuses();
    expect(await place.interrupt(first)).toEqual({ code: 0, signal: null });
    for (const { pid } of before) expect(isRunning(pid)).toBe(false);

    const second = place.launch();
    await place.ready(second);
    expect((await http(place.http(2), '/kv/greeting')).body).toBe('hello');
    const after = await place.statuses();
    for (const [i, { incarnation, cluster }] of after.entries()) {
      expect({ incarnation, cluster }).toEqual({
        incarnation: before[i]?.incarnation,
        cluster: before[i]?.cluster,
      });
    }
    expect((await place.interrupt(second)).code).toBe(0);

    const fresh = place.launch(['--fresh']);
    await place.ready(fresh);
    expect((await http(place.http(2), '/kv/greeting')).status).toBe(404);
    expect((await place.interrupt(fresh)).code).toBe(0);
  });

  it('changes nothing when a port is in use', async () => {
    await using place = await StartFixture.create();
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(place.basePort + 2_002, '127.0.0.1', resolve));
    const refused = place.launch();
    expect((await refused.ended).code).toBe(1);
    expect(refused.output).toMatch(
      new RegExp(
        `^smalti: ADDRESS_IN_USE --base-port ${place.basePort}: port ${place.basePort + 2_002}, for .* n2`,
      ),
    );
    expect(existsSync(place.data)).toBe(false);
    await new Promise<void>((resolve) => server.close(() => resolve()));
  });

  it('refuses a second start on the same directory, which disturbs nothing', async () => {
    await using place = await StartFixture.create(1);
    const first = place.launch(['--nodes', '1']);
    await place.ready(first);
    await using other = await StartFixture.create(1);
    // Wait for the cluster id to be recorded, because that replaces `cluster.json` with a new file.
    await until('the cluster is noted', () =>
      /"cluster": "/.test(readFileSync(`${place.data}/cluster.json`, 'utf8')),
    );
    await until('the start is recorded', () => readFileSync(`${place.data}/n1/last-open`).length > 0);
    const before = treeHash(place.data);
    const refused = place.launch(['--base-port', String(other.basePort)]);
    expect((await refused.ended).code).toBe(1);
    expect(refused.output).toMatch(/smalti: STORAGE_LOCKED .*another smalti start is using it/);
    expect(treeHash(place.data)).toEqual(before);
    expect(await call(place.resp(1), 'PING')).toBe('PONG');
  });

  it.runIf(THOROUGH)('leaves no child when it is killed itself', async () => {
    await using place = await StartFixture.create();
    const program = place.launch();
    await place.ready(program);
    const pids = await place.pids();
    expect(await call(place.resp(2), 'SET', 'kept', 'yes')).toBe('OK');
    process.kill(program.pid, 'SIGKILL');
    await program.ended;
    await until('its children have ended', () => pids.every((pid) => !isRunning(pid)));
    for (const i of [1, 2, 3]) expect(await isFree(place.basePort + i)).toBe(true);
    const again = place.launch();
    await place.ready(again);
    expect(await call(place.resp(3), 'GET', 'kept')).toBe('yes');
  });

  it.runIf(THOROUGH)('recovers after everything was killed during bootstrap', async () => {
    const moments = [150, 500, 900, 1_400];
    await Promise.all(
      moments.map(async (moment) => {
        await using place = await StartFixture.create();
        const born = place.launch();
        // This pause picks a moment during bootstrap. It does not wait for a condition.
        await pause(moment + Math.random() * 400);
        await born.kill();
        const again = place.launch();
        await place.ready(again);
        expect(await call(place.resp(2), 'SET', 'a', '1')).toBe('OK');
        expect(await call(place.resp(3), 'GET', 'a')).toBe('1');
      }),
    );
  });
});
