import { request } from 'node:http';
import { SmaltiError } from '@smalti/core';
import { Access, ClusterOverview } from '@smalti/node/internal';
import type {
  BatchListing,
  JobListing,
  LockListing,
  QueueListing,
  ScheduleListing,
  StoredScheduleListing,
} from '@smalti/node/internal/view';
import { describe, expect, it } from 'vitest';
import { ADMIN_TOKEN, toStored, WorkFixture } from '../support/work-fixture.ts';

const LISTINGS = [
  '/queues',
  '/jobs?queue=mails',
  '/batches',
  '/schedules',
  '/stored-schedules?queue=mails',
  '/locks',
];
const ATTENTION = '/queues/attention';
const CHANGES_OF_VERSION_5 = [
  '/admin/queues/pause-for?queue=mails&for=1m',
  '/admin/queues/drain?queue=mails',
  '/admin/queues/delete?queue=mails',
  '/admin/jobs/cancel?queue=mails&state=running',
  '/admin/schedules/run?schedule=nightly',
  '/admin/stored-schedules/run?queue=mails&schedule=ada',
  '/admin/stored-schedules/delete?queue=mails&schedule=ada',
];
const CHANGES = [
  ...CHANGES_OF_VERSION_5,
  '/admin/stored-schedules/pause?queue=mails&schedule=ada',
  '/admin/stored-schedules/resume?queue=mails&schedule=ada',
  '/admin/queues/pause?queue=mails',
  '/admin/queues/resume?queue=mails',
  '/admin/jobs/retry?queue=mails&state=dead',
  '/admin/jobs/delete?queue=mails&state=dead',
  '/admin/schedules/delete?schedule=nightly',
];
const ADMIN = { authorization: `Bearer ${ADMIN_TOKEN}` };

/** Avoids `fetch`, which cannot send another `host` header. */
function call({ address }: WorkFixture, path: string, headers: Record<string, string> = {}) {
  const method = path.startsWith('/admin/') ? 'POST' : 'GET';
  return new Promise<{ status: number | undefined; body: Record<string, unknown> }>((resolve, reject) => {
    request(`http://${address}${path}`, { method, headers, agent: false }, async (response) => {
      const body = JSON.parse(Buffer.concat(await response.toArray()).toString());
      resolve({ status: response.statusCode, body });
    })
      .on('error', reject)
      .end();
  });
}

async function get<Body>(work: WorkFixture, path: string): Promise<Body> {
  const { status, body } = await call(work, path);
  expect(status, JSON.stringify(body)).toBe(200);
  return body as Body;
}

const fetchJobs = (work: WorkFixture, query: string) => get<JobListing>(work, `/jobs?queue=mails&${query}`);
const numbered = (count: number) => Array.from({ length: count }, (_, at) => String(at).padStart(4, '0'));

