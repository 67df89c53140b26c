import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort, until } from '@smalti/integration-tests/processes';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Journal, lockViolations } from '../../src/journal.ts';
import { LIBRARY_0_2, LibraryProcess } from '../../src/library-process.ts';
import { LAST_RELEASE } from '../../src/released.ts';

const MEMBER = LIBRARY_0_2.today;
const KEY = 'the key of the library processes';

let scratch: string;
const started: LibraryProcess[] = [];

beforeEach(() => {
  scratch = mkdtempSync(join(tmpdir(), 'smalti-library-'));
});

afterEach(async () => {
  await Promise.all(started.splice(0).map((each) => each.kill()));
  rmSync(scratch, { recursive: true });
});

/** Starts a member that listens on `listen`. The same address always gets the same data directory. */
async function open(
  program: typeof MEMBER,
  listen: string,
  peers: readonly string[],
): Promise<LibraryProcess> {
  const member = new LibraryProcess(program);
  started.push(member);
  await member.call('open', {
    data: join(scratch, listen.replace(':', '-')),
    listen,
    peers,
    key: KEY,
  });
  return member;
}

/** Waits until the newest state machine version that the members support is active. */
async function newestVersion(members: readonly LibraryProcess[]): Promise<void> {
  await until('the newest machine version is in force', async () => {
    const statuses = await Promise.all(members.map((member) => member.call('status')));
    return statuses.every(({ machineVersion: { inForce, newest } }) => inForce === newest);
  });
}

const freeAddress = async (): Promise<string> => `127.0.0.1:${await freePort()}`;

it('the tour runs on a member with every port', async () => {
  await using member = new LibraryProcess(MEMBER);
  await member.call('open', {
    id: 'alone',
    data: join(scratch, 'alone'),
    listen: await freeAddress(),
    key: KEY,
    preference: 'normal',
    maxMemoryBytes: 256 * 1024 * 1024,
    redis: await freeAddress(),
    http: await freeAddress(),
    password: 'password-of-the-clients',
    adminToken: 'token-of-the-operator',
  });
  await expect(member.call('tour', 'tour')).resolves.toBeUndefined();
  await member.call('close');
});

it(`three library processes upgrade from ${LAST_RELEASE.version} under load, with locks held and jobs in every state`, async () => {
  const released = LIBRARY_0_2.on(LAST_RELEASE, scratch);
  const journal = new Journal(join(scratch, 'journal'));
  const addresses = { a: await freeAddress(), b: await freeAddress(), c: await freeAddress() };
  const running = new Map<string, string>();

  const start = async (name: keyof typeof addresses, program: typeof MEMBER): Promise<LibraryProcess> => {
    const member = await open(program, addresses[name], Object.values(addresses));
    const process = `${name} (${program === MEMBER ? 'today' : LAST_RELEASE.version})`;
    running.set(name, process);
    await member.call('startLoad', process, journal.file);
    return member;
  };
  const upgrade = async (name: keyof typeof addresses, old: LibraryProcess): Promise<LibraryProcess> => {
    await old.call('close');
    await old.kill();
    return await start(name, MEMBER);
  };
  /**
   * Waits until every process has completed one more of each: a write, an enqueued job, a finished job and
   * an acquisition of the contended lock.
   */
  const progress = async (): Promise<void> => {
    const from = journal.read().length;
    await until('every process makes progress', () => {
      const seen = new Set(
        journal
          .read()
          .slice(from)
          .map(({ process, type }) => `${process} ${type}`),
      );
      const expected = [...running.values()].flatMap((process) =>
        ['written', 'put', 'done', 'releasing'].map((type) => `${process} ${type}`),
      );
      const missing = expected.filter((each) => !seen.has(each));
      if (missing.length > 0) throw new Error(`missing: ${missing.join(', ')}`);
      return true;
    });
  };
  const lead = (member: LibraryProcess): Promise<unknown> =>
    until('leadership is transferred', async () => {
      await member.call('lead');
      const { id, leader } = await member.call('status');
      return id === leader;
    });

  let [a, b, c] = await Promise.all([start('a', released), start('b', released), start('c', released)]);
  await newestVersion([a, b, c]);
  const { machineVersion: old } = await a.call('status');
  await c.call('put', 'old', 'taken by the old release');
  await c.call('hold', 'old');
  const stored = await c.call('store', 'stored');
  await lead(a);
  await progress();

  // The leader is upgraded first. The whole API works on a new follower of an old leader, and the other way
  // round.
  a = await upgrade('a', a);
  await lead(b);
  await a.call('tour', 'old leader');
  await progress();
  await lead(a);
  await b.call('tour', 'new leader');
  await progress();

  b = await upgrade('b', b);
  await b.call('put', 'new', 'taken before the machine version rises');
  await b.call('hold', 'new');
  await progress();
  expect(await Promise.all([a.call('isExcluded', 'old'), c.call('isExcluded', 'new')])).toEqual([true, true]);
  expect((await a.call('status')).machineVersion.inForce).toBe(old.inForce);

  // The last old process crashes while it holds a lock and a job, while another process waits for both.
  const inherited = a.call('hold', 'old');
  await progress();
  await c.kill();
  journal.append({ type: 'killed', process: running.get('c') ?? '' });
  [c] = await Promise.all([start('c', MEMBER), expect(inherited).resolves.toBe('taken by the old release')]);
  await newestVersion([a, b, c]);
  await progress();
  expect(await Promise.all([c.call('isExcluded', 'old'), c.call('isExcluded', 'new')])).toEqual([true, true]);
  await Promise.all([a.call('finish', 'old'), b.call('finish', 'new')]);
  await c.call('tour', 'upgraded');
  await a.call('check', stored);

  await Promise.all([a, b, c].map((member) => member.call('stopProducing')));
  await until('all jobs are done', async () => (await c.call('queueSizes', 'jobs')).jobs === 0);
  for (const queue of ['jobs', 'old', 'new'])
    expect(await c.call('queueSizes', queue)).toEqual({ jobs: 0, dead: 0 });

  const lines = journal.read();
  const idsOf = (type: 'written' | 'put'): string[] =>
    lines.flatMap((line) => (line.type === type ? [line.id] : []));
  expect(lockViolations(lines)).toEqual([]);
  expect(lines.filter(({ type }) => type === 'failed')).toEqual([]);
  for (const member of [a, b, c]) {
    const results = await member.call('results');
    const [writes, done] = [new Set(results.writes), new Set(results.done)];
    expect(idsOf('written').filter((id) => !writes.has(id))).toEqual([]);
    expect(idsOf('put').filter((id) => !done.has(id))).toEqual([]);
    expect(results.done).toHaveLength(done.size);
  }
}, 240_000);
