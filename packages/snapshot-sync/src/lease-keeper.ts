import type { Anchor, PeerId, SyncCloseContext } from '@smalti/core';
import type { SessionContext } from './context.ts';
import type { SnapshotSyncMessage } from './messages.ts';

/**
 * Leases are renewed every `RENEW_EVERY_MS` milliseconds, or `RENEWALS_PER_LEASE` times per lease period if
 * that is more often.
 */
const RENEW_EVERY_MS = 5_000;
const RENEWALS_PER_LEASE = 4;

/**
 * Renews the leases that make peers keep a checkpoint and the log after it, for as long as the sync session
 * makes progress.
 */
export class LeaseKeeper {
  readonly #nonce: number;
  readonly #everyMs: number;
  readonly #lastRenewals = new Map<
    PeerId,
    { readonly anchor: Anchor; readonly at: number; readonly progress: number }
  >();

  /** @param leaseMs this node's setting, which peers are assumed to share. */
  constructor(nonce: number, leaseMs: number) {
    this.#nonce = nonce;
    this.#everyMs = Math.min(RENEW_EVERY_MS, leaseMs / RENEWALS_PER_LEASE);
  }

  /** @param progress a number that grows as the session advances. */
  poll(anchor: Anchor, peers: readonly PeerId[], progress: number, cx: SessionContext): void {
    const now = cx.clock.now();
    for (const peer of peers) {
      const sent = this.#lastRenewals.get(peer);
      const fresh = sent?.anchor.root === anchor.root;
      if (fresh && (sent.progress === progress || now - sent.at < this.#everyMs)) continue;
      if (this.#send(peer, anchor, false, cx)) this.#lastRenewals.set(peer, { anchor, at: now, progress });
    }
  }

  /** Releases the session's leases. A lease on an unreachable peer expires by itself. */
  release(closeContext: SyncCloseContext<SnapshotSyncMessage>): void {
    for (const [peer, { anchor }] of this.#lastRenewals) this.#send(peer, anchor, true, closeContext);
    this.#lastRenewals.clear();
  }

  #send(
    peer: PeerId,
    { at, root }: Anchor,
    release: boolean,
    to: SyncCloseContext<SnapshotSyncMessage>,
  ): boolean {
    return to.sendTo(peer, { type: 'lease', nonce: this.#nonce, at, root, release });
  }
}
