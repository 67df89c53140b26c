import { generateKeyPairSync, sign } from 'node:crypto';
import type { WsCertificate } from './options.ts';

const SEQUENCE = 0x30;
const BIT_STRING = 0x03;

// The fields that all these certificates share, in DER (RFC 5280, 4.1).
/** Version 3, and serial number 1. */
const VERSION_AND_SERIAL = Buffer.from('a003020102020101', 'hex');
const ECDSA_WITH_SHA256 = Buffer.from('300a06082a8648ce3d040302', 'hex');
/** `CN=smalti`. */
const NAME = Buffer.from('3011310f300d06035504030c06736d616c7469', 'hex');
/** From the year 2000 on, without an end. */
const VALIDITY = Buffer.from('\x30\x20\x17\x0d000101000000Z\x18\x0f99991231235959Z', 'latin1');

/**
 * Makes a new P-256 key and a certificate for it. TLS needs one, but peers do not verify it: they trust the
 * proof of the group key, which is bound to the connection.
 */
export function selfSignedCertificate(): WsCertificate {
  const { publicKey, privateKey } = generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    publicKeyEncoding: { type: 'spki', format: 'der' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  const fields = encodeDer(SEQUENCE, VERSION_AND_SERIAL, ECDSA_WITH_SHA256, NAME, VALIDITY, NAME, publicKey);
  const signature = encodeDer(BIT_STRING, Buffer.of(0), sign('sha256', fields, privateKey));
  const base64 = encodeDer(SEQUENCE, fields, ECDSA_WITH_SHA256, signature).toString('base64');
  const lines = base64.replace(/.{1,64}/g, '$&\n');
  return { cert: `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`, key: privateKey };
}

/** Encodes a value of less than 64 KiB. */
function encodeDer(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const long = length > 0xff ? [0x82, length >> 8, length & 0xff] : [0x81, length];
  return Buffer.concat([Buffer.of(tag, ...(length > 0x7f ? long : [length])), content]);
}
