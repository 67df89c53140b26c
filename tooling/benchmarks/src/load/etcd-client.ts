import type { ClientHttp2Session, IncomingHttpHeaders } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { Writer } from 'protobufjs/minimal.js';
import type { Client, ClientTask, OnFailure } from './client.ts';
import * as http2 from './http2-frames.ts';
import { KEY, KEY_BYTES, makeValue, PreparedRequest } from './prepared.ts';
import type { Pair } from './shop-data.ts';

const EMPTY_BUFFER = Buffer.alloc(0);

/** Encodes messages of etcd's `rpc.proto` by field number. */
function putRequest(writer: Writer, value: Buffer): Writer {
  return writer.uint32(0x0a).bytes(KEY).uint32(0x12).bytes(value);
}

function encodeRequests({
  operation,
  bytes,
  depth,
  together,
}: ClientTask): [path: string, message: Uint8Array][] {
  if (operation === 'get') {
    return Array(depth).fill(['/etcdserverpb.KV/Range', new Writer().uint32(0x0a).bytes(KEY).finish()]);
  }
  const value = makeValue(bytes - KEY_BYTES);
  if (!together) return Array(depth).fill(['/etcdserverpb.KV/Put', putRequest(new Writer(), value).finish()]);
  const transaction = new Writer();
  // success: [{ request_put }]
  for (let i = 0; i < depth; i++) {
    putRequest(transaction.uint32(0x12).fork().uint32(0x12).fork(), value).ldelim().ldelim();
  }
  return [['/etcdserverpb.KV/Txn', transaction.finish()]];
}

/**
 * Writes one key with a put, or several in a transaction. Unlike {@link EtcdClient}, it takes any data, and
 * is not for timed loads.
 */
export function putOverGrpc(session: ClientHttp2Session, pairs: readonly Pair[]): Promise<void> {
  const isTransaction = pairs.length > 1;
  const writer = Writer.create();
  for (const [key, value] of pairs) {
    if (isTransaction) writer.uint32(0x12).fork().uint32(0x12).fork();
    writer.uint32(0x0a).string(key).uint32(0x12).string(value);
    if (isTransaction) writer.ldelim().ldelim();
  }
  const message = writer.finish();
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  const path = `/etcdserverpb.KV/${isTransaction ? 'Txn' : 'Put'}`;
  return new Promise((resolve, reject) => {
    const settle = ({ 'grpc-status': status, 'grpc-message': text }: IncomingHttpHeaders): void => {
      if (status === '0') resolve();
      else if (status !== undefined) reject(new Error(`etcd has refused a write: ${text}`));
    };
    const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
    stream.on('response', settle).on('trailers', settle).on('error', reject).resume();
    stream.end(Buffer.concat([prefix, message]));
  });
}

/**
 * A minimal gRPC client for etcd. Each request is a stream of prepared frames in which only numbers change.
 * Node.js's own HTTP/2 uses two to four times as much CPU per request. Client and server share the cores, so
 * that CPU time would be taken from etcd.
 */
export class EtcdClient implements Client {
  readonly prepared: PreparedRequest;
  readonly #socket: Socket;
  readonly #onFailure: OnFailure;
  /** For each HTTP/2 stream, the two offsets in the prepared request at which its stream id is written. */
  readonly #streamIdOffsets: (readonly [number, number])[] = [];
  /**
   * The minimum size of a successful response: the size of the requested value for a `get`, and otherwise 1.
   */
  readonly #minResponseBytes: number;
  #nextStreamId = 1;
  #unparsed: Buffer = EMPTY_BUFFER;
  #successCount = 0;
  #endedStreamCount = 0;
  #onAnswered: () => void = () => {};

  private constructor(socket: Socket, task: ClientTask, failed: OnFailure) {
    const frames: Buffer[] = [];
    let at = 0;
    for (const [path, message] of encodeRequests(task)) {
      const { headers, data } = http2.encodeGrpcRequest(path, message);
      this.#streamIdOffsets.push([at + http2.STREAM_ID_OFFSET, at + headers.length + http2.STREAM_ID_OFFSET]);
      frames.push(headers, data);
      at += headers.length + data.length;
    }
    this.prepared = new PreparedRequest(Buffer.concat(frames), task.depth);
    this.#minResponseBytes = task.operation === 'get' ? task.bytes : 1;
    this.#socket = socket;
    this.#onFailure = failed;
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('close', () => failed(new Error('etcd has closed the connection')));
    socket.on('error', failed);
    socket.write(http2.clientPreface());
  }

  static open(task: ClientTask, failed: OnFailure): Promise<EtcdClient> {
    return new Promise((resolve, reject) => {
      const socket = connect({ host: '127.0.0.1', port: task.endpoint.port });
      socket.once('error', reject);
      socket.once('connect', () => resolve(new EtcdClient(socket, task, failed)));
    });
  }

  send(answered: () => void): void {
    this.#successCount = 0;
    this.#endedStreamCount = 0;
    this.#onAnswered = answered;
    for (const [headers, data] of this.#streamIdOffsets) {
      this.prepared.bytes.writeUInt32BE(this.#nextStreamId, headers);
      this.prepared.bytes.writeUInt32BE(this.#nextStreamId, data);
      this.#nextStreamId += 2;
    }
    this.#socket.write(this.prepared.bytes);
  }

  close(): void {
    this.#socket.removeAllListeners('close');
    this.#socket.destroy();
  }

  #onData(chunk: Buffer): void {
    const bytes = this.#unparsed.length === 0 ? chunk : Buffer.concat([this.#unparsed, chunk]);
    let at = 0;
    while (bytes.length - at >= http2.HEADER_BYTES) {
      const end = at + http2.HEADER_BYTES + bytes.readUIntBE(at, 3);
      if (end > bytes.length) break;
      this.#onFrame(bytes[at + 3] ?? 0, bytes[at + 4] ?? 0, bytes.subarray(at + http2.HEADER_BYTES, end));
      at = end;
    }
    this.#unparsed = at === bytes.length ? EMPTY_BUFFER : bytes.subarray(at);
  }

  #onFrame(type: number, flags: number, payload: Buffer): void {
    switch (type) {
      case http2.DATA:
        if (payload.length > this.#minResponseBytes) this.#successCount += 1;
        break;
      case http2.HEADERS:
        if ((flags & http2.END_STREAM) !== 0) this.#checkResponse();
        break;
      case http2.SETTINGS:
        if ((flags & http2.ACK) === 0)
          this.#socket.write(http2.encodeFrame(type, http2.ACK, 0, EMPTY_BUFFER));
        break;
      case http2.PING:
        if ((flags & http2.ACK) === 0) this.#socket.write(http2.encodeFrame(type, http2.ACK, 0, payload));
        break;
      case http2.RESET:
      case http2.GOAWAY:
        this.#onFailure(new Error(`etcd refuses: ${payload.toString('latin1')}`));
        break;
    }
  }

  /**
   * Checks a complete response. A response that reports an error or a missing key is recognised by its lack
   * of the requested content.
   */
  #checkResponse(): void {
    this.#endedStreamCount += 1;
    if (this.#successCount < this.#endedStreamCount)
      this.#onFailure(new Error('etcd has refused a request, or has no such key'));
    else if (this.#endedStreamCount === this.#streamIdOffsets.length) this.#onAnswered();
  }
}
