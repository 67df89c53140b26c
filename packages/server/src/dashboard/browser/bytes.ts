/** Keys and values are bytes: latin1 strings here, one character a byte. */

/** Decodes the bytes as UTF-8, or returns null if they are not text. */
export function decodeText(latin1: string): string | null {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(
      Uint8Array.from(latin1, (each) => each.charCodeAt(0)),
    );
    return /[^\P{Cc}\n\r\t]/u.test(text) ? null : text;
  } catch {
    return null;
  }
}

/**
 * Matches characters that are invisible or look like a space. Also matches spaces that HTML would collapse,
 * and spaces at the start or end of the text.
 */
const INVISIBLE_CHARACTERS = /[\\\p{C}\p{Default_Ignorable_Code_Point}\u2800]|[^\P{Z} ]|^ | $|(?<= ) /gu;
const ESCAPES: Readonly<Record<string, string>> = { '\\': '\\\\', '\n': '\\n', '\r': '\\r', '\t': '\\t' };
const EMPTY_LABEL = '(empty)';

/**
 * Returns a key or an entry on one line, with escapes where different bytes would otherwise look the same.
 */
export function formatName(latin1: string): string {
  if (latin1 === '') return EMPTY_LABEL;
  if (latin1 === EMPTY_LABEL) return `\\x28${EMPTY_LABEL.slice(1)}`;
  const text = decodeText(latin1);
  if (text === null)
    return latin1.replaceAll(/[^!-~]|\\/g, (each) => ESCAPES[each] ?? `\\x${toHexByte(each)}`);
  const visible = text.replaceAll(INVISIBLE_CHARACTERS, escapeCharacter);
  // An accent can be part of its letter or a separate character, and both look the same. So escape text that
  // is not normalized.
  return text === text.normalize() ? visible : visible.replaceAll(/[^ -~]/gu, escapeCharacter);
}

/** Applies {@link formatName} to the name of a queue, a schedule or a lock. */
export function shownName({ encodedName }: { readonly encodedName: string }): string {
  return formatName(
    encodedName.replaceAll(/%(..)/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16))),
  );
}

function escapeCharacter(character: string): string {
  const code = character.codePointAt(0) ?? 0;
  return ESCAPES[character] ?? (code < 0x80 ? `\\x${toHexByte(character)}` : `\\u{${code.toString(16)}}`);
}

/** A text prepared for a `textarea`, which turns every line end into `\n`. */
export interface EditableText {
  readonly text: string;
  /** The character that stands for a carriage return in a text with mixed line ends, or null. */
  readonly marker: string | null;
  /** Returns the edited text with its original line ends. */
  restore(edited: string): string;
}

export function toEditableText(text: string): EditableText {
  const [ending = '\n', ...others] = new Set(text.match(/\r\n|\r|\n/g));
  if (others.length === 0) {
    return {
      text: text.replaceAll(ending, '\n'),
      marker: null,
      restore: (edited) => edited.replaceAll('\n', ending),
    };
  }
  // U+21B5 is the return arrow. Many fonts lack the control picture U+240D.
  let code = 0x21b5;
  while (text.includes(String.fromCodePoint(code))) code++;
  const marker = String.fromCodePoint(code);
  return {
    text: text.replaceAll('\r', marker),
    marker,
    restore: (edited) => edited.replaceAll(marker, '\r'),
  };
}

export function toLatin1(text: string): string {
  return Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join('');
}

/** Percent-encodes the bytes for a path or a query parameter. */
export function percentEncode(latin1: string): string {
  return latin1.replaceAll(/[^A-Za-z0-9_~-]/g, (each) => `%${toHexByte(each)}`);
}

/** Formats the bytes like `hexdump -C`. */
export function hexDump(latin1: string): string {
  const lines = latin1.match(/[\s\S]{1,16}/g) ?? [];
  return lines
    .map((line, at) => {
      const codes = Array.from(line, toHexByte).join(' ');
      return `${(at * 16).toString(16).padStart(6, '0')}  ${codes.padEnd(47)}  ${line.replaceAll(/[^ -~]/g, '.')}`;
    })
    .join('\n');
}

/**
 * JSON nested deeper than this is shown as plain text, because the total indentation grows with the square of
 * the depth.
 */
const MAX_JSON_DEPTH = 64;
const JSON_TOKEN = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g;

/**
 * Returns a JSON object or array with indentation, or null for any other text. Only white space changes:
 * parsing and printing would round numbers, reorder keys and drop duplicates.
 */
export function formatJson(text: string): string | null {
  if (!/^\s*[[{]/.test(text)) return null;
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  let [result, depth] = ['', 0];
  const newLine = (change: number): string => {
    depth += change;
    return `\n${'  '.repeat(depth)}`;
  };
  for (const [token] of text.matchAll(JSON_TOKEN)) {
    if (token === '{' || token === '[') result += token + newLine(1);
    else if (token === '}' || token === ']') result += newLine(-1) + token;
    else if (token === ',') result += token + newLine(0);
    else result += token === ':' ? ': ' : token;
    if (depth > MAX_JSON_DEPTH) return null;
  }
  return result;
}

function toHexByte(character: string): string {
  return character.charCodeAt(0).toString(16).padStart(2, '0');
}
