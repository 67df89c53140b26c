import {
  cursor,
  type Entry,
  EntryKind,
  type HardState,
  type Index,
  type MemberKey,
  type Term,
  toClusterId,
} from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { nodeHasher } from '@smalti/platform-node';
import type { SimRandom } from '@smalti/simulator';
import { type Change, type Content, lastOf } from './log-model.ts';

const framer = new Framer(toClusterId('c3'.repeat(16)), nodeHasher);
const PAYLOAD_SIZES = [8, 40, 200, 1_500] as const;

/** The members that a generated hard state may vote for. */
const VOTE_CANDIDATES = ['n1', 'n2', 'n3'].map((id) => `${id}@${'0f'.repeat(16)}` as MemberKey);

/** Generates consecutive, distinct entries. */
export function drawEntries(
  random: SimRandom,
  first: number,
  count: number,
  term: number,
  size = random.pick(PAYLOAD_SIZES) as number,
): Entry[] {
  const drafts = Array.from({ length: count }, () => ({
    kind: random.chance(0.1) ? EntryKind.configuration : EntryKind.command,
    payload: random.bytes(size),
  }));
  return framer.seal(drafts, first as Index, term as Term, 1);
}

/** Generates a log change that is valid under Raft's rules. */
export function drawChange(random: SimRandom, content: Content): Change {
  const { base, hardState } = content;
  const last = lastOf(content);
  const fixed = Math.max(hardState.commit, base.index);
  const term = Math.max(1, last.term, hardState.term);
  const draw = random.next();
  if (draw < 0.5) {
    const entries = drawEntries(random, last.index + 1, 1 + random.below(5), term);
    const isPromised = random.chance(0.4) || term > hardState.term;
    const newest = entries.at(-1)?.index;
    const promise = isPromised ? { hardState: drawHardState(random, content, term, newest) } : {};
    return { kind: 'write', write: { entries, ...promise } };
  }
  if (draw < 0.65 && last.index > fixed) {
    const truncateFrom = (fixed + 1 + random.below(last.index - fixed)) as Index;
    const entries = drawEntries(random, truncateFrom, random.below(4), term + 1);
    return {
      kind: 'write',
      write: { truncateFrom, entries, hardState: { ...hardState, term: nextTerm(term), vote: null } },
    };
  }
  if (draw < 0.75) return { kind: 'write', write: { hardState: drawHardState(random, content, term) } };
  if (draw < 0.79) return { kind: 'write', write: {} };
  // Sometimes compact the whole log.
  if (draw < 0.92)
    return { kind: 'prune', through: random.pick([last.index, random.below(last.index + 1) as Index]) };
  const isKnown = random.chance(0.5);
  const at = isKnown
    ? random.pick([base, ...content.entries])
    : cursor(term, last.index + 1 + random.below(9));
  const commit = Math.max(hardState.commit, at.index) as Index;
  return {
    kind: 'reset',
    cursor: cursor(at.term, at.index),
    hardState: { ...hardState, term: term as Term, commit },
  };
}

/** Returns the next term. */
export function nextTerm(term: number): Term {
  return (term + 1) as Term;
}

/** Generates a hard state. The vote changes only together with the term. */
function drawHardState(
  random: SimRandom,
  content: Content,
  atLeast: number,
  newest: Index = lastOf(content).index,
): HardState {
  const { hardState } = content;
  const term = (atLeast + (random.chance(0.4) ? 1 : 0)) as Term;
  const vote = term === hardState.term ? hardState.vote : random.pick([null, ...VOTE_CANDIDATES]);
  const commit = random.chance(0.3) ? newest : hardState.commit;
  return { term, vote, commit: Math.max(commit, hardState.commit) as Index, doubt: false };
}
