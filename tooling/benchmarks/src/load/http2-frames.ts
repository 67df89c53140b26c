/** The subset of HTTP/2 that a prepared request needs: RFC 9113 §4 and §6. */
export const DATA = 0;
export const HEADERS = 1;
export const RESET = 3;
export const SETTINGS = 4;
export const PING = 6;
export const GOAWAY = 7;

/** A flag of DATA and HEADERS. */
export const END_STREAM = 1;
/** A flag of SETTINGS and PING. */
export const ACK = 1;
const END_HEADERS = 4;
const WINDOW_UPDATE = 8;

/** The size of a frame header. */
export const HEADER_BYTES = 9;
/** The maximum frame payload, unless a larger one is negotiated. */
export const MAX_FRAME_BYTES = 16_384;
/** The offset of the stream id in a frame header. */
export const STREAM_ID_OFFSET = 5;
const MAX_WINDOW = 2 ** 31 - 1;
const INITIAL_WINDOW = 65_535;

export function encodeFrame(type: number, flags: number, stream: number, payload: Buffer): Buffer {
  const head = Buffer.alloc(HEADER_BYTES);
  head.writeUIntBE(payload.length, 0, 3);
  head[3] = type;
  head[4] = flags;
  head.writeUInt32BE(stream, STREAM_ID_OFFSET);
  return Buffer.concat([head, payload]);
}

/**
 * Builds the client preface. It disables the dynamic header table and opens a window too large ever to fill,
 * so the client needs no flow control.
 */
export function clientPreface(): Buffer {
  const settings = Buffer.alloc(12);
  settings.writeUInt16BE(1, 0); // SETTINGS_HEADER_TABLE_SIZE: 0
  settings.writeUInt16BE(4, 6); // SETTINGS_INITIAL_WINDOW_SIZE
  settings.writeUInt32BE(MAX_WINDOW, 8);
  const window = Buffer.alloc(4);
  window.writeUInt32BE(MAX_WINDOW - INITIAL_WINDOW);
  return Buffer.concat([
    Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
    encodeFrame(SETTINGS, 0, 0, settings),
    encodeFrame(WINDOW_UPDATE, 0, 0, window),
  ]);
}

/** Builds the header and data frames of a unary gRPC request. Stream ids are filled in later. */
export function encodeGrpcRequest(path: string, message: Uint8Array): { headers: Buffer; data: Buffer } {
  const text = (value: string): Buffer => Buffer.concat([Buffer.from([value.length]), Buffer.from(value)]);
  // RFC 7541: static table entries are sent by index, and everything else as literals.
  const headers = Buffer.concat([
    Buffer.from([0x83, 0x86]), // :method: POST, :scheme: http
    Buffer.concat([Buffer.from([0x04]), text(path)]),
    Buffer.concat([Buffer.from([0x01]), text('127.0.0.1')]), // :authority
    Buffer.concat([Buffer.from([0x0f, 0x10]), text('application/grpc')]), // content-type
    Buffer.concat([Buffer.from([0x00]), text('te'), text('trailers')]),
  ]);
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  const data = Buffer.concat([prefix, message]);
  if (data.length > MAX_FRAME_BYTES)
    throw new Error(`a message of ${message.length} bytes does not fit into one frame`);
  return {
    headers: encodeFrame(HEADERS, END_HEADERS, 0, headers),
    data: encodeFrame(DATA, END_STREAM, 0, data),
  };
}
