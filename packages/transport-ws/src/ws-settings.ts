import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { LARGEST_HANDSHAKE_BYTES, SmaltiError } from '@smalti/core';
import type { ClientOptions, ServerOptions } from 'ws';
import type { WsCertificate } from './options.ts';

/** The URL path of each lane. The number is the version of the link's framing. */
export const LANE_PATHS = Object.freeze({ control: '/smalti/1/control', bulk: '/smalti/1/bulk' });

/** The allowance for message overhead around a frame of the maximum size, in bytes. */
const MESSAGE_OVERHEAD_BYTES = 64;
/**
 * This transport never fragments messages, but a proxy may (RFC 6455, 5.4). The largest message passes in
 * fragments of this size. Their number is limited, because each takes memory beyond its bytes.
 */
const MIN_FRAGMENT_BYTES = 128;

/**
 * Returns the settings for both ends of every WebSocket. Compression is off: it can leak secrets, and costs
 * more than it saves.
 */
export function commonSettings(maxMessageBytes: number): ServerOptions & ClientOptions {
  const maxPayload = Math.max(maxMessageBytes, LARGEST_HANDSHAKE_BYTES) + MESSAGE_OVERHEAD_BYTES;
  return {
    perMessageDeflate: false,
    maxPayload,
    maxFragments: Math.ceil(maxPayload / MIN_FRAGMENT_BYTES),
    skipUTF8Validation: true,
    // Automatic pongs would let an unauthenticated client make this node send data. A link answers pings once
    // its peer is authenticated.
    autoPong: false,
  };
}

/**
 * Generates an all-zero mask for client frames. Masking protects proxies from browser scripts, and no browser
 * is involved here. A zero mask is accepted like any other, and neither side has to apply it.
 */
export function writeZeroMask(mask: Buffer): void {
  mask.fill(0);
}

/**
 * @throws SmaltiError `BAD_OPTION` unless the key matches the certificate and the whole chain can be parsed.
 */
export function checkKeyPair({ cert, key }: WsCertificate): void {
  try {
    const [chain, secret] = [Buffer.from(cert), Buffer.from(key)];
    createSecureContext({ cert: chain, key: secret });
    if (new X509Certificate(chain).checkPrivateKey(createPrivateKey(secret))) return;
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new SmaltiError(
      'BAD_OPTION',
      `the certificate or its key is invalid, or this host's TLS policy forbids it: ${why}`,
      {
        cause: error,
      },
    );
  }
  throw new SmaltiError('BAD_OPTION', 'the key does not match the certificate: give a matching pair');
}
