import type { Socket } from 'node:net';
import {
  type BondCredentials,
  type BondEvents,
  type Clock,
  type Link,
  type LinkEvents,
  type PluginDescriptor,
  type Scheduler,
  Switchboard,
  type Transport,
  type TransportGroup,
} from '@smalti/core';
import type { WebSocket } from 'ws';
import { isLoopback, isWildcard, parseAddress, parseAddressOption } from './address.ts';
import { Admission, formatRemote } from './admission.ts';
import { BulkLanes } from './bulk-lanes.ts';
import { Dialler } from './dialler.ts';
import { HostResolver } from './host-resolver.ts';
import { Listener } from './listener.ts';
import {
  DEFAULT_WS_LIMITS,
  type WsCertificate,
  type WsLimits,
  type WsTransport,
  type WsTransportOptions,
} from './options.ts';
import { OwnAddress } from './own-address.ts';
import { type LinkOwner, WsLink } from './ws-link.ts';

/**
 * The time of the operating system's last SYN retry before a dial times out, in milliseconds from the start
 * of the dial.
 */
const LAST_SYN_RETRY_MS = 3_000;
/** The expected maximum duration of a handshake in milliseconds: about five round trips. */
const HANDSHAKE_MS = 1_000;
const LOCAL_HANDSHAKE_MS = 250;
/**
 * The fraction of `handshakeMs` that a DNS lookup may take. The lookup thus times out before the dial does,
 * and the error names the real cause.
 */
const DNS_TIME_SHARE = 0.8;
const CUT_OFF_MESSAGE = 'this node was cut off from its peers by an injected fault';

/** A {@link Transport} over WebSockets. */
class WebSocketTransport implements WsTransport, LinkOwner {
  readonly descriptor: PluginDescriptor = Object.freeze({
    name: '@smalti/transport-ws',
    version: '0.9.0-dev',
    contract: 'transport',
    contractVersion: 1,
  });
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly limits: WsLimits;
  readonly maxMessageBytes: number;
  readonly #board: Switchboard;
  readonly #dialler: Dialler;
  readonly #bulkLanes: BulkLanes;
  readonly #admission: Admission;
  readonly #listener: Listener;
  readonly #links = new Map<WsLink, { stop(): void; trusted(): void }>();
  readonly #ownAddress = new OwnAddress();
  #isCutOff = false;
  #onIdle: (() => void) | null = null;
  #closed: Promise<void> | null = null;

