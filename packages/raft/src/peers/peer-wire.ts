import {
  type Bond,
  type ClusterId,
  DecodeError,
  fromHex,
  type Hasher,
  joinFrames,
  type Lane,
  type MemberKey,
  ownBytes,
} from '@smalti/core';
import { type Framer, lendTo } from '@smalti/core/internal';
import { decodeMessage, type GroupMessage } from '@smalti/wire';
import { encodeMessage } from '@smalti/wire/internal';
import type { Message } from '../engine/messages.ts';
import type { Bonds } from './bonds.ts';
import { PeerTraffic } from './peer-traffic.ts';

/**
 * Returns a short tag that distinguishes clusters in messages. It is never 0, which marks an uninitialized
 * node.
 */
export function clusterTag(cluster: ClusterId, hasher: Hasher): number {
  return hasher.crc32(fromHex(cluster)) || 1;
}

/** The messages that are valid while either side belongs to no cluster. */
const VALID_BEFORE_BOOTSTRAP: ReadonlySet<GroupMessage['type']> = new Set([
  'birth',
  'greeting',
  'mark',
  'memory',
  'presence',
  'topic-ack',
  'topic-batch',
]);

/**
 * A newer message of these types supersedes older messages of the same type that are still queued for the
 * same peer.
 */
const SUPERSEDING_TYPES: ReadonlySet<Message['type']> = new Set([
  'heartbeat',
  'heartbeat-reply',
  'read-index',
]);

/** Encodes and decodes the group's messages on bonds (peer connections). */
export class PeerWire {
  readonly traffic = new PeerTraffic();
  readonly #bonds: Bonds;
  #clusterTag = 0;
  #lastEncoded: { readonly message: Message; readonly bytes: Uint8Array } | null = null;

  constructor(bonds: Bonds) {
    this.#bonds = bonds;
  }

  /** Tags all further messages with this cluster. */
  setCluster(framer: Framer, hasher: Hasher): void {
    this.#clusterTag = clusterTag(framer.cluster, hasher);
  }

  /** Returns false, without sending, if the member is not connected or its send buffer is full. */
  send(to: MemberKey, body: GroupMessage): boolean {
    const bond = this.#bonds.get(to);
    return bond !== undefined && this.sendControl(bond, body);
  }

  /** Sends on the control lane. Returns false if the send buffer is full. */
  sendControl(bond: Bond, body: GroupMessage): boolean {
    return this.#sendBytes(bond, 'control', encodeMessage(this.#clusterTag, body));
  }

  /** Sends on the bulk lane, which does not delay consensus. Returns false if the send buffer is full. */
  sendBulk(bond: Bond, body: GroupMessage): boolean {
    return this.#sendBytes(bond, 'bulk', lendTo(bond.send, encodeMessage(this.#clusterTag, body)));
  }

  /** Sends an engine message. One object sent to several peers in a row is encoded only once. */
  sendMessage(to: MemberKey, message: Message): void {
    const bond = this.#bonds.get(to);
    if (bond === undefined) return;
    if (this.#lastEncoded?.message !== message) {
      this.#lastEncoded = { message, bytes: encodeMessage(this.#clusterTag, toWireBody(message)) };
    }
    this.#sendBytes(
      bond,
      'control',
      this.#lastEncoded.bytes,
      SUPERSEDING_TYPES.has(message.type) ? message.type : undefined,
    );
  }

  #sendBytes(bond: Bond, lane: Lane, bytes: Uint8Array, topic?: string): boolean {
    // A transport may transfer the buffer to another thread, which empties it.
    const { length } = bytes;
    const isQueued = bond.send(lane, bytes, topic);
    if (isQueued) this.traffic.countSent(bond.peer.id, lane, length);
    return isQueued;
  }

  /**
   * Decodes a peer's message, or returns null if it must be ignored. A malformed message, or one from another
   * cluster, closes the connection.
   */
  decode(bond: Bond, bytes: Uint8Array): GroupMessage | null {
    try {
      const { cluster, body } = decodeMessage(bytes);
      if (cluster === this.#clusterTag || VALID_BEFORE_BOOTSTRAP.has(body.type)) return body;
      // One side is uninitialized, so only the messages in `VALID_BEFORE_BOOTSTRAP` are valid.
      if (cluster === 0 || this.#clusterTag === 0) return null;
      bond.close(
        'WRONG_CLUSTER',
        `${bond.peer.id} sent a message for another cluster: check its data directory and its peers`,
      );
    } catch (error) {
      this.closeAsMalformed(bond, error);
    }
    return null;
  }

  /**
   * Closes the connection after a malformed message.
   * @throws the error itself unless it is a {@link DecodeError}.
   */
  closeAsMalformed(bond: Bond, error: unknown): void {
    if (!(error instanceof DecodeError)) throw error;
    bond.close('BAD_MESSAGE', `${bond.peer.id} sent an invalid group message: ${error.message}`);
  }
}

/** The engine's messages in wire form, with entries as frames. */
type EngineBody = Extract<GroupMessage, { type: Message['type'] }>;

/** Converts an engine message to its wire form. Entry frames are not re-encoded. */
export function toWireBody(message: Message): EngineBody {
  switch (message.type) {
    case 'append': {
      // This runs for every batch, and copying the fields costs half as much as a spread.
      const { type, term, prev, commit, logEnd } = message;
      return { type, term, prev, commit, logEnd, entries: joinFrames(message.entries) };
    }
    case 'catch-up':
      return { ...message, entries: joinFrames(message.entries) };
    default:
      return message;
  }
}

/**
 * Converts a wire message for the engine. Each entry is verified, and does not retain the rest of the receive
 * buffer.
 *
 * @throws DecodeError if an entry is damaged or belongs to another cluster.
 */
export function toEngineMessage(body: EngineBody, framer: Framer): Message {
  if (body.type !== 'append' && body.type !== 'catch-up') return body;
  return { ...body, entries: framer.open(ownBytes(body.entries)) };
}
