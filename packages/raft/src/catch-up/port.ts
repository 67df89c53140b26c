import type {
  Anchor,
  AnyStateMachine,
  ChunkName,
  Cursor,
  Entry,
  GroupId,
  Index,
  LogView,
  NetworkId,
  PeerId,
  PeerIdentity,
  SmaltiError,
  SnapshotStore,
  SyncTiming,
} from '@smalti/core';
import type { EntryDraft, Framer } from '@smalti/core/internal';
import type { GroupContext } from '../context/context.ts';
import type { SessionView } from '../engine/view.ts';

/**
 * The Raft engine's interface to one sync session, which is identified by its number. A refused request
 * returns a reason and changes nothing. After the session has ended, every request is refused.
 */
export interface EngineSession {
  /** Identifies the session. It counts the sessions since this node joined the group. */
  readonly sessionNumber: number;
  /** The engine's current view of the sync session, or the last view if the session has ended. */
  readonly view: SessionView;
  /** Returns true if the entries up to `index` are on disk and the session is still open. */
  isDurable(index: Index): boolean;
  /** Appends entries whose checksums have been verified. Returns the reason for a refusal, or null. */
  append(entries: readonly Entry[]): string | null;
  /** Commits and applies the entries up to `at`. Returns the reason for a refusal, or null. */
  setCommitted(at: Cursor): string | null;
  /**
   * Signals that the strategy has read a local chunk, has stored missing data (`hasFetched`), or has reported
   * more bytes as done.
   */
  progressed(hasFetched?: boolean): void;
  /**
   * Starts loading a checkpoint while its chunks are fetched, or returns null if that is not possible now.
   * The caller reports chunks as it stores them. Calling this is optional, and only makes the install faster.
   */
  beginEarlyLoad(anchor: Anchor): ExpectedCheckpoint | null;
  /**
   * Replaces the state with a checkpoint whose chunks are all in the store. Returns the reason for a refusal,
   * or null. If it returns null, `done` is called once when the install is durable or has failed, unless the
   * session ends first. A missing or damaged chunk gives `SYNC_REFUSED` with `details.part`. `progressed` is
   * called for each chunk that the install reads.
   */
  install(anchor: Anchor, done: (error: SmaltiError | null) => void, progressed: () => void): string | null;
  /**
   * Finishes the session if the durable log ends at `at`. That position must be at or beyond the session's
   * target position. Returns the reason for a refusal, or null.
   */
  finish(at: Cursor): string | null;
}

/** A checkpoint that is loaded while its chunks are fetched. */
export interface ExpectedCheckpoint {
  /** Receives chunks that are being written to the store. */
  addChunks(chunks: ReadonlyMap<ChunkName, Uint8Array>): void;
  /** Signals that a write to the store has completed. */
  stored(): void;
  /** Signals that no more chunks will arrive. */
  stop(): void;
}

/** The two parts of a strategy: a provider serves peers, and a session catches up. */
export type SyncRole = 'provider' | 'session';

/** A strategy's message in wire form. */
export interface SyncEnvelope {
  readonly strategy: string;
  readonly version: number;
  readonly bytes: Uint8Array;
  /** The size of a received message before decompression. */
  readonly wireBytes?: number;
  /** Set if a received message could not be decompressed. `bytes` must then not be decoded. */
  readonly error?: Error | undefined;
}

/** A strategy's name, and the inclusive range of wire versions that a node supports. */
export interface SyncOffer {
  readonly strategy: string;
  readonly min: number;
  readonly max: number;
  readonly signature: string;
}

/**
 * The sync host's interface to its group. The host calls `fail` if the snapshot store fails fatally,
 * regardless of how the strategy reacts: no session can work without the store, and only a restart may repair
 * it.
 */
export interface SyncPort extends Pick<GroupContext, 'platform' | 'applied' | 'wake' | 'fail'> {
  readonly machine: AnyStateMachine;
  /** Returns the active state machine version at the applied index. */
  machineVersion(): number;
  readonly log: LogView;
  /** The group's checkpoints on this node, or null if it keeps none. */
  readonly snapshots: SnapshotStore | null;
  /**
   * Resolves with an agreed checkpoint of the applied state. It is null if this node keeps no checkpoints.
   */
  readonly requestCheckpoint: ((signal?: AbortSignal) => Promise<Anchor>) | null;
  /** False if the log is durable, but a checkpoint that replaced it might not survive a restart. */
  readonly compactsLog: boolean;
  /** Returns the approximate size of the applied entries after `index`, or null if it is unknown. */
  logBytesAfter?(index: Index): number | null;
  /** Returns true if this node's state has diverged. Its checkpoints are then not served to peers. */
  diverged(): boolean;
  readonly framer: Framer;
  readonly localId: PeerId;
  readonly groupId: GroupId;
  readonly networkId: NetworkId;
  readonly timing: SyncTiming;
  /** The maximum size of an envelope's `bytes`. */
  readonly maxMessageBytes: number;
  /** Returns the open session if it has this number, or null if that session has ended. */
  engineSession(sessionNumber: number): EngineSession | null;
  committed(): Cursor;
  /** Returns the last known leader, or null. */
  leader(): PeerId | null;
  leads(): boolean;
  /** Returns the connected peers, sorted by id. */
  bonds(): readonly PeerIdentity[];
  /** Returns true if the newest configuration includes this node id. */
  isMember(peer: PeerId): boolean;
  /**
   * Sends on the bulk lane. Returns false if the peer is not connected, or if the send buffer is full. Only a
   * provider's message may be compressed, because a session waits for the replies to its own.
   */
  send(to: PeerId, envelope: SyncEnvelope, role: SyncRole): boolean;
  /**
   * Sends this node's offers (supported strategies and versions) on the control lane. With `ask`, the peer
   * replies with its own. The peer may compress its messages only if the last offers were sent with
   * `wantsCompression`.
   */
  offer(to: PeerId, offers: readonly SyncOffer[], ask: boolean, wantsCompression: boolean): void;
  /** Returns true while a slow command keeps this leader from appending. The group is woken afterwards. */
  holdsLog?(): boolean;
  /** Proposes entries, if this node leads. */
  propose(drafts: readonly EntryDraft[]): void;
  /**
   * Encodes a state machine command as a draft log entry that originates from this node.
   * @throws any error from the command codec.
   */
  commandDraft(command: unknown): EntryDraft;
}
