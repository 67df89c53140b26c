/** The limits and timeouts of a transport. All have defaults: see {@link DEFAULT_BOND_LIMITS}. */
export interface BondLimits {
  /**
   * The largest message that a bond carries, in bytes. A larger frame ends the link with `FRAME_TOO_LARGE`.
   */
  readonly maxMessageBytes: number;
  /**
   * The number of bytes that may be queued in a link's control lane before `send` returns false. An empty
   * lane always accepts one message.
   */
  readonly controlQueueBytes: number;
  /**
   * The number of bytes that may be queued in a link's bulk lane before `send` returns false. An empty lane
   * always accepts one message.
   */
  readonly bulkQueueBytes: number;
  /**
   * The timeout in milliseconds for connecting. The handshake then has a separate timeout of the same length.
   */
  readonly handshakeMs: number;
  /** The maximum number of bonds and handshakes on one link. */
  readonly maxBondsPerLink: number;
  /** The initial redial delay, in milliseconds. It doubles after each failure, with jitter. */
  readonly redialMinMs: number;
  /** The maximum redial delay, in milliseconds. */
  readonly redialMaxMs: number;
  /** The milliseconds of silence after which the peer is pinged. 0 disables keepalives. */
  readonly pingMs: number;
  /** Milliseconds of silence after which a link is dead. */
  readonly deadMs: number;
  /**
   * The milliseconds within which a link that is suspected dead must receive something after a ping.
   * Otherwise the link counts as dead.
   */
  readonly probeMs: number;
}

/** The default limits and timeouts. */
export const DEFAULT_BOND_LIMITS: BondLimits = Object.freeze({
  maxMessageBytes: 32 * 1024 * 1024,
  controlQueueBytes: 64 * 1024 * 1024,
  bulkQueueBytes: 8 * 1024 * 1024,
  handshakeMs: 5000,
  maxBondsPerLink: 4096,
  redialMinMs: 50,
  redialMaxMs: 2000,
  pingMs: 2000,
  deadMs: 6000,
  probeMs: 1500,
});
