import { createHash, randomBytes, X509Certificate } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { WebSocket } from 'ws';

/** An established WebSocket of one lane. */
export interface Connection {
  readonly ws: WebSocket;
  readonly socket: Socket;
  /**
   * The channel binding, which is empty without TLS. The two ends get the same bytes only if no relay has
   * terminated TLS between them.
   */
  readonly binding: Uint8Array;
}

const BINDING_BYTES = 32;
const EXPORTER_LABEL = 'EXPORTER-smalti-bond';
const CERTIFICATE_LABEL = 'smalti binding to the certificate';

/** Deno has no TLS exporter. */
const HAS_EXPORTER = typeof TLSSocket.prototype.exportKeyingMaterial === 'function';
const NO_EXPORTER_HEADER = 'smalti-no-exporter';

/** The headers of this node's upgrade requests, which announce whether it lacks the exporter. */
export const BINDING_HEADERS: Readonly<Record<string, string>> = HAS_EXPORTER
  ? {}
  : { [NO_EXPORTER_HEADER]: '1' };
/** The same headers, for its upgrade responses. */
export const BINDING_HEADER_LINES = Object.entries(BINDING_HEADERS).map((header) => header.join(': '));

/** Returns the channel binding of a connection that this node has dialled, given the response's headers. */
export function outgoingBinding(socket: Socket, headers: IncomingHttpHeaders): Uint8Array {
  const exporters = { dialler: HAS_EXPORTER, acceptor: !(NO_EXPORTER_HEADER in headers) };
  return bind(socket, exporters, (secure) => secure.getPeerCertificate().raw);
}

/**
 * Returns the channel binding of a connection that this node has accepted, given the request's headers and
 * the node's certificate in PEM.
 */
export function incomingBinding(
  socket: Socket,
  headers: IncomingHttpHeaders,
  certificate: string | Uint8Array,
): Uint8Array {
  const exporters = { dialler: !(NO_EXPORTER_HEADER in headers), acceptor: HAS_EXPORTER };
  return bind(socket, exporters, () => new X509Certificate(Buffer.from(certificate)).raw);
}

/**
 * Binds to the TLS exporter (RFC 9266) or, if an end lacks it, to the accepting side's certificate (RFC
 * 5929). The latter also covers which end lacks it, so that a relay cannot choose it for two ends that have
 * one.
 */
function bind(
  socket: Socket,
  { dialler, acceptor }: { readonly dialler: boolean; readonly acceptor: boolean },
  certificateOf: (socket: TLSSocket) => Uint8Array,
): Uint8Array {
  if (!(socket instanceof TLSSocket)) return new Uint8Array(0);
  try {
    if (dialler && acceptor)
      return socket.exportKeyingMaterial(BINDING_BYTES, EXPORTER_LABEL, Buffer.alloc(0));
    return createHash('sha256')
      .update(`${CERTIFICATE_LABEL} ${dialler} ${acceptor} `)
      .update(certificateOf(socket))
      .digest();
  } catch {
    // A destroyed socket has no binding, although its data may still be read. An empty binding would pass for
    // plain text, whereas a random one matches nothing.
    return randomBytes(BINDING_BYTES);
  }
}
