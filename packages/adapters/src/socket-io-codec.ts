/*
 * Encodes the messages between Socket.IO servers with the semantics of Socket.IO's own packets: JSON,
 * including `toJSON`, plus binary values, which arrive as Buffers. A message is a line with its header, a
 * line with its JSON, and then the bytes of the binary values.
 */
import { randomUUID } from 'node:crypto';
import { types } from 'node:util';

interface Header {
  /**
   * A binary value is replaced by this marker and its index. The marker is random, so no user string can be
   * mistaken for it.
   */
  readonly marker: string;
  readonly lengths: readonly number[];
}

const NEWLINE = 0x0a;

export function encodeMessage(message: object): Uint8Array {
  const marker = randomUUID();
  const binaries: Uint8Array[] = [];
  const replace = (value: unknown) =>
    isBinary(value) ? `${marker}${binaries.push(asUint8Array(value)) - 1}` : value;
  // Binary values are replaced in their parent, because JSON.stringify would first turn a Buffer into an
  // array of numbers.
  const json = JSON.stringify(message, (_key, value: unknown) => {
    if (typeof value !== 'object' || value === null || isBinary(value)) return replace(value);
    if (!Object.values(value).some(isBinary)) return value;
    if (Array.isArray(value)) return value.map(replace);
    return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, replace(each)]));
  });
  const header: Header | null =
    binaries.length === 0 ? null : { marker, lengths: binaries.map(({ length }) => length) };
  return Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n${json}\n`), ...binaries]);
}

/** @throws Error if the bytes are not from `encodeMessage`. */
export function decodeMessage(bytes: Uint8Array): unknown {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  let offset = 0;
  const take = (length: number): Buffer => {
    offset += length;
    return buffer.subarray(offset - length, offset);
  };
  const takeLine = () => take(buffer.indexOf(NEWLINE, offset) + 1 - offset).toString();
  const header: Header | null = JSON.parse(takeLine());
  const json = takeLine();
  if (header === null) return JSON.parse(json);
  const { marker, lengths } = header;
  const binaries = lengths.map(take);
  return JSON.parse(json, (_key, value: unknown) =>
    typeof value === 'string' && value.startsWith(marker)
      ? binaries[Number(value.slice(marker.length))]
      : value,
  );
}

function isBinary(value: unknown): value is ArrayBuffer | ArrayBufferView {
  return types.isArrayBuffer(value) || ArrayBuffer.isView(value);
}

function asUint8Array(value: ArrayBuffer | ArrayBufferView): Uint8Array {
  return types.isArrayBuffer(value)
    ? new Uint8Array(value)
    : new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
}
