/* Keeps the TLS defaults of the process, which serve its other connections, from breaking links. */
import { once } from 'node:events';
import { duplexPair } from 'node:stream';
import { connect, type SecureContextOptions, type Server } from 'node:tls';
import { SmaltiError } from '@smalti/core';

/** Every link uses TLS 1.3. With a given certificate, all other settings follow the host's policy. */
export const TLS_VERSIONS = { minVersion: 'TLSv1.3', maxVersion: 'TLSv1.3' } as const;

/**
 * The lists below need the syntax of OpenSSL 3.5, which Node.js includes. Bun and Deno use other libraries.
 */
const HAS_OPENSSL =
  process.versions.bun === undefined &&
  process.versions.deno === undefined &&
  !/^(?:[0-2]|3\.[0-4])\./.test(process.versions.openssl);

/*
 * A peer may follow the policy of its host, as it does with a given certificate. The lists therefore include
 * algorithms that only such a policy selects.
 */
const CIPHER_SUITES = [
  'AES_256_GCM_SHA384',
  'CHACHA20_POLY1305_SHA256',
  'AES_128_GCM_SHA256',
  'AES_128_CCM_SHA256',
];

const FURTHER_GROUPS = [
  'SecP384r1MLKEM1024',
  'SecP256r1MLKEM768',
  ...[1024, 768, 512].map((size) => `MLKEM${size}`),
  ...[256, 384, 512].map((bits) => `brainpoolP${bits}r1tls13`),
  ...[4096, 6144, 8192].map((bits) => `ffdhe${bits}`),
];

/** A node without a certificate also dials nodes that have one, with any type of key. */
const SIGNATURE_SCHEMES = [
  'ecdsa_secp256r1_sha256',
  'ecdsa_secp384r1_sha384',
  'ecdsa_secp521r1_sha512',
  ...[256, 384, 512].map((bits) => `ecdsa_brainpoolP${bits}r1tls13_sha${bits}`),
  'ed25519',
  'ed448',
  'mldsa44',
  'mldsa65',
  'mldsa87',
  ...['rsa_pss_rsae', 'rsa_pss_pss', 'rsa_pkcs1'].flatMap((rsa) =>
    [256, 384, 512].map((bits) => `${rsa}_sha${bits}`),
  ),
];

/**
 * The settings for both ends of a link without a given certificate. They replace each default of the process.
 */
export const SELF_SIGNED_SETTINGS: SecureContextOptions = {
  ...TLS_VERSIONS,
  ...(HAS_OPENSSL && {
    // The security level can only be set in the list for TLS 1.2, which may not be empty.
    ciphers: `${CIPHER_SUITES.map((suite) => `TLS_${suite}`).join(':')}:HIGH:@SECLEVEL=2`,
    // The question mark skips an algorithm that no provider offers, as in FIPS mode.
    ecdhCurve: `DEFAULT/?${FURTHER_GROUPS.join(':?')}`,
    sigalgs: `?${SIGNATURE_SCHEMES.join(':?')}`,
    // No certificate is verified, so the root certificates need not be loaded.
    ca: [],
  }),
};

/**
 * Completes a handshake in memory with a server that has the {@link SELF_SIGNED_SETTINGS}. OpenSSL's
 * configuration can forbid TLS 1.3 in ways that no setting overrides, and that only a handshake reveals.
 *
 * @throws the error of the handshake.
 */
export async function tryHandshake(server: Server): Promise<void> {
  if (!HAS_OPENSSL) return;
  const [near, far] = duplexPair();
  try {
    const client = connect({ ...SELF_SIGNED_SETTINGS, socket: near, rejectUnauthorized: false });
    server.emit('connection', far);
    await once(
      client.on('error', () => {}),
      'secureConnect',
    );
  } finally {
    near.destroy();
    far.destroy();
  }
}

/** Returns the refusal to start on a host that cannot encrypt links without a given certificate. */
export function unusableTlsError(cause: unknown): SmaltiError {
  const message =
    `links between nodes need TLS 1.3 with a P-256 key, which fails on this host (${(cause as Error).message.trim()}): ` +
    "allow it in OpenSSL's configuration, or set --plaintext-peers on all nodes (plaintextPeers in openSmalti, " +
    'plaintext in wsTransport)';
  return new SmaltiError('BAD_OPTION', message, { cause });
}
