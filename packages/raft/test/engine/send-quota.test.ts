import { describe, expect, it } from 'vitest';
import type { Effect } from '../../src/engine/io.ts';
import { ack, at, Bench, type BenchOptions, beat, to } from './support/bench.ts';
import { command, key, TIMING } from './support/members.ts';

const KIB = 1024;
const MIB = 1024 * KIB;
const HIGH_LIMITS = { maxAppendBytes: MIB, maxInflightBytes: 8 * MIB, windowBytes: 32 * MIB };
/** Entries of 16 KiB that d lacks at first. */
const BEHIND = 300;

const appendsOf = (effects: readonly Effect[]) =>
  to(effects, 'd').flatMap((message) => (message.type === 'append' ? [message.entries] : []));

/** Node a leads, and commits with b. Node d joins when the log is long, and replies immediately. */
class Group {
  readonly bench: Bench;
  last = 2;
  /** The last entry that d has. */
  got = 2;
  longestAppend = 0;

  constructor(options: BenchOptions, committedInBeat: number) {
    this.bench = new Bench({ ...options, tune: HIGH_LIMITS });
    this.bench.lead();
    this.bench.sync();
    this.commit(BEHIND - committedInBeat);
    for (let ms = 0; ms <= TIMING.electionMinMs; ms += TIMING.heartbeatMs) this.beat();
    this.commit(committedInBeat);
    this.beat();
    this.bench.step({ type: 'bonded', peer: key('d'), boot: '2' });
    const { index: match, term } = at(2, 2);
    const refused = { prev: at(this.last, 2).index, hint: at(2, 2) };
    this.#deliver(this.bench.hear('d', { type: 'append-reply', term, match, refused, session: 0 }));
  }

  commit(count: number, bytes = 16 * KIB): void {
    const drafts = Array.from({ length: count }, () => command('x'.repeat(bytes)));
    const effects = this.bench.step({ type: 'propose', drafts });
    this.last += count;
    this.#deliver([...effects, ...this.bench.sync(), ...this.bench.step({ type: 'turn-end' })]);
    for (const voter of ['b', 'c']) this.bench.hear(voter, ack(2, this.last));
    expect(this.bench.engine.commit).toBe(this.last);
  }

  /** Advances one heartbeat interval, and returns the number of entries that d received in it. */
  beat(): number {
    const before = this.got;
    const effects = this.bench.after(TIMING.heartbeatMs);
    for (const peer of ['b', 'c', 'd']) {
      for (const message of to(effects, peer)) {
        if (message.type !== 'heartbeat') continue;
        this.#deliver(this.bench.hear(peer, beat(2, message.round, peer === 'd' ? this.got : this.last)));
      }
    }
    return this.got - before;
  }

  #deliver(effects: readonly Effect[]): void {
    const entries = appendsOf(effects).filter((some) => some.length > 0);
    if (entries[0]?.[0]?.index !== this.got + 1) return;
    this.longestAppend = Math.max(this.longestAppend, ...entries.map(({ length }) => length));
    this.got += entries.flat().length;
    this.#deliver(this.bench.hear('d', ack(2, this.got)));
  }
}

const LEARNER = { learners: ['d'] };

describe('a lagging learner in a busy group', () => {
  it('gets three times the entries committed per heartbeat interval, in short appends', () => {
    const group = new Group(LEARNER, 20);
    group.commit(20);
    group.beat();
    group.longestAppend = 0;
    group.commit(20);
    expect(group.beat()).toBe(60);
    expect(group.longestAppend).toBe(3);
  });

  it('gains on the group, and then gets each entry before it is committed', () => {
    const group = new Group(LEARNER, 20);
    for (let i = 0; i < 8; i++) {
      group.commit(20);
      group.beat();
    }
    expect(group.got).toBe(group.last);
    group.commit(200);
    expect(group.got).toBe(group.last);
  });

  it('gets 256 KiB while the group pauses, and the rest after an election timeout', () => {
    const group = new Group(LEARNER, 20);
    group.beat();
    expect([group.beat(), group.beat(), group.beat()]).toEqual([18, 18, 18]);
    group.beat();
    expect(group.got).toBe(group.last);
  });

  it('gets the rest at once when it is made a voter', () => {
    const group = new Group(LEARNER, 20);
    group.commit(20);
    group.beat();
    expect(group.got).toBeLessThan(group.last / 2);
    const changes = [{ type: 'promote', node: key('d') }] as const;
    const effects = [...group.bench.step({ type: 'change', changes, force: true }), ...group.bench.sync()];
    expect(appendsOf(effects).flat().at(-1)?.index).toBe(group.last + 1);
  });
});

describe('all missing entries are sent at once', () => {
  it.each([
    ['to a learner of a group that commits little', LEARNER, 7],
    ['to a voter', { voters: ['a', 'b', 'd'] }, 20],
    ['to an observer', { observers: ['d'] }, 20],
  ])('%s', (_, options, committedInBeat) => {
    const group = new Group(options, committedInBeat);
    group.commit(committedInBeat);
    group.beat();
    group.beat();
    expect(group.got).toBe(group.last);
  });
});
