import type { Term } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { Effect } from '../../../src/engine/io.ts';
import type { Message } from '../../../src/engine/messages.ts';
import {
  ack,
  append,
  at,
  EngineHarness,
  heartbeat,
  heartbeatReply,
  messages,
  messagesTo,
} from '../support/engine-harness.ts';
import { key, TIMING } from '../support/members.ts';

const quiescentHeartbeat = (message: Message): Message => ({ ...message, rest: true }) as Message;

function kinds(effects: readonly Effect[], type: Effect['type']): Effect[] {
  return effects.filter((effect) => effect.type === type);
}

/** Returns a leader whose followers are up to date, and whose peer connections support keepalives. */
function leader(hasKeepalives = true): EngineHarness {
  const harness = new EngineHarness();
  for (const peer of ['b', 'c']) harness.step({ type: 'bonded', peer: key(peer), boot: '1', hasKeepalives });
  harness.winElection();
  harness.completeAllWrites();
  for (const peer of ['b', 'c']) harness.receive(peer, ack(2, 2));
  harness.step({ type: 'turn-end' });
  return harness;
}

/** Sends and answers the next heartbeats. The followers in `agree` become quiescent. */
function exchangeHeartbeats(harness: EngineHarness, agree: readonly string[]): readonly Effect[] {
  const effects = harness.tick();
  for (const peer of ['b', 'c']) {
    for (const message of messagesTo(effects, peer)) {
      if (message.type !== 'heartbeat') continue;
      const reply = heartbeatReply(2, message.round, 2);
      harness.receive(peer, agree.includes(peer) ? quiescentHeartbeat(reply) : reply);
    }
  }
  return effects;
}

describe('the leader of an idle group', () => {
  it('offers keepalives instead of heartbeats, and sends no heartbeats to followers that agree', () => {
    const harness = leader();
    const asked = messages(exchangeHeartbeats(harness, ['b', 'c']));
    expect(asked.map((message) => message.type === 'heartbeat' && message.rest)).toEqual([true, true]);
    const since = harness.now;
    const done: Effect[] = [];
    while (harness.now < since + 1_000) {
      harness.now = harness.engine.nextDeadline();
      for (const peer of ['b', 'c']) {
        harness.step({ type: 'keepalive', peer: key(peer), at: harness.now - TIMING.heartbeatMs });
      }
      done.push(...harness.step({ type: 'tick' }));
    }
    expect(harness.engine.role).toBe('leader');
    expect(messages(done)).toEqual([]);
    // The leader checks rarely, and renews the keepalives each time.
    const looks = kinds(done, 'send-keepalives').length / 2;
    expect(looks).toBeGreaterThan(10);
    expect(looks).toBeLessThan(1_000 / TIMING.heartbeatMs / 2);
  });

  it('makes no offer to a follower that lags, or whose bond has no keepalives', () => {
    expect(messages(exchangeHeartbeats(leader(false), [])).some((message) => 'rest' in message)).toBe(false);
    const harness = leader();
    harness.step({ type: 'propose', drafts: [{ kind: 2, payload: new Uint8Array(1) }] });
    harness.completeAllWrites();
    harness.receive('b', ack(2, 3));
    harness.step({ type: 'turn-end' });
    const effects = harness.tick();
    expect(messagesTo(effects, 'b').map((message) => 'rest' in message)).toEqual([true]);
    expect(messagesTo(effects, 'c').map((message) => 'rest' in message)).toEqual([false]);
  });

  it('resumes heartbeats on activity, and quiesces again when all followers have caught up', () => {
    const harness = leader();
    exchangeHeartbeats(harness, ['b', 'c']);
    harness.tick();
    harness.step({ type: 'propose', drafts: [{ kind: 2, payload: new Uint8Array(1) }] });
    expect(harness.engine.nextDeadline() - harness.now).toBeLessThanOrEqual(TIMING.heartbeatMs);
    harness.completeAllWrites();
    harness.receive('b', ack(2, 3));
    harness.step({ type: 'turn-end' });
    expect(messagesTo(harness.tick(), 'c').map(({ type }) => type)).toContain('heartbeat');
  });

  it('H9: starts a new round for a read, and does not accept a keepalive as a reply', () => {
    const harness = leader();
    exchangeHeartbeats(harness, ['b', 'c']);
    harness.step({ type: 'read', id: 1 });
    const asked = harness.step({ type: 'turn-end' });
    expect(messages(asked).map(({ type }) => type)).toEqual(['heartbeat', 'heartbeat']);
    harness.now += 1;
    for (const peer of ['b', 'c']) harness.step({ type: 'keepalive', peer: key(peer), at: harness.now });
    expect(kinds(harness.step({ type: 'tick' }), 'read-ready')).toEqual([]);
    const [question] = messagesTo(asked, 'b');
    if (question?.type !== 'heartbeat') throw new Error('no heartbeat');
    expect(kinds(harness.receive('b', heartbeatReply(2, question.round, 2)), 'read-ready')).toHaveLength(1);
  });

  it('counts keepalives at their time of arrival, and steps down without a quorum of them', () => {
    const harness = leader();
    exchangeHeartbeats(harness, ['b', 'c']);
    const last = harness.now;
    harness.tick();
    harness.now = harness.engine.nextDeadline();
    harness.step({ type: 'keepalive', peer: key('b'), at: last + 50 });
    while (harness.engine.role === 'leader') harness.tick();
    expect(harness.now).toBe(last + 50 + TIMING.electionMinMs);
  });

  it('sends heartbeats to a follower that confirms no keepalive, objects, or has a new bond', () => {
    const silent = leader();
    exchangeHeartbeats(silent, ['b', 'c']);
    silent.now += TIMING.electionMinMs / 2;
    silent.step({ type: 'keepalive', peer: key('b'), at: silent.now });
    const asked = silent.step({ type: 'tick' });
    expect([messagesTo(asked, 'b').length, messagesTo(asked, 'c').length]).toEqual([0, 1]);

    const objected = leader();
    exchangeHeartbeats(objected, ['b', 'c']);
    objected.step({ type: 'objected', peer: key('c') });
    const now = objected.step({ type: 'tick' });
    expect([messagesTo(now, 'b').length, messagesTo(now, 'c').length]).toEqual([0, 1]);

    const anew = leader();
    exchangeHeartbeats(anew, ['b', 'c']);
    anew.step({ type: 'bonded', peer: key('c'), boot: '2', hasKeepalives: true });
    anew.receive('c', ack(2, 2));
    const next = anew.tick();
    expect([messagesTo(next, 'b').length, messagesTo(next, 'c').length]).toEqual([0, 1]);
  });
});

