import type { Anchor, PeerId, SyncFarewell } from '@smalti/core';
import type { SessionContext } from './context.ts';
import type { SnapshotSyncMessage } from './messages.ts';

/** Leases are renewed every `EVERY_MS` milliseconds, or `WORDS` times per lease period if that is more often. */
const EVERY_MS = 5_000;
const WORDS = 4;

/** Renews the leases that make peers keep a checkpoint and the log after it, for as long as the session makes progress. */
export class LeaseKeeper {
  readonly #nonce: number;
  readonly #everyMs: number;
  readonly #told = new Map<
    PeerId,
    { readonly anchor: Anchor; readonly at: number; readonly progress: number }
  >();

  /** @param leaseMs this node's setting, which peers are assumed to share. */
  constructor(nonce: number, leaseMs: number) {
    this.#nonce = nonce;
    this.#everyMs = Math.min(EVERY_MS, leaseMs / WORDS);
  }

  /** @param progress a number that grows as the session advances. */
  poll(anchor: Anchor, peers: readonly PeerId[], progress: number, cx: SessionContext): void {
    const now = cx.clock.now();
    for (const peer of peers) {
      const told = this.#told.get(peer);
      const fresh = told?.anchor.root === anchor.root;
      if (fresh && (told.progress === progress || now - told.at < this.#everyMs)) continue;
      if (this.#send(peer, anchor, false, cx)) this.#told.set(peer, { anchor, at: now, progress });
    }
  }

  /** Releases the session's leases. A lease on an unreachable peer expires by itself. */
  release(farewell: SyncFarewell<SnapshotSyncMessage>): void {
    for (const [peer, { anchor }] of this.#told) this.#send(peer, anchor, true, farewell);
    this.#told.clear();
  }

  #send(
    peer: PeerId,
    { at, root }: Anchor,
    release: boolean,
    to: SyncFarewell<SnapshotSyncMessage>,
  ): boolean {
    return to.sendTo(peer, { type: 'lease', nonce: this.#nonce, at, root, release });
  }
}
