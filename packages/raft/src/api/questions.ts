import type { PeerId } from '@smalti/core';

/** Returns the answer to a question from another member, or null to send none. */
export type Answerer = (question: Uint8Array, from: PeerId) => Uint8Array | null;

/**
 * Application-defined requests between members, such as health queries. They bypass the log: nothing is
 * stored or agreed, and an answer may never arrive.
 */
export interface GroupQuestions {
  /**
   * Sets the handler for incoming questions, replacing any previous one. It is called synchronously, once per
   * question, and blocks the group meanwhile. Nothing is sent if it throws or returns more than 64 KiB.
   */
  answerBy(answer: Answerer): void;
  /**
   * Sends a question to another member, and resolves with the bytes of the answer. The result is null if no
   * answer arrives within `timeoutMs`, or if the member is not connected or does not answer.
   *
   * @throws SmaltiError `BAD_OPTION` if the question is larger than 64 KiB.
   */
  ask(member: PeerId, question: Uint8Array, timeoutMs: number): Promise<Uint8Array | null>;
}
