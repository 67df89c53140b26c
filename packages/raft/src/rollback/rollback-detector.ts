import {
  type Clock,
  type ClusterId,
  type GroupId,
  type MemberKey,
  type NodeRecord,
  type Random,
  type SmaltiError,
  type Timer,
  toHex,
} from '@smalti/core';
import type { StateDigests } from '../formats/state-digests.ts';
import {
  coversGroup,
  decodeGenerationRecord,
  encodeGenerationRecord,
  type Generation,
  type GenerationRecord,
  type GroupIdInputs,
  withGenesisFrame,
  withGroupIdInputs,
} from './generation-record.ts';

const NONCE_BYTES = 8;

/** The interface through which the data directory's rollback detection accesses one group. */
export interface WatchedGroup {
  readonly id: GroupId;
  /** Returns true if the group has written anything since the last call. */
  wasWritten(): boolean;
  /**
   * How much of this group's data the directory may have lost: `nothing`, `something`, or `all` if the group
   * is uninitialized here.
   */
  readonly possibleLoss: 'nothing' | 'something' | 'all';
  /**
   * Puts the group in doubt (it may have lost acknowledged entries), because another group has detected a
   * rollback.
   */
  suspectLogLoss(): void;
  /**
   * Sends a new generation to the peers that are not in `notified`, and adds those peers to `notified`.
   * `owner` is null for this directory's own generation.
   */
  broadcastGeneration(owner: MemberKey | null, generation: Generation, notified: Set<MemberKey>): void;
}

/** The dependencies of {@link RollbackDetector}. */
export interface RollbackDetectorDeps {
  readonly clock: Clock;
  readonly random: Random;
  /** The interval between generations while the directory is being written, in milliseconds. */
  readonly everyMs: number;
  /** Stops the node. */
  fail(error: SmaltiError): void;
}

/**
 * Detects the rollback of a data directory. The node stores a generation at each start and periodically while
 * it writes, and its peers remember the newest one. If the directory is restored from a copy, a peer
 * remembers a generation that the directory lacks. The node is then in doubt in all its groups, until it has
 * every committed entry.
 *
 * A generation is sent only once it is on disk, and before any vote or acknowledgement of this process.
 */
export class RollbackDetector {
  /**
   * Null if the store has no node record. This directory then has no generations, and peers' generations are
   * kept only in memory.
   */
  readonly #store: NodeRecord | null;
  readonly #deps: RollbackDetectorDeps;
  readonly #groups = new Set<WatchedGroup>();
  #record: GenerationRecord;
  /** This directory's newest generation, once that generation is on disk and may be sent to peers. */
  #newestGeneration: Generation | null = null;
  /**
   * After a rollback: the number of the highest generation that a peer remembers and this directory lacks. It
   * is 0 without a rollback, or once all groups have recovered. While it is non-zero, no generation is sent,
   * so that the same peers report the rollback again after a crash.
   */
  #highestMissingGeneration = 0;
  #isWriting = false;
  #isDirty = false;
  #timer: Timer | null = null;
  #closed = false;
  /** Callbacks that wait until all writes have completed or failed. */
  readonly #writeWaiters: (() => void)[] = [];

  constructor(store: NodeRecord | undefined, port: RollbackDetectorDeps) {
    this.#store = store ?? null;
    this.#deps = port;
    this.#record = decodeGenerationRecord(store?.bytes ?? new Uint8Array(0));
  }

