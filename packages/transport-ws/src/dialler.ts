import type { LookupFunction, Socket } from 'node:net';
import type { Lane, Refusal } from '@smalti/core';
import { WebSocket } from 'ws';
import { formatAddress, parseAddress } from './address.ts';
import type { WsCertificate, WsTlsOptions } from './options.ts';
import {
  describeSocketError,
  isPlaintextReply,
  mayBeTlsMismatch,
  PEER_PORT_ADVICE,
} from './socket-errors.ts';
import { commonSettings, LANE_PATHS, writeZeroMask } from './ws-settings.ts';

/** The outcome of a dial. Exactly one method is called, once, and never synchronously from `begin`. */
export interface DialEvents {
  connected(ws: WebSocket, socket: Socket): void;
  failed(code: Refusal['code'], detail: string): void;
}

/** The dependencies of a {@link Dialler}. */
export interface DiallerDeps {
  readonly tls: WsTlsOptions | undefined;
  /** If true, a node without `tls` also connects to peers that use TLS. */
  readonly followTls: boolean;
  readonly maxMessageBytes: number;
  readonly lookup: LookupFunction;
}

/** The reason why a connection attempt has failed. */
interface Failure {
  readonly code: Refusal['code'];
  readonly detail: string;
  /** True if the peer was reachable, so that retrying with the opposite TLS setting might succeed. */
  readonly mayDiffer: boolean;
  /** True if the attempt used TLS, and the peer answered without it. */
  readonly isPlaintextPeer?: boolean;
}

/** The outcome of a single connection attempt. */
interface AttemptEvents {
  connected(ws: WebSocket, socket: Socket): void;
  failed(failure: Failure): void;
}

/** Opens outgoing connections. */
export class Dialler {
  #tls: WsTlsOptions | undefined;
  readonly #followsTls: boolean;
  readonly #maxMessageBytes: number;
  readonly #lookup: LookupFunction;
  /** The addresses last reached over TLS. Used only if this node has no TLS configuration. */
  readonly #tlsAddresses = new Set<string>();

  constructor({ tls, followTls, maxMessageBytes, lookup }: DiallerDeps) {
    this.#lookup = lookup;
    this.#tls = tls;
    this.#followsTls = followTls && tls === undefined;
    this.#maxMessageBytes = maxMessageBytes;
  }

  /** Uses a new certificate for future outgoing connections. */
  renewCertificate(certificate: WsCertificate): void {
    if (this.#tls !== undefined) this.#tls = { ...this.#tls, ...certificate };
  }

  /** Starts to dial a connection for a lane. Returns a function that cancels the dial. */
  begin(address: string, lane: Lane, events: DialEvents): () => void {
    const place = parseAddress(address);
    let over = false;
    let stop = (): void => {};
    const once = (outcome: () => void): void => {
      if (over) return;
      over = true;
      outcome();
    };
    const rest = `://${place ? formatAddress(place) : ''}${LANE_PATHS[lane]}`;
    // Some hosts pass `parseAddress` but are invalid, such as 256.1.1.1.
    if (!place || place.port === 0 || !URL.canParse(`ws${rest}`)) {
      const detail = `cannot connect to ${JSON.stringify(address.slice(0, 80))}: an address must be host:port`;
      void Promise.resolve().then(() => once(() => events.failed('LINK_LOST', detail)));
      return () => once(() => {});
    }
    const attempt = (secure: boolean, earlier: Failure | null): void => {
      stop = this.#connect(address, `${secure ? 'wss' : 'ws'}${rest}`, {
        connected: (ws, socket) => {
          if (secure) this.#tlsAddresses.add(address);
          else this.#tlsAddresses.delete(address);
          once(() => events.connected(ws, socket));
        },
        failed: (failure) => {
          if (over) return;
          if (this.#followsTls && earlier === null && failure.mayDiffer) return attempt(!secure, failure);
          // If trying TLS shows that the peer has none, the attempt without TLS has the real cause.
          const { code, detail } = failure.isPlaintextPeer ? (earlier ?? failure) : failure;
          once(() => events.failed(code, detail));
        },
      });
    };
    const secure = this.#tls !== undefined || (this.#followsTls && this.#tlsAddresses.has(address));
    attempt(secure, null);
    return () => {
      once(() => {});
      stop();
    };
  }

  /** Makes one connection attempt. Returns a function that cancels it. */
  #connect(address: string, url: string, events: AttemptEvents): () => void {
    const ws = new WebSocket(url, {
      ...commonSettings(this.#maxMessageBytes),
      ...this.#tlsSettings(),
      lookup: this.#lookup,
      generateMask: writeZeroMask,
      followRedirects: false,
    });
    let socket: Socket | null = null;
    let over = false;
    const fail = (failure: Failure): void => {
      if (over) return;
      over = true;
      events.failed(failure);
    };
    ws.on('upgrade', (response) => {
      socket = response.socket;
    });
    ws.on('open', () => {
      if (over || !socket) return;
      over = true;
      events.connected(ws, socket);
    });
    ws.on('error', (error) => {
      const [code, detail] = describeSocketError(error, address);
      fail({ code, detail, mayDiffer: mayBeTlsMismatch(error), isPlaintextPeer: isPlaintextReply(error) });
    });
    ws.on('close', () => {
      const detail = `${address}: the connection was closed before it was established`;
      fail({ code: 'LINK_LOST', detail, mayDiffer: true });
    });
    ws.on('unexpected-response', (_request, response) => {
      const status = response.statusCode ?? 0;
      response.destroy();
      const detail = `${address} responded with HTTP status ${status}: ${PEER_PORT_ADVICE}`;
      fail({ code: 'BAD_HANDSHAKE', detail, mayDiffer: false });
      ws.terminate();
    });
    return () => {
      over = true;
      ws.terminate();
    };
  }

  #tlsSettings(): object {
    const tls = this.#tls;
    if (!tls) return this.#followsTls ? { rejectUnauthorized: false, minVersion: 'TLSv1.3' } : {};
    return {
      cert: tls.cert,
      key: tls.key,
      minVersion: 'TLSv1.3',
      rejectUnauthorized: tls.verify ?? true,
      ...(tls.ca === undefined ? {} : { ca: tls.ca }),
      ...(tls.servername === undefined ? {} : { servername: tls.servername }),
    };
  }
}
