import {
  type Configuration,
  type Entry,
  EntryKind,
  type GroupId,
  type HardState,
  type Index,
  type Member,
  memberKey,
  NO_HARD_STATE,
  type Term,
  toClusterId,
  toGroupId,
  toIncarnation,
  toIndex,
  toPeerId,
  toTerm,
} from '@smalti/core';
import { encodeConfiguration, Framer } from '@smalti/core/internal';
import { type SimRandom, simHasher } from '@smalti/simulator';

const framer = new Framer(toClusterId('c0ffee00'.repeat(4)), simHasher);
const incarnation = toIncarnation('0123456789abcdef'.repeat(2));

/** A fixed timestamp, so that an entry is the same whichever batch created it. */
const TIMESTAMP = 1000;

/** The node that owns the stores under test, and a different node. */
export const NODE = toPeerId('n1');
export const OTHER_NODE = toPeerId('n2');

/** Returns the group id for a number. */
export function testGroupId(number: number): GroupId {
  return toGroupId(number.toString(16).padStart(2, '0').repeat(32));
}

/** Returns commands `first` to `last`, inclusive, of one term and with `bytes` of payload each. */
export function commands(first: number, last: number, term: number, bytes = 40): Entry[] {
  const drafts = Array.from({ length: last - first + 1 }, (_, i) => ({
    kind: EntryKind.command,
    payload: new Uint8Array(bytes).fill(first + i + term),
  }));
  return framer.seal(drafts, first as Index, term as Term, TIMESTAMP);
}

/** Returns `count` commands of term 1, each with `bytes` of random payload. */
export function incompressibleCommands(
  random: SimRandom,
  first: number,
  count: number,
  bytes: number,
): Entry[] {
  const drafts = Array.from({ length: count }, () => ({
    kind: EntryKind.command,
    payload: random.bytes(bytes),
  }));
  return framer.seal(drafts, first as Index, 1 as Term, TIMESTAMP);
}

/** A configuration entry. */
export function configurationEntry(index: number, term: number): Entry {
  const voter: Member = { id: NODE, incarnation, address: `127.0.0.1:${1000 + index}`, preference: 'normal' };
  const configuration: Configuration = { voters: [voter], outgoing: [], learners: [] };
  const draft = { kind: EntryKind.configuration, payload: encodeConfiguration(configuration) };
  return framer.seal([draft], index as Index, term as Term, TIMESTAMP)[0] as Entry;
}

/**
 * Returns entries of random size and kind. The entries share one buffer, as the entries that a leader creates
 * do.
 */
export function randomEntries(random: SimRandom, first: number, count: number, term: number): Entry[] {
  const longest = random.chance(0.05) ? 30_000 : random.chance(0.45) ? 3000 : 200;
  const drafts = Array.from({ length: count }, (_, i) =>
    random.chance(0.08)
      ? { kind: EntryKind.configuration, payload: configurationEntry(first + i, term).frame.slice(36) }
      : { kind: EntryKind.command, payload: random.bytes(random.below(longest)) },
  );
  return framer.seal(drafts, first as Index, term as Term, TIMESTAMP);
}

/** Returns a hard state with the given fields, and defaults for the rest. */
export function hardState(term: number, vote: string | null = null, commit = 0): HardState {
  return {
    ...NO_HARD_STATE,
    term: toTerm(term),
    vote: vote === null ? null : memberKey(toPeerId(vote), incarnation),
    commit: toIndex(commit),
  };
}
