import type { Lane, PeerId } from '@smalti/core';

/** The messages that a group has exchanged with one peer on one lane, without the transport's framing. */
export interface LaneTraffic {
  sentMessages: number;
  sentBytes: number;
  receivedMessages: number;
  receivedBytes: number;
}

/**
 * Counts a group's messages by peer and lane. It sits above the transport, so it works with any transport.
 */
export class PeerTraffic {
  readonly #byPeer = new Map<PeerId, Readonly<Record<Lane, LaneTraffic>>>();

  countSent(peer: PeerId, lane: Lane, bytes: number): void {
    const counts = this.#countsOf(peer)[lane];
    counts.sentMessages++;
    counts.sentBytes += bytes;
  }

  countReceived(peer: PeerId, lane: Lane, bytes: number): void {
    const counts = this.#countsOf(peer)[lane];
    counts.receivedMessages++;
    counts.receivedBytes += bytes;
  }

  /** Returns the counts so far, which are zero for an unknown peer. */
  read(peer: PeerId, lane: Lane): Readonly<LaneTraffic> {
    return this.#byPeer.get(peer)?.[lane] ?? noTraffic();
  }

  /** Forgets all other peers, so that those which come and go do not use ever more memory. */
  retain(peers: readonly { readonly id: PeerId }[]): void {
    const kept = new Set(peers.map(({ id }) => id));
    for (const peer of this.#byPeer.keys()) if (!kept.has(peer)) this.#byPeer.delete(peer);
  }

  #countsOf(peer: PeerId): Readonly<Record<Lane, LaneTraffic>> {
    let counts = this.#byPeer.get(peer);
    if (counts === undefined) {
      counts = { control: noTraffic(), bulk: noTraffic() };
      this.#byPeer.set(peer, counts);
    }
    return counts;
  }
}

function noTraffic(): LaneTraffic {
  return { sentMessages: 0, sentBytes: 0, receivedMessages: 0, receivedBytes: 0 };
}
