import type { PeerId } from '@smalti/core';

export interface Choice {
  /** The peers that can serve the request, which may include `lastResort`. */
  readonly servers: readonly PeerId[];
  /**
   * The peer to use only when the others are busy, or null. This is usually the leader, which has other work.
   */
  readonly lastResort: PeerId | null;
  /** How many requests a peer may have in flight. */
  readonly limit: number;
  /** Returns the number of requests that a peer has not answered yet. */
  readonly inFlight: (peer: PeerId) => number;
  /** Peers that are not asked this time. */
  readonly except?: ReadonlySet<PeerId>;
}

/**
 * Returns the peer with the fewest requests in flight that can take another, or null if none can.
 * `lastResort` is chosen only if no other peer can take the request, and gets one request at a time while
 * `servers` lists other peers. The load of `lastResort` thus stays low, but it still helps when only two
 * peers can serve.
 */
export function choosePeer({ servers, lastResort, limit, inFlight, except }: Choice): PeerId | null {
  let chosen: PeerId | null = null;
  let min = limit;
  for (const peer of servers) {
    const load = inFlight(peer);
    if (peer === lastResort || except?.has(peer) || load >= min) continue;
    chosen = peer;
    min = load;
  }
  if (chosen !== null || lastResort === null || !servers.includes(lastResort) || except?.has(lastResort)) {
    return chosen;
  }
  const othersServe = servers.length > 1;
  return inFlight(lastResort) < (othersServe ? 1 : limit) ? lastResort : null;
}
