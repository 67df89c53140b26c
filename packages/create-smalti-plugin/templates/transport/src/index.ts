import { once } from 'node:events';
import { type AddressInfo, createServer, connect as dial, type Socket } from 'node:net';
import {
  type BondLimits,
  DEFAULT_BOND_LIMITS,
  LARGEST_HANDSHAKE_BYTES,
  type Lane,
  type Link,
  type LinkEvents,
  type Refusal,
  Switchboard,
  type Transport,
} from '@smalti/core';

/** The options of the transport: the platform's services (such as the clock and the logger), and the address to listen on. */
export interface TcpOptions extends Omit<ConstructorParameters<typeof Switchboard>[0], 'limits' | 'connect'> {
  /** The `host:port` at which peers reach this node. Port 0 picks a free port. */
  readonly listen: string;
  readonly limits?: Partial<BondLimits>;
}

/** A frame is one byte for its lane, four bytes for its length, and then its payload. */
const HEADER_BYTES = 5;
const LANES: readonly Lane[] = ['control', 'bulk'];
/** The maximum overhead before the message in a frame. */
const OVERHEAD_BYTES = 64;
/** The time allowed for closing a connection, in milliseconds. */
const GOODBYE_MS = 1_000;

/**
 * Creates a transport over plain TCP. The switchboard does everything that is independent of the network: it
 * authenticates with the group key, establishes bonds and redials. The transport only provides links, which deliver
 * whole frames in order on each of two lanes.
 */
export async function tcpTransport({ listen, limits: given, ...ports }: TcpOptions): Promise<Transport> {
  const limits = { ...DEFAULT_BOND_LIMITS, ...given };
  const links = new Set<TcpLink>();
  const open = (socket: Socket, address: string): TcpLink => {
    const link = new TcpLink(socket, address, limits);
    links.add(link);
    socket.once('close', () => links.delete(link));
    return link;
  };
  const board = new Switchboard({
    ...ports,
    limits,
    connect(address, events) {
      const { host, port } = placeOf(address);
      const link = open(dial({ host, port }), address);
      link.events = events;
      return link;
    },
  });
  const server = createServer((socket) => {
    const link = open(socket, `${socket.remoteAddress}:${socket.remotePort}`);
    link.events = board.accept(link);
  });
  const { host, port } = placeOf(listen);
  // Without `exclusive`, workers of node:cluster would share the port, although each is a different node.
  server.listen({ host, port, exclusive: true });
  await once(server, 'listening');
  return {
    descriptor: { name: 'tcp', version: '0.1.0', contract: 'transport', contractVersion: 1 },
    address: `${host.includes(':') ? `[${host}]` : host}:${(server.address() as AddressInfo).port}`,
    maxMessageBytes: limits.maxMessageBytes,
    attach: (credentials, events) => board.attach(credentials, events),
    async close() {
      server.close();
      board.close();
      await Promise.all([...links].map(({ ended }) => ended));
    },
  };
}

/** One connection. It never emits an event synchronously from one of its methods, because socket events are asynchronous. */
class TcpLink implements Link {
  readonly address: string;
  readonly ended: Promise<unknown>;
  /** The event listener. It is set in the same event loop turn in which the link is created. */
  events: LinkEvents | null = null;
  readonly #socket: Socket;
  readonly #limits: BondLimits;
  readonly #waiting: Record<Lane, Uint8Array[]> = { control: [], bulk: [] };
  readonly #queued: Record<Lane, number> = { control: 0, bulk: 0 };
  #read: Buffer[] = [];
  #missing = HEADER_BYTES;
  #received = 0;
  #isTrusted = false;
  #reason: readonly [Refusal['code'], string] | null = null;

