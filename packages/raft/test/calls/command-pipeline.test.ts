import { getEventListeners } from 'node:events';
import { type Entry, type Index, type MemberKey, SmaltiError, type Term } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS, type EntryDraft } from '@smalti/core/internal';
import { sessionIdOf, sessionKeyAt } from '@smalti/core-internal';
import { Simulation } from '@smalti/simulator';
import type { GroupMessage } from '@smalti/wire';
import { describe, expect, it, vi } from 'vitest';
import { MAX_BATCH_BYTES, resolveLimits } from '../../src/api/defaults.ts';
import { quarantinedError } from '../../src/api/errors.ts';
import type { Limits } from '../../src/api/options.ts';
import { Admission } from '../../src/calls/admission.ts';
import { Backlog } from '../../src/calls/backlog.ts';
import { type BeforeAppend, rejectUndecodable } from '../../src/calls/before-append.ts';
import { Commands } from '../../src/calls/commands.ts';
import { Forwarding } from '../../src/calls/forwarding.ts';
import { HandleCalls } from '../../src/calls/handle-calls.ts';
import { Proposals } from '../../src/calls/proposals.ts';
import type { Settle } from '../../src/calls/request.ts';
import { PLAIN_ROUNDS } from '../../src/calls/rounds/rounds.ts';
import { UNINITIALIZED_CONSENSUS } from '../../src/context/context.ts';
import { decodeEnvelope, encodeEnvelope } from '../../src/formats/command-envelope.ts';

const TERM = 5 as Term;
const LEADER = 'leader@1' as MemberKey;
const FOLLOWER = 'follower@1' as MemberKey;
/** The fixed bytes used wherever randomness is needed. */
const RANDOM_BYTES = new Uint8Array(16).fill(7);
const SESSION = sessionKeyAt(RANDOM_BYTES, 0);

type Forward = Extract<GroupMessage, { type: 'forward' }>;

function createHarness(given: Partial<Limits> = {}, beforeAppend: BeforeAppend = (envelope) => envelope) {
  const sim = new Simulation();
  const { clock } = sim.node('n').ports;
  const forwards: Forward[] = [];
  const replies: Extract<GroupMessage, { type: 'forward-reply' }>[] = [];
  const log: number[] = [];
  const terms = { leader: TERM };
  const handing = { over: false };
  const lane = { full: false };
  const limits = resolveLimits(given);
  const capacity = { ...limits };
  const common = {
    platform: { clock, random: { bytes: () => RANDOM_BYTES } } as never,
    applied: () => ({ index: 0 as Index, term: 0 as Term }),
    note: () => {},
    offlineReason: () => null,
    wake: () => {},
  };
  const follower = {
    ...common,
    limits,
    consensus: { ...UNINITIALIZED_CONSENSUS, leader: LEADER, term: TERM },
    send: (_: MemberKey, body: GroupMessage) => forwards.push(body as Forward) > 0,
  };
  const leader = {
    ...common,
    limits: capacity,
    consensus: {
      ...UNINITIALIZED_CONSENSUS,
      leads: true,
      get term() {
        return terms.leader;
      },
    },
    propose: (drafts: readonly EntryDraft[]) => {
      if (handing.over) return null;
      const first = log.length + 1;
      for (const { payload } of drafts) {
        const envelope = decodeEnvelope(payload);
        log.push('command' in envelope ? (envelope.command[0] ?? 0) : 0);
      }
      return drafts.map(
        (_, i) => ({ index: first + i, term: TERM, frame: new Uint8Array(40) }) as unknown as Entry,
      );
    },
    send: (_: MemberKey, body: GroupMessage) =>
      !lane.full && replies.push(body as (typeof replies)[number]) > 0,
  };
  const backlog = new Backlog(clock, limits);
  const idle = new Backlog(clock, limits);
  const waiting = new Backlog(clock, limits);
  const commands = new Commands('00'.repeat(8), follower, new Admission(clock, limits, waiting));
  const forwarding = new Forwarding(follower, commands, waiting, { schedule: () => {} });
  const own = new Commands('11'.repeat(8), leader, new Admission(clock, limits, idle));
  const proposals = new Proposals(leader, own, backlog, beforeAppend, PLAIN_ROUNDS);
  const calls = new HandleCalls();
  /** Delivers the next forwarded command to the leader, which has capacity for `bytes`. */
  const arrive = (bytes = 1_000_000): void => {
    const forward = forwards.shift();
    capacity.maxPendingBytes = bytes;
    if (forward !== undefined) proposals.forwarded.receive(FOLLOWER, TERM, forward.id, forward.envelopes);
  };
  /** The follower gets every reply. */
  const answer = (): void => {
    for (const { id, first, ...cause } of replies.splice(0))
      forwarding.handleReply(LEADER, TERM, id, first as Index, cause);
  };
  return {
    sim,
    backlog,
    waiting,
    follower,
    forwarding,
    proposals,
    forwards,
    replies,
    log,
    commands,
    own,
    terms,
    handing,
    lane,
    send: (value: number, feed = false, settle: Settle = () => {}): void => {
      commands.send([new Uint8Array([value])], { type: feed ? 'feed' : 'session' }, calls, {}, settle);
      commands.endTurn();
      forwarding.endTurn();
    },
    arrive,
    answer,
    /**
     * In each round, the follower receives all replies and resends refused commands, and the leader accepts
     * them all.
     */
    proceed: (rounds = 1): void => {
      for (let round = 0; round < rounds; round++) {
        answer();
        forwarding.release();
        forwarding.endTurn();
        while (forwards.length > 0) arrive();
        proposals.endTurn(false);
      }
    },
  };
}

