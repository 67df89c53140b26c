import type { PeerId, PeerIdentity } from '@smalti/core';
import { MAX_STRATEGIES } from './bounds.ts';
import type { LimitedWarnings } from './limited-warnings.ts';
import type { SyncOffer, SyncPort, SyncRole } from './port.ts';
import { isStrategyName, isVersionRange, type StrategyCodecs } from './strategy-codecs.ts';

/** The version information about one connected peer. */
interface PeerOffers {
  /**
   * The peer's offers (the wire versions that it supports) by strategy; null until the peer has sent them.
   */
  offers: ReadonlyMap<string, SyncOffer> | null;
  /** When the peer's offers were last requested, in monotonic milliseconds. */
  askedAt: number;
  /** The strategies for which a version mismatch has been logged. */
  readonly warned: Set<string>;
}

/** The strategies of this node. */
export interface OwnStrategies {
  readonly offers: readonly SyncOffer[];
  /** The names of the strategies that declare `installs`. */
  readonly installing: ReadonlySet<string>;
}

/**
 * Negotiates each strategy's wire version with each peer, and sends messages in that version. Both sides send
 * their offers (supported strategies and versions) when they connect. If a node has a message to send but
 * still lacks the peer's offers, it requests them.
 */
export class PeerVersions {
  readonly #port: SyncPort;
  readonly #warnings: LimitedWarnings;
  readonly #ownStrategies: OwnStrategies;
  readonly #peerOffers = new Map<PeerId, PeerOffers>();
  /**
   * The peers that can catch up only from log entries: their last offers included none of this node's
   * checkpoint-installing strategies. A member stays in the set while it is disconnected.
   */
  readonly #peersNeedingEntries = new Set<PeerId>();
  #wantsCompression = true;

  constructor(port: SyncPort, warnings: LimitedWarnings, own: OwnStrategies) {
    this.#port = port;
    this.#warnings = warnings;
    this.#ownStrategies = own;
  }

  bonded(peer: PeerId): void {
    this.#peerOffers.set(peer, { offers: null, askedAt: Number.NEGATIVE_INFINITY, warned: new Set() });
    this.#sendOffers(peer, false);
  }