  constructor(socket: Socket, address: string, limits: BondLimits) {
    this.address = address;
    this.#socket = socket.setNoDelay();
    this.#limits = limits;
    socket.on('connect', () => this.events?.opened());
    socket.on('drain', () => this.#flush());
    socket.on('data', (chunk) => this.#take(chunk));
    socket.on('error', ({ message }) => this.#lose('LINK_LOST', `${address}: ${message}`));
    this.ended = new Promise<void>((resolve) => {
      socket.on('close', () => {
        this.#reason ??= ['LINK_LOST', `${address} closed the connection`];
        this.events?.closed(...this.#reason);
        resolve();
      });
    });
  }

  binding(): Uint8Array {
    return new Uint8Array(0);
  }

  send(lane: Lane, head: Uint8Array, body: Uint8Array): void {
    if (this.#reason !== null) return;
    const frame = Buffer.allocUnsafe(HEADER_BYTES + head.length + body.length);
    frame[0] = LANES.indexOf(lane);
    frame.writeUInt32BE(head.length + body.length, 1);
    frame.set(head, HEADER_BYTES);
    frame.set(body, HEADER_BYTES + head.length);
    this.#queued[lane] += frame.length;
    this.#waiting[lane].push(frame);
    this.#flush();
  }

  queued(lane: Lane): number {
    return this.#queued[lane];
  }

  received(): number {
    return this.#received;
  }

  proven(): void {
    this.#isTrusted = true;
  }

  forgotten(): void {}

  close(code: Refusal['code'], detail: string): void {
    if (this.#reason !== null) return;
    this.#reason = [code, detail];
    this.#flush();
    setTimeout(() => this.#socket.destroy(), GOODBYE_MS).unref();
  }

  /** Writes until the socket signals backpressure. Control frames go first, so that a transfer does not delay heartbeats. */
  #flush(): void {
    while (!this.#socket.writableNeedDrain) {
      const lane = this.#waiting.control.length > 0 ? 'control' : 'bulk';
      const frame = this.#waiting[lane].shift();
      if (frame === undefined) {
        if (this.#reason !== null) this.#socket.end();
        return;
      }
      this.#socket.write(frame, () => {
        this.#queued[lane] -= frame.length;
        const bound = lane === 'control' ? this.#limits.controlQueueBytes : this.#limits.bulkQueueBytes;
        if (this.#reason === null && this.#queued[lane] <= bound / 2) this.events?.drained(lane);
      });
    }
  }

  #take(chunk: Buffer): void {
    if (this.#reason !== null) return;
    // A partly received frame counts as a sign of life, unless it is a bulk frame.
    if (this.#read[0]?.[0] !== LANES.indexOf('bulk')) this.#received += chunk.length;
    this.#read.push(chunk);
    this.#missing -= chunk.length;
    if (this.#missing > 0) return;
    let bytes = Buffer.concat(this.#read);
    let end = this.#endOf(bytes);
    while (end <= bytes.length && this.#reason === null) {
      const lane = LANES[bytes[0] ?? 0] ?? 'control';
      if (lane === 'control') this.#received += 1;
      // Copy the frame, so that the receiver owns its memory.
      this.events?.frame(lane, new Uint8Array(bytes.subarray(HEADER_BYTES, end)));
      bytes = bytes.subarray(end);
      end = this.#endOf(bytes);
    }
    this.#read = [bytes];
    this.#missing = end - bytes.length;
  }

  /**
   * Returns the end of the first frame, or the end of its header if the header is incomplete. Unauthenticated peers may send only small
   * frames.
   */
  #endOf(bytes: Buffer): number {
    if (bytes.length < HEADER_BYTES) return HEADER_BYTES;
    const length = bytes.readUInt32BE(1);
    const most = this.#isTrusted ? this.#limits.maxMessageBytes : LARGEST_HANDSHAKE_BYTES;
    if (length > most + OVERHEAD_BYTES)
      this.#lose('FRAME_TOO_LARGE', `${this.address}: a frame of ${length} bytes`);
    return HEADER_BYTES + length;
  }

  #lose(code: Refusal['code'], detail: string): void {
    this.#reason ??= [code, detail];
    this.#socket.destroy();
  }
}

/** Parses an address. An invalid one gets port 0, on which nothing listens. */
function placeOf(address: string): { readonly host: string; readonly port: number } {
  const [, host = '', port = ''] = /^\[?([^\]]*)\]?:(\d+)$/.exec(address) ?? [];
  return { host: host || '127.0.0.1', port: Number(port) > 65_535 ? 0 : Number(port) };
}
