/** The version of the protocol that a connection speaks. */
export type Protocol = 2 | 3;

/*
 * Replies are latin1 strings: many are put together into one write, and values are held as such strings already.
 */

/** A reply that is too long to compute at once. The connection pulls its pieces in time slices, while the socket takes them. */
export interface StreamedReply {
  /** Each piece takes a bounded amount of work, and can be empty. */
  readonly pieces: Iterator<string>;
  /** The working memory of the reply while it is sent, in bytes. */
  readonly memory: number;
  /** Called once, after the last piece or when the connection has closed. */
  release(): void;
}

export type Reply = string | StreamedReply;

export const OK = '+OK\r\n';

/** A short text without line breaks. */
export function simple(text: string): string {
  return `+${text}\r\n`;
}

/** An error: a word in capitals, a blank, and a text, as a latin1 string. Line breaks become blanks. */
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

/** A number with the fewest digits that read back as the same; RESP2 has texts alone for it. */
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

/** Bytes, as a latin1 string. */
export function bulk(bytes: string): string {
  return `$${bytes.length}\r\n${bytes}\r\n`;
}

/** Text for people; with RESP3 it says so. */
export function verbatim(text: string, protocol: Protocol): string {
  const bytes = toLatin1(text);
  return protocol === 3 ? `=${bytes.length + 4}\r\ntxt:${bytes}\r\n` : bulk(bytes);
}

/** Nothing. */
export function nil(protocol: Protocol): string {
  return protocol === 3 ? '_\r\n' : '$-1\r\n';
}

/** Nothing, where there would be an array. */
export function nullArray(protocol: Protocol): string {
  return protocol === 3 ? '_\r\n' : '*-1\r\n';
}

/** Replies one after the other. */
export function array(items: readonly string[]): string {
  return `*${items.length}\r\n${items.join('')}`;
}

/**
 * The same, of items that share their bytes with others: with the state, or with replies that wait as this one does. Put
 * together one by one they go on sharing them; `join` would copy each for every reply.
 */
export function sharingArray(items: readonly string[]): string {
  return sharing(`*${items.length}\r\n`, items);
}

/** The same behind another beginning than that of an array. */
export function sharing(head: string, items: readonly string[]): string {
  let text = head;
  for (const item of items) text += item;
  return text;
}

/** Without an order, where RESP3 can say so. */
export function set(items: readonly string[], protocol: Protocol): string {
  return `${protocol === 3 ? '~' : '*'}${items.length}\r\n${items.join('')}`;
}

/** Keys and values in turn; to RESP2 a map is an array. */
export function map(pairs: readonly (readonly [string, string])[], protocol: Protocol): string {
  const body = pairs.map(([key, value]) => key + value).join('');
  return protocol === 3 ? `%${pairs.length}\r\n${body}` : `*${2 * pairs.length}\r\n${body}`;
}

/** UTF-8 of a text, a character a byte. */
export function toLatin1(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: plain ASCII is what it looks for
  return /^[\x00-\x7f]*$/.test(text) ? text : Buffer.from(text, 'utf8').toString('latin1');
}
