import { seeds } from '@smalti/config/thorough';
import { EntryKind } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { expect, it } from 'vitest';
import type { Message } from '../../src/engine/messages.ts';
import { append, at, EngineHarness } from './support/engine-harness.ts';
import { key } from './support/members.ts';

const ENGINES_PER_SEED = 150;
const STEPS_PER_ENGINE = 80;

/**
 * Draws a message of any type. Its fields lie near the engine's state, but need not agree with that state or
 * with each other.
 */
function drawMessage(random: SimRandom, { engine }: EngineHarness): Message {
  const term = Math.max(1, engine.term + random.pick([-1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1]));
  const index = () =>
    random.pick([random.below(engine.last.index + 3), engine.last.index, engine.commit, 50]);
  const someTerm = () => 1 + random.below(term + 1);
  const cursor = (place = Math.max(1, index())) =>
    at(place, (random.chance(0.7) ? engine.termAt(place as never) : undefined) ?? someTerm());
  const [flag, small] = [() => random.chance(0.5), () => random.below(6)];
  const appendAfter = (prev = cursor()) =>
    append(term, prev, Array.from({ length: random.below(3) }, someTerm).sort(), index());
  const catchUp = (since = cursor()) => {
    const rows = [{ first: since.index + 1, term: someTerm() }];
    const position = at(since.index + 1 + small(), rows[0]?.term ?? 0);
    const anchor = flag() ? { at: random.pick([since, position]), root: 'a'.repeat(64) } : null;
    const { entries } = appendAfter(position);
    return {
      ticket: small(),
      since,
      position,
      leaderCommit: index() + small(),
      rows,
      through: null,
      entries,
      anchor,
    };
  };
  const bodies = {
    append: appendAfter,
    'append-reply': () => ({ match: index(), refused: flag() ? { prev: index(), hint: cursor() } : null }),
    heartbeat: () => ({
      commit: index(),
      leaderCommit: index(),
      heard: small(),
      confirmed: small(),
      rest: flag(),
    }),
    'heartbeat-reply': () => ({ match: index(), received: index(), rest: flag(), steady: flag() }),
    'catch-up': catchUp,
    'pre-vote': () => ({ last: cursor() }),
    vote: () => ({ last: cursor(), transfer: flag() }),
    'pre-vote-reply': () => ({ granted: flag(), doubtful: flag(), term: engine.term + 1 }),
    'vote-reply': () => ({ granted: flag(), doubtful: flag() }),
    'read-index': () => ({}),
    'read-index-reply': () => ({ index: index(), stamp: small() }),
    'timeout-now': () => ({}),
    removed: () => ({ at: index() }),
  } satisfies Record<Message['type'], () => object>;
  // A leader steps down for most other messages, so it mostly gets replies.
  const isReply = engine.role === 'leader' && random.chance(0.9);
  const types = isReply ? ['append-reply', 'heartbeat-reply', 'read-index'] : Object.keys(bodies);
  const type = random.pick(types) as Message['type'];
  const common = { term, id: small(), round: small(), session: small(), logEnd: index() };
  return { type, ...common, ...bodies[type]() } as unknown as Message;
}

function takeStep(random: SimRandom, harness: EngineHarness): void {
  const peer = random.pick(['b', 'c', 'stranger']);
  const others = [
    () => harness.tick(),
    () => harness.step({ type: 'transfer', to: null }),
    () => harness.step({ type: 'unbonded', peer: key(peer) }),
    () => harness.step({ type: 'turn-end' }),
    () => harness.step({ type: 'read', id: random.below(6) }),
    () =>
      harness.step({ type: 'propose', drafts: [{ kind: EntryKind.command, payload: new Uint8Array(1) }] }),
    () => harness.step({ type: 'bonded', peer: key(peer), boot: random.pick(['1', '2']) }),
  ];
  if (random.chance(0.25)) random.pick(others)();
  else harness.receive(peer, drawMessage(random, harness), random.pick(['quick', 'slow'] as const));
}

it.each(seeds([1, 2], 200))('no sequence of messages violates an invariant, with seed %i', (seed) => {
  const random = new SimRandom(seed);
  const roles = new Set<string>();
  // A candidate is rare, so a seed goes on until it has had every role.
  for (let i = 0; i < (roles.size < 4 ? 10 : 1) * ENGINES_PER_SEED; i++) {
    const harness = new EngineHarness({ log: [1, 2, 2, 3], commit: 3, base: random.pick([0, 3]) });
    if (random.chance(0.5)) harness.winElection();
    try {
      for (let step = 0; step < STEPS_PER_ENGINE; step++) {
        takeStep(random, harness);
        roles.add(harness.engine.role);
      }
    } catch (error) {
      // A leader that contradicts committed entries, or a second leader, proves that a majority has lost
      // data. That stops a node on purpose.
      if ((error as { code?: string }).code !== 'STORAGE_AHEAD') throw error;
    }
  }
  expect([...roles].sort()).toEqual(['candidate', 'follower', 'leader', 'pre-candidate']);
});

it('entries that contradict the compacted log stop the node, like any that contradict a committed entry', () => {
  const harness = new EngineHarness({ log: [1, 2, 2, 2], commit: 4, base: 4 });
  expect(() => harness.receive('b', append(3, at(2, 1), [1, 1, 1, 3]))).toThrow(
    'contradicts committed entry 4',
  );
});
