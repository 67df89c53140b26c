import { respTokens } from '../resp/resp-tokens.ts';

/** The tags of lua-redis-wasm's reply format, by RESP type. A value is its tag, a 32-bit length or count, and its bytes. */
const TAGS: Readonly<Record<string, number>> = {
  _: 0,
  ':': 1,
  $: 2,
  '*': 3,
  '+': 4,
  '-': 5,
  ',': 8,
  '%': 9,
  '~': 10,
  '=': 12,
};

const scratch = Buffer.alloc(8);

/** Converts a RESP reply to the format from which the interpreter builds Lua values. Both are latin1 strings. */
export function writeReply(reply: string): string {
  let bytes = '';
  respTokens(reply, (type, text) => {
    if (text === null) bytes += head('_', 0);
    else if (type === '*' || type === '%' || type === '~') bytes += head(type, Number(text));
    else {
      const body = bodyOf(type, text);
      bytes += head(type, body.length) + body;
    }
  });
  return bytes;
}

function bodyOf(type: string, text: string): string {
  if (type === '=') return `\x03\0\0\0${text.slice(0, 3)}${text.slice(4)}`;
  if (type === ':') scratch.writeBigInt64LE(BigInt(text));
  else if (type === ',') scratch.writeDoubleLE(Number(text.replace('inf', 'Infinity')));
  else return text;
  return scratch.toString('latin1');
}

function head(type: string, length: number): string {
  return String.fromCharCode(
    TAGS[type] ?? 0,
    length & 255,
    (length >>> 8) & 255,
    (length >>> 16) & 255,
    length >>> 24,
  );
}
