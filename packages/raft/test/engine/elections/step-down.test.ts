import type { Term } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { ack, EngineHarness, heartbeat, heartbeatReply, messages } from '../support/engine-harness.ts';
import { key, TIMING } from '../support/members.ts';

const { heartbeatMs, electionMinMs, electionMaxMs, diskStallMs } = TIMING;
const NEVER = Number.POSITIVE_INFINITY;

/** Returns a leader of term 2 that has just heard from all followers. Entry 2 is committed. */
function leader(followers = ['b', 'c'], tune = {}) {
  const harness = new EngineHarness({ voters: ['a', ...followers], tune });
  harness.winElection();
  harness.completeAllWrites();
  for (const name of followers) harness.receive(name, ack(2, 2));
  return harness;
}

describe('a leader whose disk hangs', () => {
  /**
   * Returns after how many times `diskStallMs` the leader steps down, to the nearest quarter.
   *
   * @param storesAfterMs when each follower stores the pending entry, or null if the follower is silent.
   */
  function stepsDownAfter(storesAfterMs: Record<string, number | null>, stalled: string[] = []) {
    const harness = leader(Object.keys(storesAfterMs));
    const startAt = harness.now;
    for (const name of stalled) harness.step({ type: 'stall', member: key(name), stalled: true });
    harness.step({ type: 'propose', drafts: [{ kind: 3, payload: new Uint8Array(1) }] });
    while (harness.now < startAt + 40 * diskStallMs) {
      for (const [name, ms] of Object.entries(storesAfterMs))
        if (ms !== null) harness.receive(name, ack(2, harness.now >= startAt + ms ? 3 : 2), 'slow');
      harness.tick();
      expect(harness.engine.nextDeadline()).toBeGreaterThan(harness.now);
      if (harness.engine.role !== 'leader')
        return Math.round((4 * (harness.now - startAt)) / diskStallMs) / 4;
    }
    return NEVER;
  }

  it('H29: steps down after diskStallMs if the others are ahead, and form a quorum', () => {
    expect(stepsDownAfter({ b: 0, c: 0 })).toBe(1);
    expect(stepsDownAfter({ b: 0, c: 0 }, ['c'])).toBe(1);
  });

  it('waits for as long as a failover would take among slow voters', () => {
    expect(stepsDownAfter({ b: diskStallMs / 2 - 1, c: 0 })).toBe(3);
    expect(stepsDownAfter({ b: 2 * diskStallMs, c: 0 })).toBe(5);
  });

  it('waits until the others have been ahead for a while after a shared hang', () => {
    const hangMs = 8 * diskStallMs - 1;
    expect(stepsDownAfter({ b: hangMs, c: hangMs }, ['a', 'b', 'c'])).toBe(9);
  });

  it('steps down after five times diskStallMs if the others may need its entries', () => {
    const between = (count: number) => count >= 5 && count <= 5.25;
    expect(stepsDownAfter({ b: NEVER, c: NEVER })).toSatisfy(between);
    expect(stepsDownAfter({ b: 0, c: NEVER })).toSatisfy(between);
  });

  it('steps down after thirty times diskStallMs for one voter that is ahead, and may reach the rest', () => {
    expect(stepsDownAfter({ b: 0, c: null })).toBeCloseTo(30, 0);
    expect(stepsDownAfter({ b: 0, c: NEVER }, ['c'])).toBeCloseTo(30, 0);
  });

  it('does not take its own queue for the slowness of the others', () => {
    const harness = leader();
    const startAt = harness.now;
    for (let i = 0; i < 2; i++)
      harness.step({ type: 'propose', drafts: [{ kind: 3, payload: new Uint8Array(1) }] });
    for (let ticks = 0; harness.engine.role === 'leader'; ticks++) {
      for (const name of ['b', 'c']) harness.receive(name, ack(2, 4), 'slow');
      if (ticks === 4) harness.completeWrite();
      harness.tick();
    }
    expect(harness.now - startAt).toBeLessThan(1.5 * diskStallMs);
  });

  it('stays if no others could do better', () => {
    expect(stepsDownAfter({})).toBe(NEVER);
    expect(stepsDownAfter({ b: 0 })).toBe(NEVER);
    expect(stepsDownAfter({ b: NEVER, c: null })).toBe(NEVER);
    expect(stepsDownAfter({ b: NEVER, c: NEVER }, ['c'])).toBe(NEVER);
  });
});