  unbonded(peer: PeerId): void {
    this.#peerOffers.delete(peer);
    if (this.#peersNeedingEntries.has(peer) && !this.#port.isMember(peer))
      this.#peersNeedingEntries.delete(peer);
  }

  /** Offers this node's compression codecs to all peers, or withdraws them. */
  setWantsCompression(isWanted: boolean): void {
    if (isWanted === this.#wantsCompression) return;
    this.#wantsCompression = isWanted;
    for (const peer of this.#peerOffers.keys()) this.#sendOffers(peer, false);
  }

  /** Records a peer's offers, and ignores invalid ones. */
  offered(sender: PeerId, offers: readonly SyncOffer[], ask: boolean): void {
    const known = this.#peerOffers.get(sender);
    if (known === undefined) return;
    const legal = offers
      .slice(0, MAX_STRATEGIES)
      .filter(({ strategy, min, max }) => isStrategyName(strategy) && isVersionRange(min, max));
    known.offers = new Map(legal.map((offer) => [offer.strategy, offer]));
    const installing = this.#ownStrategies.offers.filter(({ strategy }) =>
      this.#ownStrategies.installing.has(strategy),
    );
    if (
      installing.length === 0 ||
      installing.some((own) => this.#findMatchingOffer(known, own) !== undefined)
    )
      this.#peersNeedingEntries.delete(sender);
    else this.#peersNeedingEntries.add(sender);
    if (ask) this.#sendOffers(sender, false);
  }

  /**
   * Returns a member that could not catch up if this node compacted its log. A member that never sent its
   * offers (supported strategies) does not count.
   */
  memberNeedingEntries(): PeerId | undefined {
    return [...this.#peersNeedingEntries].find((peer) => this.#port.isMember(peer));
  }

  /** Returns the connected peers that serve the strategy, and those whose offers have not arrived yet. */
  peersServing(own: SyncOffer): readonly PeerIdentity[] {
    return this.#port.bonds().filter(({ id }) => {
      const known = this.#peerOffers.get(id);
      return known?.offers == null || this.#highestVersion(known, own) !== null;
    });
  }

  /**
   * Returns true while any peer's offers (supported strategies) are missing, and requests the missing offers.
   * Returns false if this node has only one strategy, because the offers then decide nothing.
   */
  awaitsOffers(): boolean {
    if (this.#ownStrategies.offers.length === 1) return false;
    const unknown = [...this.#peerOffers].filter(([, { offers }]) => offers === null);
    for (const [peer, known] of unknown) this.#requestOffers(peer, known);
    return unknown.length > 0;
  }

  /** Returns true if the peer has offered a strategy of this name with another signature. */
  hasOtherSignature(peer: PeerId, own: SyncOffer): boolean {
    const theirs = this.#peerOffers.get(peer)?.offers?.get(own.strategy);
    return theirs !== undefined && theirs.signature !== own.signature;
  }

  #findMatchingOffer({ offers }: PeerOffers, own: SyncOffer): SyncOffer | undefined {
    const theirs = offers?.get(own.strategy);
    return theirs?.signature === own.signature ? theirs : undefined;
  }

  #highestVersion(known: PeerOffers, own: SyncOffer): number | null {
    const theirs = this.#findMatchingOffer(known, own);
    if (theirs === undefined) return null;
    const highest = Math.min(theirs.max, own.max);
    return highest >= Math.max(theirs.min, own.min) ? highest : null;
  }

  /**
   * Sends a strategy's message. Returns false if there is no common version, the peer is not connected, or
   * the send buffer is full.
   *
   * @throws RangeError if the message is too long, or any error from the strategy's codec.
   */
  send(codecs: StrategyCodecs, peer: PeerId, message: unknown, role: SyncRole): boolean {
    return this.#send(codecs, peer, message, role, new Map());
  }

  /**
   * Sends a message to all connected peers, and returns those to which it was sent. Throws like {@link send}.
   */
  broadcast(codecs: StrategyCodecs, message: unknown, role: SyncRole): readonly PeerId[] {
    const encoded = new Map<number, Uint8Array>();
    const peers = this.#port.bonds().map(({ id }) => id);
    return peers.filter((peer) => this.#send(codecs, peer, message, role, encoded));
  }

  #send(
    codecs: StrategyCodecs,
    peer: PeerId,
    message: unknown,
    role: SyncRole,
    encoded: Map<number, Uint8Array>,
  ): boolean {
    const version = this.#commonVersion(peer, codecs.offer);
    if (version === null) return false;
    const bytes = encoded.get(version) ?? codecs.encode(version, message, this.#port.maxMessageBytes);
    encoded.set(version, bytes);
    return this.#port.send(peer, { strategy: codecs.name, version, bytes }, role);
  }

  /** Returns the highest common version, or null. If the peer's offers are missing, they are requested. */
  #commonVersion(peer: PeerId, own: SyncOffer): number | null {
    const known = this.#peerOffers.get(peer);
    if (known === undefined) return null;
    if (known.offers === null) {
      this.#requestOffers(peer, known);
      return null;
    }
    const version = this.#highestVersion(known, own);
    if (version === null && !known.warned.has(own.strategy)) {
      known.warned.add(own.strategy);
      this.#logMismatch(peer, own, this.#findMatchingOffer(known, own));
    }
    return version;
  }

  #logMismatch(peer: PeerId, { strategy, min, max }: SyncOffer, theirs: SyncOffer | undefined): void {
    if (theirs === undefined) {
      // A peer normally lacks a strategy during a rolling restart that adds or removes the strategy.
      this.#port.platform.logger.info(`${peer} does not serve the sync strategy ${strategy}`, {
        strategy,
        peer,
      });
      return;
    }
    const text = `${strategy}: ${peer} supports versions ${theirs.min} to ${theirs.max}, but this node supports ${min} to ${max}: upgrade the older node`;
    this.#warnings.warn(`versions ${strategy} ${peer}`, text, { strategy, peer });
  }

  #requestOffers(peer: PeerId, known: PeerOffers): void {
    const now = this.#port.platform.clock.now();
    if (now - known.askedAt < this.#port.timing.electionMs) return;
    known.askedAt = now;
    this.#sendOffers(peer, true);
  }

  #sendOffers(peer: PeerId, ask: boolean): void {
    this.#port.offer(peer, this.#ownStrategies.offers, ask, this.#wantsCompression);
  }
}
