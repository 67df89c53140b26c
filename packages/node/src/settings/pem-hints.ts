/**
 * Describes a text that was refused as a PEM key or certificate. The result names only the kinds of its
 * blocks.
 */
export function describePem(text: string): string {
  if (text.trim() === '') return 'it is empty';
  const labels = [...text.matchAll(/-----BEGIN ([A-Z\d ]{1,40})-----/g)].map(([, label]) => label);
  if (labels.length === 0) {
    if (text.startsWith('LS0tLS1CRUdJT')) return 'it is encoded in base64 once more: decode it';
    return text.includes('\ufffd')
      ? 'it is binary, like DER or PKCS #12: convert it to PEM'
      : 'it has no complete BEGIN line';
  }
  if ([...text.matchAll(/-----END [A-Z\d ]+-----/g)].length < labels.length)
    return 'a block has no complete END line, so the text may be truncated';
  if (/BEGIN ENCRYPTED|4,ENCRYPTED/.test(text))
    return 'it has a key with a passphrase: remove that with openssl pkey';
  return `it has only ${[...new Set(labels)].join(' and ')} blocks, which are of the wrong kind or damaged`;
}
