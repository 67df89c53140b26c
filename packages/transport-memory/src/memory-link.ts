import { declareBorrower, type Lane, type Link, type LinkEvents, type Refusal } from '@smalti/core';
import type { MemoryWire } from './memory-wire.ts';

/** One node's end of a {@link MemoryWire}. */
export class MemoryLink implements Link {
  static {
    declareBorrower(MemoryLink.prototype.send);
  }

  readonly address: string;
  /** The node that this end belongs to. */
  readonly owner: string;
  readonly #wire: MemoryWire;
  readonly #events: LinkEvents;
  readonly #queueLimits: Readonly<Record<Lane, number>>;
  readonly #queuedBytes: Record<Lane, number> = { control: 0, bulk: 0 };
  readonly #isLaneFull: Record<Lane, boolean> = { control: false, bulk: false };
  #controlBytesReceived = 0;
  #isOpen = true;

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
    return this.#isOpen;
  }

  binding(): Uint8Array {
    return new Uint8Array(0);
  }

  send(lane: Lane, head: Uint8Array, body: Uint8Array): void {
    if (!this.#isOpen) return;
    // Copy the bytes, so that the receiver does not see the sender's later changes to its buffer.
    const bytes = new Uint8Array(head.length + body.length);
    bytes.set(head);
    bytes.set(body, head.length);
    this.#queuedBytes[lane] += bytes.length;
    if (this.#queuedBytes[lane] * 2 > this.#queueLimits[lane]) this.#isLaneFull[lane] = true;
    this.#wire.carry(this, lane, bytes);
  }

  queued(lane: Lane): number {
    return this.#queuedBytes[lane];
  }

  received(): number {
    return this.#controlBytesReceived;
  }

  proven(): void {}

  forgotten(): void {}

  close(code: Refusal['code'], detail: string): void {
    if (this.#isOpen) this.#wire.close(this, code, detail);
  }

  /** Called by the wire when the other end has accepted the connection. */
  onAccepted(): void {
    if (this.#isOpen) this.#events.opened();
  }

  /** Called by the wire when a frame sent from this end has arrived. */
  onDelivered(lane: Lane, bytes: number): void {
    this.#queuedBytes[lane] -= bytes;
    const low = this.#isLaneFull[lane] && this.#queuedBytes[lane] * 2 <= this.#queueLimits[lane];
    if (!low && this.#queuedBytes[lane] > 0) return;
    this.#isLaneFull[lane] = false;
    if (this.#isOpen) this.#events.drained(lane);
  }

  /** Called by the wire when a part of a frame arrives at this end. */
  arriving(lane: Lane): void {
    if (!this.#isOpen) return;
    if (lane === 'control') this.#controlBytesReceived += 1;
    this.#events.arriving?.(lane);
  }

  /** Called by the wire when a frame arrives at this end. */
  arrived(lane: Lane, bytes: Uint8Array): void {
    if (!this.#isOpen) return;
    if (lane === 'control') this.#controlBytesReceived += bytes.length;
    this.#events.frame(lane, bytes);
  }

  /** Stops sending and receiving. Returns true if the link was still open. */
  shut(): boolean {
    const was = this.#isOpen;
    this.#isOpen = false;
    return was;
  }

  /**
   * Called by the wire when the link has closed. It is never called synchronously from another method of this
   * link.
   */
  ended(code: Refusal['code'], detail: string): void {
    this.#events.closed(code, detail);
  }
}