describe('the commands of an urgent handle', () => {
  const enqueue = (commands: Commands, calls: HandleCalls, value: number, bytes = 1): void =>
    void commands.send([new Uint8Array(bytes).fill(value)], { type: 'feed' }, calls, {}, () => {});

  it('pass a full queue, and overtake it in their own order', () => {
    const { own, proposals, log } = createHarness({ maxPending: 2 });
    const urgent = new HandleCalls(true);
    for (const value of [1, 2]) enqueue(own, new HandleCalls(), value);
    expect(() => enqueue(own, new HandleCalls(), 3)).toThrow('maxPending');
    for (const value of [8, 9]) enqueue(own, urgent, value);
    proposals.endTurn(false);
    expect(log).toEqual([8, 9, 1, 2]);
  });

  it('stay in front when the leader has refused a batch', () => {
    const { commands, send, arrive, proceed, log } = createHarness();
    send(1);
    arrive(0);
    enqueue(commands, new HandleCalls(true), 9);
    proceed(3);
    expect(log).toEqual([9, 1]);
  });

  it('find only a few megabytes of forwarded commands ahead of them', () => {
    const { commands, forwarding, forwards, arrive, proceed, log } = createHarness();
    for (let value = 1; value <= 6; value++) enqueue(commands, new HandleCalls(), value, 3_000_000);
    forwarding.endTurn();
    enqueue(commands, new HandleCalls(true), 9);
    forwarding.endTurn();
    while (forwards.length > 0) arrive(Number.POSITIVE_INFINITY);
    proceed(12);
    expect(log).toEqual([1, 2, 9, 3, 4, 5, 6]);
  });
});

