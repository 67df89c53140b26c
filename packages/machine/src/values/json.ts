// These functions convert the values of a machine to JSON and back without loss. A value that JSON lacks,
// such as a bigint, is written as a *tag*: an object with one key that starts with `$`. Dumps store this
// notation, so the meaning of a tag must never change.
import { parseIsoTime } from '@smalti/core-internal';
import { binaryToBytes, fromCharCodes } from './binary-string.ts';
import { MAX_VALUE_DEPTH } from './value-format.ts';
import { setOwn } from './value-reader.ts';

// Every runtime has these functions, but the build of this package has no runtime's types.
declare function btoa(binary: string): string;
declare function atob(base64: string): string;

/** A message quotes at most this many characters of a literal or a key. */
const MAX_QUOTED_LENGTH = 60;
const NUMBER_PARTS = /^-?(\d+)(?:\.(\d+))?(?:e([+-]?\d+))?$/i;
const INTEGER = /^-?\d+$/;
/** Matches a fraction of a second that a `Date` cannot hold. */
const BELOW_MILLISECONDS = /\.\d{3}0*[1-9]/;
const SPECIAL_NUMBERS: readonly unknown[] = ['NaN', 'Infinity', '-Infinity', '-0'];

/** Each tag's `read` returns null for content that is not what the tag `needs`. */
const TAGS: Readonly<Record<string, { readonly needs: string; read(content: unknown): unknown }>> = {
  $undefined: { needs: 'true', read: (content) => (content === true ? undefined : null) },
  $bigint: {
    needs: 'a string of decimal digits',
    read: (content) => (typeof content === 'string' && INTEGER.test(content) ? BigInt(content) : null),
  },
  $bytes: { needs: 'a string in base64', read: readBytes },
  $date: { needs: 'an ISO time with its zone, such as "2027-01-03T00:00:00.000Z"', read: readDate },
  $number: {
    needs: '"NaN", "Infinity", "-Infinity" or "-0"',
    read: (content) => (SPECIAL_NUMBERS.includes(content) ? Number(content) : null),
  },
};

/**
 * Converts decoded plain data to a value that `JSON.stringify` keeps whole. A value that JSON lacks becomes a
 * tag: an object whose only key starts with `$`. A user's object of that shape gets another `$`.
 */
export function toTagged(value: unknown): unknown {
  return isPlainJson(value, MAX_VALUE_DEPTH) ? value : copyWithTags(value);
}

function copyWithTags(value: unknown): unknown {
  if (value === undefined) return { $undefined: true };
  if (typeof value === 'bigint') return { $bigint: String(value) };
  if (Object.is(value, -0)) return { $number: '-0' };
  if (typeof value === 'number' && !Number.isFinite(value)) return { $number: String(value) };
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return Array.from(value, copyWithTags);
  if (ArrayBuffer.isView(value)) return { $bytes: btoa(fromCharCodes(value as Uint8Array)) };
  if (value instanceof Date) return { $date: value.toJSON() };
  const entries = Object.entries(value);
  const prefix = tagOf(entries) === null ? '' : '$';
  const json = {};
  for (const [key, each] of entries) setOwn(json, prefix + key, copyWithTags(each));
  return json;
}

/**
 * Reverses {@link toTagged} for parsed JSON.
 * @throws TypeError with the path of an invalid tag, or if the value is nested too deeply.
 */
export function fromTagged(json: unknown): unknown {
  return isPlainJson(json, MAX_VALUE_DEPTH) ? json : readValue(json, []);
}

/**
 * Parses JSON without rounding an integer. A literal that has all digits of an integer, with or without a
 * decimal point or an exponent, must be the exact value of its number, or the shortest spelling of that
 * number.
 * @throws SyntaxError for invalid JSON; RangeError with the literal that would be rounded.
 */
