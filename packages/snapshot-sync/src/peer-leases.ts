import type {
  AnyStateMachine,
  ChunkName,
  Index,
  PeerId,
  SnapshotLease,
  SyncProviderContext,
} from '@smalti/core';
import type { Lease, Offered, SnapshotSyncMessage } from './messages.ts';
import type { Settings } from './options.ts';

type Context = SyncProviderContext<AnyStateMachine, SnapshotSyncMessage>;

/** The maximum number of peers with a lease. Others are served without one. */
const MAX_LEASES = 12;
/** The maximum number of peers whose last session's start time is remembered. */
const MAX_REMEMBERED = 1_024;

interface HeldLease {
  readonly nonce: number;
  readonly lease: SnapshotLease;
  readonly offered: Offered;
  until: number;
}

/**
 * The leases that peers' sessions hold on a checkpoint and the log after it. A session renews its lease while
 * it makes progress. Leases are limited in number, in duration, and in the bytes of checkpoints that would
 * otherwise be dropped.
 */
export class PeerLeases {
  readonly #settings: Settings;
  readonly #leaseByPeer = new Map<PeerId, HeldLease>();
  /**
   * When each peer's session took its first lease. This outlives the lease, so that `maxLeaseMs` cannot be
   * reset.
   */
  readonly #firstLeases = new Map<PeerId, { readonly nonce: number; readonly at: number }>();

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  take(message: Lease, sender: PeerId, cx: Context): void {
    const now = cx.clock.now();
    this.#dropEnded(now);
    const held = this.#leaseByPeer.get(sender);
    const same = held?.nonce === message.nonce && held.lease.root === message.root;
    if (message.release) {
      if (same) this.release(sender);
      return;
    }
    const { leaseMs, maxLeaseMs } = this.#settings;
    const manifests = cx.snapshots?.manifests() ?? [];
    const newest = manifests.at(-1)?.root ?? null;
    if (held !== undefined && same) {
      // The checkpoint may have been superseded since it was leased, and then counts against the limit on
      // leased bytes. Earlier leases have priority.
      if (this.#leasedBytes(sender, newest) > this.#maxBytes(cx)) {
        this.#warnOfRefusal(sender, held.offered, cx);
        return;
      }
      held.until = Math.min(now + leaseMs, this.#firstLeasedAt(sender, message.nonce, now) + maxLeaseMs);
      held.lease.renew(held.until);
      return;
    }
    this.release(sender);
    const manifest = manifests.find(({ root }) => root === message.root);
    if (manifest === undefined || cx.snapshots === null) return;
    const offered = { at: manifest.anchor, root: manifest.root, bytes: manifest.bytes };
    // The newest checkpoint is kept anyway, so leasing it is free.
    const all = manifest.root === newest ? 0 : this.#leasedBytes(null, newest, offered);
    if (this.#leaseByPeer.size >= MAX_LEASES || all > this.#maxBytes(cx)) {
      this.#warnOfRefusal(sender, offered, cx);
      return;
    }
    const until = Math.min(now + leaseMs, this.#firstLeasedAt(sender, message.nonce, now) + maxLeaseMs);
    if (until <= now) return;
    const lease = cx.snapshots.lease(message.root, until);
    const { nonce } = message;
    this.#leaseByPeer.set(sender, { nonce, lease, offered, until });
  }

  release(peer: PeerId): void {
    this.#leaseByPeer.get(peer)?.lease.release();
    this.#leaseByPeer.delete(peer);
  }

  /** Returns the checkpoint leased to that peer, or null. Its manifest may have been dropped since. */
  keptFor(peer: PeerId, now: number): Offered | null {
    this.#dropEnded(now);
    return this.#leaseByPeer.get(peer)?.offered ?? null;
  }

  /** Returns the lowest index of any leased checkpoint, or null. */
  lowest(now: number): Index | null {
    this.#dropEnded(now);
    const indices = [...this.#leaseByPeer.values()].map(({ offered }) => offered.at.index);
    return indices.length === 0 ? null : (Math.min(...indices) as Index);
  }

  /**
   * Returns the bytes of leased checkpoints, excluding the newest and counting each once. It sums the leases
   * in order of arrival, up to the lease of the peer `last`, or all leases if `last` is null. It also counts
   * the checkpoint `besides`.
   */
  #leasedBytes(last: PeerId | null, newest: ChunkName | null, besides: Offered | null = null): number {
    const kept = new Map<ChunkName, number>();
    for (const [peer, { offered }] of this.#leaseByPeer) {
      kept.set(offered.root, offered.bytes);
      if (peer === last) break;
    }
    if (besides !== null) kept.set(besides.root, besides.bytes);
    if (newest !== null) kept.delete(newest);
    return [...kept.values()].reduce((sum, bytes) => sum + bytes, 0);
  }

  /**
   * Returns the limit on leased bytes. The default grows with the state: with a fixed default, no joining
   * node would get a lease once the state was larger than the default.
   */
  #maxBytes({ snapshots }: Context): number {
    const { leasedBytes, scalesLeasedBytes } = this.#settings;
    const newestBytes = snapshots?.manifests().at(-1)?.bytes ?? 0;
    return scalesLeasedBytes ? Math.max(leasedBytes, 2 * newestBytes) : leasedBytes;
  }

  #warnOfRefusal(peer: PeerId, { at }: Offered, cx: Context): void {
    const fields = { peer, index: at.index, most: this.#maxBytes(cx) };
    cx.logger.warn(
      'not retaining a checkpoint for a peer: the limit on retained checkpoints has been reached',
      fields,
    );
  }

  #firstLeasedAt(peer: PeerId, nonce: number, now: number): number {
    const known = this.#firstLeases.get(peer);
    if (known?.nonce === nonce) return known.at;
    this.#firstLeases.delete(peer);
    this.#firstLeases.set(peer, { nonce, at: now });
    if (this.#firstLeases.size > MAX_REMEMBERED)
      this.#firstLeases.delete(this.#firstLeases.keys().next().value as PeerId);
    return now;
  }

  #dropEnded(now: number): void {
    for (const [peer, { until }] of this.#leaseByPeer) if (until <= now) this.release(peer);
  }
}