describe('a follower in an idle group', () => {
  function follower(): EngineHarness {
    const harness = new EngineHarness();
    harness.step({ type: 'bonded', peer: key('b'), boot: '1', hasKeepalives: true });
    harness.receive('b', append(2, at(1, 1), [2], 2));
    return harness;
  }

  it('agrees, and holds no election while it receives keepalives', () => {
    const harness = follower();
    const effects = harness.receive('b', quiescentHeartbeat(heartbeat(2, 2, 1, 2)));
    expect(kinds(effects, 'quiesce')).toEqual([{ type: 'quiesce', under: key('b') }]);
    expect(messages(effects)).toMatchObject([{ type: 'heartbeat-reply', rest: true }]);
    for (let i = 0; i < 30; i++) {
      harness.now = harness.engine.nextDeadline();
      // The keepalive arrived some time ago, and is only reported now.
      harness.step({ type: 'keepalive', peer: key('b'), at: harness.now - TIMING.heartbeatMs });
      expect(messages(harness.step({ type: 'tick' }))).toEqual([]);
    }
    expect(harness.engine.view).toMatchObject({ role: 'follower', leader: key('b') });
    const last = harness.now - TIMING.heartbeatMs;
    harness.now = harness.engine.nextDeadline();
    expect(harness.now - last).toBeLessThan(TIMING.electionMaxMs);
    harness.step({ type: 'tick' });
    expect(harness.engine.role).toBe('pre-candidate');
  });

  it('H21: refuses its vote to others while keepalives show that its leader is alive', () => {
    const harness = follower();
    harness.receive('b', quiescentHeartbeat(heartbeat(2, 2, 1, 2)));
    harness.now += TIMING.electionMinMs;
    harness.step({ type: 'keepalive', peer: key('b'), at: harness.now - 1 });
    const asked = { type: 'pre-vote', term: 3 as Term, last: at(9, 2) } as const;
    expect(messages(harness.receive('c', asked))).toMatchObject([{ type: 'pre-vote-reply', granted: false }]);
    expect(messages(harness.receive('c', { ...asked, type: 'vote', transfer: false }))).toEqual([]);
    expect(harness.engine.view.term).toBe(2);
  });

  it('ignores keepalives from other nodes than its leader', () => {
    const harness = follower();
    harness.receive('b', quiescentHeartbeat(heartbeat(2, 2, 1, 2)));
    const due = harness.engine.nextDeadline();
    harness.now = due;
    harness.step({ type: 'keepalive', peer: key('c'), at: due });
    harness.step({ type: 'tick' });
    expect(harness.engine.role).toBe('pre-candidate');
    harness.step({ type: 'keepalive', peer: key('b'), at: due });
    expect(harness.engine.role).toBe('pre-candidate');
  });

  it('may agree as soon as it learns of a new leader', () => {
    const harness = follower();
    harness.step({ type: 'bonded', peer: key('c'), boot: '1', hasKeepalives: true });
    const effects = harness.receive('c', quiescentHeartbeat(heartbeat(3, 2, 1, 2)));
    expect(kinds(effects, 'quiesce')).toEqual([{ type: 'quiesce', under: key('c') }]);
  });

  it.each([
    [
      'lacks entries',
      (harness: EngineHarness) => harness.receive('b', quiescentHeartbeat(heartbeat(2, 2, 1, 3))),
    ],
    [
      'has uncommitted entries',
      (harness: EngineHarness) => {
        harness.receive('b', append(2, at(2, 2), [2], 2));
        return harness.receive('b', quiescentHeartbeat(heartbeat(2, 2, 1, 3)));
      },
    ],
    [
      'has entries that are not on its disk',
      (harness: EngineHarness) => {
        harness.receive('b', append(2, at(2, 2), [2], 3), 'slow');
        return harness.receive('b', quiescentHeartbeat(heartbeat(2, 3, 1, 3)), 'slow');
      },
    ],
    ['is not asked', (harness: EngineHarness) => harness.receive('b', heartbeat(2, 2, 1, 2))],
    [
      'has a bond that has no keepalives',
      (harness: EngineHarness) => {
        harness.step({ type: 'bonded', peer: key('b'), boot: '1' });
        return harness.receive('b', quiescentHeartbeat(heartbeat(2, 2, 1, 2)));
      },
    ],
  ] as const)('does not agree if it %s', (_, ask) => {
    const effects = ask(follower());
    expect(kinds(effects, 'quiesce')).toEqual([]);
    expect(messages(effects).some((message) => 'rest' in message)).toBe(false);
  });
});
