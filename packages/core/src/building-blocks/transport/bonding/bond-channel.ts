import { declareBorrower, lendTo } from '../../../codec/buffer-pool.ts';
import type { Link } from '../../../contracts/transport/link.ts';
import type { Bond, Lane, PeerIdentity, Refusal } from '../../../contracts/transport/transport.ts';
import type { GroupId } from '../../../vocabulary/ids.ts';
import type { HandshakeResult } from '../handshake/opener.ts';
import type { BondLimits } from './limits.ts';
import type { LinkPulses } from './link-pulses.ts';
import type { Pulse } from './pulse.ts';
import { encodeHead, RecordKind } from './record.ts';

/** The operations that a bond needs from its link session. */
export interface ChannelHost {
  /** The link, wrapped so that it never throws. */
  readonly link: Link;
  /**
   * The link as the transport supplied it. If it throws for a message, the sender gets the error. Default:
   * `link`.
   */
  readonly unguardedLink?: Link;
  readonly limits: BondLimits;
  readonly pulses: Pick<LinkPulses, 'of'>;
  /** Sends the bond's end frame and removes the bond. */
  endBond(bond: BondChannel, code: Refusal['code'], detail: string): void;
  /** Checks that the peer is still alive, and ends the link if it does not respond. */
  probe(): void;
  /**
   * Pings the peer, and returns a function that reports whether the peer has answered since the ping. Other
   * traffic is no proof of life, because it may have been sent before the process died.
   */
  ask?(): () => boolean;
  /**
   * Records that the bond rejected a message because a send queue (lane) was full. The bond is then checked
   * for free space whenever a lane drains.
   */
  refused(bond: BondChannel): void;
}

/** A {@link Bond}: one channel of a link, after its handshake. */
export class BondChannel implements Bond {
  static {
    declareBorrower(BondChannel.prototype.send);
  }

  readonly peer: PeerIdentity;
  readonly group: GroupId;
  readonly protocol: number;
  /** The bond's id, which is the same on both sides. */
  readonly bondId: Uint8Array;
  readonly channel: number;
  /** True if this side opened the bond. */
  readonly openedHere: boolean;
  readonly host: ChannelHost;
  readonly pulse: Pulse;
  readonly #frameHeader: Uint8Array;
  #bulkReady: boolean;
  #alive = true;
  /**
   * The size of the last rejected message in each lane, or null once the sender has been notified that the
   * lane is writable.
   */
  readonly #refusedBytes: Record<Lane, number | null> = { control: null, bulk: null };

  constructor(host: ChannelHost, channel: number, proven: HandshakeResult, openedHere: boolean) {
    this.host = host;
    this.pulse = host.pulses.of(channel);
    this.channel = channel;
    this.peer = proven.peer;
    this.group = proven.group;
    this.protocol = proven.protocol;
    this.bondId = proven.bondId;
    this.openedHere = openedHere;
    // The side that accepted the bond must not send bulk data yet. Lanes are not ordered relative to each
    // other, so its bulk data could overtake the last handshake message.
    this.#bulkReady = openedHere;
    this.#frameHeader = encodeHead(RecordKind.data, channel);
  }

  get alive(): boolean {
    return this.#alive;
  }

  send(lane: Lane, bytes: Uint8Array, topic?: string): boolean {
    if (!this.#alive || bytes.length > this.host.limits.maxMessageBytes) return false;
    if (!this.#hasCapacity(lane, bytes.length)) {
      this.#refusedBytes[lane] = bytes.length;
      this.host.refused(this);
      return false;
    }
    const link = this.host.unguardedLink ?? this.host.link;
    const body = lane === 'bulk' ? lendTo(link.send, bytes) : bytes;
    if (topic === undefined) link.send(lane, this.#frameHeader, body);
    else link.send(lane, this.#frameHeader, body, `${this.channel} ${topic}`);
    return true;
  }

  /** True if a sender is waiting for a lane to become writable. */
  get waits(): boolean {
    return this.#alive && (this.#refusedBytes.control !== null || this.#refusedBytes.bulk !== null);
  }

  queued(lane: Lane): number {
    return this.#alive ? this.host.link.queued(lane) : 0;
  }

  close(reason: Refusal['code'], detail: string): void {
    if (this.#alive) this.host.endBond(this, reason, detail);
  }

  /** Marks the bond as ended, so that it sends nothing more. */
  retire(): void {
    this.#alive = false;
  }

  /**
   * Enables the bulk lane once the opener has confirmed the bond. Returns true if a sender was waiting for
   * that.
   */
  bulkIsReady(): boolean {
    this.#bulkReady = true;
    return this.drained('bulk');
  }

  /**
   * Called when a lane has drained. Returns true if the message that the lane last rejected would now fit.
   */
  drained(lane: Lane): boolean {
    const bytes = this.#refusedBytes[lane];
    // If the message still does not fit, keep waiting: the link reports the lane again when it is empty.
    if (!this.#alive || bytes === null || !this.#hasCapacity(lane, bytes)) return false;
    this.#refusedBytes[lane] = null;
    return true;
  }

  #hasCapacity(lane: Lane, bytes: number): boolean {
    const { link, limits } = this.host;
    const bulk = lane === 'bulk';
    if (bulk && !this.#bulkReady) return false;
    const waiting = link.queued(lane);
    return waiting === 0 || waiting + bytes <= (bulk ? limits.bulkQueueBytes : limits.controlQueueBytes);
  }
}
