import {
  type Clock,
  type GroupId,
  type MemberKey,
  type NodeRecord,
  type Random,
  type SmaltiError,
  type Timer,
  toHex,
} from '@smalti/core';
import {
  type DirectoryMark,
  decodeMarks,
  encodeMarks,
  isRecipeOf,
  type MarkRecord,
  type Recipe,
  withGenesisFrame,
  withRecipe,
} from './generation-record.ts';

const NONCE_BYTES = 8;

/** The interface through which the data directory's rollback detection accesses one group. */
export interface MarkedGroup {
  readonly id: GroupId;
  /** Returns true if the group has written anything since the last call. */
  wasWritten(): boolean;
  /** How much of this group's data the directory may have lost: `nothing`, `something`, or `all` if the group is uninitialized here. */
  readonly lacks: 'nothing' | 'something' | 'all';
  /** Puts the group in doubt (it may have lost acknowledged entries), because another group has detected a rollback. */
  distrust(): void;
  /**
   * Sends a new rollback-detection mark to the peers that are not in `notified`, and adds those peers to `notified`. `owner` is null for this
   * directory's own mark.
   */
  spread(owner: MemberKey | null, mark: DirectoryMark, notified: Set<MemberKey>): void;
}

/** The dependencies of {@link DirectoryMarks}. */
export interface MarksPort {
  readonly clock: Clock;
  readonly random: Random;
  /** The interval between rollback-detection marks while the directory is being written, in milliseconds. */
  readonly everyMs: number;
  /** Stops the node. */
  fail(error: SmaltiError): void;
}

/**
 * Detects the rollback of a data directory. The node stores a generation mark at each start and periodically while it writes, and its peers remember
 * the newest one. If the directory is restored from a copy, a peer remembers a mark that the directory lacks. The node is then in doubt in
 * all its groups, until it has every committed entry.
 *
 * A mark is sent only once it is on disk, and before any vote or acknowledgement of this process.
 */
export class DirectoryMarks {
  /** Null if the store has no node record. This directory then has no rollback-detection marks, and peers' marks are kept only in memory. */
  readonly #store: NodeRecord | null;
  readonly #port: MarksPort;
  readonly #groups = new Set<MarkedGroup>();
  #record: MarkRecord;
  /** This directory's newest rollback-detection mark, once that mark is on disk and may be sent to peers. */
  #newest: DirectoryMark | null = null;
  /**
   * After a rollback: the number of the highest rollback-detection mark that a peer remembers and this directory lacks. It is 0 without
   * a rollback, or once all groups have recovered. While it is non-zero, no mark is sent, so that the same peers report the rollback
   * again after a crash.
   */
  #missing = 0;
  #writing = false;
  #changed = false;
  #timer: Timer | null = null;
  #closed = false;
  /** Callbacks that wait until all writes have completed or failed. */
  readonly #waiting: (() => void)[] = [];

  constructor(store: NodeRecord | undefined, port: MarksPort) {
    this.#store = store ?? null;
    this.#port = port;
    this.#record = decodeMarks(store?.bytes ?? new Uint8Array(0));
  }

