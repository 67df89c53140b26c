import { silentLogger } from '@smalti/core';
import { MAX_ANSWER_BYTES } from '@smalti/keyspace/internal';
import { describe, expect, it, vi } from 'vitest';
import {
  FREE_BYTES,
  MAX_TURN_BYTES,
  MAX_UNSENT_BYTES,
  ReplyBudget,
  STALL_CHECK_MS,
  STALL_CHECKS,
} from '../../src/shares/reply-budget.ts';

const MIB = 1024 * 1024;
const BUDGET = 16 * MIB;
const UNKNOWN = Number.POSITIVE_INFINITY;

function createBudget() {
  const timers = new Map<() => void, number>();
  const setTimer = (delayMs: number, fire: () => void) => {
    timers.set(fire, delayMs);
    return { cancel: () => void timers.delete(fire) };
  };
  const fireTimers = (ms: number): void => {
    for (const [fire, delayMs] of [...timers]) if (delayMs === ms && timers.delete(fire)) fire();
  };
  const logger = { ...silentLogger, warn: vi.fn() };
  const gateway = { isShortOfMemory: false };
  const budget = new ReplyBudget({
    clock: { now: () => 0, setTimer },
    logger,
    gateway,
    bytes: BUDGET,
  });
  const closed: string[] = [];
  const served: string[] = [];

  function open(client: string, unsent = 0, subject: string | null = null, keepsOldData = false) {
    const account = budget.open({ client, subject, keepsOldData, destroy: () => closed.push(client) });
    account.update(unsent);
    /** Produces a reply now, or when the budget allows it. */
    const reply = (bytes: number): void => {
      const produce = (): void => {
        if (account.isClosed) return;
        served.push(client);
        account.countProduced(bytes);
        account.update(account.unsent + bytes, account.reserved);
      };
      if (account.admit(UNKNOWN, produce)) produce();
    };
    return Object.assign(account, { reply, allows: (bytes = UNKNOWN) => account.admit(bytes, () => {}) });
  }

  const nextTurn = (): void => fireTimers(0);
  function check(count: number, between = (): void => {}): void {
    for (let i = 0; i < count; i++) {
      fireTimers(STALL_CHECK_MS);
      between();
      nextTurn();
    }
  }
  return { budget, open, closed, served, logger, gateway, timers, nextTurn, check };
}

describe('a connection may produce a large reply', () => {
  it.each([
    ['within the budget', 0, MAX_UNSENT_BYTES - 1, true],
    ['within the budget, if too many of its bytes are unsent', 0, MAX_UNSENT_BYTES, false],
    ['beyond the budget, without unsent replies', BUDGET, 0, true],
    ['beyond the budget, with an unsent reply', BUDGET, FREE_BYTES, false],
    ['at the hard limit', 2 * BUDGET, 0, false],
  ])('%s: %i and %i bytes give %s', (_, others, own, isAllowed) => {
    const { open } = createBudget();
    open('others', others);
    expect(open('own', own).allows()).toBe(isAllowed);
  });

  it('at the hard limit if it has the oldest unfinished update, so that updates cannot deadlock', () => {
    const { open, served, nextTurn } = createBudget();
    const [older, newer] = [open('older'), open('newer')];
    for (const account of [older, newer]) account.update(0, 1.5 * BUDGET);
    expect([older.allows(), newer.allows()]).toEqual([true, false]);
    newer.reply(MIB);
    older.update(1.5 * BUDGET, 0);
    nextTurn();
    expect(served).toEqual(['newer']);
  });

  it('with a ticket only below a lower limit, and within the part of its subject', () => {
    const { open } = createBudget();
    open('first of ada', BUDGET, 'ada');
    expect([open('second of ada', 0, 'ada').allows(), open('bob', 0, 'bob').allows()]).toEqual([false, true]);
    open('eve', BUDGET / 2, 'eve');
    expect([open('bob', 0, 'bob').allows(), open('backend').allows()]).toEqual([false, true]);
  });

  it('only in the next turn once a turn has produced its share, even if the sockets have taken it', () => {
    const { open, served, nextTurn } = createBudget();
    const account = open('fast');
    account.reply(MAX_TURN_BYTES);
    account.update(0);
    account.reply(MIB);
    expect(served).toHaveLength(1);
    nextTurn();
    expect(served).toHaveLength(2);
  });
});

