/** Keys and values are bytes: latin1 strings here, one character a byte. */

/** What they say if they are text, as UTF-8; else null. */
export function textOf(latin1: string): string | null {
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(
      Uint8Array.from(latin1, (each) => each.charCodeAt(0)),
    );
    return /[^\P{Cc}\n\r\t]/u.test(text) ? null : text;
  } catch {
    return null;
  }
}

/** A key, or the name of an entry, on one line: what is no text has its bytes after `\x`. */
export function nameOf(latin1: string): string {
  const text = textOf(latin1);
  if (text !== null) return text.replaceAll('\n', '\\n').replaceAll('\r', '\\r').replaceAll('\t', '\\t');
  return latin1.replaceAll(/[^ -~]/g, (each) => `\\x${hex(each)}`);
}

export function latin1Of(text: string): string {
  return Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join('');
}

/** For a path or a parameter. */
export function percentOf(latin1: string): string {
  return latin1.replaceAll(/[^A-Za-z0-9_~-]/g, (each) => `%${hex(each)}`);
}

/** As `hexdump -C` shows them. */
export function dumpOf(latin1: string): string {
  const lines = latin1.match(/[\s\S]{1,16}/g) ?? [];
  return lines
    .map((line, at) => {
      const codes = Array.from(line, hex).join(' ');
      return `${(at * 16).toString(16).padStart(6, '0')}  ${codes.padEnd(47)}  ${line.replaceAll(/[^ -~]/g, '.')}`;
    })
    .join('\n');
}

/** JSON on several lines; null if it is none, a text alone, or has numbers that would not be the same afterwards. */
export function jsonOf(text: string): string | null {
  if (!/^\s*[[{]/.test(text) || /\d{16}/.test(text)) return null;
  try {
    return JSON.stringify(JSON.parse(text), null, 2);
  } catch {
    return null;
  }
}

function hex(character: string): string {
  return character.charCodeAt(0).toString(16).padStart(2, '0');
}
