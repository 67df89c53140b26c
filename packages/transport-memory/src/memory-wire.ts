import type { Lane, LinkEvents, Refusal } from '@smalti/core';
import type { MemoryHub } from './memory-hub.ts';
import { MemoryLink } from './memory-link.ts';
import type { MemoryNode } from './memory-node.ts';

/** The simulated size of the packet that closes a connection. */
const CLOSING_BYTES = 64;
/** The simulated size of the packet that opens a connection. */
const OPENING_BYTES = 64;

/** A connection between two nodes of a hub: its two ends, and the frames in flight between them. */
export class MemoryWire {
  readonly #hub: MemoryHub;
  readonly #dialler: MemoryNode;
  readonly #targetAddress: string;
  readonly near: MemoryLink;
  #target: MemoryNode | null = null;
  #farEnd: MemoryLink | null = null;

  constructor(hub: MemoryHub, from: MemoryNode, to: string, events: LinkEvents) {
    this.#hub = hub;
    this.#dialler = from;
    this.#targetAddress = to;
    this.near = new MemoryLink(this, from.address, to, events, from.bounds);
  }

  /** Opens the connection, which takes one round trip. */
  dial(): void {
    const { address: from } = this.#dialler;
    const sent = this.#hub.carry(from, this.#targetAddress, OPENING_BYTES, 'control', () =>
      this.#onDialArrived(),
    );
    if (!sent)
      this.#hub.later(() =>
        this.#closeEnd(this.near, 'LINK_LOST', `no route from ${from} to ${this.#targetAddress}`),
      );
  }

  /** Returns true if this wire connects `a` and `b`. */
  joins(a: string, b: string): boolean {
    const from = this.#dialler.address;
    return (from === a && this.#targetAddress === b) || (from === b && this.#targetAddress === a);
  }

  touches(node: MemoryNode): boolean {
    return this.#dialler === node || this.#target === node;
  }

  carry(end: MemoryLink, lane: Lane, bytes: Uint8Array): void {
    const other = end === this.near ? this.#targetAddress : this.#dialler.address;
    // As with TCP, a lost frame stays queued until the link closes, so the stream has no gaps.
    const deliver = (): void => {
      end.onDelivered(lane, bytes.length);
      this.#otherEnd(end)?.arrived(lane, bytes);
    };
    this.#hub.carry(end.owner, other, bytes.length, lane, deliver, () => this.#otherEnd(end)?.arriving(lane));
  }

  /**
   * Closes one end. That end is notified in a later event loop turn, and the other end is notified once it
   * has received the earlier control frames.
   */
  close(end: MemoryLink, code: Refusal['code'], detail: string): void {
    if (!end.shut()) return;
    this.#hub.later(() => {
      end.ended(code, detail);
      this.#forgetIfOver();
    });
    const other = end === this.near ? this.#targetAddress : this.#dialler.address;
    // Send the close on the control lane, behind any message that explains it. Frames in the bulk lane may be
    // lost.
    this.#hub.carry(end.owner, other, CLOSING_BYTES, 'control', () => {
      const far = this.#otherEnd(end);
      if (far) this.#closeEnd(far, code, detail);
    });
  }

  /** Simulates a TCP reset: both ends are notified, and frames in flight are lost. */
  reset(detail: string): void {
    for (const end of [this.near, this.#farEnd]) {
      if (end?.shut()) this.#hub.later(() => end.ended('LINK_LOST', detail));
    }
    this.#hub.forget(this);
  }

  /**
   * Notifies the surviving end that the other node was killed, as the killed node's operating system would.
   */
  killed(node: MemoryNode): void {
    const dead = this.#dialler === node ? this.near : this.#farEnd;
    const other = this.#dialler === node ? this.#farEnd : this.near;
    dead?.shut();
    this.#forgetIfOver();
    if (!other?.open) return;
    const why = `the process at ${node.address} has ended`;
    this.#hub.carry(node.address, other.owner, CLOSING_BYTES, 'control', () =>
      this.#closeEnd(other, 'LINK_LOST', why),
    );
  }

  #onDialArrived(): void {
    if (!this.near.open) return;
    const target = this.#hub.find(this.#targetAddress);
    const from = this.#dialler.address;
    if (!target) {
      const why = `connection refused at ${this.#targetAddress}: check the address, and that the node is running`;
      const back = (): void => this.#closeEnd(this.near, 'LINK_LOST', why);
      this.#hub.carry(this.#targetAddress, from, OPENING_BYTES, 'control', back);
      return;
    }
    this.#target = target;
    const late: { events: LinkEvents | null } = { events: null };
    this.#farEnd = new MemoryLink(this, target.address, from, forwardEvents(late), target.bounds);
    late.events = target.board.accept(this.#farEnd);
    this.#hub.carry(this.#targetAddress, from, OPENING_BYTES, 'control', () => this.near.onAccepted());
  }

  #otherEnd(end: MemoryLink): MemoryLink | null {
    return end === this.near ? this.#farEnd : this.near;
  }

  #closeEnd(end: MemoryLink, code: Refusal['code'], detail: string): void {
    if (end.shut()) end.ended(code, detail);
    this.#forgetIfOver();
  }

  #forgetIfOver(): void {
    if (!this.near.open && !this.#farEnd?.open) this.#hub.forget(this);
  }
}

/** Forwards events to a listener that is set later, because a link is created before its listener. */
function forwardEvents(to: { readonly events: LinkEvents | null }): LinkEvents {
  return {
    opened: () => to.events?.opened(),
    frame: (lane, bytes) => to.events?.frame(lane, bytes),
    arriving: (lane) => to.events?.arriving?.(lane),
    drained: (lane) => to.events?.drained(lane),
    closed: (code, detail) => to.events?.closed(code, detail),
  };
}
