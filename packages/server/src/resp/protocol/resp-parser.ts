import { Fifo } from '@smalti/keyspace/internal';
import { splitInline } from './inline.ts';

/** The limits of one request. */
export interface RequestLimits {
  /** The longest argument, in bytes. */
  readonly maxBulkBytes: number;
  /** The maximum number of arguments, including the command name. */
  readonly maxArguments: number;
  /** The maximum total size of the arguments, in bytes. */
  readonly maxRequestBytes: number;
}

/** The limits for an unauthenticated client. They and their error messages match Redis. */
export const PRE_AUTH_LIMITS: RequestLimits = Object.freeze({
  maxBulkBytes: 16 * 1024,
  maxArguments: 10,
  maxRequestBytes: 64 * 1024,
});

/** A violation of the protocol. The message is Redis's text after `ERR Protocol error: `. */
export class ProtocolError extends Error {
  override readonly name = 'ProtocolError';
}

/** The memory overhead of one argument, in bytes. */
export const WORD_OVERHEAD_BYTES = 32;

/** The longest line: an inline command, or a number. */
const MAX_LINE_BYTES = 64 * 1024;
const MAX_NUMBER_BYTES = 32;
const INITIAL_BUFFER_BYTES = 4 * 1024;
/** A buffer larger than this is released once it is empty. */
const MAX_IDLE_BUFFER_BYTES = 64 * 1024;
/**
 * A long argument is decoded as it arrives, in pieces of at least this size. Collecting its bytes would need
 * large buffers, and V8 collects the whole heap after about every 64 MiB of those.
 */
const MIN_PIECE_BYTES = 16 * 1024;

/** An oversized request is read and discarded up to this size, so that its connection can stay open. */
const MAX_DISCARDED_BYTES = 1024 * 1024 * 1024;
const MAX_DISCARDED_ARGUMENTS = 64 * 1024 * 1024;

const CR = 13;
const LF = 10;
const ASTERISK = 42;
const DOLLAR = 36;
const MINUS = 45;
const ZERO = 48;
/** The first byte of a TLS handshake. */
const TLS_HANDSHAKE = 22;
const NO_BYTES = Buffer.alloc(0);

/**
 * An incremental parser for arrays of bulk strings and inline commands. Arguments are latin1 strings. Its
 * memory is bounded by the limits and by the bytes received, and never depends on a declared length.
 */
export class RespParser {
  /** The limits for the following requests. */
  limits: RequestLimits;
  /**
   * The unparsed bytes are from `#offset` to `#end`. The buffer is a chunk from the socket, or the parser's
   * own.
   */
  #buffer: Buffer = NO_BYTES;
  #offset = 0;
  #end = 0;
  #ownsBuffer = false;
  /** The position at which the search for a line end continues. */
  #searchFrom = 0;
  /**
   * The state of the array being parsed: the number of arguments still missing, the parsed arguments, and
   * their bytes.
   */
  #argumentsLeft = 0;
  #arguments: string[] = [];
  #argumentBytes = 0;
  /** The memory of the parsed arguments. */
  #keptBytes = 0;
  /** The unparsed bytes of the current bulk string, or -1 between two bulk strings. */
  #bulkBytes = -1;
  /** The pieces of the current bulk string that are decoded already. */
  #bulkStart = '';
  /** True while the rest of the array is being discarded. */
  #isDiscarding = false;
  /** The error message for the limit that the last returned request exceeded; null if it exceeded none. */
  #limitError: string | null = null;
  /**
   * Chunks that follow the buffer. Each is released once it is parsed, so a long backlog needs no large
   * buffer.
   */
  readonly #backlog = new Fifo<Buffer>();
  #backlogBytes = 0;

  constructor(limits: RequestLimits) {
    this.limits = limits;
  }

  /** The number of bytes received but not yet parsed. */
  get buffered(): number {
    return this.#end - this.#offset;
  }

  /** The memory held for incomplete requests, including the overhead of their arguments. */
  get held(): number {
    const parsedBytes = this.#bulkStart.length + (this.#arguments.length === 0 ? 0 : this.#keptBytes);
    return this.buffered + this.#backlogBytes + parsedBytes;
  }

  /** True if no request is partly received. */
  get isBetweenRequests(): boolean {
    return this.#argumentsLeft === 0 && this.buffered === 0 && this.#backlogBytes === 0;
  }

  /**
   * The reason why the last request from {@link next} must be refused, or null. Such a request has only the
   * arguments before the oversized one. The rest is discarded as it arrives, and parsing continues with the
   * next request.
   */
  get refusal(): string | null {
    return this.#limitError;
  }

  /**
   * Appends received bytes. The chunk must not be modified until it is parsed.
   *
   * @param isBacklog is true if many more chunks may arrive before this one is parsed.
   */
  push(chunk: Buffer, isBacklog = false): void {
    if (isBacklog || this.#backlogBytes > 0) {
      this.#backlog.add(chunk);
      this.#backlogBytes += chunk.length;
    } else this.#append(chunk);
  }

