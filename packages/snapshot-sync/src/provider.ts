import type {
  AnyStateMachine,
  Index,
  PeerId,
  ProviderPoll,
  SyncProvider,
  SyncProviderContext,
} from '@smalti/core';
import { type EntryMessage, EntryServer } from '@smalti/log-replay';
import { overrideContext } from '@smalti/sync-kit';
import { ChunkServer } from './chunk-server.ts';
import { MAX_OFFERED, type Offered, type SnapshotSyncMessage } from './messages.ts';
import { entrySettings, type Settings } from './options.ts';
import { PeerLeases } from './peer-leases.ts';

type Context = SyncProviderContext<AnyStateMachine, SnapshotSyncMessage>;
type EntryContext = SyncProviderContext<AnyStateMachine, EntryMessage>;

/**
 * Serves this node's checkpoint chunks and the entries after them, and retains both for sessions that hold a
 * lease.
 */
export class SnapshotSyncProvider implements SyncProvider<AnyStateMachine, SnapshotSyncMessage> {
  readonly #chunkServer: ChunkServer;
  readonly #entryServer: EntryServer;
  readonly #leases: PeerLeases;
  /** The peers whose offer could not be sent yet, with their session nonces. */
  readonly #unsentOffers = new Map<PeerId, number>();

  constructor(settings: Settings) {
    this.#chunkServer = new ChunkServer(settings);
    this.#entryServer = new EntryServer(entrySettings(settings));
    this.#leases = new PeerLeases(settings);
  }

  receive(message: SnapshotSyncMessage, sender: PeerId, cx: Context): boolean {
    switch (message.type) {
      case 'ask':
        this.#chunkServer.registerSession(sender, message.nonce);
        this.#sendOffer(sender, message.nonce, cx);
        return true;
      case 'fetch':
        this.#chunkServer.enqueueFetch(message, sender, cx.clock.now());
        return true;
      case 'lease':
        this.#leases.take(message, sender, cx);
        return true;
      case 'entries':
        return this.#entryServer.receive(message.message, sender, entryContext(cx));
      default:
        return false;
    }
  }

  poll(cx: Context): ProviderPoll {
    const bonded = new Set(cx.bonds.map(({ id }) => id));
    for (const [peer, nonce] of [...this.#unsentOffers]) {
      this.#unsentOffers.delete(peer);
      if (bonded.has(peer)) this.#sendOffer(peer, nonce, cx);
    }
    this.#chunkServer.poll(cx);
    return this.#entryServer.poll(entryContext(cx));
  }

  /**
   * Allows compaction up to the newest agreed checkpoint, or up to an older one that a peer's sync session
   * has leased.
   */
  safeToPrunePrefix(cx: Context): Index | null {
    const agreed = cx.snapshots?.manifests().findLast((manifest) => manifest.agreed);
    const lowest = this.#leases.lowest(cx.clock.now());
    return Math.min(agreed?.anchor.index ?? 0, lowest ?? Number.POSITIVE_INFINITY) as Index;
  }

  close(): void {
    this.#chunkServer.close();
    this.#entryServer.close();
  }

  #sendOffer(peer: PeerId, nonce: number, cx: Context): void {
    const manifests = cx.snapshots?.manifests() ?? [];
    const checkpoints: Offered[] = manifests
      .slice(1 - MAX_OFFERED)
      .reverse()
      .map(({ anchor, root, bytes }) => {
        const tailBytes = cx.logBytesAfter?.(anchor.index) ?? null;
        return { at: anchor, root, bytes, ...(tailBytes === null ? {} : { tailBytes }) };
      });
    const kept = this.#leases.keptFor(peer, cx.clock.now());
    if (kept !== null && !checkpoints.some(({ root }) => root === kept.root)) checkpoints.push(kept);
    if (!cx.sendTo(peer, { type: 'offer', nonce, checkpoints })) this.#unsentOffers.set(peer, nonce);
  }
}

function entryContext(cx: Context): EntryContext {
  return overrideContext<EntryContext>(cx, {
    sendTo: (peer, message) => cx.sendTo(peer, { type: 'entries', message }),
  });
}