describe('the listings', () => {
  it('count the jobs of each queue, with their totals and memory', async () => {
    await using work = await new WorkFixture().listen();
    const { time } = work.group;
    work.putDead('mails', 'x', 'refused');
    work.put('mails', ['a', 'b', 'c', 'd'.repeat(10_000)]);
    work.put('mails', ['later'], 60_000);
    work.complete('mails');
    work.take('mails');
    const { queues, ...rest } = await get<QueueListing>(work, '/queues');
    expect(rest).toEqual({ node: 'n1', time, notices: [], next: null });
    expect(queues).toMatchObject([
      { name: 'mails', waiting: 2, running: 1, delayed: 1, dead: 1, oldestWaitingAt: time, paused: false },
    ]);
    expect(queues[0]?.totals).toEqual({ completed: 1, failed: 1, dead: 1 });
    expect(queues[0]?.bytes).toBeGreaterThan(10_000);
  });

  it.each(['queues', 'locks'] as const)('page through %s with any names', async (kind) => {
    await using work = await new WorkFixture().listen();
    const names = ['', '..', ...numbered(197), toStored('a &?%+ü'), '\xff'];
    for (const name of names) kind === 'queues' ? work.put(name, ['x']) : work.lock(name, 'p');
    const pages: string[][] = [];
    for (let query: string | null = ''; query !== null;) {
      const page: QueueListing & LockListing = await get(work, `/${kind}${query}`);
      pages.push(page[kind].map(({ encodedName }) => encodedName));
      query = page.next === null ? null : `?after=${page.next}`;
    }
    expect(pages.map(({ length }) => length)).toEqual([100, 100, 1]);
    expect(pages.flat()).toEqual(['', '..', ...numbered(197), 'a%20%26%3f%25%2b%c3%bc', '%ff']);
  });

  it('page through jobs, and end with the last full page', async () => {
    await using work = await new WorkFixture().listen();
    work.put('mails', numbered(40));
    const first = await fetchJobs(work, '');
    const second = await fetchJobs(work, `after=${first.next}`);
    expect([...first.jobs, ...second.jobs].map(({ data }) => data?.text)).toEqual(numbered(40));
    expect(second.next).toBeNull();
  });

  it('truncate data between characters, encode binary data, and show more of a single job', async () => {
    await using work = await new WorkFixture().listen();
    work.put('mails', [toStored('€'.repeat(1_000)), '\xff\0']);
    const [long, binary] = (await fetchJobs(work, '')).jobs;
    expect(long?.data).toEqual({ text: '€'.repeat(682), encoding: 'utf8', bytes: 3_000, truncated: true });
    expect(binary?.data).toEqual({ text: '/wA=', encoding: 'base64', bytes: 2, truncated: false });
    expect((await fetchJobs(work, `id=${long?.id}`)).jobs).toMatchObject([
      { data: { text: '€'.repeat(1_000) } },
    ]);
    expect((await fetchJobs(work, 'id=1-0')).jobs).toEqual([]);
  });

  it.each([
    [
      {
        name: 'Error',
        message: 'a',
        stack: 'Error: a\n    at f',
        code: 7,
        cause: { name: 'TypeError', message: 'ü' },
      },
      'Error: a\n    at f\n    code: 7\nCaused by: TypeError: ü',
    ],
    [{ name: { toString: 1 }, stack: [], errors: [null, { message: 'inner' }] }, 'inner'],
    [null, null],
  ])('show the stack of the error %j', async (error, stack) => {
    await using work = await new WorkFixture().listen();
    work.putDead('mails', 'x', 'refused', error);
    expect((await fetchJobs(work, 'state=dead')).jobs).toMatchObject([
      { reason: 'refused', stack, attempts: 1 },
    ]);
  });

  it('mark a schedule that no process runs as overdue', async () => {
    await using work = await new WorkFixture().listen();
    work.schedule('nightly', '0 3 * * *', 1_000);
    const expected = {
      name: 'nightly',
      expression: '0 3 * * *',
      timeZone: 'UTC',
      nextAt: work.group.time + 1_000,
    };
    expect((await get<ScheduleListing>(work, '/schedules')).schedules).toMatchObject([
      { ...expected, overdue: false },
    ]);
    work.group.time += 120_000;
    expect((await get<ScheduleListing>(work, '/schedules')).schedules).toMatchObject([{ overdue: true }]);
  });

  it('show the holders and waiters of a lock, but not the ids that could release it', async () => {
    await using work = await new WorkFixture().listen();
    const { time } = work.group;
    work.lock('report', 'a', 'web-1');
    for (const process of ['b', 'c']) {
      work.group.time += 100;
      work.lock('report', process);
    }
    const lock = { name: 'report', encodedName: 'report', waiterCount: 2, waitingSince: time + 100 };
    expect((await get<LockListing>(work, '/locks')).locks).toEqual([
      {
        ...lock,
        holderCount: 1,
        holders: [{ token: time * 1_000, note: 'web-1', expiresAt: time + 10_000 }],
      },
    ]);
    work.apply({ op: 'release', name: 'report', holder: 'secret id of a' });
    expect((await get<LockListing>(work, '/locks')).locks).toEqual([
      { ...lock, holderCount: 0, holders: [] },
    ]);
  });

  it('show dates in calendar time, and count a schedule as overdue by it', async () => {
    await using work = await new WorkFixture().listen();
    const { time } = work.group;
    work.schedule('nightly', '@daily', 1_000);
    work.group.time += 7_200_000;
    work.group.machine.setCalendarLead(7_200_000, { time: work.group.time, version: 5 });
    work.put('mails', ['later'], 5_000);
    work.put('mails', ['now']);
    for (const process of ['a', 'b']) work.lock('report', process);
    expect(await fetchJobs(work, 'state=delayed')).toMatchObject({
      time,
      queue: { oldestWaitingAt: time },
      jobs: [{ createdAt: time, dueAt: time + 5_000 }],
    });
    expect((await get<LockListing>(work, '/locks')).locks).toMatchObject([
      { waitingSince: time, holders: [{ expiresAt: time + 10_000 }] },
    ]);
    expect((await get<ScheduleListing>(work, '/schedules')).schedules).toMatchObject([
      { nextAt: time + 1_000, overdue: false },
    ]);
  });

  it('show the limits of a queue, and the end of its pause and the earlier errors of a job in calendar time', async () => {
    await using work = await new WorkFixture().listen();
    const { time } = work.group;
    work.group.time += 7_200_000;
    work.group.machine.setCalendarLead(7_200_000, { time: work.group.time, version: 5 });
    work.put('mails', ['a']);
    const lease = work.take('mails', 3);
    work.apply({ op: 'failjob', ...lease, delay: 0, reason: toStored('über quota') });
    const limits = { queueConcurrency: 3, keyRate: [2, 1_000], keepDead: [0, 0] } as const;
    work.apply({ op: 'setlimits', name: 'mails', pauseMs: 60_000, ...limits });
    expect(await fetchJobs(work, '')).toMatchObject({
      queue: {
        paused: true,
        pausedUntil: time + 60_000,
        queueConcurrency: 3,
        keyRateLimit: { limit: 2, windowMs: 1_000 },
        keepDead: { maxAgeMs: null, maxJobs: 0 },
      },
      jobs: [{ errors: [{ attempt: 1, at: time, reason: 'über quota' }] }],
    });
  });

  it('sum the workers of all members, and show no 0 while one does not report', async () => {
    await using work = await new WorkFixture().listen();
    const [peer, longName] = [new WorkFixture(), 'x'.repeat(1_000)];
    new ClusterOverview(peer.service).serve(peer.group);
    work.group.extraStatus.members = [{ id: 'n1' }, { id: 'n2' }];
    work.group.questions.ask = async (id, question) =>
      id === 'n2' ? peer.group.answerer(question, id) : null;
    for (const name of ['mails', 'unserved', longName]) work.put(name, ['x']);
    work.service.workerCounts.add('mails', 1);
    peer.service.workerCounts.add('mails', 2);
    const stop = peer.service.workerCounts.add(longName, 4);
    const seen = async () => {
      const { queues, notices } = await get<QueueListing>(work, '/queues');
      return [...queues.map(({ workers }) => workers), queues[0]?.mayHaveMoreWorkers, ...notices];
    };
    expect(await seen()).toEqual([3, 0, 4, false]);
    stop();
    work.group.extraStatus.members.push({ id: 'n3' });
    expect(await seen()).toEqual([3, null, null, true, expect.stringContaining('on n3 are not counted')]);
  });

  it('page through the queues that have dead jobs or are paused, however many others have settings', async () => {
    await using work = await new WorkFixture().listen();
    const configure = { op: 'configure', paused: null, events: null, keyConcurrency: 2, rate: null } as const;
    for (const name of numbered(5_100)) work.apply({ ...configure, name });
    for (const name of [...numbered(12), '5050']) work.putDead(name, 'x', 'refused');
    for (const name of ['', '0003', '4999']) work.apply({ ...configure, name, paused: true });
    work.apply({
      op: 'setlimits',
      name: 'timed',
      pauseMs: 5_000,
      queueConcurrency: null,
      keyRate: null,
      keepDead: null,
    });
    const pages: string[][] = [];
    for (let query: string | null = ''; query !== null;) {
      const page: QueueListing = await get(work, ATTENTION + query);
      pages.push(page.queues.map(({ name }) => name));
      query = page.next === null ? null : `?after=${page.next}`;
    }
    expect(pages).toEqual([
      ['', ...numbered(9)],
      ['0009', '0010', '0011', '4999'],
      ['5050', 'timed'],
    ]);
  });

  it('page through stored schedules, and find one by its id', async () => {
    await using work = await new WorkFixture().listen();
    work.storeSchedules('mails', [...numbered(20), toStored('ü/?')], 'data');
    const read = (query: string) =>
      get<StoredScheduleListing>(work, `/stored-schedules?queue=mails&${query}`);
    const first = await read('');
    expect(first).toMatchObject({ queue: { schedules: 21 }, schedules: { length: 20 } });
    const last = { name: 'ü/?', data: { text: 'data' }, nextAt: work.group.time + 3 * 3_600_000, runs: [] };
    expect(await read(`after=${first.next}`)).toMatchObject({ schedules: [last], next: null });
    expect(await read('schedule=0003')).toMatchObject({ schedules: [{ name: '0003' }], next: null });
    expect((await read('schedule=000')).schedules).toEqual([]);
  });

  it('warn on a node that is offline', async () => {
    await using work = await new WorkFixture().listen();
    work.service.online = false;
    expect((await get<QueueListing>(work, '/queues')).notices).toEqual([
      'n1 is offline, so its state may be out of date.',
    ]);
  });
});

