import { EntryKind } from '@smalti/core';
import { sessionKeyAt } from '@smalti/core/client-session';
import { type EntryDraft, encodeEnvelope } from '@smalti/core/internal';
import { expect, it } from 'vitest';
import { UNPREPARED_ROUND } from '../../src/calls/rounds/prepared-round.ts';
import { SlowSessions } from '../../src/calls/rounds/slow-sessions.ts';

const CAPACITY = { entries: 100, bytes: 1e6 };

function envelope(session: number, sequence: number, part = 0, of = 1): Uint8Array {
  const place = {
    session: sessionKeyAt(new Uint8Array(16).fill(session), 0),
    sequence,
    through: 0,
    opening: null,
  };
  return encodeEnvelope({ type: 'command', ...place, part, of, command: Uint8Array.of(sequence) });
}

function offer(parked: SlowSessions, payload: Uint8Array) {
  const drafts: EntryDraft[] = [];
  parked.draftOrPark(drafts, payload, UNPREPARED_ROUND);
  return drafts[0];
}

/** Returns sessions in which the first command of session 1 is slow. */
function withSlowCommand() {
  const slow = envelope(1, 1);
  const parked = new SlowSessions(
    () => 0,
    (payload) => payload === slow,
  );
  expect(offer(parked, slow)?.kind).toBe(EntryKind.empty);
  parked.endProposal(true);
  return parked;
}

function drained(parked: SlowSessions, capacity = CAPACITY, isAppended = true) {
  const drafts: EntryDraft[] = [];
  parked.drain(drafts, UNPREPARED_ROUND, capacity);
  parked.endProposal(isAppended);
  return drafts.map(({ payload }) => payload);
}

it('parks only the session of a slow command, and releases it in order', () => {
  const parked = withSlowCommand();
  const kinds = [envelope(1, 2), envelope(2, 1), envelope(1, 3)].map((each) => offer(parked, each)?.kind);
  expect(kinds).toEqual([EntryKind.empty, EntryKind.command, EntryKind.empty]);
  expect(drained(parked)).toEqual([]);
  parked.removeSlow();
  expect(drained(parked)).toEqual([envelope(1, 2), envelope(1, 3)]);
  expect([parked.isEmpty, parked.bytes]).toEqual([true, 0]);
});

it('forgets what a refused proposal has parked, and keeps what it has drained', () => {
  const parked = withSlowCommand();
  offer(parked, envelope(1, 2));
  parked.endProposal(true);
  // The sender takes this one back, and may report that it was not applied.
  offer(parked, envelope(1, 3));
  parked.endProposal(false);
  parked.removeSlow();
  expect(drained(parked, CAPACITY, false)).toEqual([envelope(1, 2)]);
  expect(drained(parked)).toEqual([envelope(1, 2)]);
  expect(parked.isEmpty).toBe(true);
});

it('never ends a proposal within an atomic run', () => {
  const parked = withSlowCommand();
  const run = [0, 1, 2].map((part) => envelope(1, 2, part, 3));
  for (const each of [...run, envelope(1, 3)]) offer(parked, each);
  parked.endProposal(true);
  parked.removeSlow();
  expect(drained(parked, { ...CAPACITY, entries: 1 })).toEqual(run);
});
