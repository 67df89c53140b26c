import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type Actions, runAdmin, runProgram } from '@smalti/cli/internal';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ADMIN_TOKEN, toStored, WorkFixture } from '../support/work-fixture.ts';

let work: WorkFixture;

beforeEach(async () => {
  work = await new WorkFixture().listen();
});
afterEach(() => work[Symbol.asyncDispose]());

async function smalti(...args: string[]) {
  let [out, error] = ['', ''];
  const output = { out: (text: string) => (out += text), error: (text: string) => (error += text) };
  const actions: Pick<Actions, 'admin'> = { admin: (settings) => runAdmin(settings, output) };
  const code = await runProgram(
    [...args, '--http', work.address, ...(args[0] === 'status' ? [] : ['--token', ADMIN_TOKEN])],
    actions as Actions,
    output,
  );
  return { code, out, error };
}

describe('the commands on queues, schedules and locks', () => {
  it('list queues, with the throughput between two samples', async () => {
    work.put('mails', ['a', 'b', 'c', 'd']);
    const query = work.group.query.bind(work.group);
    // Each request finds that one more job has completed, two seconds later.
    work.group.query = (...args) => {
      work.group.time += 2_000;
      work.complete('mails');
      return query(...args);
    };
    expect((await smalti('queues', '--sample', '1')).out.split('\n')).toEqual([
      'QUEUE  STATE   WAITING  RUNNING  DELAYED  DEAD  OLDEST  COMPLETED/S  FAILED/S  MEMORY  WORKERS',
      expect.stringMatching(/^mails {2}active {2}2 +0 +0 +0 +4 s +0\.5 +0\.0 +[\d.]+ (B|KiB) +0$/),
      '',
    ]);
  });

  it.each([
    ['queues', '--sample', '0'],
    ['jobs', 'mails'],
    ['jobs', 'held', '--state', 'delayed'],
    ['batches'],
    ['schedules', '--queue', 'mails'],
  ])('follow the pages of %s up to --limit', async (...args) => {
    const [kind = ''] = args;
    if (args[1] === 'held') work.putLinked('rows', { batch: 'import' });
    for (let at = 1_000; at < 1_250; at++)
      if (kind === 'schedules') work.storeSchedules('mails', [`q${at}`]);
      else if (kind === 'batches') work.putLinked('mails', { batch: `q${at}` });
      else if (args[1] === 'held') work.putLinked('held', { after: 'import' });
      else work.put(kind === 'jobs' ? 'mails' : `q${at}`, ['x']);
    const some = await smalti(...args, '--limit', '120');
    expect(some.out.match(/^[q\d]\d+/gm)).toHaveLength(120);
    expect(some.error).toBe(`There are more ${kind}: raise --limit to see them.\n`);
    const all = JSON.parse((await smalti(...args, '--limit', '250', '--json')).out);
    expect(all).toMatchObject({ [kind]: { length: 250 }, next: null });
  });

  it("escape the control characters of users' texts, also in JSON, and keep other Unicode", async () => {
    const text = 'ü \x1b[2J\x9b\r\u202e';
    work.putDead(toStored(text), toStored(text), toStored(text), { stack: `${text}\n    at f` });
    work.schedule(toStored(text), '\x1b', 1_000);
    work.storeSchedules(toStored(text), [toStored(text)], toStored(text));
    work.putLinked('rows', { batch: toStored(text) });
    work.lock(toStored(text), 'p', toStored(text));
    const [job] = JSON.parse((await smalti('jobs', text, '--state', 'dead', '--json')).out).jobs;
    expect(job).toMatchObject({ data: { text }, reason: text });
    const commands = [
      ['queues', '--sample', '0'],
      ['jobs', text, '--state', 'dead'],
      ['jobs', text, job.id],
      ['schedules'],
      ['schedules', text],
      ['schedules', '--queue', text],
      ['schedules', text, '--queue', text],
      ['status'],
      ['locks'],
      ['batches', text],
      ['jobs', 'rows'],
    ];
    for (const args of [...commands, ...commands.map((each) => [...each, '--json']), ['pause-queue', text]]) {
      const { code, out } = await smalti(...args);
      expect([code, out.match(/[^\P{C}\n]/gu)], args[0]).toEqual([0, null]);
      expect(out).toContain('ü \\u001b[2J\\u009b');
    }
    expect((await smalti('jobs', text, job.id)).out).toMatch(/\n {4}at f\n$/);
  });

  it('show the progress of a batch, and what a job waits for', async () => {
    for (let at = 0; at < 3; at++) work.putLinked('rows', { batch: 'import' });
    work.complete('rows');
    work.putLinked('reports', { batch: 'night', after: 'import', startWithin: 86_400_000 });
    expect((await smalti('batches', 'import')).out).toMatch(/^BATCH.*\nimport .* open +1\/3 +2 +0 +1 .*\n$/);
    expect(await smalti('batches', 'typo')).toMatchObject({
      code: 1,
      error: expect.stringContaining('batch typo not found'),
    });
    const delayed = ['reports', '--state', 'delayed'];
    expect((await smalti('jobs', ...delayed)).out).toMatch(
      /BATCH +WAITS FOR +START BY.*\n.* night +import +2027-/,
    );
    const [job] = JSON.parse((await smalti('jobs', ...delayed, '--json')).out).jobs;
    expect(job).toMatchObject({ dueAt: null, endedAt: null, startBy: work.group.time + 86_400_000 });
    expect((await smalti('jobs', 'reports', job.id)).out).toMatch(
      /batch +night .*\nwaits for batch import \(run \d+\)\ncreated.*\nstart by +2027-/,
    );
    for (const selection of [delayed, ['reports', job.id]])
      expect((await smalti('retry-jobs', ...selection)).out).toMatch(/^retried 0 jobs.* for a batch/);
    work.apply({ op: 'cancelbatch', batch: { name: 'import', run: 0 }, before: null, running: false });
    expect((await smalti('batches', 'import')).out).toMatch(/import .* cancelled +1\/3/);
  });

  it('change queues, jobs and schedules', async () => {
    work.putDead('mails', 'x', 'refused');
    work.schedule('nightly', '0 3 * * *', 1_000);
    for (const [args, code, line] of [
      ['pause-queue mails', 0, 'queue mails is now paused'],
      ['pause-queue mails', 0, 'queue mails was already paused'],
      [
        'pause-queue mails --for 15m',
        0,
        'queue mails was already paused for longer: resume it first to shorten the pause',
      ],
      ['resume-queue mails', 0, 'queue mails is now active'],
      ['pause-queue mails --for 15m', 0, 'queue mails is now paused for 15 min'],
      ['cancel-jobs mails --state running', 0, 'cancelled 0 jobs of queue mails'],
      ['retry-jobs mails --state dead', 0, 'retried 1 job of queue mails'],
      [
        'retry-jobs mails 1-0',
        1,
        'retried 0 jobs of queue mails; 1 not found among the dead or delayed jobs, or waiting for a batch',
      ],
      ['delete-jobs mails --state waiting', 0, 'deleted 1 job of queue mails'],
      ['delete-schedule nightly', 0, 'deleted schedule nightly'],
      ['drain-queue mails', 0, 'deleted 0 jobs of queue mails'],
      ['delete-queue mails', 0, 'deleted queue mails'],
    ] as const)
      expect(await smalti(...args.split(' '))).toEqual({ code, out: `${line}\n`, error: '' });
  });

  it('run schedules now, show their recent runs, and delete a stored one', async () => {
    work.schedule('nightly', '0 3 * * *', 1_000);
    work.storeSchedules('mails', ['ada']);
    for (const [queue, ...named] of [
      ['schedule:nightly', 'nightly'],
      ['mails', 'ada', '--queue', 'mails'],
    ] as const) {
      const [, id] =
        /^added job (\d+-\d+) for schedule/.exec((await smalti('run-schedule', ...named)).out) ?? [];
      work.complete(queue);
      expect((await smalti('schedules', ...named)).out).toMatch(new RegExp(`Z  completed  ${id}  -\n$`));
    }
    expect((await smalti('delete-schedule', 'ada', '--queue', 'mails')).out).toBe(
      'deleted schedule ada of queue mails\n',
    );
    expect((await smalti('schedules', '--queue', 'mails')).out).toBe(
      'there are no stored schedules in queue mails\n',
    );
  });

  it('pause and resume a stored schedule, and show its state', async () => {
    work.storeSchedules('mails', ['ada']);
    const outOf = async (...words: string[]) => (await smalti(...words, '--queue', 'mails')).out;
    expect(await outOf('pause-schedule', 'ada')).toBe('schedule ada of queue mails is now paused\n');
    expect(await outOf('pause-schedule', 'ada')).toContain('was already paused');
    expect(await outOf('schedules')).toContain('schedule paused');
    expect(await outOf('schedules', 'ada')).toMatch(/state +paused.*next +-/s);
    expect(await outOf('resume-schedule', 'ada')).toContain('is now active');
    expect(await outOf('schedules')).not.toContain('paused');
  });

  it('show an interval', async () => {
    work.schedule('sync', '@every 90m', 1_000);
    expect((await smalti('schedules', 'sync')).out).toContain('interval  @every 90m');
  });

  it('end the status with the queues that have dead jobs or are paused', async () => {
    work.put('healthy', ['a']);
    expect((await smalti('status')).out).not.toContain('QUEUE');
    work.putDead('mails', 'x', 'refused');
    work.put('a b', ['a']);
    await smalti('pause-queue', 'a b', '--for', '1h');
    expect((await smalti('status')).out.split('\n').slice(-4)).toEqual([
      'QUEUE  STATE                              DEAD  WAITING  PAGE',
      `a b    paused until 2027-01-01T01:00:00Z  0     1        http://${work.address}/#queues/a%20b/waiting`,
      `mails  active                             1     0        http://${work.address}/#queues/mails/dead`,
      '',
    ]);
  });

  it.each([
    ['pause-queue mails --for 15', 2, 'must be a duration from 1s'],
    ['schedules typo', 1, 'schedule typo not found; for a stored schedule, add --queue'],
    ['delete-jobs mails', 2, 'cannot be combined with job ids'],
    ['jobs mails --state failed', 2, 'must be one of'],
    ['jobs mails 1-0', 1, 'job 1-0 not found in queue mails'],
    ['pause-queue typo', 1, 'queue typo not found'],
  ])('refuse smalti %s', async (args, code, message) => {
    expect(await smalti(...args.split(' '))).toEqual({
      code,
      out: '',
      error: expect.stringContaining(message),
    });
  });

  it('skip a node that lacks the route, or name it as the problem', async () => {
    await using old = createServer((_, response) => response.writeHead(404).end('{"code":"NOT_FOUND"}'));
    await new Promise<void>((resolve) => old.listen(0, '127.0.0.1', resolve));
    const address = `127.0.0.1:${(old.address() as AddressInfo).port}`;
    expect(await smalti('locks', '--http', address)).toMatchObject({ code: 0, out: 'there are no locks\n' });
    work.address = address;
    for (const name of ['locks', 'batches'])
      expect((await smalti(name)).error).toContain('runs a release without this command');
  });
});