it('a small reply passes at the hard limit', () => {
  const { open } = createBudget();
  open('others', 2 * BUDGET);
  expect(open('small').allows(100)).toBe(true);
});

it('freed room goes to the connections in the order in which they began to wait', () => {
  const { open, served, nextTurn } = createBudget();
  open('others', 2 * BUDGET - MIB);
  const busy = open('busy', MIB);
  const [first, second] = [open('first'), open('second')];
  for (const account of [busy, first, second]) account.reply(MIB);
  busy.update(0);
  open('newcomer').reply(MIB);
  nextTurn();
  expect(served).toEqual(['first']);
  first.update(0);
  nextTurn();
  second.update(0);
  nextTurn();
  expect(served).toEqual(['first', 'second', 'busy']);
});

describe('a stalled connection', () => {
  it('is closed and logged when others wait, ticket holders first, but not one that reads', () => {
    const { open, closed, served, logger, check } = createBudget();
    const reading = open('reading', BUDGET);
    open('backend', 0.75 * BUDGET);
    open('browser', 0.5 * BUDGET, 'ada');
    open('waiting').reply(MIB);
    check(STALL_CHECKS - 1, () => reading.recordProgress());
    expect([closed, served]).toEqual([[], []]);
    check(1);
    expect([closed, served]).toEqual([['browser'], ['waiting']]);
    expect(logger.warn).toHaveBeenCalledExactlyOnceWith(
      expect.stringMatching(/do not read their replies/),
      expect.objectContaining({ client: 'browser', held: 0.5 * BUDGET }),
    );
  });

  it("is closed when it holds up its own subject, and no other subject's is", () => {
    const { open, closed, served, check } = createBudget();
    const reading = open('reading', 0.5 * BUDGET);
    open('ada', 0.3 * BUDGET, 'ada');
    open('bob', 0.4 * BUDGET, 'bob');
    open('waiting', 0, 'ada').reply(MIB);
    check(STALL_CHECKS, () => reading.recordProgress());
    expect([closed, served]).toEqual([['ada'], ['waiting']]);
  });

  it('keeps its unfinished update if only other replies wait', () => {
    const { open, closed, check } = createBudget();
    open('slow').update(FREE_BYTES, MIB);
    open('busy').update(0, 2 * BUDGET);
    open('waiting').reply(MIB);
    check(STALL_CHECKS);
    expect(closed).toEqual([]);
  });

  it('is closed when the other unfinished updates wait for its own', () => {
    const { open, closed, served, check } = createBudget();
    open('oldest').update(FREE_BYTES, MIB);
    const next = open('next');
    next.update(0, 2 * BUDGET);
    next.reply(MIB);
    check(STALL_CHECKS);
    expect([closed, served]).toEqual([['oldest'], ['next']]);
  });

  it('stays while it holds up nobody, unless it keeps old data in a node that is short of memory', () => {
    const { open, closed, gateway, check, timers } = createBudget();
    open('keeps old data', 1.5 * BUDGET, null, true);
    open('keeps none', MIB);
    check(2 * STALL_CHECKS);
    expect(closed).toEqual([]);
    gateway.isShortOfMemory = true;
    check(2);
    expect(closed).toEqual(['keeps old data']);
    expect(timers.size).toBe(0);
  });
});

it('replies that cannot wait close the largest connection at the ceiling', () => {
  const { budget, open, closed } = createBudget();
  open('largest', 5 * BUDGET);
  open('other', BUDGET + 1);
  expect([closed, budget.usedBytes]).toEqual([['largest'], BUDGET + 1]);
});

it('the largest result closes nothing if it is admitted just below the hard limit', () => {
  const { open, closed, served } = createBudget();
  open('other', 2 * BUDGET - 1);
  open('reader').reply(MAX_ANSWER_BYTES);
  expect([served, closed]).toEqual([['reader'], []]);
});

it('queued messages delay no reply, and the largest queue is closed when the replies leave them no capacity', () => {
  const { open, closed } = createBudget();
  const [slow, slower] = [open('slow'), open('slower')];
  slow.setQueued(BUDGET);
  slower.setQueued(2 * BUDGET);
  expect([slow.allows(), closed]).toEqual([true, []]);
  open('reader', 3 * BUDGET);
  slow.setQueued(BUDGET + 1);
  expect(closed).toEqual(['slower']);
});
