import { until } from '@smalti/config/until';
import { expect, it } from 'vitest';
import { REPLICAS, startService, TIMEOUT_MS } from './service.ts';

const EVERY_MS = 10;

it('keeps its sessions, its rate limit, its mails and its cron schedule while a replica is killed', async () => {
  const { matches, request, logIn, stop } = await startService({ REPORT_CRON: '* * * * * *' });
  const starts = () => matches('replica (\\d): serving \\S+ as process (\\d+)');
  const reports = () => matches('sent mail (\\S+) to admin@example.com: Report of (\\S+)');
  await until(
    'the replicas start and report',
    () => starts().length === 3 && reports().length > 0,
    TIMEOUT_MS,
    EVERY_MS,
  );

  // Each replica creates a session and counts an invitation, so it does not matter which replica dies.
  const cookies = await Promise.all(REPLICAS.map((replica) => logIn(replica, `user${replica}`)));
  expect((await request(2, '/login', '', { user: 'user1', password: 'wrong' })).status).toBe(401);
  const accepted: string[] = [];
  async function invite(replica: number, to: string): Promise<number> {
    const { status } = await request(replica, '/invitations', cookies[0], { to });
    if (status === 202) accepted.push(to);
    return status;
  }
  expect((await request(1, '/invitations', '', { to: 'nobody' })).status).toBe(401);
  expect(await Promise.all(REPLICAS.map((replica) => invite(replica, `early${replica}`)))).toEqual([
    202, 202, 202,
  ]);

  // The victim is a replica that is in the middle of sending a mail.
  const [victim] = await until(
    'a mail is being sent',
    () => matches('replica (\\d): sending mail \\S+ to early').at(-1),
    TIMEOUT_MS,
    EVERY_MS,
  );
  process.kill(Number(starts().find(([replica]) => replica === victim)?.[1]), 'SIGKILL');
  const killedAt = Date.now();

  const survivors = REPLICAS.filter((replica) => replica !== Number(victim));
  const usersAt = (replica: number) =>
    Promise.all(cookies.map(async (cookie) => (await request(replica, '/me', cookie)).json()));
  const users = REPLICAS.map((replica) => ({ user: `user${replica}` }));
  expect(await Promise.all(survivors.map(usersAt))).toEqual([users, users]);
  const late = [...survivors, ...survivors].map((replica, i) => invite(replica, `late${i}`));
  expect((await Promise.all(late)).sort()).toEqual([202, 202, 429, 429]);

  await until('the replica restarts', () => starts().length === 4, TIMEOUT_MS, EVERY_MS);
  expect([await usersAt(Number(victim)), await invite(Number(victim), 'restarted')]).toEqual([users, 429]);

  const sent = () => [...new Set(matches('sent mail \\S+ to (\\w+):').flat())].sort();
  await until('all mails are sent', () => sent().length >= accepted.length, TIMEOUT_MS, EVERY_MS);
  expect(sent()).toEqual(accepted.sort());

  const isReported = (time: number) => reports().some(([, at = '']) => Date.parse(at) === time);
  for (let time = Date.parse(reports()[0]?.[1] ?? ''); time < killedAt + 3_000; time += 1_000)
    await until('the report is sent', () => isReported(time), TIMEOUT_MS, EVERY_MS);
  await stop();
  // An interrupted mail is sent again with the same id. A cron occurrence that was enqueued twice would have
  // two ids.
  const occurrences = [...new Map(reports().map(([id, at]) => [id, at])).values()];
  expect(occurrences).toEqual([...new Set(occurrences)]);
  expect(matches('exited with (\\S+)').flat()).toEqual(['SIGKILL', '0', '0', '0']);
});
