/*
 * The reply format of lua-redis-wasm, from which the interpreter builds Lua values. A value is a tag, a
 * 32-bit length or count, and its bytes. A RESP reply is a latin1 string, which is converted straight into
 * the interpreter's memory.
 */

/** The tags of the format. */
export const Tag = {
  null: 0,
  integer: 1,
  bulk: 2,
  array: 3,
  status: 4,
  error: 5,
  double: 8,
  map: 9,
  set: 10,
  verbatim: 12,
} as const;

/** The combined size of a value's tag and length, in bytes. */
export const HEAD_BYTES = 5;
const NUMBER_BYTES = 8;
/** A double holds every integer with this many digits. */
const MAX_EXACT_DIGITS = 15;
/** Strings up to this length are copied in a loop, which is faster than calling native code. */
const MAX_LOOP_COPY_LENGTH = 32;

/** Returns the bytes that {@link writeReply} needs for a well-formed RESP reply. */
export function encodedReplySize(reply: string): number {
  let bytes = 0;
  for (let at = 0; at < reply.length;) {
    const [type, start, end] = [reply[at], at + 1, lineEnd(reply, at)];
    at = end + 2;
    bytes += HEAD_BYTES;
    if (type === ':' || type === ',') bytes += NUMBER_BYTES;
    else if (type === '+' || type === '-') bytes += end - start;
    else if (type === '$' || type === '=') {
      const length = integerAt(reply, start, end);
      if (length < 0) continue;
      // A verbatim string gains the length of its format, and loses the colon after it.
      bytes += type === '=' ? length + 3 : length;
      at += length + 2;
    }
  }
  return bytes;
}

/** Converts a well-formed RESP reply, and writes it at `offset`. */
export function writeReply(reply: string, memory: Buffer, offset: number): void {
  let to = offset;
  for (let at = 0; at < reply.length;) {
    const [type, start, end] = [reply[at], at + 1, lineEnd(reply, at)];
    at = end + 2;
    if (type === ':') {
      to = writeInteger(memory, writeHead(memory, to, Tag.integer, NUMBER_BYTES), reply, start, end);
    } else if (type === ',') {
      const value = Number(reply.slice(start, end).replace('inf', 'Infinity'));
      to = memory.writeDoubleLE(value, writeHead(memory, to, Tag.double, NUMBER_BYTES));
    } else if (type === '+' || type === '-') {
      to = writeHead(memory, to, type === '+' ? Tag.status : Tag.error, end - start);
      to = writeText(memory, to, reply, start, end);
    } else {
      const length = type === '_' ? -1 : integerAt(reply, start, end);
      if (length < 0) to = writeHead(memory, to, Tag.null, 0);
      else if (type === '$') {
        to = writeText(memory, writeHead(memory, to, Tag.bulk, length), reply, at, at + length);
        at += length + 2;
      } else if (type === '=') {
        to = writeWord(memory, writeHead(memory, to, Tag.verbatim, length + 3), reply.slice(at, at + 3));
        to = writeText(memory, to, reply, at + 4, at + length);
        at += length + 2;
      } else to = writeHead(memory, to, type === '*' ? Tag.array : type === '%' ? Tag.map : Tag.set, length);
    }
  }
}

/** Writes a string after its 32-bit length, and returns the offset behind it. */
export function writeWord(memory: Buffer, to: number, word: string): number {
  return writeText(memory, writeUint32(memory, to, word.length), word, 0, word.length);
}

function lineEnd(reply: string, from: number): number {
  let end = from;
  while (end < reply.length && (reply[end] !== '\r' || reply[end + 1] !== '\n')) end++;
  return end;
}

function integerAt(reply: string, start: number, end: number): number {
  const negative = reply[start] === '-';
  let value = 0;
  for (let at = negative ? start + 1 : start; at < end; at++)
    value = value * 10 + (reply.charCodeAt(at) - 0x30);
  return negative ? -value : value;
}

function writeInteger(memory: Buffer, to: number, reply: string, start: number, end: number): number {
  if (end - start > MAX_EXACT_DIGITS) return memory.writeBigInt64LE(BigInt(reply.slice(start, end)), to);
  const value = integerAt(reply, start, end);
  return writeUint32(memory, writeUint32(memory, to, value), Math.floor(value / 2 ** 32));
}

function writeHead(memory: Buffer, to: number, tag: number, length: number): number {
  memory[to] = tag;
  return writeUint32(memory, to + 1, length);
}

/** Writes the lower 32 bits of an integer in two's complement. */
function writeUint32(memory: Buffer, to: number, value: number): number {
  for (let i = 0; i < 4; i++) memory[to + i] = value >>> (8 * i);
  return to + 4;
}

function writeText(memory: Buffer, to: number, text: string, start: number, end: number): number {
  const length = end - start;
  if (length > MAX_LOOP_COPY_LENGTH) memory.write(text.slice(start, end), to, 'latin1');
  else for (let i = 0; i < length; i++) memory[to + i] = text.charCodeAt(start + i);
  return to + length;
}
