/**
 * Upgrades three members of a release with a client, one by one. Members and clients write, count, contend
 * for a lock, work on jobs and run a schedule, and Redis connections run a Lua script. A client of the
 * release holds one lock and one job from start to end.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { ErrorReply, freePort, RespClient, until } from '@smalti/integration-tests/processes';
import { KvMachine } from '@smalti/keyspace';
import type { Api } from '../released/0.3.0/library/member.ts';
import { call, withClient } from './content.ts';
import { Journal, lockViolations } from './journal.ts';
import { LIBRARY_0_3, LibraryProcess } from './library-process.ts';
import type { Release } from './released.ts';

export interface UpgradeOptions {
  /** The number of the release's clients. One of today's clients runs beside them. */
  readonly clients: number;
  /** How often two members are upgraded and rolled back, before all are upgraded. */
  readonly rollbacks: number;
  /**
   * How the last member of the release ends. After a crash, the load waits until that member's leases have
   * run out.
   */
  readonly lastEnd: 'close' | 'crash';
}

interface MemberAddresses {
  readonly listen: string;
  readonly http: string;
  readonly redis: string;
}

type Process = LibraryProcess<Api>;

/**
 * Upgrades a group, and returns a summary of the load.
 * @throws AssertionError if an invariant was violated.
 */
export async function upgradeUnderLoad(
  release: Release,
  scratch: string,
  options: UpgradeOptions,
): Promise<string> {
  const address = async (): Promise<string> => `127.0.0.1:${await freePort()}`;
  const place = async (): Promise<MemberAddresses> => ({
    listen: await address(),
    http: await address(),
    redis: await address(),
  });
  const [a, b, c] = [await place(), await place(), await place()];
  await using group = new LoadedGroup(release, scratch, [a, b, c]);
  await Promise.all([a, b, c].map((each) => group.start(each, 'released')));
  const releasedVersion = await group.newestVersion();
  const old = Array.from({ length: options.clients }, () => group.connect('released'));
  const [today, holder] = (await Promise.all([group.connect('today'), ...old])) as [Process, Process];
  await Promise.all([
    holder.call('hold', 'of a client'),
    group.memberAt(b).call('hold', 'of a member'),
    group.startScripts(),
  ]);
  await group.untilProgress();

  await group.restart(a, 'today');
  await group.memberAt(b).call('finish', 'of a member');
  for (let round = 0; round < options.rollbacks; round++) {
    await group.restart(b, 'today');
    for (const each of [a, b]) await group.restart(each, 'released');
    await group.restart(a, 'today');
  }
  await group.memberAt(a).call('hold', 'of a member');
  await group.restart(b, 'today');
  assert.equal((await group.memberAt(a).call('status')).machineVersion.inForce, releasedVersion);
  await group.restart(c, 'today', options.lastEnd);
  assert.equal(await group.newestVersion(), new KvMachine().version);
  await Promise.all([today.call('hold', 'of the new version'), group.untilProgress()]);

  // The load's waiters rarely ask for a lock that is held, because each waits until it sees a free permit.
  // These contenders do ask.
  const contests = [
    ['of a client', holder, group.memberAt(c)],
    ['of a member', group.memberAt(a), today],
    ['of the new version', today, holder],
  ] as const;
  await Promise.all(
    contests.map(async ([name, owner, contender]) => {
      assert.ok(await contender.call('isExcluded', name), `the lock or the job ${name} was free`);
      await owner.call('finish', name);
    }),
  );
  return await group.verify();
}

/** Three members and their clients, each of which runs the library program's load. */
class LoadedGroup implements AsyncDisposable {
  readonly #programs;
  readonly #scratch: string;
  readonly #memberAddresses: readonly MemberAddresses[];
  readonly #journal: Journal;
  readonly #scripts: ScriptLoad;
  readonly #members = new Map<MemberAddresses, Process>();
  /** The running processes, with their names in the journal. */
  readonly #processNames = new Map<Process, string>();
  #startedCount = 0;
  #startedAt = 0;

  constructor(release: Release, scratch: string, places: readonly MemberAddresses[]) {
    this.#programs = { released: LIBRARY_0_3.on(release, scratch), today: LIBRARY_0_3.today };
    this.#scratch = scratch;
    this.#memberAddresses = places;
    this.#journal = new Journal(join(scratch, 'upgrade-journal'));
    this.#scripts = new ScriptLoad(places.map(({ redis }) => redis));
  }

