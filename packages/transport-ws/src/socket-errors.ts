import type { Refusal } from '@smalti/core';

/** A node has up to three ports, and only one of them accepts peers. */
export const PEER_PORT_ADVICE =
  'check that the address is the peer port (--listen) of a Smalti node, not its HTTP or Redis port';
/** A proxy that reads WebSockets cannot pass an encrypted link. */
export const PROXY_ADVICE =
  'if a proxy between the nodes reads WebSockets, let it forward TCP instead, or set --plaintext-peers on all ' +
  'nodes (plaintextPeers in openSmalti, plaintext in wsTransport)';
const PORT_TLS_ADVICE = `${PEER_PORT_ADVICE}, and that it supports TLS if this node has a certificate`;

const REFUSALS_BY_CODE: Readonly<Record<string, readonly [Refusal['code'], string]>> = {
  ECONNREFUSED: ['LINK_LOST', 'connection refused: check the address, and that the node is running'],
  ENOTFOUND: ['LINK_LOST', 'host not found: check the address'],
  EAI_AGAIN: ['LINK_LOST', 'the host name lookup failed or timed out: check the name servers'],
  ETIMEDOUT: ['LINK_LOST', 'connection timed out: check the address, and any firewall in between'],
  EHOSTUNREACH: ['LINK_LOST', 'host unreachable'],
  ENETUNREACH: ['LINK_LOST', 'network unreachable'],
  ECONNRESET: ['LINK_LOST', 'the connection was reset by the peer or the network'],
  EPIPE: ['LINK_LOST', 'the peer closed the connection'],
  WS_ERR_UNSUPPORTED_MESSAGE_LENGTH: [
    'FRAME_TOO_LARGE',
    'received a frame larger than maxMessageBytes: use the same limits on all nodes',
  ],
  WS_ERR_UNSUPPORTED_DATA_PAYLOAD_LENGTH: [
    'FRAME_TOO_LARGE',
    'received a frame larger than maxMessageBytes: use the same limits on all nodes',
  ],
};

/** Error codes that mean the peer was never reached. */
const UNREACHED_CODES: ReadonlySet<string> = new Set([
  'ECONNREFUSED',
  'ENOTFOUND',
  'EAI_AGAIN',
  'ETIMEDOUT',
  'EHOSTUNREACH',
  'ENETUNREACH',
]);

/** Returns true if the peer was reached, and the opposite TLS setting might therefore succeed. */
export function mayBeTlsMismatch(error: Error): boolean {
  return !UNREACHED_CODES.has((error as NodeJS.ErrnoException).code ?? '') && !isRedisReply(error);
}

/**
 * Returns true if the error shows only that the connection has ended. A restarting proxy causes that, and so
 * does a health check.
 */
export function isConnectionLoss({ code }: NodeJS.ErrnoException): boolean {
  return (
    code === 'ECONNRESET' || code === 'EPIPE' || code === 'ETIMEDOUT' || code === 'HPE_INVALID_EOF_STATE'
  );
}

/**
 * Returns true if a TLS connection was answered with something that is not TLS at all, so that no certificate
 * is at fault.
 */
export function isPlaintextReply(error: Error): boolean {
  return /wrong.version.number|packet.length.too.long|InvalidContentType/i.test(error.message);
}

/** Node.js attaches the bytes that its HTTP parser has rejected. */
function isRedisReply(error: Error & { readonly rawPacket?: unknown }): boolean {
  return /^-[A-Z]+ /.test(String(error.rawPacket));
}

/** Translates a socket error into the `code` and `detail` of a `Refusal`. */
export function describeSocketError(error: Error, address: string): [code: Refusal['code'], detail: string] {
  const { code: name = '' } = error as NodeJS.ErrnoException;
  const known = REFUSALS_BY_CODE[name];
  if (known) return [known[0], `${address}: ${known[1]}`];
  if (isRedisReply(error))
    return ['BAD_HANDSHAKE', `${address} responded in the Redis protocol: ${PEER_PORT_ADVICE}`];
  if (name.startsWith('WS_ERR_')) {
    return ['BAD_MESSAGE', `${address}: invalid WebSocket data: ${error.message}: ${PEER_PORT_ADVICE}`];
  }
  if (isPlaintextReply(error))
    return [
      'BAD_HANDSHAKE',
      `${address}: TLS failed, because the port does not speak it: ${PORT_TLS_ADVICE}`,
    ];
  if (/^(ERR_TLS|ERR_SSL|CERT_|DEPTH_|SELF_|UNABLE_|EPROTO)/.test(name)) {
    const advice = 'check that both use TLS, and that each trusts the certificate of the other';
    return ['BAD_HANDSHAKE', `${address}: TLS failed: ${error.message}: ${advice}`];
  }
  if (name.startsWith('HPE_') || /Sec-WebSocket|Upgrade/i.test(error.message)) {
    return [
      'BAD_HANDSHAKE',
      `${address}: the WebSocket handshake failed (${error.message}): ${PORT_TLS_ADVICE}`,
    ];
  }
  return ['LINK_LOST', `${address}: ${error.message}`];
}
