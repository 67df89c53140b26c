import type { Hasher } from '@smalti/core';
import { ByteReader, ByteWriter } from '@smalti/core';
import { MessageKind, TICKET_ID_BYTES, TICKET_PROOF_BYTES } from './messages.ts';

const encodeUtf8 = (text: string): Uint8Array => new TextEncoder().encode(text);
const NAME_LABEL = encodeUtf8('smalti bulk lane: name of the ticket');
const PROOF_LABEL = encodeUtf8('smalti bulk lane: proof of the ticket');
const RECEIPT_LABEL = encodeUtf8('smalti bulk lane: receipt of the ticket');

/** The first message of a bulk connection. It proves knowledge of a bond's secret. */
export interface Ticket {
  readonly id: Uint8Array;
  readonly proof: Uint8Array;
}

/** Derives the public id of a secret. */
export function ticketId(hasher: Hasher, secret: Uint8Array): Uint8Array {
  return hasher.hmacSha256(secret, NAME_LABEL).slice(0, TICKET_ID_BYTES);
}

/** Derives the proof of knowing a secret. With TLS, the proof is bound to the bulk connection. */
export function ticketProof(hasher: Hasher, secret: Uint8Array, binding: Uint8Array): Uint8Array {
  return hasher.hmacSha256(secret, PROOF_LABEL, binding);
}

/**
 * Encodes the answer to a ticket. It proves that the same connection ends at a node that knows the secret,
 * and not at a relay.
 */
export function encodeReceipt(hasher: Hasher, secret: Uint8Array, binding: Uint8Array): Uint8Array {
  const proof = hasher.hmacSha256(secret, RECEIPT_LABEL, binding);
  return new ByteWriter(64).u8(MessageKind.receipt).raw(proof).finish();
}

/** Encodes the first message of a bulk connection. */
export function encodeTicket(ticket: Ticket): Uint8Array {
  return new ByteWriter(64).u8(MessageKind.ticket).raw(ticket.id).raw(ticket.proof).finish();
}

/** @throws DecodeError if the message is malformed. */
export function decodeTicket(message: Uint8Array): Ticket {
  const reader = new ByteReader(message);
  reader.u8();
  const ticket = { id: reader.raw(TICKET_ID_BYTES), proof: reader.raw(TICKET_PROOF_BYTES) };
  reader.end();
  return ticket;
}