  memberAt(place: MemberAddresses): Process {
    return this.#members.get(place) ?? assert.fail(`no member runs at ${place.listen}`);
  }

  async start(place: MemberAddresses, code: 'released' | 'today'): Promise<void> {
    const data = join(this.#scratch, `member-${this.#memberAddresses.indexOf(place)}`);
    const peers = this.#memberAddresses.map(({ listen }) => listen);
    const options = { ...place, data, peers, key: 'the key of the upgraded group' };
    this.#members.set(
      place,
      await this.#startProcess(code, 'member', (member) => member.call('open', options)),
    );
  }

  connect(code: 'released' | 'today'): Promise<Process> {
    const addresses = this.#memberAddresses.map(({ http }) => http);
    return this.#startProcess(code, 'client', (client) => client.call('connect', addresses));
  }

  startScripts(): Promise<void> {
    this.#startedAt = Date.now();
    return this.#scripts.start();
  }

  /** Makes a member the leader, ends its process, and starts it again. */
  async restart(
    place: MemberAddresses,
    code: 'released' | 'today',
    how: 'close' | 'crash' = 'close',
  ): Promise<void> {
    const member = this.memberAt(place);
    await until('leadership is transferred', async () => {
      await member.call('lead');
      const { id, leader } = await member.call('status');
      return id === leader;
    });
    if (how === 'close') await member.call('close');
    await member.kill();
    this.#journal.append({ type: 'killed', process: this.#processNames.get(member) ?? '' });
    this.#processNames.delete(member);
    await this.start(place, code);
    await this.untilProgress();
  }