describe('a forwarded command', () => {
  it('H6: is accepted only in the term that it names, however late the leader handles it', () => {
    // The command must not be accepted in a later term: the follower may have applied an entry of that term,
    // and reported the command as lost.
    for (const when of ['before it came', 'while it waited'] as const) {
      const { send, arrive, proposals, replies, log, terms } = createHarness();
      const later = (TERM + 2) as Term;
      send(1);
      if (when === 'before it came') terms.leader = later;
      arrive();
      terms.leader = later;
      proposals.endTurn(false);
      expect(log, when).toEqual([]);
      expect(
        replies.map(({ term, first }) => ({ term, first })),
        when,
      ).toEqual([{ term: TERM, first: 0 }]);
    }
  });

  it('is never overtaken by a later one, even if only the first was refused for capacity', () => {
    const { send, arrive, answer, forwarding, proposals, forwards, log } = createHarness();
    send(1);
    send(2);
    arrive(0);
    arrive();
    send(3);
    arrive();
    proposals.endTurn(false);
    expect(log).toEqual([]);
    answer();
    send(4);
    forwarding.release();
    forwarding.endTurn();
    expect(forwards).toHaveLength(1);
    arrive();
    proposals.endTurn(false);
    expect(log).toEqual([1, 2, 3, 4]);
  });

  it('H52: times out as overloaded if no leader accepted it, and otherwise as unknown', async () => {
    const { sim, send, arrive, answer, proceed, forwarding } = createHarness();
    const ends: Record<number, unknown> = {};
    const ask = (value: number): void =>
      send(value, false, (error) => {
        ends[value] = error;
      });
    ask(1);
    arrive(0);
    answer();
    ask(2);
    await sim.runFor(1.1 * DEFAULT_CALL_TIMEOUT_MS);
    for (const value of [1, 2])
      expect(ends[value]).toMatchObject({ code: 'OVERLOADED', outcome: 'not-applied', retryable: true });
    // The sequence numbers of the refused commands are consumed, and then nothing is pending.
    proceed(2);
    ask(3);
    forwarding.leaderLost();
    forwarding.endTurn();
    arrive(0);
    answer();
    await sim.runFor(1.1 * DEFAULT_CALL_TIMEOUT_MS);
    expect(ends[3]).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
  });

  it('is counted with its memory overhead, however short it is', () => {
    const { send, arrive, proposals, log } = createHarness();
    for (let value = 1; value <= 100; value++) {
      send(value);
      arrive(10_000);
    }
    proposals.endTurn(false);
    expect(log.length).toBeGreaterThan(10);
    expect(log.length).toBeLessThan(50);
  });

  it('is appended in batches up to the byte limit, plus one forward', () => {
    const { proposals, log } = createHarness();
    const command = new Uint8Array(0.4 * MAX_BATCH_BYTES);
    const place = { session: SESSION, through: 0, opening: null, part: 0, of: 1 };
    for (let id = 1; id <= 5; id++) {
      const envelope = encodeEnvelope({ type: 'command', ...place, sequence: id, command });
      proposals.forwarded.receive(FOLLOWER, TERM, id, [envelope]);
    }
    proposals.endTurn(false);
    expect(log).toHaveLength(3);
    proposals.endTurn(false);
    expect(log).toHaveLength(5);
  });

  it('waits while the backlog is full, and keeps its order', () => {
    const { send, proceed, arrive, proposals, backlog, log } = createHarness({ maxUncommitted: 10 });
    backlog.update(0 as Index, 0 as Index);
    for (let value = 1; value <= 50; value++) {
      send(value);
      arrive();
      backlog.update(log.length as Index, 0 as Index);
      proposals.endTurn(false);
    }
    expect(log).toHaveLength(10);
    proceed(3);
    expect(log).toHaveLength(10);
    while (log.length < 50) {
      backlog.update(log.length as Index, log.length as Index);
      proceed();
    }
    expect(log).toEqual(Array.from({ length: 50 }, (_, i) => i + 1));
  });

  it('keeps its order through repeated refusals', () => {
    const { send, arrive, answer, proceed, forwarding, proposals, log } = createHarness();
    for (let value = 1; value <= 20; value++) {
      send(value);
      arrive(value % 3 === 0 ? 1_000_000 : 0);
      if (value % 2 === 0) answer();
      forwarding.release();
      forwarding.endTurn();
      proposals.endTurn(false);
    }
    proceed(5);
    expect(log).toEqual(Array.from({ length: 20 }, (_, i) => i + 1));
  });

  it('H7: is appended once if a leader refuses it during a transfer and accepts later ones', () => {
    const { send, arrive, answer, proceed, proposals, log, handing } = createHarness();
    handing.over = true;
    send(1);
    arrive();
    proposals.endTurn(false);
    // The leadership transfer fails, and the leader accepts commands again before the follower learns of the
    // refusals.
    handing.over = false;
    send(2);
    arrive();
    proposals.endTurn(false);
    answer();
    send(3);
    proceed();
    expect(log).toEqual([1, 2, 3]);
  });

  it('keeps its order after a refusal that could not be sent at first', () => {
    const { send, arrive, proceed, proposals, log, lane } = createHarness();
    send(1);
    send(2);
    lane.full = true;
    arrive(0);
    arrive(0);
    lane.full = false;
    send(3);
    arrive();
    proposals.endTurn(false);
    proceed(3);
    expect(log).toEqual([1, 2, 3]);
  });

  it('gets its refusal as soon as that can be sent, even without a later forward', () => {
    const { send, arrive, proceed, proposals, log, lane } = createHarness();
    send(1);
    lane.full = true;
    arrive(0);
    proposals.endTurn(false);
    lane.full = false;
    proposals.endTurn(false);
    proceed();
    expect(log).toEqual([1]);
  });

  it('gets its refusal after an unsent one whose batch the follower has already requeued', () => {
    const { send, arrive, answer, proceed, forwarding, proposals, log, lane } = createHarness();
    send(1);
    arrive(0);
    send(2);
    lane.full = true;
    arrive();
    answer();
    forwarding.release();
    forwarding.endTurn();
    arrive();
    lane.full = false;
    proposals.endTurn(false);
    proceed(3);
    expect(log).toEqual([1, 2]);
  });

  it('is forgotten when a later one is confirmed, if its own reply was not sent', () => {
    const { send, arrive, answer, forwarding, proposals, lane } = createHarness();
    for (let value = 1; value <= 5; value++) {
      lane.full = value < 5;
      send(value);
      arrive();
      proposals.endTurn(false);
    }
    answer();
    expect(forwarding.unanswered).toBe(0);
  });

  it('from an earlier process gets no reply in the next, which restarts its numbering', () => {
    const { send, arrive, proposals, replies } = createHarness();
    send(1);
    arrive();
    proposals.forwarded.forget(FOLLOWER);
    proposals.endTurn(false);
    expect(replies).toEqual([]);
  });

  it('H7: is resent in order and under its number after a leader is lost, unless it was fed', () => {
    const { send, arrive, forwarding, proposals, forwards, log } = createHarness();
    send(1);
    send(2, true);
    send(3);
    const before = forwards.flatMap(({ envelopes }) => envelopes.map((bytes) => decodeEnvelope(bytes)));
    arrive();
    proposals.endTurn(false);
    forwarding.leaderLost();
    forwards.length = 0;
    forwarding.endTurn();
    const again = forwards.flatMap(({ envelopes }) => envelopes.map((bytes) => decodeEnvelope(bytes)));
    expect(again).toEqual(before.filter(({ type }) => type === 'command'));
    expect(again.map((envelope) => 'sequence' in envelope && envelope.sequence)).toEqual([1, 2]);
    arrive();
    proposals.endTurn(false);
    expect(log).toEqual([1, 1, 3]);
  });

  it('is resent as a fill if its caller has given up', () => {
    const { forwarding, commands, forwards } = createHarness();
    const stop = new AbortController();
    const ends: unknown[] = [];
    const settle = (error: unknown): void => void ends.push(error);
    const { signal } = stop;
    commands.send([new Uint8Array([7])], { type: 'session' }, new HandleCalls(), { signal }, settle);
    forwarding.endTurn();
    stop.abort();
    const id = { session: sessionIdOf(SESSION), sequence: 1 };
    expect(ends).toMatchObject([{ code: 'ABORTED', outcome: 'unknown', details: { id } }]);
    forwarding.leaderLost();
    forwarding.endTurn();
    const last = forwards.at(-1)?.envelopes.map((bytes) => decodeEnvelope(bytes));
    expect(last).toMatchObject([{ type: 'fill', sequence: 1, through: 0, opening: 0 }]);
    commands.settleSequence(SESSION, 1, { type: 'filled' });
    expect(commands.size).toBe(0);
    expect(ends).toHaveLength(1);
  });

  it('H6: has an unknown outcome once sent, even while it waits to be resent', () => {
    const { send, commands } = createHarness();
    send(1);
    commands.requeueAfterLeaderLoss();
    const outcomes: string[] = [];
    commands.failAll((outcome) => {
      outcomes.push(outcome);
      return new SmaltiError('GROUP_CLOSED', 'over');
    });
    expect(outcomes).toEqual(['unknown']);
  });

  it('H6: keeps waiting if it reaches the log before the command that opens its session', () => {
    const { send, commands } = createHarness();
    const ends: unknown[] = [];
    for (const value of [1, 2]) send(value, false, (error) => void ends.push(error));
    commands.onUnknownSession({ session: SESSION, sequence: 2, through: 0, opening: null });
    expect([ends, commands.size]).toEqual([[], 2]);
    // The table refuses to open the session, so it can never begin.
    commands.onUnknownSession({ session: SESSION, sequence: 1, through: 0, opening: 0 as Index });
    expect([ends.length, commands.size]).toEqual([2, 0]);
  });

  it('leaves no listener on its caller’s signal', () => {
    const { commands } = createHarness();
    const { signal } = new AbortController();
    commands.send([new Uint8Array(1)], { type: 'session' }, new HandleCalls(), { signal }, () => {});
    expect(getEventListeners(signal, 'abort')).toHaveLength(1);
    commands.failAll(() => new SmaltiError('GROUP_CLOSED', 'over'));
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });

  it('H6: still has an unknown outcome if the outcome request was abandoned', () => {
    const { commands } = createHarness();
    const id = { session: sessionIdOf(SESSION), sequence: 1 };
    const options = { signal: AbortSignal.abort() };
    expect(() => commands.send([], { type: 'fill', id, opening: null }, null, options, () => {})).toThrow(
      expect.objectContaining({ code: 'ABORTED', outcome: 'unknown' }),
    );
    expect(commands.size).toBe(0);
  });

  it('does not pile up while there is no leader', () => {
    const { commands } = createHarness({ maxHandlePending: 20_000 });
    const send = (options = {}): void =>
      void commands.send([new Uint8Array(1)], { type: 'session' }, new HandleCalls(), options, () => {});
    send();
    for (let i = 0; i < 10_000; i++) {
      const given = new AbortController();
      send({ signal: given.signal });
      given.abort();
    }
    expect(commands.size).toBe(1);
    expect(commands.queued).toBeLessThan(3000);
  });
});