describe('the changes', () => {
  it('retry and delete jobs by id, skip running ones, and are audited', async () => {
    await using work = await new WorkFixture().listen();
    work.putDead('mails', 'dead', 'refused');
    work.put('mails', ['running']);
    work.take('mails');
    work.put('mails', ['delayed'], 60_000);
    const listed = await Promise.all(
      ['dead', 'running', 'delayed'].map((state) => fetchJobs(work, `state=${state}`)),
    );
    const ids = listed.map(({ jobs }) => jobs[0]?.id);
    const change = async (action: string) =>
      (await call(work, `/admin/jobs/${action}?queue=mails&id=${ids}`, ADMIN)).body;
    expect(await change('retry')).toEqual({ changed: 2, done: true });
    expect((await fetchJobs(work, '')).queue).toMatchObject({ waiting: 2, running: 1, delayed: 0, dead: 0 });
    expect(await change('delete')).toEqual({ changed: 2, done: true });
    expect((await fetchJobs(work, '')).queue).toMatchObject({ waiting: 0, running: 1 });
    expect(work.audit[0]).toEqual({
      order: 'jobs',
      detail: `retry 2 jobs of queue mails (${ids.join(', ')})`,
      by: '127.0.0.1, with the admin token',
      outcome: 'done',
    });
  });

  it('delete a backlog in bounded entries, stop at the timeout, and write one audit entry for each request', async () => {
    await using work = await new WorkFixture().listen();
    work.put('mails', numbered(1_700));
    work.put('mails', ['delayed'], 60_000);
    const path = '/admin/jobs/delete?queue=mails&state=waiting';
    expect((await call(work, `${path}&timeout=0`, ADMIN)).body).toEqual({ changed: 500, done: false });
    expect((await call(work, path, ADMIN)).body).toEqual({ changed: 1_200, done: true });
    expect(work.group.applied).toBe(4);
    expect(work.audit.map(({ outcome }) => outcome)).toEqual([expect.stringMatching(/^TIMEOUT/), 'done']);
    expect((await fetchJobs(work, '')).queue).toMatchObject({ waiting: 0, delayed: 1 });
  });

  it('pause and resume a queue, and delete a schedule', async () => {
    await using work = await new WorkFixture().listen();
    work.put('mails', ['a']);
    work.schedule('nightly', '0 3 * * *', 1_000);
    for (const [action, changed, paused] of [
      ['pause', 1, true],
      ['pause', 0, true],
      ['resume', 1, false],
    ] as const) {
      expect((await call(work, `/admin/queues/${action}?queue=mails`, ADMIN)).body).toMatchObject({
        changed,
      });
      expect((await fetchJobs(work, '')).queue.paused).toBe(paused);
    }
    expect((await call(work, '/admin/schedules/delete?schedule=nightly', ADMIN)).status).toBe(200);
    expect((await get<ScheduleListing>(work, '/schedules')).schedules).toEqual([]);
  });

  it('cancel a running job, which shows until its attempt ends', async () => {
    await using work = await new WorkFixture().listen();
    work.put('mails', ['running', 'waiting']);
    const lease = work.take('mails');
    const cancel = async () =>
      (await call(work, '/admin/jobs/cancel?queue=mails&state=running', ADMIN)).body.changed;
    expect([await cancel(), await cancel()]).toEqual([1, 0]);
    expect((await fetchJobs(work, 'state=running')).jobs).toMatchObject([{ cancelling: true }]);
    work.apply({ op: 'settle', ...lease, how: 'again', delay: 0, reason: 'aborted' });
    expect((await fetchJobs(work, '')).queue).toMatchObject({ waiting: 1, running: 0, dead: 0 });
    expect(work.audit[0]?.detail).toBe('cancel 1 job of queue mails (running)');
  });

  it('drain a queue until the timeout, and delete it', async () => {
    await using work = await new WorkFixture().listen();
    work.putDead('mails', 'x', 'refused');
    work.put('mails', numbered(2_500));
    work.put('mails', ['delayed'], 60_000);
    work.take('mails');
    const path = '/admin/queues/drain?queue=mails';
    expect((await call(work, `${path}&timeout=0`, ADMIN)).body).toEqual({ changed: 1_000, done: false });
    expect((await call(work, path, ADMIN)).body).toEqual({ changed: 1_500, done: true });
    expect((await fetchJobs(work, '')).queue).toMatchObject({ waiting: 0, delayed: 0, running: 1, dead: 1 });
    await call(work, '/admin/queues/delete?queue=mails', ADMIN);
    expect((await get<QueueListing>(work, '/queues')).queues).toEqual([]);
    expect(work.audit.slice(1).map(({ detail }) => detail)).toEqual([
      'drain queue mails (1500 jobs)',
      'delete queue mails',
    ]);
  });

  it.each(['queues/drain-before?', 'jobs/delete-before?state=waiting&', 'jobs/cancel-before?state=delayed&'])(
    'spare the jobs that were put after a listing, in %s',
    async (path) => {
      await using work = await new WorkFixture().listen();
      const [state, delayMs] = path.includes('delayed') ? ['delayed', 60_000] : ['waiting', 0];
      work.put('mails', ['counted', 'counted too'], delayMs);
      const { nextId } = await fetchJobs(work, '');
      // This job is put in the same millisecond, and is the first one that is due.
      work.put('mails', ['later'], delayMs / 2);
      const { body } = await call(work, `/admin/${path}queue=mails&before=${nextId}`, ADMIN);
      expect(body).toEqual({ changed: 2, done: true });
      expect((await fetchJobs(work, `state=${state}`)).jobs).toMatchObject([{ data: { text: 'later' } }]);
    },
  );

  it('spare a job that was put before a listing, but has died after it', async () => {
    await using work = await new WorkFixture().listen();
    work.put('mails', ['later'], 1_000);
    work.putDead('mails', 'counted', 'refused');
    const { nextId, queue } = await fetchJobs(work, '');
    work.group.time += 1_000;
    work.putDead('mails', 'waiting', 'refused');
    const path = `/admin/jobs/delete-before?queue=mails&before=${nextId}&limit=${queue.dead}`;
    expect((await call(work, `${path}&id=1-0`, ADMIN)).status).toBe(400);
    expect((await call(work, `${path}&state=dead`, ADMIN)).body).toEqual({ changed: 1, done: true });
    expect((await fetchJobs(work, 'state=dead')).jobs).toMatchObject([{ data: { text: 'later' } }]);
  });

  it('change no more jobs than their limit', async () => {
    await using work = await new WorkFixture().listen();
    work.put('mails', ['a', 'b', 'c']);
    const { nextId } = await fetchJobs(work, '');
    const path = `/admin/jobs/delete-before?queue=mails&state=waiting&before=${nextId}&limit=`;
    expect((await call(work, `${path}0`, ADMIN)).body).toEqual({ changed: 0, done: true });
    expect((await call(work, `${path}2`, ADMIN)).body).toEqual({ changed: 2, done: true });
  });

  it.each([
    'queues/drain?before=1-0',
    'queues/drain-before?',
    'queues/drain-before?before=',
    'jobs/delete?state=waiting&before=1-0',
    'jobs/delete?state=waiting&limit=1',
    'jobs/delete-before?state=waiting',
    'jobs/delete-before?before=1-0',
    'jobs/delete-before?state=waiting&before=1-0&limit=',
  ])('take a bound only on the routes that end in -before, and demand it there: %s', async (path) => {
    await using work = await new WorkFixture().listen();
    work.put('mails', ['a']);
    expect((await call(work, `/admin/${path.replace('?', '?queue=mails&')}`, ADMIN)).status).toBe(400);
    expect((await fetchJobs(work, '')).queue.waiting).toBe(1);
  });

  it('audit a failure', async () => {
    await using work = await new WorkFixture().listen();
    work.group.failures.push(new SmaltiError('OFFLINE', 'no leader'));
    expect((await call(work, '/admin/queues/pause?queue=mails', ADMIN)).status).toBe(503);
    expect(work.audit).toMatchObject([{ detail: 'pause queue mails', outcome: 'OFFLINE no leader' }]);
  });

  it.each([
    ['/jobs', 400, 'add ?queue=NAME'],
    ['/jobs?queue=mails&state=failed', 400, 'must be one of waiting'],
    ['/jobs?queue=mails&limit=101', 400, 'at most 100'],
    ['/admin/jobs/delete?queue=mails', 400, 'either id=ID,ID or state=STATE'],
    ['/admin/jobs/delete?queue=mails&id=', 400, 'invalid job id'],
    ['/admin/jobs/delete?queue=mails&id=1-0&state=dead', 400, 'either'],
    ['/admin/jobs/delete?queue=mails&state=running', 400, 'dead, delayed, waiting'],
    ['/admin/queues/pause?queue=typo', 404, 'queue typo not found'],
    ['/admin/queues/pause-for?queue=typo&for=1m', 404, 'queue typo not found'],
    ['/admin/queues/pause-for?queue=mails', 400, 'add a duration'],
    ['/admin/queues/pause-for?queue=mails&for=15', 400, '"15" must be a duration from 1s'],
    ['/admin/queues/drain?queue=typo', 404, 'queue typo not found'],
    ['/admin/queues/delete?queue=typo', 404, 'queue typo not found'],
    ['/admin/schedules/run?schedule=typo', 404, 'schedule typo not found'],
    ['/admin/stored-schedules/run?queue=schedule:nightly&schedule=', 400, 'is empty'],
    ['/admin/stored-schedules/pause?queue=mails&schedule=typo', 404, 'smalti schedules --queue mails'],
    ['/admin/stored-schedules/delete?queue=mails&schedule=typo', 404, 'smalti schedules --queue mails'],
    ['/admin/stored-schedules/delete?queue=a%2Fb%20c&schedule=typo', 404, "--queue 'a/b c' lists"],
    ['/admin/queues/pause?queue=daily+mails', 404, 'write a space as %20'],
    ['/admin/schedules/delete?schedule=typo', 404, 'schedule typo not found'],
  ])('refuse %s', async (path, status, message) => {
    await using work = await new WorkFixture().listen();
    expect(await call(work, path, ADMIN)).toMatchObject({
      status,
      body: { message: expect.stringContaining(message) },
    });
  });
});

