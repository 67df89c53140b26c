/**
 * Most of these tests run Raft's side of a service with hand-written hooks, which can end a round anywhere.
 */
import { type ApplyContext, noopMachine, type SyncProviderContext, textCodec } from '@smalti/core';
import {
  checkDescriptor,
  INPUT_CHECK,
  type RoundCall,
  SERVICE,
  SERVICE_CONTRACT_VERSION,
  type ServiceHooks,
  type ServiceHost,
  serviceOf,
} from '@smalti/core-internal';
import { logReplay } from '@smalti/log-replay';
import { snapshotSync } from '@smalti/snapshot-sync';
import { decodeMessage } from '@smalti/wire';
import { describe, expect, it, vi } from 'vitest';
import { faultyService } from '../../src/faulty-service.ts';
import { SimCluster } from '../../src/sim-cluster.ts';
import { counters, setUp, TOTAL } from '../paging/counters-cluster.ts';

/** With these turns, every command is quick. */
const turns = () => ({ isPaused: () => false, waitMs: () => null });

/**
 * The leader replaces each word with an entry that names the position, the time and the state for which it
 * was prepared.
 */
class WordService {
  readonly descriptor = {
    ...noopMachine().descriptor,
    contractVersion: SERVICE_CONTRACT_VERSION,
    [SERVICE]: true,
  };
  readonly signature = 'test/words/1';
  readonly commands = { ...textCodec, [SERVICE]: true, [INPUT_CHECK]() {} };
  readonly queries = textCodec;
  readonly results = textCodec;
  readonly [SERVICE] = this;
  readonly logsWrites = true;
  readonly turns = turns;
  readonly hasRepetitions = () => false;
  readonly runningActions = () => [];
  readonly words: string[] = [];
  /** The words that have run in each round. */
  readonly rounds: string[][] = [];
  readonly abandoned: string[] = [];
  maxRuns = Number.POSITIVE_INFINITY;
  pausedUntil = 0;
  host!: ServiceHost;

  attach(host: ServiceHost): void {
    this.host = host;
  }

  lead(): void {}

  /** A resent word ends with `@INDEX`. */
  sentAtIndex(command: Uint8Array): number {
    return Number(textCodec.decode(command).split('@')[1] ?? 0);
  }

  reportAbandoned(command: Uint8Array): void {
    this.abandoned.push(textCodec.decode(command));
  }

  outgoing(word: string): string {
    return word.trim();
  }

  pauseMs(): number {
    return Math.max(0, this.pausedUntil - this.host.clock.now());
  }

  prepare(calls: readonly RoundCall[]): Uint8Array[] {
    const [run, entries]: [string[], string[]] = [[], []];
    for (const { command, context, mayRun } of calls) {
      if (mayRun && run.length === this.maxRuns) break;
      const word = textCodec.decode(command);
      entries.push(mayRun ? entryOf(word, context, this.words.length + run.length) : 'not-run');
      if (mayRun) run.push(word);
    }
    this.rounds.push(run);
    return entries.map((entry) => textCodec.encode(entry));
  }

  apply(entry: string, context: ApplyContext): string {
    if (entry === 'not-run') return entry;
    const [, word = ''] = entry.split(' ');
    if (word === 'poison' || entry !== entryOf(word, context, this.words.length))
      throw new Error(`cannot apply ${entry}`);
    this.words.push(word);
    return word;
  }

  query(): string {
    throw new Error('the query has bypassed the time limit');
  }

  ask(query: string, done: Parameters<ServiceHooks['ask']>[1]): void {
    const text = this.words.join();
    const answer = { bytes: new TextEncoder().encode(text), at: this.host.applied(), decode: () => text };
    this.host.scheduler.endOfTurn(() => done(query === 'all' ? answer : { error: new Error(query) }, 0));
  }
}

const entryOf = (word: string, { at, time }: ApplyContext, count: number) =>
  `\0 ${word} ${at.term} ${at.index} ${time} ${count}`;
const wordsOf = (prefix: string, length: number) => Array.from({ length }, (_, i) => `${prefix}-${i}`);
const createCluster = (machine = () => new WordService()) =>
  new SimCluster<string, string, string, WordService>({ machine });