describe('a refusal for lack of capacity', () => {
  const isShort = ({ waiting }: ReturnType<typeof createHarness>): boolean =>
    waiting.timeoutError(1) !== null;

  function refused() {
    const world = createHarness();
    world.send(1);
    world.arrive(0);
    world.answer();
    expect(isShort(world)).toBe(true);
    return world;
  }

  it('stops counting as overload once there is no leader', () => {
    const world = refused();
    world.follower.consensus.leader = null as never;
    world.forwarding.endTurn();
    expect(isShort(world)).toBe(false);
  });

  it('stops counting as overload once the leader accepts everything, even with forwards in flight', () => {
    const world = refused();
    world.forwarding.release();
    for (let value = 2; value <= 20; value++) {
      world.send(value);
      if (value < 4) continue;
      world.arrive();
      world.proposals.endTurn(false);
      world.answer();
      world.forwarding.endTurn();
    }
    expect(isShort(world)).toBe(false);
  });
});

describe('the hook before the append', () => {
  const refusal = new SmaltiError('ENCODING', 'not this one', { outcome: 'not-applied' });
  /** Returns a hook that turns sevens into eights, and refuses nines while `refuses.nines` is true. */
  const looks = (refuses: { nines: boolean }): BeforeAppend => {
    return (envelope) => {
      const opened = decodeEnvelope(envelope);
      if (!('command' in opened)) return envelope;
      if (opened.command[0] === 9 && refuses.nines) throw refusal;
      return opened.command[0] === 7 ? encodeEnvelope({ ...opened, command: new Uint8Array([8]) }) : envelope;
    };
  };

  it('can replace a command, and a rejected one only consumes its number', () => {
    const { own, proposals, log } = createHarness({}, looks({ nines: true }));
    const ends: unknown[] = [];
    const calls = new HandleCalls();
    for (const value of [1, 7, 9, 3]) {
      own.send([new Uint8Array([value])], { type: 'session' }, calls, {}, (error) => ends.push(error));
    }
    proposals.endTurn(false);
    expect(log).toEqual([1, 8, 0, 3]);
    expect(ends).toEqual([refusal]);
    expect(own.size).toBe(4);
  });

  it('refuses a forward and all later ones until it is accepted, if the follower gets no reason', () => {
    const refuses = { nines: true };
    const { replies, send, arrive, proposals, proceed, log } = createHarness({}, looks(refuses));
    for (const value of [1, 9, 3]) {
      send(value);
      arrive();
    }
    proposals.endTurn(false);
    expect(log).toEqual([1]);
    for (const reply of replies) Object.assign(reply, { rejected: undefined });
    refuses.nines = false;
    send(4);
    proceed(3);
    expect(log).toEqual([1, 9, 3, 4]);
  });
});

