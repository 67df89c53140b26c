import type { Index, Term } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { decodeMessage } from '@smalti/wire';
import { encodeMessage } from '@smalti/wire/internal';
import { expect, it } from 'vitest';
import { MessageCorrupter } from '../src/world/message-corrupter.ts';

const reply = {
  type: 'append-reply',
  term: 3 as Term,
  match: 5 as Index,
  refused: null,
  session: 0,
} as const;

it('a node sends no impossible message until it has a bug', () => {
  const confusion = new MessageCorrupter(new SimRandom('bug'));
  const bytes = encodeMessage(1, reply);
  expect(confusion.messagesBefore(bytes)).toEqual([]);
  confusion.share = 1;
  const [wrong] = confusion.messagesBefore(bytes);
  expect(decodeMessage(wrong as Uint8Array)).toEqual({ cluster: 1, body: { ...reply, match: 1_000_005 } });
  expect(confusion.sentCount).toBe(1);
});

it('a buggy node corrupts a catch-up request in every possible way, and never sends it intact', () => {
  const confusion = new MessageCorrupter(new SimRandom('catch-up'));
  confusion.share = 1;
  const at = (index: number) => ({ index: index as Index, term: 2 as Term });
  const bytes = encodeMessage(1, {
    type: 'catch-up',
    term: 3 as Term,
    ticket: 4,
    since: at(10),
    position: at(20),
    leaderCommit: 30 as Index,
    logEnd: 30 as Index,
    rows: [{ first: 11 as Index, term: 2 as Term }],
    through: null,
    entries: new Uint8Array(),
    anchor: { at: at(15), root: 'a'.repeat(64) as never },
  });
  const output = new Set(confusion.messagesBefore(bytes).map((wrong) => Buffer.from(wrong).toString('hex')));
  expect(output.size).toBe(9);
  expect(output).not.toContain(Buffer.from(bytes).toString('hex'));
});