  #append(chunk: Buffer): void {
    if (this.buffered === 0) {
      this.#buffer = chunk;
      this.#offset = 0;
      this.#end = chunk.length;
      this.#searchFrom = 0;
      this.#ownsBuffer = false;
      return;
    }
    this.#ensureCapacity(chunk.length);
    chunk.copy(this.#buffer, this.#end);
    this.#end += chunk.length;
  }

  /**
   * Returns the next request, which is never empty, or null if it is incomplete.
   *
   * @throws ProtocolError, after which the rest of the input cannot be parsed.
   */
  next(): string[] | null {
    for (;;) {
      const request = this.#nextInBuffer();
      const chunk = request === null && this.#backlogBytes > 0 ? this.#backlog.shift() : undefined;
      if (chunk === undefined) return request;
      this.#backlogBytes -= chunk.length;
      this.#append(chunk);
    }
  }

  #nextInBuffer(): string[] | null {
    this.#limitError = null;
    for (;;) {
      if (this.#argumentsLeft === 0) {
        if (this.#offset === this.#end) return this.#releaseBuffer();
        const inline = this.#buffer[this.#offset] !== ASTERISK;
        const request = inline ? this.#parseInline() : this.#parseHeader();
        if (request === null) return null;
        if (request.length > 0) return request;
      } else {
        const request = this.#parseBulks();
        if (request === null || request.length > 0) return request;
      }
    }
  }

  /** Parses an inline command. Returns an empty array for a blank line, or null if the line is incomplete. */
  #parseInline(): string[] | null {
    // Reject TLS handshakes, so that their bytes cannot run as commands. A handshake can contain lines that
    // an attacker chose, in a session ticket from the attacker's server.
    if (this.#buffer[this.#offset] === TLS_HANDSHAKE) throw new ProtocolError('this port does not use TLS');
    const line = this.#readLine();
    if (line === null) return null;
    const words = splitInline(line);
    if (words === null) throw new ProtocolError('unbalanced quotes in request');
    return words;
  }