describe('a forwarded command that the leader cannot decode', () => {
  const BAD = 66;
  const FILL = 0;
  const decode = ([value]: Uint8Array): void => {
    if (value === BAD) throw new Error('no such command');
  };
  function strictLeader() {
    const errors: (SmaltiError | null)[] = [];
    const settle: Settle = (error) => void errors.push(error);
    return { ...createHarness({}, rejectUndecodable({ commands: { decode } as never })), errors, settle };
  }

  it.each([
    ['session', [1, 2, FILL, 4, FILL, 5]],
    ['feed', [1, 2, 4, 5]],
  ] as const)('fails with the reason, and its neighbours follow without a delay (%s)', (type, expected) => {
    const { commands, forwarding, proposals, arrive, answer, log, errors, settle } = strictLeader();
    const calls = new HandleCalls();
    for (const run of [[1, 2], [3, BAD], [4], [BAD], [5]])
      commands.send(
        run.map((value) => Uint8Array.of(value)),
        { type },
        calls,
        {},
        settle,
      );
    for (let round = 0; round < 3; round++) {
      forwarding.endTurn();
      arrive();
      proposals.endTurn(false);
      answer();
    }
    expect(log).toEqual(expected);
    const refusal = {
      code: 'ENCODING',
      outcome: 'not-applied',
      message: expect.stringContaining('no such command'),
    };
    expect(errors.filter((error) => error !== null)).toMatchObject([refusal, refusal]);
  });

  it('has an unknown outcome if an earlier leader may have a copy', () => {
    const { send, forwards, forwarding, proceed, errors, settle } = strictLeader();
    send(BAD, false, settle);
    forwards.length = 0;
    forwarding.leaderLost();
    proceed(2);
    expect(errors).toMatchObject([
      { code: 'UNKNOWN_OUTCOME', outcome: 'unknown', details: { id: { sequence: 1 } } },
    ]);
  });

  it('is not blamed on a neighbour after its caller has given up', () => {
    const { commands, forwarding, proceed, log } = strictLeader();
    const [calls, caller] = [new HandleCalls(), new AbortController()];
    commands.send(
      [Uint8Array.of(1), Uint8Array.of(BAD)],
      { type: 'session' },
      calls,
      { signal: caller.signal },
      () => {},
    );
    commands.send([Uint8Array.of(2)], { type: 'session' }, calls, {}, () => {});
    forwarding.endTurn();
    caller.abort();
    proceed(2);
    expect(log).toEqual([FILL, 2]);
  });

  it('has a neighbour that is not overtaken by a batch in the queue of the leader', () => {
    const { commands, send, arrive, proposals, proceed, log } = strictLeader();
    commands.send([Uint8Array.of(1)], { type: 'feed' }, new HandleCalls(), {}, () => {});
    for (const value of [BAD, 2]) send(value, true);
    arrive();
    arrive();
    proposals.endTurn(false);
    proceed(3);
    expect(log).toEqual([1, 2]);
  });

  it('is not overtaken, even if a later batch was refused first and the replies were delayed', () => {
    const { send, arrive, proposals, lane, proceed, log } = strictLeader();
    for (const value of [BAD, 2, 3, 4]) send(value, true);
    lane.full = true;
    arrive();
    arrive();
    arrive(0);
    proposals.endTurn(false);
    lane.full = false;
    proposals.endTurn(false);
    proceed(3);
    expect(log).toEqual([2, 3, 4]);
  });

  it('does not double a later batch that was refused before it', () => {
    const { send, arrive, answer, forwarding, proposals, backlog, proceed, log } = strictLeader();
    for (const value of [1, BAD, 3]) send(value, true);
    arrive();
    arrive();
    arrive(0);
    vi.spyOn(backlog, 'capacity', 'get').mockReturnValueOnce({ entries: 1, bytes: 1_000 });
    proposals.endTurn(false);
    answer();
    forwarding.release();
    forwarding.endTurn();
    proposals.endTurn(false);
    arrive();
    proceed(4);
    expect(log).toEqual([1, 3]);
  });

  it.each([false, true])(
    'is not overtaken if the leader installs a checkpoint (reply delayed: %s)',
    (full) => {
      const { send, arrive, proposals, lane, proceed, log } = strictLeader();
      for (const value of [1, BAD, 3]) send(value, true);
      lane.full = full;
      arrive();
      arrive();
      proposals.forwarded.leaderLost();
      lane.full = false;
      arrive();
      proceed(6);
      expect(log).toEqual([1, 3]);
    },
  );

  it('is not logged after its sender has disconnected', () => {
    const { send, arrive, proposals, log } = strictLeader();
    send(BAD);
    arrive();
    proposals.forwarded.forget(FOLLOWER);
    proposals.endTurn(false);
    expect(log).toEqual([]);
  });
});

