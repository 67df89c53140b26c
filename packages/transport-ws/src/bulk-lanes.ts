import type { Socket } from 'node:net';
import { DecodeError, type Hasher, toHex } from '@smalti/core';
import type { WebSocket } from 'ws';
import { type Admission, formatRemote, type OnRejected } from './admission.ts';
import { BulkDial, type BulkDialDeps } from './bulk-dial.ts';
import { MessageKind } from './messages.ts';
import { decodeTicket, encodeTicket, ticketId, ticketProof } from './ticket.ts';
import type { WsLink } from './ws-link.ts';
import { exportBinding } from './ws-settings.ts';

/**
 * Associates bulk connections with their links. Both ends of a live bond (an authenticated peer channel)
 * share a secret. A bulk connection starts with a ticket message, which holds the id of that secret and a
 * proof that the sender knows it.
 */
export class BulkLanes {
  readonly #hasher: Hasher;
  readonly #deps: BulkDialDeps;
  readonly #secrets = new Map<WsLink, Map<number, Uint8Array>>();
  /** The links accepted by this node that may receive a bulk connection, by the id of a secret. */
  readonly #linksByTicketId = new Map<string, { link: WsLink; secret: Uint8Array }>();
  /**
   * The outgoing links whose bulk connection should be dialled as soon as they have a bond (an authenticated
   * peer channel).
   */
  readonly #linksToDial = new Set<WsLink>();
  readonly #dials = new Map<WsLink, BulkDial>();

  constructor(hasher: Hasher, deps: BulkDialDeps) {
    this.#hasher = hasher;
    this.#deps = deps;
  }

  proven(link: WsLink, channel: number, secret: Uint8Array): void {
    const secrets = this.#secrets.get(link) ?? new Map<number, Uint8Array>();
    this.#secrets.set(link, secrets.set(channel, secret));
    if (!link.dialled) this.#linksByTicketId.set(this.#ticketIdHex(secret), { link, secret });
    else if (this.#linksToDial.has(link)) this.open(link);
  }

  forgotten(link: WsLink, channel: number): void {
    const secrets = this.#secrets.get(link);
    const secret = secrets?.get(channel);
    if (!secret) return;
    secrets?.delete(channel);
    if (!link.dialled) this.#linksByTicketId.delete(this.#ticketIdHex(secret));
  }

  ended(link: WsLink): void {
    for (const channel of [...(this.#secrets.get(link)?.keys() ?? [])]) this.forgotten(link, channel);
    this.#secrets.delete(link);
    this.#dials.get(link)?.stop();
    this.#dials.delete(link);
    this.#linksToDial.delete(link);
  }

  /**
   * Dials the bulk connection for a link that this node dialled, as soon as the link has a bond (an
   * authenticated peer channel). The bond's secret authenticates the bulk connection.
   */
  open(link: WsLink): void {
    this.#linksToDial.add(link);
    if (!link.open || this.#dials.has(link) || this.#newestSecret(link) === undefined) return;
    const dial = new BulkDial(this.#deps, link.address, (ws, socket) => {
      this.#dials.delete(link);
      const secret = this.#newestSecret(link);
      if (!secret || !link.open) {
        ws.on('error', () => {});
        ws.terminate();
        return;
      }
      this.#linksToDial.delete(link);
      const proof = ticketProof(this.#hasher, secret, exportBinding(socket));
      ws.send(encodeTicket({ id: ticketId(this.#hasher, secret), proof }));
      link.attach('bulk', ws, socket);
    });
    this.#dials.set(link, dial);
  }

  /** Handles an incoming bulk connection. Its first message must be a ticket. */
  accept(ws: WebSocket, socket: Socket, admission: Admission, onRejected: OnRejected): void {
    const binding = exportBinding(socket);
    ws.on('error', () => ws.terminate());
    ws.once('message', (data, isBinary) => {
      const link = isBinary ? this.#verifyTicket(data as Buffer, binding) : null;
      if (!link) {
        ws.close(1008, 'BAD_PROOF');
        const detail =
          'a bulk connection matches no link or failed authentication: it was not opened by a member';
        onRejected('BAD_PROOF', detail, formatRemote(socket));
        return;
      }
      admission.trust(socket);
      link.attach('bulk', ws, socket);
    });
  }

  #verifyTicket(message: Uint8Array, binding: Uint8Array): WsLink | null {
    if (message[0] !== MessageKind.ticket) return null;
    try {
      const { id, proof } = decodeTicket(message);
      const expected = this.#linksByTicketId.get(toHex(id));
      if (!expected || expected.link.hasBulk) return null;
      const right = ticketProof(this.#hasher, expected.secret, binding);
      return this.#hasher.equal(proof, right) ? expected.link : null;
    } catch (error) {
      if (error instanceof DecodeError) return null;
      throw error;
    }
  }

  #newestSecret(link: WsLink): Uint8Array | undefined {
    return [...(this.#secrets.get(link)?.values() ?? [])].at(-1);
  }

  #ticketIdHex(secret: Uint8Array): string {
    return toHex(ticketId(this.#hasher, secret));
  }
}