describe('access', () => {
  const statuses = async (work: WorkFixture, paths: readonly string[], headers: Record<string, string>) => [
    ...new Set(await Promise.all(paths.map(async (path) => (await call(work, path, headers)).status))),
  ];

  it('to the listings needs the password, and to the changes the admin token', async () => {
    await using work = await new WorkFixture().listen(new Access(['the-password']));
    const reader = { authorization: 'Bearer the-password' };
    expect(await statuses(work, [...LISTINGS, ATTENTION, ...CHANGES], {})).toEqual([401]);
    expect(await statuses(work, LISTINGS, reader)).toEqual([200]);
    expect(await statuses(work, CHANGES, reader)).toEqual([401]);
    expect([work.group.applied, work.audit]).toEqual([0, []]);
  });

  it('is refused to other sites, and under a host name that could be rebound', async () => {
    await using work = await new WorkFixture().listen();
    const host = work.address.replace('127.0.0.1', 'other.invalid');
    expect(await statuses(work, LISTINGS, { 'sec-fetch-site': 'cross-site' })).toEqual([403]);
    expect(
      await statuses(work, [...LISTINGS, ATTENTION, ...CHANGES], { host, origin: `http://${host}` }),
    ).toEqual([403]);
    expect(await statuses(work, LISTINGS, { host, ...ADMIN })).toEqual([200]);
  });
});

