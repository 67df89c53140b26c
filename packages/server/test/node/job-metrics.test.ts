import { findBacklog, NodeMetrics } from '@smalti/node/internal';
import { describe, expect, it } from 'vitest';
import { toStored, WorkFixture } from '../support/work-fixture.ts';

async function series(work: WorkFixture): Promise<string[]> {
  const lines = (await new NodeMetrics(work.service).text()).split('\n');
  return lines.flatMap((line) =>
    line.startsWith('smalti_') ? line.slice(7).replace(/,?node="n1"/, '') : [],
  );
}

describe('the metrics', () => {
  it('report queues, schedules, locks and the disk', async () => {
    const work = new WorkFixture();
    work.service.disk = { used: 1, free: 2, total: 4 };
    work.putDead('mails', 'x', 'refused');
    work.put('mails', ['a', 'b']);
    work.complete('mails');
    work.schedule('nightly', '0 3 * * *', 1_000);
    for (const process of ['a', 'b']) work.lock('report', process);
    work.group.time += 3_000;
    expect(await series(work)).toEqual(
      expect.arrayContaining([
        'queues{} 2',
        'queue_jobs{queue="mails",state="waiting"} 1',
        'queue_jobs{queue="mails",state="dead"} 1',
        'queue_wait_seconds{queue="mails"} 3',
        'queue_outcomes_total{queue="mails",outcome="completed"} 1',
        'queue_paused{queue="mails"} 0',
        'schedule_delay_seconds{queue="schedule:nightly"} 2',
        'lock_holders{} 1',
        'lock_waiters{} 1',
        'lock_wait_seconds{} 3',
        'disk_used_bytes{} 1',
        'disk_free_bytes{} 2',
        'disk_capacity_bytes{} 4',
      ]),
    );
  });

  it('report a queue at 0 while a worker waits for its first job, and no counts while the node replays its log', async () => {
    const work = new WorkFixture();
    const dead = async () => (await series(work)).filter((line) => line.includes('outcome="dead"'));
    const unfollow = work.service.workerCounts.add('payouts', 1);
    expect(await dead()).toEqual(['queue_outcomes_total{queue="payouts",outcome="dead"} 0']);
    unfollow();
    expect(await dead()).toEqual([]);
    work.service.workerCounts.add('payouts', 1);
    work.putDead('payouts', 'x', 'refused');
    expect(await dead()).toEqual(['queue_outcomes_total{queue="payouts",outcome="dead"} 1']);
    work.service.online = false;
    expect(await dead()).toEqual([]);
  });

  it('report the workers, but no 0 while a member does not report', async () => {
    const work = new WorkFixture();
    for (const name of ['mails', 'unserved']) work.put(name, ['x']);
    work.service.workerCounts.add('mails', 2);
    const workers = async () => (await series(work)).filter((line) => line.startsWith('queue_workers'));
    expect(await workers()).toEqual(['queue_workers{queue="mails"} 2', 'queue_workers{queue="unserved"} 0']);
    work.group.extraStatus.members = [{ id: 'n2' }];
    expect(await workers()).toEqual(['queue_workers{queue="mails"} 2']);
  });

  it('label 100 queues, sum the next 900, and examine no more', async () => {
    const work = new WorkFixture();
    for (let at = 0; at < 1_200; at++) work.put(`q${at}`, ['x']);
    work.service.workerCounts.add('idle', 1);
    const lines = await series(work);
    expect(new Set(lines.join().match(/queue="[^"]*"/g)).size).toBe(101);
    expect(lines).toContain('queue_jobs{queue="(other)",state="waiting"} 900');
    expect(lines).toContain('queues{} 1000');
  });

  it('give different queues different labels', async () => {
    const work = new WorkFixture();
    for (const name of ['%ff', '(other)', 'a\n', toStored('ü "'), '\xfe', '\xff']) work.put(name, ['x']);
    const labels = (await series(work)).flatMap(
      (line) => /^queue_paused\{queue="(.*)"/.exec(line)?.[1] ?? [],
    );
    expect(labels).toEqual(['%25ff', '%28other%29', 'a%0a', 'ü \\"', '%fe', '%ff']);
  });
});

it('a backlog explains a memory shortage only if the queues hold much of the state', () => {
  const work = new WorkFixture();
  const mebibyte = 'x'.repeat(2 ** 20);
  work.put('small', ['x']);
  work.put('thumbnails', [mebibyte, mebibyte]);
  expect(findBacklog(work.group.machine)).toEqual({
    advice: expect.stringMatching(/^job queues hold \d\.\d MiB in 3 jobs \(see smalti queues/),
    largest: expect.stringMatching(/^thumbnails \(\d\.\d MiB in 2 jobs\)$/),
  });
  work.apply({
    op: 'set',
    key: 'k',
    value: mebibyte.repeat(16),
    when: 'always',
    expiry: 'never',
    get: false,
  });
  expect(findBacklog(work.group.machine)).toBeNull();
});