async function start() {
  const cluster = await createCluster().ready();
  const [follower] = await cluster.followers();
  return { cluster, sim: cluster.sim, leader: await cluster.untilLeader(), follower };
}

describe('the rounds of a service', () => {
  it('prepare the outgoing calls of one turn together, and only on the leader', async () => {
    const { sim, leader, follower } = await start();
    await sim.complete(Promise.all([' a', 'b ', 'c'].map((word) => follower.group.execute(word))));
    await sim.runFor(500);
    expect(leader.machine.rounds).toEqual([['a', 'b', 'c']]);
    expect(follower.machine.rounds).toEqual([]);
  });

  it.each([1, 3, 7])(
    'keep the order of own and forwarded calls if they end after %i runs',
    async (maxRuns) => {
      const { cluster, sim, leader } = await start();
      leader.machine.maxRuns = maxRuns;
      leader.machine.pausedUntil = leader.machine.host.clock.now() + 50;
      const calls: Promise<unknown>[] = [];
      for (const from of [0, 4, 8]) {
        for (const { id, group } of cluster.running)
          calls.push(
            ...wordsOf(id, 12)
              .slice(from, from + 4)
              .map((word) => group.execute(word)),
          );
        await sim.runFor(5);
      }
      await sim.complete(Promise.all(calls));
      await cluster.converge();
      for (const { id, machine } of cluster.running) {
        expect(machine.words.filter((word) => word.startsWith(id))).toEqual(wordsOf(id, 12));
        expect(machine.words).toEqual(leader.machine.rounds.flat());
      }
    },
  );

  it('run no duplicate', async () => {
    const { sim, leader, follower } = await start();
    const as = { session: await sim.complete(leader.group.openSession()), sequence: 1 };
    const sendTwice = () => Promise.all([leader, follower].map(({ group }) => group.execute('a', { as })));
    leader.machine.pausedUntil = leader.machine.host.clock.now() + 50;
    expect(await sim.complete(sendTwice())).toMatchObject([{ result: 'a' }, { result: 'a' }]);
    await sim.complete(sendTwice());
    expect(leader.machine.rounds.flat()).toEqual(['a']);
  });

  it('run the call after the feed and the atomic run of an older member', async () => {
    const { cluster, sim, leader, follower } = await start();
    const older = { descriptor: noopMachine().descriptor, commands: textCodec, [SERVICE]: undefined };
    cluster.kill(follower.id);
    const { group } = await cluster.boot(follower.id, {
      machine: Object.assign(new WordService(), older),
    } as never);
    await sim.complete(Promise.all([group.feed('a'), group.executeMany(['b', 'c']), group.execute('d')]));
    expect(leader.machine.rounds).toEqual([['d']]);
  });

  it.each([0, 730])('continue %i ms after a round that has logged nothing', async (pauseMs) => {
    const { sim, leader } = await start();
    const { machine, group } = leader;
    vi.spyOn(machine, 'prepare').mockImplementationOnce(() => {
      machine.pausedUntil = machine.host.clock.now() + pauseMs;
      return [];
    });
    await sim.complete(group.execute('a'));
    const delayMs = machine.host.clock.now() - machine.pausedUntil;
    expect(delayMs).toBeGreaterThanOrEqual(0);
    expect(delayMs).toBeLessThan(20);
  });

  it('cause neither a stall nor an election if they overrun for half a minute', async () => {
    const { cluster, sim, leader, follower } = await start();
    const { term } = leader.group.status();
    // This is the longest block that the default time limit allows.
    const blockedMs = 450;
    const prepare = vi.spyOn(leader.machine, 'prepare').mockImplementation(() => {
      leader.machine.pausedUntil = leader.machine.host.clock.now() + 4 * blockedMs;
      leader.sim.pause();
      follower.machine.host.clock.setTimer(blockedMs, () => leader.sim.resume());
      return [];
    });
    const calls = [leader, follower].map(({ group, id }) => group.execute(id, { timeoutMs: 60_000 }));
    await sim.runFor(30_000);
    expect(prepare.mock.calls.length).toBeGreaterThan(15);
    for (const { group } of cluster.running)
      expect(group.status()).toMatchObject({ term, stall: null, leader: leader.id });
    prepare.mockRestore();
    await sim.complete(Promise.all(calls));
  });

  it('run no handler on a quarantined leader that was elected again', async () => {
    const cluster = await new SimCluster({
      machine: faultyService,
      checkpoints: {},
      sync: () => [snapshotSync()],
      tap: {},
    }).ready();
    const { sim, tap } = cluster;
    const leader = await cluster.untilLeader();
    const [follower] = await cluster.followers();
    const fill = faultyService.command('fill', { key: 'a', length: 36 });
    await sim.complete(leader.group.execute(fill));
    leader.machine.installSnapshot(leader.machine.emptySnapshot(1));
    let candidate = '';
    tap.listen(({ from, body }) => {
      if (body.type === 'pre-vote') candidate = from;
    });
    // The other nodes cannot repair the leader, take over, or win an election.
    tap.arrive = (deliver, lane, bytes) => {
      const { type } = decodeMessage(bytes).body;
      if (lane === 'bulk' || type === 'timeout-now') return;
      if (type !== 'pre-vote' || candidate === leader.id) deliver();
    };
    const prepare = vi.spyOn(serviceOf(leader.machine) as ServiceHooks, 'prepare');
    await sim.complete(leader.group.checkpoints.take().catch(() => {}));
    await sim.runFor(200);
    const call = follower.group.execute(fill, { timeoutMs: 60_000 });
    await sim.runFor(15_000);
    expect(leader.group.status()).toMatchObject({
      role: 'leader',
      trouble: expect.stringMatching(/differ|diverged/),
    });
    tap.arrive = (deliver) => deliver();
    await sim.complete(call);
    expect(prepare).not.toHaveBeenCalled();
  });

  it('run the call of an isolated leader again on its successor', async () => {
    const { cluster, sim, leader, follower } = await start();
    cluster.isolate(leader.id);
    const call = leader.group.execute('a', { timeoutMs: 20_000 });
    await sim.complete(follower.group.execute('b'));
    cluster.heal();
    await sim.complete(call);
    expect(leader.machine).toMatchObject({ rounds: [['a']], words: ['b', 'a'] });
  });

  it('stop a leader whose preparation throws, and log no unprepared call', async () => {
    const { sim, leader, follower } = await start();
    leader.machine.prepare = () => {
      throw new Error('boom');
    };
    await sim.complete(follower.group.execute('a'));
    expect(follower.machine.words).toEqual(['a']);
    await expect(leader.group.query('all', 'weak')).rejects.toMatchObject({ code: 'MACHINE_FAILED' });
  });

  it('let a fatal call end only two leaders', async () => {
    const cluster = await new SimCluster<string, string, string, WordService>({
      size: 5,
      machine: () => new WordService(),
    }).ready();
    const [{ id }] = await cluster.followers();
    cluster.kill(id);
    const caller = await cluster.boot(id, { preference: 'reluctant' });
    await cluster.sim.runFor(3_000);
    for (const member of cluster.running)
      member.machine.prepare = () => {
        cluster.kill(member.id);
        return [];
      };
    const call = caller.group.execute('a', { timeoutMs: 20_000 });
    await expect(cluster.sim.complete(call)).rejects.toMatchObject({
      outcome: 'not-applied',
    });
    expect(cluster.running).toHaveLength(3);
    expect(caller.machine.abandoned).toEqual(['a']);
  });

  it('run a resent call after one lost leader, but not after two', async () => {
    const cluster = await new SimCluster<string, string, string, WordService>({
      size: 5,
      machine: () => new WordService(),
    }).ready();
    const words: string[] = [];
    for (const word of ['old', 'recent']) {
      const { id, group } = await cluster.untilLeader();
      const { at } = await cluster.sim.complete(group.execute('a'));
      words.push(`${word}@${at.index}`);
      cluster.kill(id);
    }
    const { group, machine } = await cluster.untilLeader();
    const calls = Promise.allSettled(words.map((word) => group.execute(word)));
    expect(await cluster.sim.complete(calls)).toMatchObject([
      { reason: { code: 'OVERTAKEN', outcome: 'not-applied' } },
      { value: { result: words[1] } },
    ]);
    expect(machine.abandoned).toEqual([words[0]]);
  });

  it('log nothing that was computed after a failed read, and leave the call to the next leader', async () => {
    const totals: unknown[] = [];
    const { cluster, shared } = await setUp(3, undefined, () => {
      const machine = counters();
      const prepare = (calls: readonly RoundCall[]) => {
        totals.push(machine.query(TOTAL));
        return calls.map(({ command }) => command);
      };
      const hooks = {
        logsWrites: true,
        attach() {},
        outgoing: (call: unknown) => call,
        pauseMs: () => 0,
        turns,
        lead() {},
        hasRepetitions: () => false,
        runningActions: () => [],
        sentAtIndex: () => 0,
        reportAbandoned() {},
        prepare,
      };
      return Object.assign(machine, { [SERVICE]: hooks });
    });
    const { id } = await cluster.untilLeader();
    const [follower] = await cluster.followers();
    cluster.loseChunk(id, shared);
    await cluster.sim.complete(follower.group.execute(counters.command('add', [0, 1])));
    expect(totals.slice(-2)).toEqual([-1, 401]);
    expect(cluster.leader?.id).not.toBe(id);
  });
});