it.each([
  [0, electionMinMs],
  [80, 320],
  [180, 3 * electionMaxMs],
])('a leader whose last write took %i ms waits %i ms for its successor', (writeMs, waitMs) => {
  const harness = leader();
  const propose = () => harness.step({ type: 'propose', drafts: [{ kind: 3, payload: new Uint8Array(1) }] });
  propose();
  harness.now += writeMs;
  harness.receive('b', ack(2, 3));
  const startAt = harness.now;
  harness.step({ type: 'transfer', to: 'b' });
  while (propose().some(({ type }) => type === 'refused')) {
    harness.receive('c', ack(2, 3));
    harness.tick();
  }
  expect(harness.now - startAt).toBeCloseTo(waitMs);
});

describe('a leader without answers', () => {
  /** Returns for how long after its last contact the leader still leads, if it begins with these pauses. */
  function leadsForMs(...pausesMs: number[]) {
    const harness = leader();
    const contactAt = harness.now;
    for (const ms of pausesMs) if (harness.engine.role === 'leader') harness.advanceBy(ms);
    while (harness.engine.role === 'leader') harness.tick();
    return Math.round(harness.now - contactAt);
  }

  it('gets a grace period only after a pause of its own', () => {
    expect(leadsForMs()).toBe(electionMinMs);
    expect(leadsForMs(electionMinMs - 1)).toBe(2 * electionMinMs - 1);
    expect(leadsForMs(electionMinMs + 50)).toBe(2 * electionMinMs + 50);
  });

  it('steps down within both election timeouts, however it is paused', () => {
    const limitMs = electionMinMs + electionMaxMs;
    expect(leadsForMs(limitMs - 1)).toBe(limitMs);
    expect(leadsForMs(limitMs + 1)).toBe(limitMs + 1);
    expect(leadsForMs(...Array(7).fill(2 * heartbeatMs))).toBe(limitMs);
  });

  it('H9: answers no read from its lease during the grace period', () => {
    const harness = leader(['b', 'c'], { leaseMs: 90 });
    const confirm = (sent: ReturnType<typeof messages>) =>
      sent.flatMap((each) =>
        each.type === 'heartbeat' ? harness.receive('b', heartbeatReply(2, each.round, 2)) : [],
      );
    const read = (id: number) => [
      ...harness.step({ type: 'read', id }),
      ...harness.step({ type: 'turn-end' }),
    ];
    const ready = expect.objectContaining({ type: 'read-ready' });
    confirm(messages(harness.tick()));
    expect(read(1)).toContainEqual(ready);
    const beforePause = messages(harness.tick());
    harness.advanceBy(electionMinMs + 50);
    confirm(beforePause);
    const effects = read(2);
    expect(effects).not.toContainEqual(ready);
    expect(confirm(messages(effects))).toContainEqual(ready);
  });
});

it.each([
  ['stay prompt', 0, true],
  ['become busy with it', 200, false],
])(
  'a leader that becomes busy transfers leadership only if that helps: its followers %s',
  (_, delayMs, transfers) => {
    const harness = leader(['b', 'c'], { heartbeatMs: 100, electionMinMs: 1_000, electionMaxMs: 2_000 });
    const sent: string[] = [];
    const exchange = (afterMs: number, replyMs: number) => {
      for (const message of messages(harness.advanceBy(afterMs))) {
        sent.push(message.type);
        if (message.type !== 'heartbeat') continue;
        const reply = { ...heartbeatReply(2, message.round, 2), clock: harness.now + replyMs };
        for (const name of ['b', 'c']) harness.receive(name, reply);
      }
    };
    // Most heartbeats of the measurement window are from before the slowness.
    for (let i = 0; i < 53; i++) exchange(100, 0);
    for (let i = 0; i < 12; i++) exchange(400, delayMs);
    expect(sent.includes('timeout-now')).toBe(transfers);
  },
);

it('a suspended node declines a transfer, and accepts one after its suspension', () => {
  const harness = new EngineHarness();
  harness.receive('b', heartbeat(2));
  const campaigns = () =>
    messages(harness.receive('b', { type: 'timeout-now', term: 2 as Term })).some(
      ({ type }) => type === 'vote',
    );
  harness.step({ type: 'suspend', reason: 'a test' });
  expect(campaigns()).toBe(false);
  harness.step({ type: 'suspend', reason: null });
  expect(campaigns()).toBe(true);
});