  constructor(options: WsTransportOptions) {
    const { clock, scheduler, random, hasher, logger, tls, followTls = false } = options;
    this.clock = clock;
    this.scheduler = scheduler;
    this.limits = { ...DEFAULT_WS_LIMITS, ...options.limits };
    this.maxMessageBytes = this.limits.maxMessageBytes;
    const connect = (address: string, events: LinkEvents): Link => this.#connect(address, events);
    this.#board = new Switchboard({ clock, scheduler, random, hasher, logger, limits: this.limits, connect });
    const onRejected = this.#board.turnedAway.bind(this.#board);
    const { lookup } = new HostResolver(clock, this.limits.handshakeMs * DNS_TIME_SHARE);
    this.#dialler = new Dialler({ tls, followTls, maxMessageBytes: this.maxMessageBytes, lookup });
    const dialler = this.#dialler;
    this.#bulkLanes = new BulkLanes(hasher, { dialler, clock, random, logger, limits: this.limits });
    this.#admission = new Admission(clock, this.limits, onRejected);
    this.#listener = new Listener({
      tls,
      maxMessageBytes: this.maxMessageBytes,
      admission: this.#admission,
      onRejected,
      onConnection: (lane, ws, socket) => {
        if (lane === 'control') this.#onConnection(ws, socket);
        else this.#bulkLanes.accept(ws, socket, this.#admission, onRejected);
      },
    });
  }

  get address(): string {
    return this.#ownAddress.address;
  }

  isPlace(address: string): boolean {
    return !isWildcard(parseAddress(address)?.host ?? '');
  }

  hasMovedFrom(listed: string): boolean {
    return this.#ownAddress.hasMovedFrom(listed);
  }

  /**
   * The longest time from this node's start until a peer that keeps dialling reaches it. On loopback, a dial
   * to a closed port is refused at once, so only the redial pause counts. A dial to a dead host hangs
   * instead: the operating system retries after 1 and 3 seconds, and the dial times out after `handshakeMs`.
   */
  get reachedWithinMs(): number {
    const { handshakeMs, redialMaxMs } = this.limits;
    if (!this.#ownAddress.isKnowable) return 0;
    if (isLoopback(parseAddress(this.address)?.host ?? '')) return redialMaxMs + LOCAL_HANDSHAKE_MS;
    return Math.max(0, handshakeMs - LAST_SYN_RETRY_MS) + redialMaxMs + HANDSHAKE_MS;
  }

  async listen({ listen, advertise, namedAt }: WsTransportOptions): Promise<void> {
    const advertised = advertise === undefined ? null : parseAddressOption('advertise', advertise);
    const named = namedAt === undefined ? null : parseAddressOption('namedAt', namedAt);
    if (advertised !== null && !isWildcard(advertised.host)) this.#ownAddress.advertise(advertised);
    if (named !== null && !isWildcard(named.host)) this.#ownAddress.name(named);
    if (listen === null) return;
    const at = parseAddressOption('listen', listen);
    const port = await this.#listener.listen(at);
    this.#ownAddress.listen({ host: at.host, port: advertised?.port ?? port });
  }

  attach(credentials: BondCredentials, events: BondEvents): TransportGroup {
    return this.#board.attach(credentials, events);
  }

  renewCertificate(certificate: WsCertificate): void {
    // Update the listener first, because it validates the certificate.
    this.#listener.renewCertificate(certificate);
    this.#dialler.renewCertificate(certificate);
  }

  cutOff(isCutOff: boolean): void {
    this.#isCutOff = isCutOff;
    if (!isCutOff) return;
    for (const link of [...this.#links.keys()]) link.lost('LINK_LOST', CUT_OFF_MESSAGE);
  }

  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  openBulk(link: WsLink): void {
    this.#bulkLanes.open(link);
  }

  proven(link: WsLink, channel: number, secret: Uint8Array): void {
    this.#links.get(link)?.trusted();
    this.#ownAddress.connected(link.localHost, true);
    this.#bulkLanes.proven(link, channel, secret);
  }

  forgotten(link: WsLink, channel: number): void {
    this.#bulkLanes.forgotten(link, channel);
  }

  ended(link: WsLink): void {
    this.#links.get(link)?.stop();
    this.#links.delete(link);
    this.#bulkLanes.ended(link);
    if (this.#links.size === 0) this.#onIdle?.();
  }

  async #close(): Promise<void> {
    const idle = new Promise<void>((resolve) => {
      this.#onIdle = resolve;
    });
    // Stop accepting first, or closing would also have to wait for new links.
    this.#listener.stop();
    this.#board.close();
    if (this.#links.size > 0) await idle;
    await this.#listener.close();
  }

  #connect(address: string, events: LinkEvents): Link {
    const link = new WsLink(this, address, true);
    link.listen(events);
    let unwatch = (): void => {};
    if (this.#isCutOff) {
      const timer = this.clock.setTimer(0, () => link.lost('LINK_LOST', CUT_OFF_MESSAGE));
      this.#links.set(link, { stop: () => timer.cancel(), trusted: () => {} });
      return link;
    }
    const stop = this.#dialler.begin(address, 'control', {
      connected: (ws, socket) => {
        this.#ownAddress.connected(socket.localAddress ?? '', false);
        unwatch = this.#limitUnauthenticated(link, socket);
        link.attach('control', ws, socket);
      },
      failed: (code, detail) => link.lost(code, detail),
    });
    this.#links.set(link, { stop, trusted: () => unwatch() });
    return link;
  }

  #onConnection(ws: WebSocket, socket: Socket): void {
    if (this.#closed !== null || this.#isCutOff) {
      ws.terminate();
      return;
    }
    this.#ownAddress.connected(socket.localAddress ?? '', false);
    const link = new WsLink(this, formatRemote(socket), false);
    this.#links.set(link, { stop: () => {}, trusted: () => this.#admission.trust(socket) });
    link.attach('control', ws, socket);
    link.listen(this.#board.accept(link));
  }

  /**
   * Limits the bytes that an unauthenticated peer may send on an outgoing connection. Returns a function that
   * lifts the limit.
   */
  #limitUnauthenticated(link: WsLink, socket: Socket): () => void {
    let bytes = 0;
    let trusted = false;
    const onData = (chunk: Buffer): void => {
      bytes += chunk.length;
      if (trusted || bytes <= this.limits.strangerBytes) return;
      unwatch();
      const much = `received more than ${this.limits.strangerBytes} bytes from ${link.address} before authentication`;
      link.lost('BAD_HANDSHAKE', `${much}: check that the address is a Smalti node`);
    };
    const unwatch = (): void => {
      trusted = true;
      socket.off('data', onData);
    };
    // This listener runs after the WebSocket's own listener. If a chunk holds the peer's authentication proof
    // and more data, the limit is therefore lifted before that data is counted.
    socket.on('data', onData);
    return unwatch;
  }
}

/**
 * Creates a WebSocket transport, and starts listening at `options.listen`. It is the default of `openSmalti`.
 * To use it in `composeNode`, pass `plugins: { transport: wsTransport }`.
 *
 * @throws SmaltiError `ADDRESS_IN_USE` if the port is taken; `BAD_OPTION` if an address is invalid or does
 * not belong to this machine. The `BAD_OPTION` error is `retryable` if the machine may still get the address,
 * as during boot.
 *
 * @example
 * ```ts
 * import { nodePlatform, wsTransport } from 'smalti/toolkit';
 *
 * const transport = await wsTransport({ ...nodePlatform(), listen: '127.0.0.1:9001' });
 * ```
 */
export async function wsTransport(options: WsTransportOptions): Promise<WsTransport> {
  const transport = new WebSocketTransport(options);
  await transport.listen(options);
  return transport;
}

// A node recognizes its default plugin by this mark, even if it comes from another copy of this package.
Object.defineProperty(wsTransport, Symbol.for('@smalti/built-in'), { value: wsTransport });
