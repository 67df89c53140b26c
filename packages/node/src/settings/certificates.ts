import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import type { Certificate } from '../network/node-tls.ts';
import * as checks from './checks.ts';
import { type Flags, readFlag } from './flag-values.ts';
import { readNamedFile } from './named-file.ts';
import { describePem } from './pem-hints.ts';
import { type SettingsOrigin, settingName } from './schema.ts';
import type { TlsFiles } from './settings.ts';
import type { SettingsSource } from './settings-source.ts';
import { decodeText } from './text-encoding.ts';
import { UsageError } from './usage-error.ts';

const CA_FLAG = '--tls-ca-file';
/** The file may be a system's whole trust store. */
const MAX_CA_BYTES = 8 * 1024 * 1024;

/** The TLS settings for connecting to nodes. */
export interface ClientTls {
  /** The trusted CA certificates in PEM; null to use the default trust store. */
  readonly ca: string | null;
}

/**
 * Returns the node's TLS files, or null without TLS.
 * @throws UsageError if one of the files is missing, or if the peers are to use plain text.
 */
export function tlsFiles(source: SettingsSource): TlsFiles | null {
  const [certFile, keyFile] = [source.get('tlsCertFile'), source.get('tlsKeyFile')];
  const optional = source.get('tlsOptional');
  if (certFile !== null && source.get('plaintextPeers')) {
    const rule = `cannot be combined with ${settingName(source, 'tlsCertFile')}, with which the peer port accepts only TLS; remove one of them`;
    throw source.error('plaintextPeers', undefined, rule);
  }
  if (certFile !== null && keyFile !== null) return { certFile, keyFile, optional };
  if (certFile === null && keyFile === null && !optional) return null;
  const missing = certFile === null ? 'tlsCertFile' : 'tlsKeyFile';
  throw source.error(missing, undefined, 'is missing: TLS needs a certificate and its key');
}

/**
 * Parses the contents of the node's TLS files.
 * @throws UsageError if they are invalid or do not match. The message never shows the key.
 */
export function parseCertificate(
  { certFile, keyFile }: TlsFiles,
  cert: Uint8Array,
  key: Uint8Array,
  origin: SettingsOrigin = {},
): Certificate {
  const [chain, secret] = [decodeText(cert), decodeText(key)];
  const first = parseFirstCertificate(settingName(origin, 'tlsCertFile'), certFile, chain);
  let known: KeyObject;
  try {
    known = createPrivateKey(secret);
  } catch (error) {
    const rule = `contains no unencrypted PEM private key (${describeError(error)}): ${describePem(secret)}`;
    throw new UsageError(settingName(origin, 'tlsKeyFile'), keyFile, rule);
  }
  if (!first.checkPrivateKey(known)) {
    const rule = `does not match the first certificate in ${certFile}, which must be this node's own`;
    throw new UsageError(settingName(origin, 'tlsKeyFile'), keyFile, rule);
  }
  try {
    createSecureContext({ cert: chain, key: secret });
  } catch (error) {
    const rule = `is invalid (${describeError(error)}); check that the file is complete`;
    throw new UsageError(settingName(origin, 'tlsCertFile'), certFile, rule);
  }
  return { cert: chain, key: secret, until: new Date(first.validTo) };
}

/**
 * Returns the TLS settings with which a command connects to nodes; null if it does not use TLS.
 * @throws UsageError.
 */
export function clientTls(flags: Flags): ClientTls | null {
  const file = readFlag<string | null>(flags, 'tls-ca-file', checks.path, null);
  const isAsked =
    readFlag(flags, 'tls', checks.flag, false) || [flags.http, flags.resp].some(checks.isTlsUrl);
  if (file === null) return isAsked ? { ca: null } : null;
  const advice = "give the certificate of the CA that signed the nodes' certificates";
  const ca = decodeText(readNamedFile(CA_FLAG, file, advice, MAX_CA_BYTES));
  parseFirstCertificate(CA_FLAG, file, ca);
  return { ca };
}

function parseFirstCertificate(flag: string, file: string, pem: string): X509Certificate {
  try {
    return new X509Certificate(pem);
  } catch (error) {
    throw new UsageError(
      flag,
      file,
      `contains no PEM certificate (${describeError(error)}): ${describePem(pem)}`,
    );
  }
}

function describeError(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  return code ?? message;
}