it.each(['jobs', 'stored-schedules'])('/%s has a notice if its queue does not exist', async (route) => {
  await using work = await new WorkFixture().listen();
  const { body } = await call(work, `/${route}?queue=typo`);
  expect(body.notices).toEqual(['queue typo not found: smalti queues lists the names']);
});

it('/batches lists the runs of a name, newest first, and finds each', async () => {
  await using work = await new WorkFixture().listen();
  const name = toStored('ü/1');
  work.putLinked('rows', { batch: name });
  work.apply({ op: 'cancelbatch', batch: { name, run: 0 }, before: null, running: false });
  work.putLinked('rows', { batch: name });
  const page = (query: string) => get<BatchListing>(work, `/batches?${query}`);
  const newer = await page('limit=1');
  const older = await page(`limit=1&after=${newer.next}`);
  expect(newer.batches).toMatchObject([{ name: 'ü/1', unfinished: 1, createdAt: work.group.time }]);
  expect(older).toMatchObject({ batches: [{ failed: 1, hasEnded: true, isCancelled: true }], next: null });
  const only = `batch=${newer.batches[0]?.encodedName}`;
  expect((await page(only)).batches).toEqual(newer.batches);
  expect((await page(`${only}&run=${older.batches[0]?.run}`)).batches).toEqual(older.batches);
  for (const query of ['batch=typo', 'batch=', 'after=0', `${only}&run=${Number.MAX_SAFE_INTEGER}`])
    expect((await page(query)).batches).toEqual([]);
  for (const query of ['after=x', 'limit=101', `${only}&run=-1`])
    expect((await call(work, `/batches?${query}`)).status).toBe(400);
});
