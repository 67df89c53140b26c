import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FIRST, SECOND } from '@smalti/config/certificates';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { clientTls, parseCertificate, tlsFiles } from '../../src/settings/certificates.ts';
import { SettingsSource } from '../../src/settings/settings-source.ts';

const files = { certFile: 'c', keyFile: 'k', optional: false };

describe('the certificate of a node', () => {
  it('is accepted with its key, however it was saved, and with a chain', () => {
    const { until, cert } = parseCertificate(files, Buffer.from(FIRST.cert), Buffer.from(FIRST.key));
    expect([until, cert]).toEqual([FIRST.until, FIRST.cert]);
    const windows = Buffer.from(`\ufeff${FIRST.cert.replaceAll('\n', '\r\n')}`, 'utf16le');
    expect(parseCertificate(files, windows, Buffer.from(FIRST.key)).until).toEqual(FIRST.until);
    parseCertificate(files, Buffer.from(FIRST.cert + SECOND.cert), Buffer.from(FIRST.key));
  });

  it.each([
    ['', FIRST.key, /^--tls-cert-file "c": contains no PEM certificate/],
    [FIRST.key, FIRST.key, /^--tls-cert-file "c": contains no PEM certificate/],
    [FIRST.cert.slice(0, 300), FIRST.key, /^--tls-cert-file "c": contains no PEM certificate/],
    [
      `${FIRST.cert}${SECOND.cert.slice(0, 300)}`,
      FIRST.key,
      /"c": is invalid .*check that the file is complete/,
    ],
    [FIRST.cert, '', /^--tls-key-file "k": contains no unencrypted PEM private key/],
    [FIRST.cert, FIRST.key.slice(0, 100), /"k": contains no unencrypted PEM private key/],
    [FIRST.cert, SECOND.key, /"k": does not match the first certificate in c/],
    [`${SECOND.cert}${FIRST.cert}`, FIRST.key, /"k": does not match the first certificate in c/],
  ])('is refused if it is partly written or does not match: %#', (cert, key, rule) => {
    expect(() => parseCertificate(files, Buffer.from(cert), Buffer.from(key))).toThrow(rule);
  });

  it('needs both files', () => {
    const of = (flags: Record<string, unknown>) => tlsFiles(SettingsSource.fromCommand(flags, {}));
    expect(of({})).toBeNull();
    expect(of({ 'tls-cert-file': 'c', 'tls-key-file': 'k' })).toEqual(files);
    expect(() => of({ 'tls-cert-file': 'c' })).toThrow(/^--tls-key-file: is missing/);
    expect(() => of({ 'tls-key-file': 'k' })).toThrow(/^--tls-cert-file: is missing/);
    expect(() => of({ 'tls-optional': true })).toThrow(/^--tls-cert-file: is missing/);
  });

  it('cannot be combined with plain text between peers', () => {
    const flags = { 'tls-cert-file': 'c', 'tls-key-file': 'k', 'plaintext-peers': true };
    expect(() => tlsFiles(SettingsSource.fromCommand(flags, {}))).toThrow(
      /^--plaintext-peers: cannot be combined with --tls-cert-file/,
    );
  });
});

describe('a command that connects over TLS', () => {
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'smalti-certificates-'));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  it('trusts the system CAs, or the given CA', () => {
    const file = join(directory, 'ca');
    expect(clientTls({})).toBeNull();
    expect(clientTls({ tls: true })).toEqual({ ca: null });
    expect(() => clientTls({ 'tls-ca-file': file })).toThrow(
      /^--tls-ca-file ".*ca": cannot be read \(ENOENT\)/,
    );
    writeFileSync(file, 'x');
    expect(() => clientTls({ 'tls-ca-file': file })).toThrow(/contains no PEM certificate/);
    writeFileSync(file, FIRST.cert);
    expect(clientTls({ 'tls-ca-file': file })).toEqual({ ca: FIRST.cert });
  });
});