export function parseExactJson(text: string): unknown {
  const value: unknown = JSON.parse(text);
  if (findLeaf(value, isBeyondSafeIntegers) === undefined) return value;
  let isInString = false;
  // A pattern for a whole string would overflow the stack on one with many escapes.
  for (const [token] of text.matchAll(/\\.|"|-?\d[\d.eE+-]*/g)) {
    if (token === '"') isInString = !isInString;
    else if (!isInString) checkExact(token);
  }
  return value;
}

/**
 * Returns a primitive or a byte array within a value, if `matches` accepts one. The value may be nested to
 * any depth.
 */
export function findLeaf(value: unknown, matches: (leaf: unknown) => boolean): unknown {
  const pending: object[] = [[value]];
  for (let parent = pending.pop(); parent !== undefined; parent = pending.pop())
    for (const part of Array.isArray(parent) ? parent : Object.values(parent)) {
      if (typeof part === 'object' && part !== null && !ArrayBuffer.isView(part)) pending.push(part);
      else if (matches(part)) return part;
    }
  return undefined;
}

function isBeyondSafeIntegers(leaf: unknown): boolean {
  return typeof leaf === 'number' && Math.abs(leaf) > Number.MAX_SAFE_INTEGER;
}

function checkExact(literal: string): void {
  const number = Number(literal);
  if (!isBeyondSafeIntegers(number)) return;
  const digits = integerDigits(literal);
  if (digits === null || (Number.isFinite(number) && isSpellingOf(Math.abs(number), digits))) return;
  throw new RangeError(
    `the integer ${shorten(literal)} would be rounded to ${number}, because a JavaScript number cannot hold it: write it as a string`,
  );
}

/**
 * Returns the digits of the integer that a literal writes out, or null if it has a fraction. It also returns
 * null if an exponent stands for the last digits, as in `9.9999999999999992e+22`: that is how doubles are
 * printed, and printers differ in their precision.
 */
function integerDigits(literal: string): string | null {
  const [, whole = '', fraction = '', exponent = '0'] = NUMBER_PARTS.exec(literal) ?? [];
  const [digits, length] = [whole + fraction, whole.length + Number(exponent)];
  if (length > digits.length || /[1-9]/.test(digits.slice(length))) return null;
  return digits.slice(0, length).replace(/^0+/, '');
}

/**
 * Returns true if the digits are the exact value of a positive integer, or its shortest spelling followed by
 * zeros.
 */
function isSpellingOf(number: number, digits: string): boolean {
  const shortest = number.toExponential().replaceAll(/\.|e.*/g, '');
  return digits === shortest.padEnd(digits.length, '0') || digits === String(BigInt(number));
}

/**
 * Returns true for a value that is the same with and without tags, as most are. A false result may be wrong.
 * @param depth the levels of nesting that the value may have.
 */
function isPlainJson(value: unknown, depth: number): boolean {
  if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0);
  if (typeof value !== 'object') return typeof value === 'string' || typeof value === 'boolean';
  if (value === null) return true;
  if (depth === 0) return false;
  if (Array.isArray(value)) {
    for (const each of value) if (!isPlainJson(each, depth - 1)) return false;
    return true;
  }
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  for (const key of Object.keys(value))
    if (key[0] === '$' || !isPlainJson((value as Record<string, unknown>)[key], depth - 1)) return false;
  return true;
}

function tagOf(entries: readonly [string, unknown][]): string | null {
  const key = entries.length === 1 ? entries[0]?.[0] : undefined;
  return key?.startsWith('$') ? key : null;
}

function readValue(json: unknown, path: string[]): unknown {
  if (typeof json === 'number' && !Number.isFinite(json))
    throw new TypeError(
      `the number${showPath(path)} is out of range: write {"$number":"${json}"} if that is meant`,
    );
  if (typeof json !== 'object' || json === null) return json;
  const entries = Array.isArray(json) ? [] : Object.entries(json);
  const tag = tagOf(entries);
  if (tag !== null && !tag.startsWith('$$')) return readTag(tag, entries[0]?.[1], path);
  if (path.length === MAX_VALUE_DEPTH)
    throw new TypeError(`the value is nested more than ${MAX_VALUE_DEPTH} levels deep: flatten it`);
  const readChild = (child: unknown, key: string | number): unknown => {
    path.push(String(key));
    const value = readValue(child, path);
    path.pop();
    return value;
  };
  if (Array.isArray(json)) return json.map(readChild);
  const object = {};
  for (const [key, each] of entries) setOwn(object, tag === null ? key : key.slice(1), readChild(each, key));
  return object;
}

function readTag(tag: string, content: unknown, path: readonly string[]): unknown {
  const known = TAGS[tag];
  const value = known === undefined ? null : known.read(content);
  if (value !== null) return value;
  const name = JSON.stringify(shorten(tag));
  const rule =
    known === undefined ? `is unknown; the tags are ${Object.keys(TAGS).join(', ')}` : `needs ${known.needs}`;
  throw new TypeError(
    `the tag ${name}${showPath(path)} ${rule}. For an ordinary object with this one key, write the key as "$${name.slice(1)}`,
  );
}

function readBytes(content: unknown): Uint8Array | null {
  try {
    return typeof content === 'string' ? binaryToBytes(atob(content)) : null;
  } catch {
    return null;
  }
}

function readDate(content: unknown): Date | null {
  if (content === null) return new Date(Number.NaN);
  const time =
    typeof content === 'string' && !BELOW_MILLISECONDS.test(content) ? parseIsoTime(content) : null;
  return time === null ? null : new Date(time);
}

function showPath(path: readonly string[]): string {
  return path.length === 0 ? '' : ` at ${JSON.stringify(path.map(shorten).join('.'))}`;
}

function shorten(text: string): string {
  return text.length > MAX_QUOTED_LENGTH ? `${text.slice(0, MAX_QUOTED_LENGTH)}…` : text;
}