  /** Waits until the newest machine version that the members support is active on each, and returns it. */
  newestVersion(): Promise<number> {
    return until('the newest machine version is in force', async () => {
      const statuses = await Promise.all([...this.#members.values()].map((member) => member.call('status')));
      const versions = new Set(
        statuses.flatMap(({ machineVersion: { inForce, newest } }) => [inForce, newest]),
      );
      return versions.size === 1 && [...versions][0];
    });
  }

  /**
   * Waits until every process has completed one more write, job and turn at the lock, and every member one
   * more script.
   */
  async untilProgress(): Promise<void> {
    const from = this.#journal.read().length;
    await this.#scripts.untilProgress();
    await until('every process makes progress', () => {
      const lines = this.#journal.read();
      const seen = new Set(lines.slice(from).map(({ process, type }) => `${process}: ${type}`));
      const expected = [...this.#processNames.values()].flatMap((name) =>
        ['written', 'put', 'done', 'releasing'].map((type) => `${name}: ${type}`),
      );
      const failures = lines.filter(({ type }) => type === 'failed');
      assert.deepEqual(
        { missing: expected.filter((each) => !seen.has(each)) },
        { missing: [] },
        JSON.stringify(failures[0]),
      );
      return true;
    });
  }

  /** Ends the load, and checks the journal against the state of every member. */
  async verify(): Promise<string> {
    const members = [...this.#members.values()];
    const [first] = members as [Process];
    const endedAt = Date.now();
    await until(
      'the schedule has caught up',
      async () => Math.max(...(await first.call('results')).ticks) >= endedAt - 1_000,
    );
    await Promise.all([
      this.#scripts.stop(),
      ...[...this.#processNames.keys()].map((each) => each.call('stopProducing')),
    ]);
    await until('all jobs are done', async () => (await first.call('stats', 'jobs')).jobs === 0);
    for (const queue of ['jobs', 'schedule:tick']) assert.equal((await first.call('stats', queue)).dead, 0);

    const lines = this.#journal.read();
    const idsOf = (type: 'written' | 'put'): string[] =>
      lines.flatMap((line) => (line.type === type ? [line.id] : []));
    assert.deepEqual(
      lines.filter(({ type }) => type === 'failed'),
      [],
    );
    assert.deepEqual(lockViolations(lines), []);
    let occurrences = 0;
    for (const member of members) {
      const { ticks, ...results } = await member.call('results');
      const [writes, done] = [new Set(results.writes), new Set(results.done)];
      assert.deepEqual({ lostWrites: idsOf('written').filter((id) => !writes.has(id)) }, { lostWrites: [] });
      assert.deepEqual({ lostJobs: idsOf('put').filter((id) => !done.has(id)) }, { lostJobs: [] });
      assert.equal(results.done.length, done.size, 'a job was completed twice');
      const [earliest = Number.POSITIVE_INFINITY] = ticks;
      assert.ok(earliest <= this.#startedAt + 1_000, 'the schedule began late');
      assert.deepEqual({ ticks }, { ticks: ticks.map((_, i) => earliest + 1_000 * i) });
      occurrences = ticks.length;
    }
    const scripts = await this.#scripts.verify();
    const turns = lines.filter(({ type }) => type === 'acquired').length;
    return `${idsOf('written').length} writes, ${idsOf('put').length} jobs, ${turns} lock turns, ${occurrences} occurrences and ${scripts} scripts`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#scripts.stop(), ...[...this.#processNames.keys()].map((each) => each.kill())]);
  }

  async #startProcess(
    code: 'released' | 'today',
    role: string,
    open: (started: Process) => Promise<void>,
  ): Promise<Process> {
    const started = new LibraryProcess(this.#programs[code]);
    const name = `${role} ${++this.#startedCount} (${code})`;
    this.#processNames.set(started, name);
    await open(started);
    await started.call('startLoad', name, this.#journal.file);
    return started;
  }
}

/**
 * Appends its argument to a list, and numbers it by a counter. Its reply also has the previous element, so it
 * depends on a read.
 */
const SCRIPT = `
local previous = redis.call('LINDEX', KEYS[1], -1)
redis.call('RPUSH', KEYS[1], ARGV[1])
return {redis.call('INCR', KEYS[2]), previous}`;
const SCRIPT_SHA = createHash('sha1').update(SCRIPT).digest('hex');
const SCRIPT_PAUSE_MS = 20;
/** These errors promise that the script has not run. After `UNKNOWN` it may have. */
const NOT_APPLIED = ['LOADING', 'TRYAGAIN'];

/**
 * Runs a script through each Redis port. Only the release loads the script, so the later calls need the
 * replicated script cache.
 */
class ScriptLoad {
  readonly #addresses: readonly string[];
  readonly #replies = new Map<string, unknown>();
  readonly #errors = new Map<string, ErrorReply>();
  #loopsDone: Promise<unknown> = Promise.resolve();
  #isStopped = false;

  constructor(addresses: readonly string[]) {
    this.#addresses = addresses;
  }

  async start(): Promise<void> {
    await withClient({ resp: this.#addresses[0] ?? '' }, (client) => call(client, 'SCRIPT', 'LOAD', SCRIPT));
    this.#loopsDone = Promise.all(this.#addresses.map((address) => this.#runScriptLoop(address)));
  }

  async untilProgress(): Promise<void> {
    const from = this.#replies.size;
    await until('a script has run through every member', () => {
      const ids = [...this.#replies.keys()].slice(from);
      return this.#addresses.every((address) => ids.some((id) => id.startsWith(`${address} `)));
    });
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#loopsDone;
  }

  /** Checks every reply against the list on every member, and returns the number of replies. */
  async verify(): Promise<number> {
    const errors = [...this.#errors];
    const unexpected = errors.filter(([, { code }]) => ![...NOT_APPLIED, 'UNKNOWN'].includes(code));
    assert.deepEqual(
      unexpected.map(([id, { message }]) => `${id}: ${message}`),
      [],
    );
    for (const resp of this.#addresses) {
      await withClient({ resp }, async (client) => {
        const list = (await call(client, 'LRANGE', 'scripted', '0', '-1')) as readonly string[];
        assert.equal(await call(client, 'GET', 'script count'), String(list.length));
        const places = new Map(list.map((id, i) => [id, [i + 1, list[i - 1] ?? null]]));
        assert.equal(places.size, list.length, 'a script ran twice');
        for (const [id, { code }] of errors)
          assert.ok(!NOT_APPLIED.includes(code) || !places.has(id), `the script ${id} ran despite ${code}`);
        for (const [id, reply] of this.#replies)
          assert.deepEqual({ id, reply }, { id, reply: places.get(id) });
      });
    }
    return this.#replies.size;
  }

  async #runScriptLoop(address: string): Promise<void> {
    let client: RespClient | undefined;
    for (let n = 0; !this.#isStopped; n++) {
      const id = `${address} ${n}`;
      try {
        if (client?.open !== true) client = await RespClient.connect(address);
        const reply = await client.call('EVALSHA', SCRIPT_SHA, '2', 'scripted', 'script count', id);
        if (reply instanceof ErrorReply) this.#errors.set(id, reply);
        else this.#replies.set(id, reply);
      } catch {
        // The member is down. A script that lost its connection may have run, or not.
      }
      await pause(SCRIPT_PAUSE_MS);
    }
    client?.close();
  }
}
