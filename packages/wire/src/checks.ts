import { DecodeError } from '@smalti/core';
import { MAX_MEMBERS } from '@smalti/core/internal';
import type { smalti } from './generated/messages.js';
import {
  MAX_ADDRESSES,
  MAX_FORWARDED,
  MAX_MEMBER_CHANGES,
  MAX_OFFERS,
  MAX_QUESTION_BYTES,
  MAX_TERM_ROWS,
} from './limits.ts';

/** The length of a checkpoint's root hash, which is a SHA-256 hash. */
const ROOT_BYTES = 32;
/**
 * The length of the nonce in a data directory's generation mark, which is used to detect that the directory
 * was rolled back.
 */
const NONCE_BYTES = 8;
/** Matches a member key, which has the form `id@incarnation`. */
const MEMBER_KEY = /^[A-Za-z0-9._-]{1,64}@[0-9a-f]{32}$/;

export type Decoded = smalti.group.v1.GroupMessage;
/** The names of the messages in the schema. */
export type Field = NonNullable<Decoded['body']>;
/** A decoded message has every field, with zero values for those that were not sent. */
type WithAllFields<T> = { readonly [K in keyof T]-?: NonNullable<T[K]> };
type Checks = {
  readonly [F in Field]?: (body: WithAllFields<NonNullable<Decoded[F]>>) => void;
};

function refuse(why: string): never {
  throw new DecodeError(why, 0);
}

function checkCount(limit: number, list: readonly unknown[], what: string): void {
  if (list.length > limit) refuse(`${list.length} ${what}, at most ${limit} are allowed`);
}

function checkQuestionSize({ bytes }: { readonly bytes: Uint8Array }): void {
  if (bytes.length > MAX_QUESTION_BYTES)
    refuse(`a question or an answer has ${bytes.length} bytes, at most ${MAX_QUESTION_BYTES} are allowed`);
}

const CHECKS: Checks = {
  forward: ({ envelopes }) => checkCount(MAX_FORWARDED, envelopes, 'forwarded commands'),
  syncOffers: ({ offers }) => checkCount(MAX_OFFERS, offers, 'offered strategies'),
  memberRequest: ({ changes }) => checkCount(MAX_MEMBER_CHANGES, changes, 'changes'),
  memberReply: ({ addresses }) => checkCount(MAX_ADDRESSES, addresses, 'addresses'),

  catchUp({ rowFirsts: { length }, rowTerms, anchorRoot }) {
    if (length !== rowTerms.length || length > MAX_TERM_ROWS) {
      const max = `the counts must be equal, and at most ${MAX_TERM_ROWS}`;
      refuse(`a table of ${length} indices and ${rowTerms.length} terms: ${max}`);
    }
    if (anchorRoot.length !== 0 && anchorRoot.length !== ROOT_BYTES)
      refuse(`a root of ${anchorRoot.length} bytes, but it must have ${ROOT_BYTES} or be empty`);
  },

  checkpointReport({ marker, root, failedIndex, failedTerm }) {
    if (root.length !== (marker === 0 ? 0 : ROOT_BYTES))
      refuse(`a report of marker ${marker} with a root of ${root.length} bytes`);
    if ((failedIndex === 0) !== (failedTerm === 0))
      refuse(`a report of a failure at entry ${failedIndex} of term ${failedTerm}`);
  },

  greeting({ knownMark, knownNonce, founders }) {
    if (knownNonce.length !== (knownMark === 0 ? 0 : NONCE_BYTES))
      refuse(`a hello message with mark ${knownMark} and a nonce of ${knownNonce.length} bytes`);
    checkCount(MAX_MEMBERS, founders, 'founders');
  },

  mark({ number, nonce, of }) {
    if (number === 0 || nonce.length !== NONCE_BYTES)
      refuse(`mark ${number} with a nonce of ${nonce.length} bytes`);
    if (of !== '' && !MEMBER_KEY.test(of)) refuse('a directory mark without a node id');
  },

  presence({ discovered }) {
    if (discovered.length > MAX_MEMBERS || !discovered.every((key) => MEMBER_KEY.test(key)))
      refuse(`${discovered.length} discovered nodes: too many, or one has an invalid key`);
  },

  question: checkQuestionSize,
  questionReply: checkQuestionSize,

  memory({ limit, full }) {
    if (limit === 0) refuse('a memory report without a limit');
    if (full.length > MAX_MEMBERS || !full.every((key) => MEMBER_KEY.test(key)))
      refuse(`invalid list of ${full.length} members that are out of memory: too long, or an id is empty`);
  },
};

/** @throws DecodeError if the message body in `field` is invalid or exceeds a limit. */
export function checkMessage(message: Decoded, field: Field): void {
  const check = CHECKS[field] as ((body: unknown) => void) | undefined;
  if (check !== undefined) check(message[field]);
}
