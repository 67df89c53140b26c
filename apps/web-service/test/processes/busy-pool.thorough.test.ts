import { until } from '@smalti/config/until';
import { expect, it, onTestFinished } from 'vitest';
import { REPLICAS, startService, TIMEOUT_MS } from './service.ts';

/** A pool counts as saturated while a job waits for longer than the shortest election timeout. */
const SATURATED_WAIT_MS = 1_000;
/** The load aims higher, because the survivors inherit the CPU time of the killed replica. */
const TARGET_WAIT_MS = 3_000;

it('loses no session and keeps serving when its leader is killed while password hashes fill every thread pool', async () => {
  const { matches, request, logIn } = await startService({
    NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=${import.meta.resolve('./pool-probe.ts')}`,
  });
  const pidOf = (replica: number) => Number(matches(`replica ${replica}: serving \\S+ as process (\\d+)`)[0]);
  const leaders = () => matches('replica (\\d): is now leader').map(Number);
  const poolWaits = (replica: number) => matches(`replica ${replica}: a pool job waited (\\d+)`).map(Number);
  await until('the replicas start', () => REPLICAS.every(pidOf), TIMEOUT_MS);

  const sessions: { user: string; cookie: string }[] = [];
  async function addSession(replica: number): Promise<void> {
    const user = `user${replica}`;
    sessions.push({ user, cookie: await logIn(replica, user) });
  }
  await Promise.all(REPLICAS.map(addSession));
  const leadersBefore = leaders();

  // A login with a wrong password needs a hash but no leader, so these keep a pool full during an election
  // too.
  const loaded = new Set(REPLICAS);
  onTestFinished(() => loaded.clear());
  const failures: unknown[] = [];
  async function mistypePassword(replica: number): Promise<void> {
    const { status } = await request(replica, '/login', '', { user: `user${replica}`, password: 'wrong' });
    expect(status).toBe(401);
  }
  async function repeat(replica: number, send: (replica: number) => Promise<void>): Promise<void> {
    try {
      while (loaded.has(replica)) await send(replica);
    } catch (error) {
      if (loaded.has(replica)) failures.push(error);
    }
  }
  async function nextPoolWait(replica: number): Promise<number> {
    const { length } = poolWaits(replica);
    return until('a pool job ends', () => poolWaits(replica)[length], TIMEOUT_MS);
  }
  /** Adds clients until the pool is full. Their number depends on the speed of the machine. */
  async function saturate(replica: number): Promise<void> {
    for (let i = 0; i < 4; i++) void repeat(replica, addSession);
    for (let count = 4; (await nextPoolWait(replica)) < TARGET_WAIT_MS; count *= 1.5)
      for (let i = 0; i < count; i++) void repeat(replica, mistypePassword);
  }
  await Promise.all(REPLICAS.map(saturate));
  expect(leaders(), 'the load alone causes no election').toEqual(leadersBefore);

  const victim = leadersBefore.at(-1) as number;
  const survivors = REPLICAS.filter((replica) => replica !== victim);
  const probesBefore = new Map(REPLICAS.map((replica) => [replica, poolWaits(replica).length]));
  expect(poolWaits(victim).at(-1)).toBeGreaterThan(SATURATED_WAIT_MS);
  loaded.delete(victim);
  process.kill(pidOf(victim), 'SIGKILL');

  await Promise.all(survivors.map(addSession));
  expect(leaders().length).toBeGreaterThan(leadersBefore.length);
  await Promise.all(
    survivors.flatMap((replica) =>
      sessions.map(async ({ user, cookie }) =>
        expect(await (await request(replica, '/me', cookie)).json()).toEqual({ user }),
      ),
    ),
  );
  await Promise.all(survivors.map(nextPoolWait));
  const waitsSinceKill = survivors.flatMap((replica) => poolWaits(replica).slice(probesBefore.get(replica)));
  expect(Math.min(...waitsSinceKill), 'the pools stayed saturated').toBeGreaterThan(SATURATED_WAIT_MS);
  expect(failures).toEqual([]);
});
