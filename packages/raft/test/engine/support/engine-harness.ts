import type { Cursor, Entry, Index, Member, Term } from '@smalti/core';
import { Engine } from '../../../src/engine/engine.ts';
import type { Effect, Input } from '../../../src/engine/io.ts';
import type { Append, Message } from '../../../src/engine/messages.ts';
import type { EngineOptions } from '../../../src/engine/state/core.ts';
import {
  configuration,
  createEngineOptions,
  createLog,
  createLogMetadata,
  deepFreeze,
  hardState,
  key,
  member,
} from './members.ts';

export interface EngineHarnessOptions {
  readonly voters?: readonly string[];
  readonly learners?: readonly string[];
  /** The outgoing voters of a joint configuration. */
  readonly outgoing?: readonly string[];
  /** Learners that only read. */
  readonly observers?: readonly string[];
  /** The terms of the entries after entry 1. */
  readonly log?: readonly number[];
  /** The number of pruned entries. */
  readonly base?: number;
  readonly term?: number;
  readonly vote?: string;
  readonly commit?: number;
  readonly doubt?: boolean;
  /** The timestamp of the last entry or checkpoint. */
  readonly lastStamp?: number;
  readonly tune?: Partial<EngineOptions>;
}

/** Runs a single engine, a. The test plays all peers and the disk. */
export class EngineHarness {
  readonly engine: Engine;
  readonly entries: readonly Entry[];
  now = 0;
  /** The offset of the wall clock from the monotonic clock. */
  wallAhead = 0;
  #pendingWriteSeqs: number[] = [];

  constructor(options: EngineHarnessOptions = {}) {
    const plain = configuration(options.voters ?? ['a', 'b', 'c'], options.learners, options.outgoing);
    const observers = (options.observers ?? []).map(
      (name): Member => ({ ...member(name), preference: 'observer' }),
    );
    this.entries = createLog({ ...plain, learners: [...plain.learners, ...observers] }, options.log ?? []);
    const last = this.entries.at(-1);
    const vote = options.vote === undefined ? null : key(options.vote);
    const state = hardState(options.term ?? last?.term ?? 1, vote, options.commit ?? 1, options.doubt);
    const recovered = {
      hardState: state,
      shape: createLogMetadata(this.entries, options.base),
      lastStamp: options.lastStamp ?? 0,
    };
    this.engine = new Engine(createEngineOptions(key('a'), 7, options.tune), recovered, 0);
    for (const peer of options.voters ?? ['a', 'b', 'c']) {
      if (peer !== 'a') this.step({ type: 'bonded', peer: key(peer), boot: '1' });
    }
  }

  step(input: Input): readonly Effect[] {
    const effects = deepFreeze(this.engine.step(this.now, this.now + this.wallAhead, deepFreeze(input)));
    for (const effect of effects) {
      if (effect.type === 'persist' || effect.type === 'reset') this.#pendingWriteSeqs.push(effect.seq);
    }
    return effects;
  }

  /**
   * Delivers a message and returns its effects. With a quick disk, the effects of the completed writes are
   * included.
   */
  receive(from: string, message: Message, disk: 'quick' | 'slow' = 'quick'): readonly Effect[] {
    const effects = this.step({ type: 'message', from: key(from), message });
    return disk === 'quick' ? [...effects, ...this.completeAllWrites()] : effects;
  }

  /** Completes all writes. */
  completeAllWrites(): readonly Effect[] {
    const effects: Effect[] = [];
    while (this.#pendingWriteSeqs.length > 0) effects.push(...this.completeWrite());
    return effects;
  }

  /** Completes the oldest write. */
  completeWrite(): readonly Effect[] {
    const seq = this.#pendingWriteSeqs.shift();
    if (seq === undefined) throw new Error('no write is in flight');
    return this.step({ type: 'persisted', seq });
  }

  get writes(): readonly number[] {
    return this.#pendingWriteSeqs;
  }

  /** Advances time to the engine's next deadline. */
  tick(): readonly Effect[] {
    this.now = Math.max(this.now, this.engine.nextDeadline());
    return this.step({ type: 'tick' });
  }

  advanceBy(ms: number): readonly Effect[] {
    this.now += ms;
    return this.step({ type: 'tick' });
  }

  /** Wins the next election with the votes of `voters`, by default only b. */
  winElection(...voters: readonly string[]): readonly Effect[] {
    const term = (this.engine.view.term + 1) as Term;
    const by = voters.length === 0 ? ['b'] : voters;
    this.tick();
    for (const from of by)
      this.receive(from, { type: 'pre-vote-reply', term, granted: true, doubtful: false });
    this.completeAllWrites();
    const effects: Effect[] = [];
    for (const from of by) {
      effects.push(
        ...this.receive(from, { type: 'vote-reply', term, granted: true, doubtful: false }, 'slow'),
      );
    }
    if (this.engine.role !== 'leader') throw new Error(`a is ${this.engine.role}`);
    return effects;
  }
}

export function messages(effects: readonly Effect[]): Message[] {
  return effects.flatMap((effect) => (effect.type === 'send' ? [effect.message] : []));
}

export function messagesTo(effects: readonly Effect[], name: string): Message[] {
  const peer = key(name);
  return effects.flatMap((effect) => (effect.type === 'send' && effect.to === peer ? [effect.message] : []));
}

export function persists(effects: readonly Effect[]): Extract<Effect, { type: 'persist' }>[] {
  return effects.flatMap((effect) => (effect.type === 'persist' ? [effect] : []));
}

export function at(index: number, term: number): Cursor {
  return { index: index as Index, term: term as Term };
}

/** Builds an append message of `term`, with one command for each of `terms` after `prev`. */
export function append(term: number, prev: Cursor, terms: readonly number[], commit = 0): Append {
  const before = Array.from({ length: prev.index - 1 }, () => prev.term as number);
  const entries = createLog(configuration(['a', 'b', 'c']), [...before, ...terms]).slice(prev.index);
  const logEnd = (prev.index + terms.length) as Index;
  return { type: 'append', term: term as Term, prev, entries, commit: commit as Index, logEnd };
}

export function heartbeat(term: number, commit = 0, round = 0, logEnd = 1): Message {
  return {
    type: 'heartbeat',
    term: term as Term,
    commit: commit as Index,
    leaderCommit: commit as Index,
    round,
    logEnd: logEnd as Index,
    heard: 0,
    confirmed: 0,
  };
}

export function ack(term: number, match: number): Message {
  return { type: 'append-reply', term: term as Term, match: match as Index, refused: null, session: 0 };
}

export function heartbeatReply(term: number, round: number, match: number, received = match): Message {
  return {
    type: 'heartbeat-reply',
    term: term as Term,
    round,
    match: match as Index,
    received: received as Index,
    session: 0,
  };
}
