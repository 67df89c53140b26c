import type { Lane, Link, LinkEvents, Refusal } from '@smalti/core';
import type { MemoryWire } from './memory-wire.ts';

/** One node's end of a {@link MemoryWire}. */
export class MemoryLink implements Link {
  readonly address: string;
  /** The node that this end belongs to. */
  readonly owner: string;
  readonly #wire: MemoryWire;
  readonly #events: LinkEvents;
  readonly #queueLimits: Readonly<Record<Lane, number>>;
  readonly #queued: Record<Lane, number> = { control: 0, bulk: 0 };
  readonly #full: Record<Lane, boolean> = { control: false, bulk: false };
  #received = 0;
  #open = true;

  constructor(
    wire: MemoryWire,
    owner: string,
    address: string,
    events: LinkEvents,
    bounds: Readonly<Record<Lane, number>>,
  ) {
    this.#wire = wire;
    this.owner = owner;
    this.address = address;
    this.#events = events;
    this.#queueLimits = bounds;
  }

  get open(): boolean {
    return this.#open;
  }

  binding(): Uint8Array {
    return new Uint8Array(0);
  }

  send(lane: Lane, head: Uint8Array, body: Uint8Array): void {
    if (!this.#open) return;
    // Copy the bytes, so that the receiver does not see the sender's later changes to its buffer.
    const bytes = new Uint8Array(head.length + body.length);
    bytes.set(head);
    bytes.set(body, head.length);
    this.#queued[lane] += bytes.length;
    if (this.#queued[lane] * 2 > this.#queueLimits[lane]) this.#full[lane] = true;
    this.#wire.carry(this, lane, bytes);
  }

  queued(lane: Lane): number {
    return this.#queued[lane];
  }

  received(): number {
    return this.#received;
  }

  proven(): void {}

  forgotten(): void {}

  close(code: Refusal['code'], detail: string): void {
    if (this.#open) this.#wire.close(this, code, detail);
  }

  /** Called by the wire when the other end has accepted the connection. */
  onAccepted(): void {
    if (this.#open) this.#events.opened();
  }

  /** Called by the wire when a frame sent from this end has arrived. */
  onDelivered(lane: Lane, bytes: number): void {
    this.#queued[lane] -= bytes;
    const low = this.#full[lane] && this.#queued[lane] * 2 <= this.#queueLimits[lane];
    if (!low && this.#queued[lane] > 0) return;
    this.#full[lane] = false;
    if (this.#open) this.#events.drained(lane);
  }

  /** Called by the wire when a part of a frame arrives at this end. */
  arriving(lane: Lane): void {
    if (!this.#open) return;
    if (lane === 'control') this.#received += 1;
    this.#events.arriving?.(lane);
  }

  /** Called by the wire when a frame arrives at this end. */
  arrived(lane: Lane, bytes: Uint8Array): void {
    if (!this.#open) return;
    if (lane === 'control') this.#received += bytes.length;
    this.#events.frame(lane, bytes);
  }

  /** Stops sending and receiving. Returns true if the link was still open. */
  shut(): boolean {
    const was = this.#open;
    this.#open = false;
    return was;
  }

  /** Called by the wire when the link has closed. It is never called synchronously from another method of this link. */
  ended(code: Refusal['code'], detail: string): void {
    this.#events.closed(code, detail);
  }
}