describe('a group with a service', () => {
  it.each(['strong', 'weak'] as const)('passes a %s query to the service', async (consistency) => {
    const {
      sim,
      leader: { group },
    } = await start();
    const { at } = await sim.complete(group.execute('a'));
    const asked = new Promise((resolve) => group.ask('all', (_, answer) => resolve(answer), { consistency }));
    const answers = await sim.complete(Promise.all([asked, group.query('all', consistency)]));
    expect(answers).toMatchObject([
      { result: 'a', at },
      { result: 'a', at },
    ]);
    await expect(sim.complete(group.query('wrong', consistency))).rejects.toThrow('wrong');
    expect(await sim.complete(Promise.resolve(group.readBarrier?.()))).toEqual(at);
  });

  it('refuses feed and executeMany', async () => {
    const { group } = (await start()).leader;
    const refusal = { code: 'BAD_OPTION', outcome: 'not-applied' };
    await expect(group.feed('a')).rejects.toMatchObject(refusal);
    await expect(group.executeMany(['a'])).rejects.toMatchObject(refusal);
  });

  it('refuses the command of a sync strategy', async () => {
    const strategy = { ...logReplay() };
    const createProvider = vi.spyOn(strategy, 'createProvider');
    await new SimCluster({ size: 1, machine: () => new WordService(), sync: () => [strategy] }).ready();
    const context = createProvider.mock.lastCall?.[0] as SyncProviderContext<WordService, never>;
    expect(() => context.feedCommand({ command: 'a' })).toThrow('a service does not support feedCommand');
  });

  it('refuses to skip writes', async () => {
    const { cluster, sim, leader } = await start();
    await expect(sim.complete(leader.group.execute('poison'))).rejects.toThrow('cannot apply');
    await sim.runFor(5_000);
    const { group } = await cluster.untilLeader();
    await expect(
      sim.complete(group.skip(group.status().applied.index + 1, { reason: 'test' })),
    ).rejects.toMatchObject({
      code: 'SKIP_REFUSED',
      message: expect.stringContaining('the writes of a service'),
    });
  });

  it.each([{ descriptor: noopMachine().descriptor }, { commands: textCodec }])(
    'refuses a wrapper that hides the hooks (%#)',
    async (own) => {
      const cluster = createCluster(() => Object.assign(new WordService(), own, { [SERVICE]: undefined }));
      await expect(cluster.boot('n1')).rejects.toThrow('wraps a service');
    },
  );

  it('refuses a preparer', async () => {
    await expect(createCluster().boot('n1', { preparer: {} as never })).rejects.toThrow(
      'remove the option preparer',
    );
  });

  it('fails the descriptor check that older Raft packages call', () => {
    expect(() => checkDescriptor(new WordService().descriptor, 'state-machine')).toThrow(
      `state-machine ${SERVICE_CONTRACT_VERSION}`,
    );
  });
});
