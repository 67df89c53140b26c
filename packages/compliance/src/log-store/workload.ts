import { cursor, type HardState, toIndex, toTerm } from '@smalti/core';
import type { SimRandom } from '@smalti/simulator';
import { configurationEntry, hardState, randomEntries } from './entries.ts';
import { type Change, configurationAt, type GroupState, lastCursor, termOf } from './model.ts';

/**
 * Returns a random change that a runtime could make in `state`: it never truncates committed entries or
 * lowers the term.
 */
export function randomChange(random: SimRandom, state: GroupState): Change {
  const last = lastCursor(state);
  const { commit, term } = state.hardState;
  const kind = random.next();
  if (kind < 0.5) return randomAppend(random, state);
  if (kind < 0.65 && last.index > Math.max(commit, state.base.index)) return randomOverwrite(random, state);
  if (kind < 0.78) {
    const raised = random.chance(0.5) ? term + 1 : term;
    return { kind: 'write', write: { hardState: nextHardState(random, state, Math.max(raised, last.term)) } };
  }
  if (kind < 0.82) return { kind: 'write', write: {} };
  if (kind < 0.93) return { kind: 'prune', through: randomInteger(random, 0, Math.min(commit, last.index)) };
  return randomReset(random, state);
}

function randomAppend(random: SimRandom, state: GroupState): Change {
  const last = lastCursor(state);
  const term =
    Math.max(1, last.term, random.chance(0.3) ? state.hardState.term : 0) + (random.chance(0.1) ? 1 : 0);
  const entries = randomEntries(random, last.index + 1, 1 + random.below(8), term);
  const write = { entries };
  if (term <= state.hardState.term && random.chance(0.6)) return { kind: 'write', write };
  return { kind: 'write', write: { ...write, hardState: nextHardState(random, state, term) } };
}

function randomOverwrite(random: SimRandom, state: GroupState): Change {
  const last = lastCursor(state);
  const from = randomInteger(random, Math.max(state.hardState.commit, state.base.index) + 1, last.index);
  const term = Math.max(last.term, state.hardState.term) + 1;
  const entries = randomEntries(random, from, random.below(6), term);
  const { commit } = state.hardState;
  const hardState = { ...nextHardState(random, state, term), commit };
  return { kind: 'write', write: { truncateFrom: toIndex(from), entries, hardState } };
}

function randomReset(random: SimRandom, state: GroupState): Change {
  const last = lastCursor(state);
  const { commit } = state.hardState;
  const matching = last.index > 0 && random.chance(0.6);
  const index = matching
    ? randomInteger(random, Math.max(1, state.base.index), last.index)
    : Math.max(commit, state.base.index) + 1 + random.below(12);
  const known = termOf(state, index);
  const term = matching && known !== undefined ? known : Math.max(last.term, state.hardState.term) + 1;
  const configuration = matching
    ? configurationAt(state, index)
    : random.chance(0.7)
      ? configurationEntry(randomInteger(random, 1, index), term)
      : null;
  const next = nextHardState(random, state, Math.max(term, last.term));
  const raised: HardState = { ...next, commit: toIndex(Math.max(commit, index)) };
  return { kind: 'reset', cursor: cursor(term, index), hardState: raised, configuration };
}

/**
 * Returns a hard state with a term of at least `atLeast`. The vote changes only with the term, and the commit
 * index never decreases.
 */
function nextHardState(random: SimRandom, state: GroupState, atLeast: number): HardState {
  const before = state.hardState;
  const term = Math.max(before.term, atLeast);
  const vote =
    term === before.term ? before.vote : hardState(term, random.pick(['n1', 'n2', 'n3', null])).vote;
  const commit = toIndex(
    randomInteger(random, before.commit, Math.max(before.commit, lastCursor(state).index)),
  );
  // Advance the commit index only half the time, so that later changes still have entries to truncate.
  return { ...before, term: toTerm(term), vote, commit: random.chance(0.5) ? commit : before.commit };
}

/** Returns an integer from `low` to `high`, inclusive. */
function randomInteger(random: SimRandom, low: number, high: number): number {
  return low + random.below(Math.max(0, high - low) + 1);
}
