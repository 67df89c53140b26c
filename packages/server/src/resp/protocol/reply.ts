import type { KvStream } from '@smalti/keyspace/internal';

/** The RESP version of a connection. */
export type Protocol = 2 | 3;

/*
 * Replies are latin1 strings, because many are concatenated into one write and values are already stored in
 * that form.
 */

/**
 * A reply that is too long to compute at once. The connection pulls its pieces in time slices, as fast as the
 * socket accepts them.
 */
export interface StreamedReply {
  /** Each piece takes a bounded amount of work, and can be empty. */
  readonly pieces: Iterator<string>;
  /** The working memory of the reply while it is sent, in bytes. */
  readonly memory: number;
  /** The data of which the reply holds a snapshot, if any. */
  readonly source?: KvStream['source'];
  /** Called once, after the last piece or when the connection has closed. */
  release(): void;
}

export type Reply = string | StreamedReply;

export const OK = '+OK\r\n';

/** Encodes a simple string, which must not contain line breaks. */
export function simple(text: string): string {
  return `+${text}\r\n`;
}

/**
 * Encodes an error from a latin1 string: an upper-case code, a space and a message. Line breaks become
 * spaces.
 */
export function failure(text: string): string {
  return `-${text.replace(/[\r\n]+/g, ' ')}\r\n`;
}

/** True for a reply that {@link failure} made. */
export function isFailure(reply: string): boolean {
  return reply.startsWith('-');
}

export function integer(value: number | bigint): string {
  return `:${value}\r\n`;
}

/** Encodes a double with the fewest digits that round-trip. RESP2 sends it as a bulk string. */
export function double(value: number, protocol: Protocol): string {
  const text = Number.isFinite(value)
    ? Object.is(value, -0)
      ? '-0'
      : String(value)
    : value > 0
      ? 'inf'
      : '-inf';
  return protocol === 3 ? `,${text}\r\n` : bulk(text);
}

/** Encodes a bulk string from latin1 bytes. */
export function bulk(bytes: string): string {
  return `$${bytes.length}\r\n${bytes}\r\n`;
}

/** Encodes human-readable text, as a verbatim string in RESP3. */
export function verbatim(text: string, protocol: Protocol): string {
  const bytes = toLatin1(text);
  return protocol === 3 ? `=${bytes.length + 4}\r\ntxt:${bytes}\r\n` : bulk(bytes);
}

/** Encodes a null in place of a bulk string. */
export function nil(protocol: Protocol): string {
  return protocol === 3 ? '_\r\n' : '$-1\r\n';
}

/** Encodes a null in place of an array. */
export function nullArray(protocol: Protocol): string {
  return protocol === 3 ? '_\r\n' : '*-1\r\n';
}

/** Encodes an array of encoded items. */
export function array(items: readonly string[]): string {
  return `*${items.length}\r\n${items.join('')}`;
}

/**
 * Like {@link array}, for items that share their bytes with the state or with other queued replies.
 * Concatenation keeps them shared, whereas `join` would copy them for every reply.
 */
export function zeroCopyArray(items: readonly string[]): string {
  return zeroCopyItems(`*${items.length}\r\n`, items);
}

/** Like {@link zeroCopyArray}, with any header. */
export function zeroCopyItems(head: string, items: readonly string[]): string {
  let text = head;
  for (const item of items) text += item;
  return text;
}

/**
 * Encodes a message that answers no request: a push, or an array in RESP2. Its items stay shared with the
 * messages to other subscribers.
 */
export function push(items: readonly string[], protocol: Protocol): string {
  return zeroCopyItems(`${protocol === 3 ? '>' : '*'}${items.length}\r\n`, items);
}

/** Encodes a set, or an array in RESP2. */
export function set(items: readonly string[], protocol: Protocol): string {
  return `${protocol === 3 ? '~' : '*'}${items.length}\r\n${items.join('')}`;
}

/** Encodes a map, or an array of alternating keys and values in RESP2. */
export function map(pairs: readonly (readonly [string, string])[], protocol: Protocol): string {
  const body = pairs.map(([key, value]) => key + value).join('');
  return protocol === 3 ? `%${pairs.length}\r\n${body}` : `*${2 * pairs.length}\r\n${body}`;
}

/** Returns the UTF-8 bytes of a text as a latin1 string. */
export function toLatin1(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: plain ASCII is what it looks for
  return /^[\x00-\x7f]*$/.test(text) ? text : Buffer.from(text, 'utf8').toString('latin1');
}
