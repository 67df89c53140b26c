import type { IncomingMessage } from 'node:http';
import type { LookupFunction } from 'node:net';
import type { Lane, Refusal } from '@smalti/core';
import { formatAddress, parseAddress } from '@smalti/core/transport';
import { WebSocket } from 'ws';
import { BINDING_HEADERS, type Connection, outgoingBinding } from './connection.ts';
import type { WsCertificate, WsTlsOptions } from './options.ts';
import {
  describeSocketError,
  isPlaintextReply,
  mayBeTlsMismatch,
  PEER_PORT_ADVICE,
  PROXY_ADVICE,
} from './socket-errors.ts';
import { SELF_SIGNED_SETTINGS, TLS_VERSIONS } from './tls-settings.ts';
import { commonSettings, LANE_PATHS, writeZeroMask } from './ws-settings.ts';

/** The URL scheme of a connection: `wss` with TLS, and `ws` without. */
export type Scheme = 'ws' | 'wss';

/** The outcome of a dial. Exactly one method is called, once, and never synchronously from `begin`. */
export interface DialEvents {
  connected(connection: Connection): void;
  failed(code: Refusal['code'], detail: string): void;
}

/** The dependencies of a {@link Dialler}. */
export interface DiallerDeps {
  readonly tls: WsTlsOptions | undefined;
  readonly maxMessageBytes: number;
  readonly lookup: LookupFunction;
}

/** The reason why a connection attempt has failed. */
interface Failure {
  readonly code: Refusal['code'];
  readonly detail: string;
  /** True if the peer was reachable, so that retrying with the other scheme might succeed. */
  readonly mayDiffer: boolean;
  /** True if the attempt used TLS, and the peer answered without it. */
  readonly isPlaintextPeer?: boolean;
}

/** The outcome of a single connection attempt. */
interface AttemptEvents {
  connected(connection: Connection): void;
  failed(failure: Failure): void;
}

/** Opens outgoing connections. */
export class Dialler {
  #tls: WsTlsOptions | undefined;
  readonly #maxMessageBytes: number;
  readonly #lookup: LookupFunction;

  constructor({ tls, maxMessageBytes, lookup }: DiallerDeps) {
    this.#lookup = lookup;
    this.#tls = tls;
    this.#maxMessageBytes = maxMessageBytes;
  }

  /** Uses a new certificate for future outgoing connections. */
  renewCertificate(certificate: WsCertificate): void {
    if (this.#tls !== undefined) this.#tls = { ...this.#tls, ...certificate };
  }

  /**
   * Starts to dial a connection for a lane, and tries the schemes in their order. No result is remembered,
   * because the peer may be upgraded between two dials. Returns a function that cancels the dial.
   */
  begin(
    address: string,
    lane: Lane,
    [first, ...fallbacks]: readonly [Scheme, ...Scheme[]],
    events: DialEvents,
  ): () => void {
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
    const attempt = (scheme: Scheme, others: readonly Scheme[], earlier: Failure | null): void => {
      stop = this.#connect(address, `${scheme}${rest}`, {
        connected: (connection) => once(() => events.connected(connection)),
        failed: (failure) => {
          if (over) return;
          const cause = earlier === null || explainsMore(failure, earlier) ? failure : earlier;
          const [next, ...later] = others;
          if (next === undefined || !failure.mayDiffer)
            return once(() => events.failed(cause.code, cause.detail));
          // One lost connection does not show that the peer lacks TLS. The handshake would refuse a fallback
          // to plain text, and blame a proxy.
          if (earlier === null && scheme === 'wss' && failure.code === 'LINK_LOST')
            attempt(scheme, others, cause);
          else attempt(next, later, cause);
        },
      });
    };
    attempt(first, fallbacks, null);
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
      headers: BINDING_HEADERS,
      lookup: this.#lookup,
      generateMask: writeZeroMask,
      followRedirects: false,
    });
    let upgrade: IncomingMessage | null = null;
    let over = false;
    const fail = (failure: Failure): void => {
      if (over) return;
      over = true;
      events.failed(failure);
    };
    ws.on('upgrade', (response) => {
      upgrade = response;
    });
    ws.on('open', () => {
      if (over || !upgrade) return;
      over = true;
      const { socket, headers } = upgrade;
      events.connected({ ws, socket, binding: outgoingBinding(socket, headers) });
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
      const advice = url.startsWith('wss') && !this.#tls ? `; ${PROXY_ADVICE}` : '';
      const detail = `${address} responded with HTTP status ${status}: ${PEER_PORT_ADVICE}${advice}`;
      fail({ code: 'BAD_HANDSHAKE', detail, mayDiffer: true });
      ws.terminate();
    });
    return () => {
      over = true;
      ws.terminate();
    };
  }

  #tlsSettings(): object {
    const tls = this.#tls;
    if (!tls) return { ...SELF_SIGNED_SETTINGS, rejectUnauthorized: false };
    return {
      cert: tls.cert,
      key: tls.key,
      ...TLS_VERSIONS,
      rejectUnauthorized: tls.verify ?? true,
      ...(tls.ca === undefined ? {} : { ca: tls.ca }),
      ...(tls.servername === undefined ? {} : { servername: tls.servername }),
    };
  }
}

/** Returns true if a later attempt's failure is closer to the real cause than an earlier one. */
function explainsMore(later: Failure, earlier: Failure): boolean {
  if (later.isPlaintextPeer) return false;
  return earlier.isPlaintextPeer === true || earlier.code === 'LINK_LOST';
}
