/*
 * A stream is one collection with the members listed below, each of which is a checkpoint item. Names are
 * escaped and terminated, so that the members of one group or consumer are consecutive and can be counted by
 * their ranks.
 *
 *   c group consumer      when the consumer was last seen
 *   e id                  the entry's fields
 *   g group               the last delivered ID, and the number of entries read
 *   m                     the last ID, the greatest deleted ID, and the number of entries ever added
 *   p group id            when and how often a pending entry was delivered, and to which consumer
 *   q group consumer id   nothing: this indexes the pending entries by consumer
 *
 * `m` always exists, so a stream without entries is not an empty collection and keeps its key.
 */
export const META_MEMBER = 'm';
export const NAME_END = '\0\0';
/** The length of a stored entry ID. */
export const ID_BYTES = 16;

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

/**
 * Returns the names and values that start at `from`; null if the text is not a result of {@link packFields}.
 */
export function unpackFields(text: string, from = 0): string[] | null {
  const fields: string[] = [];
  for (let at = from; at < text.length;) {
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

/** Returns true if a member and its value have one of the forms that a stream stores. */
export function isStreamMember(member: string, value: string): boolean {
  const hasNames = (idBytes: number): boolean => member.endsWith(NAME_END, member.length - idBytes);
  switch (member[0]) {
    case 'c':
      return hasNames(0) && value.length === 8;
    case 'e':
      return member.length === 1 + ID_BYTES && unpackFields(value) !== null;
    case 'g':
      return hasNames(0) && value.length === ID_BYTES + 8;
    case 'p':
      return hasNames(ID_BYTES) && value.length >= 16;
    case 'q':
      return hasNames(ID_BYTES) && value === '';
    default:
      return member === META_MEMBER && value.length === 2 * ID_BYTES + 8;
  }
}
