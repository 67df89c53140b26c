import type { BondCredentials, BondEvents, TransportGroup } from '../../../contracts/transport/transport.ts';
import { SmaltiError } from '../../../errors/smalti-error.ts';
import { type BondLimits, DEFAULT_BOND_LIMITS } from '../bonding/limits.ts';
import { Switchboard, type SwitchboardDeps } from '../bonding/switchboard.ts';
import { MAX_SEGMENT_BYTES } from './segments.ts';
import { type ByteStream, discard, StreamLink, type StreamLinkDeps } from './stream-link.ts';

const DEFAULT_BULK_WINDOW_BYTES = 256 * 1024;
const MAX_UNAUTHENTICATED_STREAMS = 64;
/** All unauthenticated streams together may have sent this much, which bounds their pending handshakes. */
const MAX_UNAUTHENTICATED_BYTES = 8 * 1024 * 1024;

/**
 * The options of {@link StreamLinks}. A node passes the platform ports (`clock`, `scheduler` and so on) to
 * the function in `plugins.transport`.
 */
export interface StreamLinksOptions<Stream extends ByteStream = ByteStream>
  extends Omit<SwitchboardDeps, 'limits' | 'connect'> {
  /**
   * Opens a stream to an address. The stream may still be connecting. If this function throws or rejects, the
   * address is dialled again later. `signal` aborts if the link ends while the returned promise is pending.
   */
  readonly dial: (address: string, signal: AbortSignal) => Stream | Promise<Stream>;
  /**
   * Returns the channel binding of a connected stream, such as a TLS exporter value. By default there is
   * none.
   */
  readonly binding?: (stream: Stream) => Uint8Array;
  /** Overrides the limits. A field that is left out has its default. */
  readonly limits?: Partial<BondLimits>;
  /**
   * The bulk bytes that may be in flight on one stream: at least 16 KiB, and 256 KiB by default. At most this
   * much bulk data can be ahead of a heartbeat. A transfer moves at most this much in each round trip.
   */
  readonly bulkWindowBytes?: number;
}

/**
 * Turns duplex byte streams into links, with framing, lanes and backpressure, and runs a {@link Switchboard}
 * on them. A transport supplies only a dialler and a listener. Peers are authenticated, but encryption is the
 * stream's job. See the [guide](docs/toolkit/transports.md).
 */
export class StreamLinks<Stream extends ByteStream = ByteStream> {
  /** The value for `Transport.maxMessageBytes`. */
  readonly maxMessageBytes: number;
  readonly #deps: StreamLinkDeps<Stream>;
  readonly #board: Switchboard;
  readonly #links = new Set<StreamLink<Stream>>();
  #isClosed = false;

  /** @throws SmaltiError `BAD_OPTION` if `bulkWindowBytes` is too small. */
  constructor(options: StreamLinksOptions<Stream>) {
    const { bulkWindowBytes = DEFAULT_BULK_WINDOW_BYTES } = options;
    if (!(bulkWindowBytes >= MAX_SEGMENT_BYTES))
      throw new SmaltiError(
        'BAD_OPTION',
        `bulkWindowBytes must be at least ${MAX_SEGMENT_BYTES}, not ${bulkWindowBytes}`,
      );
    const limits = { ...DEFAULT_BOND_LIMITS, ...options.limits };
    this.maxMessageBytes = limits.maxMessageBytes;
    this.#deps = { ...options, limits, bulkWindowBytes };
    this.#board = new Switchboard({
      ...options,
      limits,
      connect: (address, events) => {
        const link = this.#createLink(address);
        link.dial((signal) => options.dial(address, signal), events);
        return link;
      },
    });
  }

  /**
   * Takes over a stream that the listener has accepted. `address` names its remote end, as `host:port` if it
   * has a host.
   */
  accept(stream: Stream, address: string): void {
    if (this.#isClosed) {
      discard(stream);
      return;
    }
    const link = this.#createLink(address);
    link.accept(stream, this.#board.accept(link));
    this.#limitStrangers();
    if (link.isStranger) stream.on('data', () => link.isStranger && this.#limitBytesOfStrangers());
  }

  /** Attaches a group. This implements `Transport.attach`. */
  attach(credentials: BondCredentials, events: BondEvents): TransportGroup {
    return this.#board.attach(credentials, events);
  }

  /**
   * Notifies all peers, and resolves when all streams are destroyed, within a second. The transport must
   * close its listener itself.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#board.close();
    await Promise.all([...this.#links].map(({ ended }) => ended));
  }

  #createLink(address: string): StreamLink<Stream> {
    const link = new StreamLink(this.#deps, address);
    this.#links.add(link);
    void link.ended.then(() => this.#links.delete(link));
    return link;
  }

  #limitBytesOfStrangers(): void {
    const strangers = [...this.#links].filter(({ isStranger }) => isStranger);
    const sizes = strangers.map((link) => link.received());
    if (sizes.reduce((sum, size) => sum + size, 0) <= MAX_UNAUTHENTICATED_BYTES) return;
    strangers[sizes.indexOf(Math.max(...sizes))]?.destroy(
      'TOO_MANY',
      `unauthenticated connections have sent more than ${MAX_UNAUTHENTICATED_BYTES} bytes: something other than a member is connecting to this node`,
    );
  }

  /**
   * Drops the oldest unauthenticated stream of the host that has most of them, so that one host cannot lock
   * the members out.
   */
  #limitStrangers(): void {
    const strangers = [...this.#links].filter(({ isStranger }) => isStranger);
    if (strangers.length <= MAX_UNAUTHENTICATED_STREAMS) return;
    const hosts = strangers.map(({ address }) => address.replace(/:\d+$/, ''));
    const counts = hosts.map((host) => hosts.filter((other) => other === host).length);
    strangers[counts.indexOf(Math.max(...counts))]?.destroy(
      'TOO_MANY',
      `there are ${strangers.length} unauthenticated connections: something other than a member is connecting to this node`,
    );
  }
}