  /**
   * Stores a generation for this start of the process. `done` is called when the generation is on disk. It is
   * also called if the disk is full, and the write is then retried later.
   */
  begin(done: () => void): void {
    this.#scheduleNextGeneration();
    this.#writeWaiters.push(done);
    if (this.#store === null) this.#notifyWaiters();
    else this.#storeNextGeneration();
  }

  /** Stops storing new generations. */
  stop(): void {
    this.#timer?.cancel();
    this.#closed = true;
  }

  /** Stops storing new generations, and calls `done` when the generations received from peers are on disk. */
  close(done: () => void): void {
    this.stop();
    this.#writeWaiters.push(done);
    this.#write();
  }

  addGroup(group: WatchedGroup): void {
    this.#groups.add(group);
  }

  removeGroup(group: WatchedGroup): void {
    this.#groups.delete(group);
    this.#finishRecovery();
  }

  /** The genesis entries of the groups that this node has joined. */
  get genesisFrames(): readonly Uint8Array[] {
    return this.#record.genesisFrames;
  }

  /** Stores the genesis entry of a group that this node takes part in. */
  storeGenesisEntry(genesisFrame: Uint8Array): void {
    const { genesisFrames } = this.#record;
    const isKept = genesisFrames.some(
      (each) => each.length === genesisFrame.length && each.every((byte, i) => byte === genesisFrame[i]),
    );
    if (!isKept)
      this.#updateRecord({ ...this.#record, genesisFrames: withGenesisFrame(genesisFrames, genesisFrame) });
  }

  get groupIdInputs(): readonly GroupIdInputs[] {
    return this.#record.groupIdInputs ?? [];
  }

  /**
   * Stores the signatures that a group's id was derived from. Before `begin`, they are written together with
   * the first generation.
   */
  storeGroupIdInputs(group: GroupId, signatures: Omit<GroupIdInputs, 'groups'>): void {
    if (this.groupIdInputs.some((inputs) => coversGroup(inputs, group))) return;
    const record = {
      ...this.#record,
      groupIdInputs: withGroupIdInputs(this.groupIdInputs, group, signatures),
    };
    if (this.#timer === null) this.#record = record;
    else this.#updateRecord(record);
  }

  digestsOf(cluster: ClusterId): StateDigests | undefined {
    return this.#record.digests?.find((each) => each.cluster === cluster);
  }

  /** Replaces the digests of one cluster. */
  storeDigests(digests: StateDigests): void {
    if (this.#closed) return;
    const others = this.#record.digests?.filter(({ cluster }) => cluster !== digests.cluster) ?? [];
    this.#updateRecord({
      ...this.#record,
      digests: digests.points.length > 0 ? [...others, digests] : others,
    });
  }

  /** The newest generation that may be sent to peers, or null. */
  get newest(): Generation | null {
    return this.#newestGeneration;
  }

  /** Returns the newest known generation of a peer's directory, or null. */
  newestKnownFor(peer: MemberKey): Generation | null {
    return this.#record.known.get(peer) ?? null;
  }

  /**
   * Records another directory's generation. A new generation is relayed, because its owner may crash and be
   * rolled back before the generation has reached every peer.
   *
   * @param from the peer that sent it.
   */
  receive(owner: MemberKey, generation: Generation, from: MemberKey): void {
    const before = this.#record.known.get(owner);
    if (before !== undefined && before.number >= generation.number) return;
    const known = new Map(this.#record.known);
    known.delete(owner);
    this.#updateRecord({ ...this.#record, known: known.set(owner, generation) });
    const notified = new Set([from]);
    for (const group of this.#groups) group.broadcastGeneration(owner, generation, notified);
  }

  /**
   * Returns true if this directory lacks a generation that it once had. A generation older than all retained
   * ones proves nothing.
   */
  lacksGeneration({ number, nonce }: Generation): boolean {
    const { own } = this.#record;
    if (this.#store === null || number < (own[0]?.number ?? 0)) return false;
    return !own.some((generation) => generation.number === number && generation.nonce === nonce);
  }

  /**
   * Puts all groups in doubt (they may have lost acknowledged entries), because a peer remembers a generation
   * that this directory lacks.
   */
  recordRollback({ number }: Generation): void {
    const isNew = this.#highestMissingGeneration === 0;
    this.#highestMissingGeneration = Math.max(this.#highestMissingGeneration, number);
    this.#newestGeneration = null;
    if (isNew) for (const group of this.#groups) group.suspectLogLoss();
  }

  /** Returns false if this directory was rolled back and the group has not recovered yet. */
  isLogTrusted(group: GroupId): boolean {
    const { recoveredGroups } = this.#record;
    return (
      this.#highestMissingGeneration === 0 && (recoveredGroups === null || recoveredGroups.includes(group))
    );
  }

  /** Records that a group has recovered. */
  caughtUp(group: GroupId): void {
    const { recoveredGroups } = this.#record;
    if (this.#highestMissingGeneration > 0) this.#finishRecovery();
    else if (recoveredGroups !== null && !recoveredGroups.includes(group))
      this.#updateRecord({ ...this.#record, recoveredGroups: [...recoveredGroups, group] });
  }

  /**
   * Once every open group has recovered, restarts the generations with a number above all missing
   * generations. The missing generations then no longer prove a rollback. Groups that are not open stay off
   * the `sure` list, and so start in doubt.
   */
  #finishRecovery(): void {
    const groups = [...this.#groups];
    if (
      this.#highestMissingGeneration === 0 ||
      groups.some(({ possibleLoss }) => possibleLoss === 'something')
    )
      return;
    const last = this.#record.own.at(-1)?.number ?? 0;
    const first = this.#createGeneration(Math.max(this.#highestMissingGeneration, last) + 1);
    const sure = groups.filter(({ possibleLoss }) => possibleLoss === 'nothing').map(({ id }) => id);
    this.#highestMissingGeneration = 0;
    this.#updateRecord({ ...this.#record, own: [first], recoveredGroups: sure });
  }

  #storeNextGeneration(): void {
    const { own } = this.#record;
    const next = this.#createGeneration((own.at(-1)?.number ?? 0) + 1);
    this.#updateRecord({ ...this.#record, own: [...own, next] });
  }

  #createGeneration(number: number): Generation {
    return { number, nonce: toHex(this.#deps.random.bytes(NONCE_BYTES)) };
  }

  #updateRecord(record: GenerationRecord): void {
    this.#record = record;
    this.#isDirty = true;
    this.#write();
  }

  /** Writes the changed record, one write at a time. */
  #write(): void {
    if (this.#isWriting) return;
    if (this.#store === null || !this.#isDirty) {
      this.#notifyWaiters();
      return;
    }
    this.#isWriting = true;
    this.#isDirty = false;
    const generation = this.#record.own.at(-1) ?? null;
    this.#store.replace(encodeGenerationRecord(this.#record), (error) => {
      this.#isWriting = false;
      if (error === null) {
        this.#publishGeneration(generation);
        this.#write();
        return;
      }
      // If the disk is full, the write is retried with the next change or timer.
      this.#isDirty = true;
      if (error.code !== 'STORAGE_FULL' && !this.#closed) this.#deps.fail(error);
      this.#notifyWaiters();
    });
  }

  #notifyWaiters(): void {
    for (const done of this.#writeWaiters.splice(0)) done();
  }

  #publishGeneration(generation: Generation | null): void {
    if (
      this.#closed ||
      this.#highestMissingGeneration > 0 ||
      generation === null ||
      generation === this.#newestGeneration ||
      generation !== this.#record.own.at(-1)
    )
      return;
    this.#newestGeneration = generation;
    const notified = new Set<MemberKey>();
    for (const group of this.#groups) group.broadcastGeneration(null, generation, notified);
  }

  #scheduleNextGeneration(): void {
    this.#timer = this.#deps.clock.setTimer(this.#deps.everyMs, () => {
      if (this.#closed) return;
      let written = false;
      for (const group of this.#groups) written = group.wasWritten() || written;
      this.#finishRecovery();
      if (written && this.#highestMissingGeneration === 0 && this.#store !== null)
        this.#storeNextGeneration();
      else this.#write();
      this.#scheduleNextGeneration();
    });
  }
}
