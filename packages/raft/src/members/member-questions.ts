import { type Bond, type PeerId, SmaltiError } from '@smalti/core';
import { keyOf, membersOf } from '@smalti/core/internal';
import type { GroupMessage } from '@smalti/wire';
import { MAX_QUESTION_BYTES } from '@smalti/wire/internal';
import type { Answerer, GroupQuestions } from '../api/questions.ts';
import type { GroupContext } from '../context/context.ts';
import { type Bonds, keyOfBond } from '../peers/bonds.ts';
import type { PeerWire } from '../peers/peer-wire.ts';
import type { Presences } from './presences.ts';

/** The maximum number of unanswered questions. Further ones resolve with null. */
const MAX_OPEN_QUESTIONS = 1_024;

type QuestionMessage = Extract<GroupMessage, { type: 'question' | 'question-reply' }>;

/** A question that waits for its answer. */
interface PendingQuestion {
  readonly bond: Bond;
  end(answer: Uint8Array | null): void;
}

interface QuestionContext extends Pick<GroupContext, 'platform' | 'note' | 'consensus'> {
  readonly presences: Pick<Presences, 'stateOf'>;
}

/** Carries application-defined questions and answers between members. */
export class MemberQuestions implements GroupQuestions {
  readonly #context: QuestionContext;
  readonly #bonds: Pick<Bonds, 'entries'>;
  readonly #wire: Pick<PeerWire, 'sendControl'>;
  readonly #open = new Map<number, PendingQuestion>();
  #lastQuestionId = 0;
  #answerer: Answerer = () => null;

  constructor(context: QuestionContext, bonds: Pick<Bonds, 'entries'>, wire: Pick<PeerWire, 'sendControl'>) {
    this.#context = context;
    this.#bonds = bonds;
    this.#wire = wire;
  }

  answerBy(answer: Answerer): void {
    this.#answerer = answer;
  }

  async ask(member: PeerId, question: Uint8Array, timeoutMs: number): Promise<Uint8Array | null> {
    if (question.length > MAX_QUESTION_BYTES) {
      const text = `a question has ${question.length} bytes, but at most ${MAX_QUESTION_BYTES} are allowed`;
      throw new SmaltiError('BAD_OPTION', text);
    }
    const bond = this.#bondWith(member);
    // The application of a loading member has not set its handler yet.
    if (bond === undefined || this.#context.presences.stateOf(keyOfBond(bond)).loading === true) return null;
    if (this.#open.size >= MAX_OPEN_QUESTIONS) return null;
    const id = ++this.#lastQuestionId;
    return await new Promise((resolve) => {
      const timer = this.#context.platform.clock.setTimer(timeoutMs, () => this.#open.get(id)?.end(null));
      const end = (answer: Uint8Array | null): void => {
        this.#open.delete(id);
        timer.cancel();
        resolve(answer);
      };
      this.#open.set(id, { bond, end });
      if (!this.#wire.sendControl(bond, { type: 'question', id, bytes: question })) end(null);
    });
  }

  receive(bond: Bond, { type, id, bytes }: QuestionMessage): void {
    if (type === 'question') {
      const answer = this.#callAnswerer(bytes, bond.peer.id);
      if (answer !== null) this.#wire.sendControl(bond, { type: 'question-reply', id, bytes: answer });
      return;
    }
    const open = this.#open.get(id);
    if (open?.bond === bond) open.end(bytes);
  }

  /** Called when a peer connection ends. Resolves its open questions with null. */
  unbonded(bond: Bond): void {
    for (const open of [...this.#open.values()]) if (open.bond === bond) open.end(null);
  }

  /**
   * Returns the connection to the node with this id. A member is preferred to a non-member with the same id;
   * otherwise the most recent connection is used.
   */
  #bondWith(id: PeerId): Bond | undefined {
    const bonds = this.#bonds.entries().filter(([, each]) => each.peer.id === id);
    const members = bonds.length < 2 ? [] : membersOf(this.#context.consensus.configuration).map(keyOf);
    return (bonds.find(([key]) => members.includes(key)) ?? bonds.at(-1))?.[1];
  }

  /** Calls the application's handler. Its errors are logged, and do not stop the group. */
  #callAnswerer(question: Uint8Array, from: PeerId): Uint8Array | null {
    try {
      const answer = this.#answerer(question, from);
      if (answer === null || answer.length <= MAX_QUESTION_BYTES) return answer;
      this.#context.note('warn', `the answer to ${from} is too large to send: it has ${answer.length} bytes`);
    } catch (error) {
      this.#context.note('warn', `cannot answer a question from ${from}: ${String(error)}`);
    }
    return null;
  }
}