  /**
   * Parses an array header. Returns an empty array to continue parsing, or null if the header is incomplete.
   */
  #parseHeader(): string[] | null {
    const count = this.#parseNumber('too big mbulk count string');
    if (count === null) return null;
    const maxArguments = this.limits === PRE_AUTH_LIMITS ? this.limits.maxArguments : MAX_DISCARDED_ARGUMENTS;
    if (Number.isNaN(count) || count > maxArguments) {
      throw new ProtocolError(`${this.#lengthErrorWord(count)} multibulk length`);
    }
    // Redis skips arrays with a zero or negative length.
    this.#argumentsLeft = Math.max(0, count);
    this.#arguments = [];
    this.#argumentBytes = 0;
    this.#keptBytes = 0;
    this.#bulkBytes = -1;
    return this.#arguments;
  }

  /**
   * Parses the elements of an array. Returns an empty array if the elements are being discarded, or null if
   * the array is incomplete.
   */
  #parseBulks(): string[] | null {
    while (this.#argumentsLeft > 0) {
      if (this.#bulkBytes < 0) {
        if (this.#offset === this.#end) return this.#releaseBuffer();
        const first = this.#buffer[this.#offset] ?? 0;
        if (first !== DOLLAR) throw new ProtocolError(`expected '$', got '${formatByte(first)}'`);
        const length = this.#parseNumber('too big bulk count string');
        if (length === null) return null;
        this.#bulkBytes = this.#checkBulkLength(length);
        if (this.#limitError !== null) return this.#discardRest();
      }
      if (this.#isDiscarding || (this.buffered >= MIN_PIECE_BYTES && this.buffered <= this.#bulkBytes)) {
        const passed = Math.min(this.#bulkBytes, this.buffered);
        if (!this.#isDiscarding) this.#bulkStart += this.#buffer.toString('latin1', this.#offset, this.#end);
        this.#bulkBytes -= passed;
        this.#offset += passed;
        this.#searchFrom = this.#offset;
        if (this.#offset === this.#end) return this.#releaseBuffer();
      }
      const end = this.#offset + this.#bulkBytes;
      if (end + 2 > this.#end) return null;
      // Redis skips these two bytes unchecked, but any other bytes here mean that the client's length was
      // wrong.
      if (this.#buffer[end] !== CR || this.#buffer[end + 1] !== LF) {
        throw new ProtocolError('expected CRLF after a bulk string');
      }
      if (!this.#isDiscarding) {
        const argument = this.#bulkStart + this.#buffer.toString('latin1', this.#offset, end);
        this.#arguments.push(argument);
        this.#keptBytes += WORD_OVERHEAD_BYTES + argument.length;
        this.#bulkStart = '';
      }
      this.#offset = end + 2;
      this.#searchFrom = this.#offset;
      this.#bulkBytes = -1;
      this.#argumentsLeft--;
    }
    this.#isDiscarding = false;
    const request = this.#arguments;
    this.#arguments = [];
    return request;
  }

  /** Returns the arguments parsed so far, at least one, and starts discarding the rest. */
  #discardRest(): string[] {
    this.#isDiscarding = true;
    const request = this.#arguments.length === 0 ? [''] : this.#arguments;
    this.#arguments = [];
    return request;
  }

  #checkBulkLength(length: number): number {
    const { maxBulkBytes } = this.limits;
    const isStranger = this.limits === PRE_AUTH_LIMITS;
    // The negated comparison also rejects NaN.
    if (!(length >= 0) || (length > maxBulkBytes && isStranger)) {
      throw new ProtocolError(`${this.#lengthErrorWord(length)} bulk length`);
    }
    this.#argumentBytes += length;
    const beyond = this.#findLimitError(length);
    if (beyond === null) return length;
    if (isStranger || this.#argumentBytes > MAX_DISCARDED_BYTES) throw new ProtocolError(beyond);
    if (!this.#isDiscarding) this.#limitError = beyond;
    return length;
  }

  #findLimitError(length: number): string | null {
    const { maxArguments, maxBulkBytes, maxRequestBytes } = this.limits;
    const kept = this.#arguments.length;
    if (kept > 0 && kept + this.#argumentsLeft > maxArguments)
      return `a request of more than ${maxArguments} arguments`;
    if (length > maxBulkBytes) {
      return `an argument of ${length} bytes is longer than maxCommandBytes, ${maxBulkBytes}`;
    }
    return this.#argumentBytes > maxRequestBytes ? `a request of more than ${maxRequestBytes} bytes` : null;
  }

  /**
   * Parses the number between the type byte and the line end. Returns NaN if it is invalid, or null if it is
   * incomplete.
   */
  #parseNumber(tooLong: string): number | null {
    const buffer = this.#buffer;
    const start = this.#offset + 1;
    const limit = Math.min(this.#end, start + MAX_NUMBER_BYTES);
    let at = start;
    while (at < limit && buffer[at] !== LF) at++;
    if (at === limit) {
      if (limit === this.#end) return null;
      throw new ProtocolError(tooLong);
    }
    this.#offset = at + 1;
    this.#searchFrom = this.#offset;
    return buffer[at - 1] === CR ? parseDigits(buffer, start, at - 1) : Number.NaN;
  }

  /** Returns the next line without its terminator, or null if it is incomplete. */
  #readLine(): string | null {
    const from = Math.max(this.#searchFrom, this.#offset);
    const found = this.#buffer.subarray(0, this.#end).indexOf(LF, from);
    const length = (found < 0 ? this.#end : found) - this.#offset;
    if (length > MAX_LINE_BYTES) throw new ProtocolError('too big inline request');
    if (found < 0) {
      this.#searchFrom = this.#end;
      return null;
    }
    const end = found > this.#offset && this.#buffer[found - 1] === CR ? found - 1 : found;
    const line = this.#buffer.toString('latin1', this.#offset, end);
    this.#offset = found + 1;
    this.#searchFrom = this.#offset;
    return line;
  }

  /** Returns the word that Redis's error uses for an unacceptable length. */
  #lengthErrorWord(length: number): string {
    return this.limits === PRE_AUTH_LIMITS && length > 0 ? 'unauthenticated' : 'invalid';
  }

  #releaseBuffer(): null {
    if (this.#buffer.length > MAX_IDLE_BUFFER_BYTES || !this.#ownsBuffer) {
      this.#buffer = NO_BYTES;
      this.#ownsBuffer = false;
    }
    this.#offset = 0;
    this.#end = 0;
    this.#searchFrom = 0;
    return null;
  }

  /** Ensures capacity for `more` bytes, in a buffer that the parser owns and that grows by doubling. */
  #ensureCapacity(more: number): void {
    const have = this.buffered;
    if (this.#ownsBuffer && this.#end + more <= this.#buffer.length) return;
    const fits = this.#ownsBuffer && have + more <= this.#buffer.length / 2;
    // Avoid Node's buffer pool: a connection keeps this buffer, and would pin the whole pool slab.
    const target = fits
      ? this.#buffer
      : Buffer.allocUnsafeSlow(Math.max(INITIAL_BUFFER_BYTES, 2 * (have + more)));
    this.#buffer.copy(target, 0, this.#offset, this.#end);
    this.#buffer = target;
    this.#ownsBuffer = true;
    this.#searchFrom = Math.max(0, this.#searchFrom - this.#offset);
    this.#offset = 0;
    this.#end = have;
  }
}

/**
 * Parses an integer in Redis's format, without leading zeros or a plus sign. Returns NaN for anything else.
 */
function parseDigits(bytes: Buffer, from: number, to: number): number {
  const negative = bytes[from] === MINUS;
  const start = negative ? from + 1 : from;
  const length = to - start;
  if (length < 1 || length > 15 || (bytes[start] === ZERO && (length > 1 || negative))) return Number.NaN;
  let value = 0;
  for (let at = start; at < to; at++) {
    const digit = (bytes[at] ?? 0) - ZERO;
    if (digit < 0 || digit > 9) return Number.NaN;
    value = value * 10 + digit;
  }
  return negative ? -value : value;
}

function formatByte(byte: number): string {
  return byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`;
}
