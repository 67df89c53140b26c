import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeBase } from '@smalti/config/free-port';
import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Namespaces } from '../../processes/namespaces.ts';
import { killAll, Program, runToEnd } from '../../processes/program.ts';
import { writeSampleBackup } from '../../processes/sample-backup.ts';

/** Two nodes share a disk and nothing else, like two containers with one volume. Requires Linux and root. */
describe('H35: a volume that two containers share', needs('namespaces'), () => {
  let places: Namespaces;
  let directory: string;
  let keyFile: string;

  beforeAll(() => {
    places = new Namespaces(2);
    directory = mkdtempSync(join(tmpdir(), 'smalti-volume-'));
    keyFile = join(directory, 'group.key');
    writeFileSync(keyFile, `${'k'.repeat(32)}\n`, { mode: 0o600 });
  });

  afterAll(() => {
    killAll();
    places?.[Symbol.dispose]();
    rmSync(directory, { recursive: true, force: true });
  });

  const run = (place: number, name: string) => ({
    namespace: places.name(place),
    log: join(directory, `${name}.log`),
  });
  const refusal = (output: string) => output.split('\n').filter((line) => line.startsWith('smalti: '));

  it('is locked by one node until that is killed', { timeout: 60_000 }, async () => {
    const data = join(directory, 'n1');
    const node = ['node', '--id', 'n1', '--data', data, '--key-file', keyFile, '--bootstrap'];
    const at = ['--listen', '127.0.0.1:9001', '--resp', '127.0.0.1:7001', '--http', '127.0.0.1:8001'];
    const args = [...node, ...at, '--peers', 'n1=127.0.0.1:9001'];
    const first = new Program(args, run(0, 'first'));
    await until('the first is ready', () => first.output.includes('"online"'));

    const inUse = new RegExp(`^smalti: STORAGE_LOCKED .*${data}.*process ${first.pid} on `);
    const second = await runToEnd(args, run(1, 'second'));
    expect([second.code, refusal(second.output)]).toEqual([1, [expect.stringMatching(inUse)]]);

    const backup = join(directory, 'a.backup');
    await writeSampleBackup(backup, 10);
    const into = ['--data', data, '--id', 'n1', '--listen', '127.0.0.1:9', '--key-file', keyFile];
    const restore = await runToEnd(['restore', backup, ...into], run(1, 'restore'));
    expect([restore.code, refusal(restore.output)]).toEqual([1, [expect.stringMatching(inUse)]]);

    expect(first.exit).toBe(null);
    await first.kill();
    const third = new Program(args, run(1, 'third'));
    await until('another has it', () => third.output.includes('"online"'));
    await third.kill();
  });

  it.each([
    ['the same container', 0],
    ['another container', 1],
  ])('goes to one of two nodes that wait in %s', { timeout: 60_000 }, async (_, place) => {
    const data = join(directory, `awaited-${place}`);
    const node = ['node', '--id', 'n1', '--data', data, '--key-file', keyFile, '--bootstrap'];
    const at = ['--listen', '127.0.0.1:9001', '--resp', '127.0.0.1:7001', '--http', '127.0.0.1:8001'];
    const args = [...node, ...at, '--directory-timeout', '1m'];
    const isOnline = ({ output }: Program) => output.includes('"online"');
    const waitCount = ({ output }: Program) => output.split('startup is waiting').length - 1;
    const holder = new Program(args, run(0, `holder-${place}`));
    await until('the holder node is ready', () => isOnline(holder));
    const waiters: Program[] = [];
    for (const name of ['a', 'b']) {
      const waiter = new Program(args, run(place, `${name}-${place}`));
      waiters.push(waiter);
      await until('the node waits', () => waitCount(waiter) > 0);
    }

    holder.signal('SIGTERM');
    const winner = await until('a waiting node takes over', () => waiters.find(isOnline));
    const loser = waiters.find((each) => each !== winner) as Program;
    loser.signal('SIGTERM');
    await loser.ended;
    expect([loser.exit?.code, isOnline(loser), winner.exit]).toEqual([0, false, null]);
    expect(waiters.map(waitCount)).toEqual([1, 1]);
    await winner.kill();
  });

  it('is locked by one smalti start, and nothing is removed while its nodes run', {
    timeout: 60_000,
  }, async () => {
    const data = join(directory, 'started');
    const args = ['start', '--nodes', '1', '--data', data, '--base-port', String(await freeBase(1))];
    const first = new Program(args, run(0, 'start'));
    await until('the first is ready', () => first.output.includes('ready'));
    const second = await runToEnd([...args, '--fresh'], run(1, 'start again'));
    const inUse = new RegExp(`^smalti: STORAGE_LOCKED --data ${data}: .*process ${first.pid} on `);
    expect([second.code, refusal(second.output)]).toEqual([1, [expect.stringMatching(inUse)]]);
    first.signal('SIGINT');
    await first.ended;
  });

  it('is locked without a warning', async () => {
    const folder = mkdtempSync(join(directory, 'locked-'));
    const program = `
      const { openDisk } = await import(${JSON.stringify(import.meta.resolve('@smalti/platform-node'))});
      const disk = await openDisk(${JSON.stringify(folder)});
      disk.lock('lock', (error) => console.log(error === null ? 'held' : error.code));
      process.stdin.resume();`;
    const lockBy = (place: number) => {
      const command = [
        'netns',
        'exec',
        places.name(place),
        process.execPath,
        '--input-type=module',
        '-e',
        program,
      ];
      const child = spawn('ip', command, { stdio: ['pipe', 'pipe', 'pipe'] });
      let output = '';
      for (const stream of [child.stdout, child.stderr]) {
        stream.on('data', (data) => {
          output += data;
        });
      }
      return { child, output: () => output };
    };
    const holder = lockBy(0);
    await once(holder.child.stdout, 'data');
    const next = lockBy(1);
    await once(next.child.stdout, 'data');
    for (const { child } of [holder, next]) {
      const closed = once(child, 'close');
      child.stdin.end();
      await closed;
    }
    expect([holder.output(), next.output()]).toEqual(['held\n', 'locked\n']);
  });
});
