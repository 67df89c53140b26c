import { ByteWriter } from '../../../codec/byte-writer.ts';
import type { Hasher } from '../../../ports/hasher.ts';
import { encodeHandshake } from './message-codec.ts';
import { BOND_ID_BYTES, type Challenge, HANDSHAKE_VERSION, type Open } from './messages.ts';

/** The data that both sides must agree on: the handshake messages and the channel binding. */
export interface TranscriptInputs {
  readonly open: Open;
  readonly challenge: Challenge;
  /** The id of the previous bond, as sent in `Prove.previous`. */
  readonly previous: Uint8Array;
  /** The opener's consent to an unencrypted link, as sent in `Prove.allowsPlaintext`. */
  readonly allowsPlaintext?: true | undefined;
  /**
   * The channel binding: bytes known only to the two ends of the connection, such as a TLS exporter value, or
   * empty.
   */
  readonly binding: Uint8Array;
}

/**
 * Encodes the transcript that a proof covers. The first two messages hold the network, the offered and chosen
 * groups, both identities and both nonces. Every field is length-prefixed, so different conversations never
 * give the same bytes. The label names the purpose and the prover, so a proof cannot be reflected or reused
 * for another purpose.
 */
function encodeTranscript(label: string, conversation: TranscriptInputs): Uint8Array {
  const writer = new ByteWriter(2048)
    .text(`smalti ${label}`)
    .varint(HANDSHAKE_VERSION)
    .bytes(encodeHandshake(conversation.open))
    .bytes(encodeHandshake(conversation.challenge))
    .bytes(conversation.previous)
    .bytes(conversation.binding);
  if (conversation.allowsPlaintext) writer.u8(1);
  return writer.finish();
}

/** Computes one side's authentication proof with one key. */
export function computeProof(
  hasher: Hasher,
  prover: 'opener' | 'acceptor',
  key: Uint8Array,
  conversation: TranscriptInputs,
): Uint8Array {
  return hasher.hmacSha256(key, encodeTranscript(`proof of the ${prover}`, conversation));
}

/**
 * Derives a 32-byte secret known only to the two sides of the bond. It ties further connections to the
 * authenticated connection.
 */
export function deriveSecret(hasher: Hasher, key: Uint8Array, conversation: TranscriptInputs): Uint8Array {
  return hasher.hmacSha256(key, encodeTranscript('secret of the bond', conversation));
}

/** Derives the bond's id, which is not secret. */
export function deriveBondId(hasher: Hasher, open: Open, challenge: Challenge): Uint8Array {
  return hasher.sha256(open.nonce, challenge.nonce).slice(0, BOND_ID_BYTES);
}
