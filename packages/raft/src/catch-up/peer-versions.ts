import type { PeerId } from '@smalti/core';
import { MAX_STRATEGIES } from './bounds.ts';
import type { LimitedWarnings } from './limited-warnings.ts';
import type { SyncOffer, SyncPort } from './port.ts';
import { isStrategyName, isVersionRange, type StrategyCodecs } from './strategy-codecs.ts';

/** The version information about one connected peer. */
interface Known {
  /** The peer's offers by strategy; null until it has sent them. */
  offers: ReadonlyMap<string, SyncOffer> | null;
  /** When its offers were last requested, in monotonic milliseconds. */
  askedAt: number;
  /** The strategies for which a version mismatch has been logged. */
  readonly told: Set<string>;
}

/**
 * Negotiates each strategy's wire version with each peer, and sends messages in that version. Both sides send their offers when a bond
 * starts. A node that still lacks them when it has a message to send requests them.
 */
export class PeerVersions {
  readonly #port: SyncPort;
  readonly #warnings: LimitedWarnings;
  readonly #own: readonly SyncOffer[];
  readonly #peers = new Map<PeerId, Known>();

  constructor(port: SyncPort, warnings: LimitedWarnings, own: readonly SyncOffer[]) {
    this.#port = port;
    this.#warnings = warnings;
    this.#own = own;
  }

  bonded(peer: PeerId): void {
    this.#peers.set(peer, { offers: null, askedAt: Number.NEGATIVE_INFINITY, told: new Set() });
    this.#port.offer(peer, this.#own, false);
  }

  unbonded(peer: PeerId): void {
    this.#peers.delete(peer);
  }

  /** Records a peer's offers, and ignores invalid ones. */
  offered(sender: PeerId, offers: readonly SyncOffer[], ask: boolean): void {
    const known = this.#peers.get(sender);
    if (known === undefined) return;
    const legal = offers
      .slice(0, MAX_STRATEGIES)
      .filter(({ strategy, min, max }) => isStrategyName(strategy) && isVersionRange(min, max));
    known.offers = new Map(legal.map((offer) => [offer.strategy, offer]));
    if (ask) this.#port.offer(sender, this.#own, false);
  }

  /**
   * Sends a strategy's message. Returns false without a common version or a bond, or if the send buffer is full.
   *
   * @throws RangeError if the message is too long, or any error from the strategy's codec.
   */
  send(codecs: StrategyCodecs, peer: PeerId, message: unknown): boolean {
    return this.#send(codecs, peer, message, new Map());
  }

  /** Sends a message to all connected peers, and returns those to which it was sent. Throws like {@link send}. */
  broadcast(codecs: StrategyCodecs, message: unknown): readonly PeerId[] {
    const encoded = new Map<number, Uint8Array>();
    const peers = this.#port.bonds().map(({ id }) => id);
    return peers.filter((peer) => this.#send(codecs, peer, message, encoded));
  }

  #send(codecs: StrategyCodecs, peer: PeerId, message: unknown, encoded: Map<number, Uint8Array>): boolean {
    const version = this.#common(peer, codecs.offer);
    if (version === null) return false;
    const bytes = encoded.get(version) ?? codecs.encode(version, message, this.#port.maxMessageBytes);
    encoded.set(version, bytes);
    return this.#port.send(peer, { strategy: codecs.name, version, bytes });
  }

  /** Returns the highest common version, or null. If the peer's offers are missing, they are requested. */
  #common(peer: PeerId, own: SyncOffer): number | null {
    const known = this.#peers.get(peer);
    if (known === undefined) return null;
    if (known.offers === null) {
      this.#ask(peer, known);
      return null;
    }
    const theirs = known.offers.get(own.strategy);
    const highest = Math.min(theirs?.max ?? 0, own.max);
    if (theirs !== undefined && highest >= Math.max(theirs.min, own.min)) return highest;
    if (!known.told.has(own.strategy)) {
      known.told.add(own.strategy);
      const there = theirs === undefined ? 'no version of it' : `${theirs.min} to ${theirs.max}`;
      const text = `${own.strategy}: ${peer} supports ${there}, but this node supports ${own.min} to ${own.max}: upgrade the older one`;
      this.#warnings.warn(`versions ${own.strategy} ${peer}`, text, { strategy: own.strategy, peer });
    }
    return null;
  }

  #ask(peer: PeerId, known: Known): void {
    const now = this.#port.platform.clock.now();
    if (now - known.askedAt < this.#port.timing.electionMs) return;
    known.askedAt = now;
    this.#port.offer(peer, this.#own, true);
  }
}