  /**
   * Stores a rollback-detection mark for this start of the process. `done` is called when the mark is on disk. It is also called if the
   * disk is full, and the write is then retried later.
   */
  begin(done: () => void): void {
    this.#later();
    this.#waiting.push(done);
    if (this.#store === null) this.#rest();
    else this.#mark();
  }

  /** Stops storing new rollback-detection marks. */
  stop(): void {
    this.#timer?.cancel();
    this.#closed = true;
  }

  /** Stops storing new rollback-detection marks, and calls `done` when the marks received from peers are on disk. */
  close(done: () => void): void {
    this.stop();
    this.#waiting.push(done);
    this.#write();
  }

  joined(group: MarkedGroup): void {
    this.#groups.add(group);
  }

  left(group: MarkedGroup): void {
    this.#groups.delete(group);
    this.#settle();
  }

  /** The genesis entries of the groups that this node has joined. */
  get genesisFrames(): readonly Uint8Array[] {
    return this.#record.genesisFrames;
  }

  /** Stores the genesis entry of a group that this node takes part in. */
  begun(genesisFrame: Uint8Array): void {
    const { genesisFrames } = this.#record;
    const isKept = genesisFrames.some(
      (each) => each.length === genesisFrame.length && each.every((byte, i) => byte === genesisFrame[i]),
    );
    if (!isKept)
      this.#change({ ...this.#record, genesisFrames: withGenesisFrame(genesisFrames, genesisFrame) });
  }

  get recipes(): readonly Recipe[] {
    return this.#record.recipes ?? [];
  }

  /**
   * Stores the signatures that a group's id was derived from. Before `begin`, they are written together with the first
   * rollback-detection mark.
   */
  derived(group: GroupId, signatures: Omit<Recipe, 'groups'>): void {
    if (this.recipes.some((recipe) => isRecipeOf(recipe, group))) return;
    const record = { ...this.#record, recipes: withRecipe(this.recipes, group, signatures) };
    if (this.#timer === null) this.#record = record;
    else this.#change(record);
  }

  /** The newest rollback-detection mark that may be sent to peers, or null. */
  get newest(): DirectoryMark | null {
    return this.#newest;
  }

  /** Returns the newest known rollback-detection mark of a peer's directory, or null. */
  knownOf(peer: MemberKey): DirectoryMark | null {
    return this.#record.known.get(peer) ?? null;
  }

  /**
   * Records another directory's rollback-detection mark. A new mark is relayed, because its owner may crash and be rolled back before the mark has
   * reached every
   * peer.
   *
   * @param from the peer that sent it.
   */
  receive(owner: MemberKey, mark: DirectoryMark, from: MemberKey): void {
    const before = this.#record.known.get(owner);
    if (before !== undefined && before.number >= mark.number) return;
    const known = new Map(this.#record.known);
    known.delete(owner);
    this.#change({ ...this.#record, known: known.set(owner, mark) });
    const notified = new Set([from]);
    for (const group of this.#groups) group.spread(owner, mark, notified);
  }

  /** Returns true if this directory lacks a rollback-detection mark that it once had. A mark older than all retained ones proves nothing. */
  lacks({ number, nonce }: DirectoryMark): boolean {
    const { own } = this.#record;
    if (this.#store === null || number < (own[0]?.number ?? 0)) return false;
    return !own.some((mark) => mark.number === number && mark.nonce === nonce);
  }

  /**
   * Puts all groups in doubt (they may have lost acknowledged entries), because a peer remembers a rollback-detection mark that this
   * directory lacks.
   */
  wentBack({ number }: DirectoryMark): void {
    const isNews = this.#missing === 0;
    this.#missing = Math.max(this.#missing, number);
    this.#newest = null;
    if (isNews) for (const group of this.#groups) group.distrust();
  }

  /** Returns false if this directory was rolled back and the group has not recovered yet. */
  isSure(group: GroupId): boolean {
    const { sure } = this.#record;
    return this.#missing === 0 && (sure === null || sure.includes(group));
  }

  /** Records that a group has recovered. */
  caughtUp(group: GroupId): void {
    const { sure } = this.#record;
    if (this.#missing > 0) this.#settle();
    else if (sure !== null && !sure.includes(group))
      this.#change({ ...this.#record, sure: [...sure, group] });
  }

  /**
   * Once every open group has recovered, restarts the rollback-detection marks with a number above all missing marks. The missing marks
   * then no longer prove a rollback. Groups that are not open stay off the `sure` list, and so start in doubt.
   */
  #settle(): void {
    const groups = [...this.#groups];
    if (this.#missing === 0 || groups.some(({ lacks }) => lacks === 'something')) return;
    const last = this.#record.own.at(-1)?.number ?? 0;
    const first = this.#fresh(Math.max(this.#missing, last) + 1);
    const sure = groups.filter(({ lacks }) => lacks === 'nothing').map(({ id }) => id);
    this.#missing = 0;
    this.#change({ ...this.#record, own: [first], sure });
  }

  #mark(): void {
    const { own } = this.#record;
    const next = this.#fresh((own.at(-1)?.number ?? 0) + 1);
    this.#change({ ...this.#record, own: [...own, next] });
  }

  #fresh(number: number): DirectoryMark {
    return { number, nonce: toHex(this.#port.random.bytes(NONCE_BYTES)) };
  }

  #change(record: MarkRecord): void {
    this.#record = record;
    this.#changed = true;
    this.#write();
  }

  /** Writes the changed record, one write at a time. */
  #write(): void {
    if (this.#writing) return;
    if (this.#store === null || !this.#changed) {
      this.#rest();
      return;
    }
    this.#writing = true;
    this.#changed = false;
    const mark = this.#record.own.at(-1) ?? null;
    this.#store.replace(encodeMarks(this.#record), (error) => {
      this.#writing = false;
      if (error === null) {
        this.#written(mark);
        this.#write();
        return;
      }
      // If the disk is full, the write is retried with the next change or timer.
      this.#changed = true;
      if (error.code !== 'STORAGE_FULL' && !this.#closed) this.#port.fail(error);
      this.#rest();
    });
  }

  #rest(): void {
    for (const done of this.#waiting.splice(0)) done();
  }

  #written(mark: DirectoryMark | null): void {
    if (
      this.#closed ||
      this.#missing > 0 ||
      mark === null ||
      mark === this.#newest ||
      mark !== this.#record.own.at(-1)
    )
      return;
    this.#newest = mark;
    const notified = new Set<MemberKey>();
    for (const group of this.#groups) group.spread(null, mark, notified);
  }

  #later(): void {
    this.#timer = this.#port.clock.setTimer(this.#port.everyMs, () => {
      if (this.#closed) return;
      let written = false;
      for (const group of this.#groups) written = group.wasWritten() || written;
      this.#settle();
      if (written && this.#missing === 0 && this.#store !== null) this.#mark();
      else this.#write();
      this.#later();
    });
  }
}
