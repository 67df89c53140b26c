import { Tag, type Token } from '../reads/nested.ts';
import { formatId, ID_BYTES, idIn, idText, type StreamId } from './id.ts';

/** Joins an entry's names and values into one string, each preceded by its length as a varint. */
export function packFields(fields: readonly string[]): string {
  const parts: string[] = [];
  for (const field of fields) {
    let rest = field.length;
    for (; rest > 0x7f; rest >>>= 7) parts.push(String.fromCharCode(0x80 | (rest & 0x7f)));
    parts.push(String.fromCharCode(rest), field);
  }
  return parts.join('');
}

/** Returns the names and values that start at `from`; null if the text is not a result of {@link packFields}. */
export function unpackFields(text: string, from = 0): string[] | null {
  const fields: string[] = [];
  for (let at = from; at < text.length; ) {
    let length = 0;
    for (let scale = 1, byte = 0x80; byte > 0x7f; scale *= 0x80) {
      byte = text.charCodeAt(at++);
      length += (byte & 0x7f) * scale;
    }
    if (!(at + length <= text.length)) return null;
    fields.push(text.slice(at, at + length));
    at += length;
  }
  return fields;
}

/** @param packed is empty for a pending entry that was deleted from the stream. */
export function entryToken(id: StreamId, packed: string): Token {
  return Tag.entry + idText(id) + packed;
}

/** Decodes an entry token. `fields` alternates names and values, and is empty for a pending entry that was deleted from the stream. */
export function entryIn(token: string): { readonly id: string; readonly fields: readonly string[] } {
  return { id: formatId(idIn(token, 1)), fields: unpackFields(token, 1 + ID_BYTES) ?? [] };
}
