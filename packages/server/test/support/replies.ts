/** Parses Redis replies into a comparable form, in which unordered collections are sorted. */
export function readReplies(text: string): string[] {
  const reader = new Reader(text);
  const replies: string[] = [];
  while (!reader.done) replies.push(reader.next());
  return replies;
}

/**
 * Sorts a reply's items in groups of `width`. RESP2 needs this, because it does not mark unordered replies.
 */
export function sortItems(reply: string, width: 1 | 2): string {
  const [head = '', ...items] = reply.split('\n');
  return [head, ...groupItems(items, width)].join('\n');
}

class Reader {
  readonly #text: string;
  #offset = 0;

  constructor(text: string) {
    this.#text = text;
  }

  get done(): boolean {
    return this.#offset >= this.#text.length;
  }

  /** Reads one reply, including the items of an aggregate. */
  next(): string {
    const end = this.#text.indexOf('\r\n', this.#offset);
    const line = this.#text.slice(this.#offset, end);
    this.#offset = end + 2;
    const [kind, length] = [line.charAt(0), Number(line.slice(1))];
    if ('+-:,_#('.includes(kind) || length < 0) return line;
    if (kind === '$' || kind === '=') {
      const bytes = this.#text.slice(this.#offset, this.#offset + length);
      this.#offset += length + 2;
      return JSON.stringify(bytes);
    }
    const items = Array.from({ length: kind === '%' ? 2 * length : length }, () => {
      return this.next().replaceAll('\n', ' ');
    });
    return [line, ...(kind === '*' || kind === '>' ? items : groupItems(items, kind === '%' ? 2 : 1))].join(
      '\n',
    );
  }
}

function groupItems(items: readonly string[], width: number): readonly string[] {
  const groups: string[] = [];
  for (let at = 0; at < items.length; at += width) groups.push(items.slice(at, at + width).join('\n'));
  return groups.sort();
}
