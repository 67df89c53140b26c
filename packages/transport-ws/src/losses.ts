import type { Refusal } from '@smalti/core';

const CODES: Readonly<Record<string, readonly [Refusal['code'], string]>> = {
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
const UNREACHED: ReadonlySet<string> = new Set([
  'ECONNREFUSED',
  'ENOTFOUND',
  'EAI_AGAIN',
  'ETIMEDOUT',
  'EHOSTUNREACH',
  'ENETUNREACH',
]);

/** Returns true if the error occurred after the peer was reached. Such an error counts as a protocol mismatch. */
export function wasReached(error: Error): boolean {
  return !UNREACHED.has((error as NodeJS.ErrnoException).code ?? '');
}

/** Translates a socket error into the `code` and `detail` of a `Refusal`. */
export function lossOf(error: Error, address: string): [code: Refusal['code'], detail: string] {
  const { code: name = '' } = error as NodeJS.ErrnoException;
  const known = CODES[name];
  if (known) return [known[0], `${address}: ${known[1]}`];
  if (name.startsWith('WS_ERR_')) {
    return [
      'BAD_MESSAGE',
      `${address}: invalid WebSocket data: ${error.message}: check that it is a Smalti node`,
    ];
  }
  if (/^(ERR_TLS|ERR_SSL|CERT_|DEPTH_|SELF_|UNABLE_|EPROTO)/.test(name)) {
    const advice = 'check that both use TLS, and that each trusts the certificate of the other';
    return ['BAD_HANDSHAKE', `${address}: TLS failed: ${error.message}: ${advice}`];
  }
  if (name.startsWith('HPE_') || /socket hang up|Sec-WebSocket|Upgrade/i.test(error.message)) {
    const advice = 'check that the address is a Smalti node, and that both use TLS or neither does';
    return ['BAD_HANDSHAKE', `${address}: the WebSocket handshake failed (${error.message}): ${advice}`];
  }
  return ['LINK_LOST', `${address}: ${error.message}`];
}
