import type { Index, Term } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { Message } from '../../../src/engine/messages.ts';
import { Cluster } from '../support/cluster.ts';
import {
  ack,
  append,
  at,
  EngineHarness,
  heartbeat,
  heartbeatReply,
  messages,
  messagesTo,
  persists,
} from '../support/engine-harness.ts';
import { command, key } from '../support/members.ts';

const termsOf = (cluster: Cluster, name: string): number[] =>
  cluster.node(name).disk.durable.map(({ term }) => term);

const refusal = (term: number, prev: number, hint: { index: Index; term: Term }): Message => {
  return {
    type: 'append-reply',
    term: term as Term,
    match: 0 as Index,
    refused: { prev: prev as Index, hint },
    session: 0,
  };
};

describe('replication (Raft §5.3)', () => {
  it('gives each command an index, and sends it with the previous entry’s cursor', () => {
    const harness = new EngineHarness({ log: [1] });
    harness.winElection();
    harness.completeAllWrites();
    harness.receive('b', ack(2, 3));
    const sent = messagesTo(harness.step({ type: 'propose', drafts: [command('x'), command('y')] }), 'b');
    expect(sent).toMatchObject([{ type: 'append', prev: at(3, 2), entries: [{ index: 4 }, { index: 5 }] }]);
  });

  it('refuses commands on a node that does not lead', () => {
    const harness = new EngineHarness();
    expect(harness.step({ type: 'propose', drafts: [command('x')] })).toEqual([{ type: 'refused' }]);
    harness.tick();
    expect(harness.step({ type: 'propose', drafts: [command('x')] })).toEqual([{ type: 'refused' }]);
  });

  it('sends and writes in parallel, and acknowledges only what is on disk', () => {
    const harness = new EngineHarness();
    const taken = harness.receive('b', append(2, at(1, 1), [2, 2]), 'slow');
    expect(persists(taken)).toHaveLength(1);
    expect(messages(taken)).toEqual([]);
    expect(messages(harness.completeWrite())).toEqual([ack(2, 3)]);
  });

  it('acknowledges writes one by one when several are in flight', () => {
    const harness = new EngineHarness();
    harness.receive('b', append(2, at(1, 1), [2]));
    harness.receive('b', append(2, at(2, 2), [2]), 'slow');
    harness.receive('b', append(2, at(3, 2), [2]), 'slow');
    expect(messages(harness.completeWrite())).toEqual([ack(2, 3)]);
    expect(messages(harness.completeWrite())).toEqual([ack(2, 4)]);
  });

  it('refuses entries whose predecessor it lacks, with a hint', () => {
    const harness = new EngineHarness({ log: [1, 1, 2, 2] });
    expect(messages(harness.receive('b', append(4, at(9, 3), [4])))).toMatchObject([
      { refused: { prev: 9, hint: at(5, 2) } },
    ]);
    expect(messages(harness.receive('b', append(4, at(5, 1), [4])))).toMatchObject([
      { refused: { prev: 5, hint: at(3, 1) } },
    ]);
    expect(persists(harness.receive('b', append(4, at(5, 3), [4])))).toEqual([]);
  });

  it('refuses entries that are not contiguous', () => {
    const harness = new EngineHarness();
    const good = append(2, at(1, 1), [2, 2]);
    for (const entries of [
      good.entries.slice(1),
      [...good.entries].reverse(),
      append(2, at(1, 1), [3]).entries,
    ]) {
      const effects = harness.receive('b', { ...good, entries });
      expect(persists(effects).flatMap((write) => write.entries)).toEqual([]);
      expect(messages(effects)).toEqual([]);
    }
  });

  it('makes every log of Raft’s figure 7 match the leader’s', () => {
    const leader = [1, 1, 4, 4, 5, 5, 6, 6, 6];
    const followers = [
      [1, 1, 4, 4, 5, 5, 6, 6],
      [1, 1],
      [1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
      [1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
      [1, 1, 4, 4, 4, 4],
      [1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
    ];
    for (const log of followers) {
      const cluster = new Cluster({ logs: { a: leader, b: log, c: leader } });
      cluster.node('a').disk.hardState = { ...cluster.node('a').disk.hardState, term: 8 as Term };
      cluster.restart('a');
      cluster.cut('b', 'a');
      cluster.elect('a');
      cluster.heal();
      cluster.run(200);
      expect(termsOf(cluster, 'b')).toEqual(termsOf(cluster, 'a'));
      expect(cluster.node('b').engine.commit).toBe(11);
    }
  });

  it('finds the matching index with few probes, however many terms differ', () => {
    const many = Array.from({ length: 200 }, (_, i) => 2 + (i >> 2) * 2);
    const other = Array.from({ length: 200 }, (_, i) => 3 + (i >> 2) * 2);
    const cluster = new Cluster({ logs: { a: [1, ...other], b: [1, ...many], c: [1, ...other] } });
    cluster.elect('a');
    cluster.run(300);
    const questions = cluster.sent.filter(
      ({ message }) => message.type === 'append-reply' && message.refused !== null,
    );
    expect(cluster.node('b').engine.commit).toBe(cluster.node('a').engine.commit);
    expect(questions.length).toBeLessThan(110);
  });

  it('tolerates a duplicate append, and a late one', () => {
    const harness = new EngineHarness();
    harness.receive('b', append(2, at(1, 1), [2, 2, 2]));
    for (const late of [append(2, at(1, 1), [2, 2, 2]), append(2, at(1, 1), [2]), append(2, at(2, 2), [])]) {
      const effects = harness.receive('b', late);
      expect(persists(effects)).toEqual([]);
      expect(messages(effects)).toEqual([ack(2, 4)]);
    }
    expect(harness.engine.view.last).toEqual(at(4, 2));
  });

  it('H1: truncates only from the first entry with a conflicting term', () => {
    const harness = new EngineHarness({ log: [1, 2, 2, 2], commit: 2 });
    const effects = harness.receive('b', append(3, at(2, 1), [2, 3]), 'slow');
    expect(persists(effects)).toMatchObject([{ truncateFrom: 4, entries: [{ index: 4, term: 3 }] }]);
    expect(harness.engine.view.last).toEqual(at(4, 3));
  });

  it('H1: deletes nothing for a probe, a heartbeat, a refusal, or entries that it already has', () => {
    const harness = new EngineHarness({ log: [1, 1, 2, 2, 2] });
    const last = harness.engine.view.last;
    for (const message of [
      append(3, at(3, 1), []),
      append(3, at(4, 3), []),
      append(3, at(4, 3), [3]),
      append(3, at(1, 1), [1, 1]),
      heartbeat(3, 0, 1, 3),
      heartbeat(3, 3, 2, 3),
    ]) {
      for (const write of persists(harness.receive('b', message))) expect(write.truncateFrom).toBeNull();
      expect(harness.engine.view.last).toEqual(last);
    }
  });

  it('H1: replaces the phantom tail of a deposed leader before anything is appended to it', () => {
    const cluster = new Cluster({
      logs: { a: [1, 1, 1, 1], b: [1, 2, 2, 2, 2, 2, 2], c: [1, 2, 2, 2, 2, 2, 2] },
    });
    cluster.elect('b');
    cluster.run(100);
    expect(termsOf(cluster, 'a')).toEqual(termsOf(cluster, 'b'));
    expect(cluster.node('a').engine.commit).toBe(cluster.node('b').engine.commit);
  });

  it('acknowledges no more than its log has, even if a leader contradicts itself', () => {
    const harness = new EngineHarness();
    harness.receive('b', append(3, at(1, 1), [2, 2, 2]));
    expect(harness.engine.view.verified).toBe(4);
    expect(messages(harness.receive('b', append(3, at(1, 1), [3])))).toMatchObject([{ match: 2 }]);
    expect(harness.engine.view).toMatchObject({ last: at(2, 3), verified: 2 });
  });

  it('H22: stops rather than truncate committed entries', () => {
    const harness = new EngineHarness({ log: [1, 1, 1], commit: 3 });
    expect(() => harness.receive('b', append(2, at(3, 2), [2]))).toThrow(/contradicts committed entry 3/);
    const other = new EngineHarness({ log: [1, 1, 1], commit: 3 });
    expect(() => other.receive('b', append(2, at(1, 1), [2]))).toThrow(/committed/);
  });

  it('H36: infers nothing from a commit index of 0 at a restart', () => {
    const harness = new EngineHarness({ log: [1, 1, 1], commit: 0 });
    expect(messages(harness.receive('b', heartbeat(2, 0, 1, 4)))).toMatchObject([{ match: 0, received: 0 }]);
    expect(harness.engine.view.last.index).toBe(4);
    // Probing then finds the match point, and the acknowledged tail is intact.
    expect(messages(harness.receive('b', append(2, at(4, 1), [])))).toMatchObject([{ match: 4 }]);
  });

  it('H36: keeps an acknowledged tail when a hint places the join too low', () => {
    const harness = new EngineHarness({ log: [1, 1, 1, 1, 1] });
    for (const message of [append(2, at(1, 1), [1]), append(2, at(2, 1), [1, 1])]) {
      for (const write of persists(harness.receive('b', message))) expect(write.truncateFrom).toBeNull();
    }
    expect(harness.engine.view.last).toEqual(at(6, 1));
  });

  it('trusts no hint, and no match beyond its log', () => {
    const harness = new EngineHarness({ log: [1, 1, 1] });
    harness.winElection();
    harness.completeAllWrites();
    harness.receive('b', refusal(2, 4, at(99, 99)));
    harness.receive('b', refusal(2, 3, at(0, 0)));
    expect(harness.engine.view.matchOf(key('b'))).toBe(0);
    harness.receive('b', ack(2, 99));
    expect(harness.engine.view.matchOf(key('b'))).toBe(0);
    expect(harness.engine.commit).toBe(1);
  });

  it('handles late refusals without moving back behind the match index', () => {
    const harness = new EngineHarness({ log: [1, 1, 1] });
    harness.winElection();
    harness.completeAllWrites();
    harness.receive('b', ack(2, 5));
    expect(messagesTo(harness.receive('b', refusal(2, 2, at(0, 0))), 'b')).toEqual([]);
    harness.receive('b', refusal(2, 7, at(1, 1)));
    const [asked] = messagesTo(harness.step({ type: 'propose', drafts: [command('x')] }), 'b');
    expect(asked === undefined || (asked.type === 'append' && asked.prev.index >= 5)).toBe(true);
  });

  it('H42: forgets a peer’s progress when it returns with another boot nonce', () => {
    const harness = new EngineHarness();
    harness.winElection();
    harness.completeAllWrites();
    harness.receive('b', ack(2, 2));
    expect(harness.engine.view.matchOf(key('b'))).toBe(2);
    harness.step({ type: 'unbonded', peer: key('b') });
    harness.step({ type: 'bonded', peer: key('b'), boot: '1' });
    expect(harness.engine.view.matchOf(key('b'))).toBe(2);
    harness.step({ type: 'bonded', peer: key('b'), boot: '2' });
    expect(harness.engine.view.matchOf(key('b'))).toBe(0);
    expect(harness.engine.commit).toBe(2);
  });

  it('H10: serves the uncommitted tail although no follower has all of it', () => {
    const cluster = new Cluster();
    cluster.elect('a');
    cluster.run(20);
    for (const other of ['b', 'c']) cluster.cut('a', other);
    cluster.propose('a', 'x');
    cluster.run(10);
    cluster.heal();
    for (const other of ['b', 'c']) cluster.bond('a', other);
    cluster.run(30);
    for (const node of cluster.liveNodes) expect(node.engine.commit).toBe(3);
  });

  it('sends the log to a member that lost its disk, and does not count it for the quorum', () => {
    const harness = new EngineHarness();
    harness.winElection();
    harness.completeAllWrites();
    const genesisEntry = harness.step({ type: 'bonded', peer: key('b', 1), boot: '1' });
    expect(genesisEntry.some((effect) => effect.type === 'send' && effect.to === key('b', 1))).toBe(true);
    harness.step({ type: 'message', from: key('b', 1), message: ack(2, 2) });
    harness.step({ type: 'message', from: key('b', 1), message: heartbeatReply(2, 1, 2) });
    expect(harness.engine.commit).toBe(1);
    const stranger = harness.step({ type: 'bonded', peer: key('z'), boot: '1' });
    expect(messages(stranger)).toEqual([]);
  });

  it('makes all logs equal when every node starts with a different one', () => {
    const cluster = new Cluster({
      size: 5,
      logs: { a: [1, 2], b: [1, 3, 3], c: [4], d: [], e: [1, 2, 2, 5] },
    });
    cluster.runUntil(() => cluster.leader !== undefined);
    cluster.propose(cluster.leader?.name ?? '', 'x');
    cluster.run(300);
    for (const name of ['a', 'b', 'c', 'd']) expect(termsOf(cluster, name)).toEqual(termsOf(cluster, 'e'));
  });
});
