import { EntryKind } from '@smalti/core';
import type { EntryDraft } from '@smalti/core/internal';
import { sessionKeyAt } from '@smalti/core-internal';
import { expect, it } from 'vitest';
import { UNPREPARED_ROUND } from '../../src/calls/rounds/prepared-round.ts';
import { SlowSessions } from '../../src/calls/rounds/slow-sessions.ts';
import { encodeEnvelope } from '../../src/formats/command-envelope.ts';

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

function offer(deferred: SlowSessions, payload: Uint8Array) {
  const drafts: EntryDraft[] = [];
  deferred.draftOrDefer(drafts, payload, UNPREPARED_ROUND);
  return drafts[0];
}

/** Returns sessions in which the first command of session 1 is slow. */
function withSlowCommand() {
  const slow = envelope(1, 1);
  const deferred = new SlowSessions(
    () => 0,
    (payload) => payload === slow,
  );
  expect(offer(deferred, slow)?.kind).toBe(EntryKind.empty);
  deferred.endProposal(true);
  return deferred;
}

function drained(deferred: SlowSessions, capacity = CAPACITY, isAppended = true) {
  const drafts: EntryDraft[] = [];
  deferred.drain(drafts, UNPREPARED_ROUND, capacity);
  deferred.endProposal(isAppended);
  return drafts.map(({ payload }) => payload);
}

it('defers only the session of a slow command, and releases it in order', () => {
  const deferred = withSlowCommand();
  const kinds = [envelope(1, 2), envelope(2, 1), envelope(1, 3)].map((each) => offer(deferred, each)?.kind);
  expect(kinds).toEqual([EntryKind.empty, EntryKind.command, EntryKind.empty]);
  expect(drained(deferred)).toEqual([]);
  deferred.removeSlow();
  expect(drained(deferred)).toEqual([envelope(1, 2), envelope(1, 3)]);
  expect([deferred.isEmpty, deferred.bytes]).toEqual([true, 0]);
});

it('forgets what a refused proposal has deferred, and keeps what it has drained', () => {
  const deferred = withSlowCommand();
  offer(deferred, envelope(1, 2));
  deferred.endProposal(true);
  // The sender takes this one back, and may report that it was not applied.
  offer(deferred, envelope(1, 3));
  deferred.endProposal(false);
  deferred.removeSlow();
  expect(drained(deferred, CAPACITY, false)).toEqual([envelope(1, 2)]);
  expect(drained(deferred)).toEqual([envelope(1, 2)]);
  expect(deferred.isEmpty).toBe(true);
});

it('never ends a proposal within an atomic run', () => {
  const deferred = withSlowCommand();
  const run = [0, 1, 2].map((part) => envelope(1, 2, part, 3));
  for (const each of [...run, envelope(1, 3)]) offer(deferred, each);
  deferred.endProposal(true);
  deferred.removeSlow();
  expect(drained(deferred, { ...CAPACITY, entries: 1 })).toEqual(run);
});