describe('a command that may have been applied', () => {
  const at = { index: 1 as Index, term: TERM };

  it.each([
    ['UNKNOWN_OUTCOME', 'OFFLINE', new SmaltiError('STORAGE_CORRUPT', 'a chunk is damaged')],
    ['DIVERGED', 'DIVERGED', null],
  ])('fails with %s in a quarantine, and is not retryable', (sentCode, queuedCode, damage) => {
    const { send, commands } = createHarness();
    const errors: unknown[] = [];
    const settle: Settle = (error) => errors.push(error);
    send(1, false, settle);
    commands.send([Uint8Array.of(2)], { type: 'session' }, new HandleCalls(), {}, settle);
    commands.giveUpAll((outcome, id) => quarantinedError({ at, damage }, outcome, id));
    expect(errors).toMatchObject([
      { code: sentCode, outcome: 'unknown', retryable: false, details: { id: { sequence: 1 } } },
      { code: queuedCode, outcome: 'not-applied', retryable: true },
    ]);
  });

  it('includes one that is aborted while the leader prepares its proposal', () => {
    const controller = new AbortController();
    const { own, proposals, log } = createHarness({}, (envelope) => {
      controller.abort();
      return envelope;
    });
    const settle = vi.fn();
    own.send([Uint8Array.of(1)], { type: 'session' }, new HandleCalls(), controller, settle);
    proposals.endTurn(false);
    expect(log).toEqual([1]);
    expect(settle.mock.calls).toMatchObject([[{ code: 'ABORTED', outcome: 'unknown' }, null]]);
  });
});
