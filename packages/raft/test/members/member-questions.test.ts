import { type Bond, type MemberKey, toPeerId } from '@smalti/core';
import type { GroupMessage } from '@smalti/wire';
import { beforeEach, expect, it } from 'vitest';
import { UNINITIALIZED_CONSENSUS } from '../../src/context/context.ts';
import { MemberQuestions } from '../../src/members/member-questions.ts';
import { key, member } from '../engine/support/members.ts';

type QuestionMessage = Extract<GroupMessage, { type: 'question' | 'question-reply' }>;

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (answer: Uint8Array | null): string | null => answer && new TextDecoder().decode(answer);

/** Two nodes. A question from n1 reaches n2 as soon as the test delivers it. */
class Pair {
  readonly notes: string[] = [];
  readonly timers = new Set<() => void>();
  readonly #inFlight: (() => void)[] = [];
  hasCapacity = true;
  /** If true, a third node has the peer's name and connected after the peer did. */
  hasDuplicateId = false;
  readonly bonds = { n1: this.#bondTo('n2'), n2: this.#bondTo('n1') };
  readonly n1 = this.#questions('n1');
  readonly n2 = this.#questions('n2');

  deliver(): void {
    for (const arrive of this.#inFlight.splice(0)) arrive();
  }

  #bondTo(name: string): Bond {
    return {
      peer: { id: toPeerId(name) },
    } as unknown as Bond;
  }

  #questions(self: 'n1' | 'n2'): MemberQuestions {
    const other = self === 'n1' ? 'n2' : 'n1';
    const setTimer = (_: number, fire: () => void) => {
      this.timers.add(fire);
      return { cancel: () => this.timers.delete(fire) };
    };
    const platform = { clock: { setTimer } } as never;
    const known = member(other);
    const consensus = {
      ...UNINITIALIZED_CONSENSUS,
      configuration: { voters: [known], outgoing: [], learners: [] },
    };
    const namesake = [key(other, 1), this.#bondTo(other)] as const;
    return new MemberQuestions(
      {
        platform,
        consensus,
        presences: { stateOf: () => ({}) as never },
        note: (_, note) => this.notes.push(note),
      },
      {
        entries: () => [
          [key(other), this.bonds[self]],
          ...(this.hasDuplicateId ? [[...namesake] as [MemberKey, Bond]] : []),
        ],
      },
      {
        sendControl: (bond, body) => {
          if (bond !== this.bonds[self]) return true;
          if (this.hasCapacity)
            this.#inFlight.push(() => this[other].receive(this.bonds[other], body as QuestionMessage));
          return this.hasCapacity;
        },
      },
    );
  }
}

let pair: Pair;
const ask = async (question = 'how are you?') =>
  text(await pair.n1.ask(toPeerId('n2'), bytes(question), 100));

beforeEach(() => {
  pair = new Pair();
});

it.each([false, true])(
  'returns the answer of another member’s program (another node has the same id: %s)',
  async (has) => {
    pair.hasDuplicateId = has;
    pair.n2.answerBy((question, from) => bytes(`${from} asks ${text(question)}`));
    const answers = [ask('a'), ask('b')];
    pair.deliver();
    pair.deliver();
    expect(await Promise.all(answers)).toEqual(['n1 asks a', 'n1 asks b']);
    expect(pair.timers.size).toBe(0);
  },
);

it('resolves with null if no member can answer', async () => {
  expect(await pair.n1.ask(toPeerId('n3'), bytes('?'), 100)).toBeNull();
  pair.hasCapacity = false;
  expect(await ask()).toBeNull();
  expect(pair.timers.size).toBe(0);
});

it('waits no longer than its timeout, or than the bond lasts', async () => {
  const late = ask();
  for (const fire of pair.timers) fire();
  expect(await late).toBeNull();
  const lost = ask();
  pair.n1.unbonded(pair.bonds.n1);
  expect(await lost).toBeNull();
  // Later answers are ignored.
  pair.n2.answerBy(() => bytes('late'));
  pair.deliver();
  pair.deliver();
  expect(pair.timers.size).toBe(0);
});

it('sends nothing that is too long, and survives a program that fails', async () => {
  await expect(pair.n1.ask(toPeerId('n2'), new Uint8Array(65_537), 100)).rejects.toThrow('at most 65536');
  pair.n2.answerBy(() => new Uint8Array(65_537));
  void ask();
  pair.deliver();
  pair.n2.answerBy(() => {
    throw new Error('a bug');
  });
  void ask();
  pair.deliver();
  expect(pair.notes).toEqual([
    'the answer to n1 is too large to send: it has 65537 bytes',
    'cannot answer a question from n1: Error: a bug',
  ]);
});

it('gets no answer from a program without a handler', async () => {
  const asked = ask();
  pair.deliver();
  pair.deliver();
  expect(pair.timers.size).toBe(1);
  for (const fire of pair.timers) fire();
  expect(await asked).toBeNull();
});
