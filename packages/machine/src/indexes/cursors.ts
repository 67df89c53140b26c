// This file encodes the cursors of pages. A cursor stands for an *edge*, which is a string that splits the
// positions of an index into those below it and the others. It is safe in a URL, and has no id of an index,
// so it outlives a rebuild. Users store cursors, so later releases must be able to read both forms:
// - An *opaque* cursor is a format byte and the encrypted edge. It means the same in both directions.
// - A *plain* cursor has a readable position. Its edge lies after that position, in the direction of the
//   list. A state without a secret issues these.

import { gcmsiv } from '@noble/ciphers/aes.js';
import { ServiceReason } from '@smalti/core-internal';
import { OwnRejection } from '../calls/failures.ts';
import { CallFlag } from '../formats/raw-call.ts';
import { decodePlainCursor, encodePlainCursor } from '../legacy/plain-cursors.ts';
import type { HandlerScope } from '../maps/machine-map.ts';
import { fromBase64Url, toBase64Url } from '../values/base64-url.ts';
import { binaryToBytes, encodeText, fromCharCodes } from '../values/binary-string.ts';
import type { Layout } from './catalog.ts';
import { type CursorSecret, readSecret } from './cursor-secret.ts';
import { edgeAfter, type PageStop } from './page-scan.ts';

const OPAQUE_FORMAT = '\x01';
/** An edge is padded to a multiple of this size, which hides the exact length of its row's fields and key. */
const PADDED_BYTES = 64;
/** The padding is this byte, and then zeros. */
const PADDING_START = '\x80';
/**
 * All replicas must give an edge the same cursor, because clients compare cursors. AES-GCM-SIV (RFC 8452)
 * tolerates the repeated nonce, and then reveals only whether two edges are equal.
 */
const NONCE = new Uint8Array(12);

/** The rows that `where` has selected, and the direction in which a handler lists them. */
export interface PagedList {
  readonly index: Layout & { readonly name: string };
  /** The parts of the values of `where`. */
  readonly prefix: string;
  readonly reverse: boolean;
}

export interface Cursors {
  /** @param isBackwards is true if the scan has run against the direction of the list. */
  encode(list: PagedList, stop: PageStop, isBackwards: boolean): string;
  /** Returns the edge, or rejects the call with `invalid-input`. */
  decode(list: PagedList, cursor: unknown): string;
}

export const PLAIN_CURSORS: Cursors = {
  encode: ({ index }, [last, following], isBackwards) =>
    encodePlainCursor(index.identity, (isBackwards ? following : last).position),
  decode: ({ index, reverse }, cursor) => edgeAfter(positionOfPlainCursor(index, cursor), reverse),
};

/** The cursors of one run of a handler. They are opaque if its state has a secret. */
export class CallCursors implements Cursors {
  readonly #scope: HandlerScope;
  readonly #isLimited: boolean;

  constructor(scope: HandlerScope, { flags }: { readonly flags: number }) {
    this.#scope = scope;
    this.#isLimited = (flags & CallFlag.limited) !== 0;
  }

  encode(list: PagedList, stop: PageStop, isBackwards: boolean): string {
    const secret = readSecret(this.#scope);
    if (/* mark: issues-plain */ secret === undefined) return PLAIN_CURSORS.encode(list, stop, isBackwards);
    const edge = /* mark: cursor-edge */ edgeAfter(stop[0].position, list.reverse !== isBackwards);
    const text = edge.slice(list.prefix.length) + PADDING_START;
    const padded = binaryToBytes(text.padEnd(Math.ceil(text.length / PADDED_BYTES) * PADDED_BYTES, '\0'));
    return toBase64Url(OPAQUE_FORMAT + fromCharCodes(cipherOf(secret, list).encrypt(padded)));
  }

  decode(list: PagedList, cursor: unknown): string {
    const secret = readSecret(this.#scope);
    if (secret === undefined) return PLAIN_CURSORS.decode(list, cursor);
    if (typeof cursor !== 'string') throw invalidCursor(list.index);
    // Anybody can write a plain cursor, and could find the values of hidden rows by bisection.
    if (cursor.includes('.') && secret.readsPlain && !(/* mark: limited-call */ this.#isLimited))
      return PLAIN_CURSORS.decode(list, cursor);
    const sealed = fromBase64Url(cursor);
    const padded = sealed?.startsWith(OPAQUE_FORMAT) ? decrypt(secret, list, sealed.slice(1)) : null;
    if (padded === null) throw invalidCursor(list.index);
    return list.prefix + padded.slice(0, padded.lastIndexOf(PADDING_START));
  }
}

/** Returns the position, or rejects the call with `invalid-input`. */
export function positionOfPlainCursor(index: PagedList['index'], cursor: unknown): string {
  const position = decodePlainCursor(index.identity, cursor);
  if (position === null) throw invalidCursor(index);
  return position;
}

/** The associated data leaves out the bounds and the filter, because they may change between two pages. */
function cipherOf({ key }: CursorSecret, { index, prefix }: PagedList) {
  return gcmsiv(key, NONCE, binaryToBytes(encodeText(index.identity) + /* mark: binds-where */ prefix));
}

function decrypt(secret: CursorSecret, list: PagedList, ciphertext: string): string | null {
  try {
    return fromCharCodes(cipherOf(secret, list).decrypt(binaryToBytes(ciphertext)));
  } catch {
    return null;
  }
}

function invalidCursor({ name }: PagedList['index']): OwnRejection {
  const text = `the cursor is invalid for this page of ${name}: it is malformed, belongs to another index or to other values of where, or has not outlasted an upgrade or a restore. Pass a cursor of the same list, or start again without a cursor`;
  return new OwnRejection(ServiceReason.invalidInput, text);
}
