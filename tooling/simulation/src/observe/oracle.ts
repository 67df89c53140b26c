import {
  type ChunkName,
  type Configuration,
  type Cursor,
  type Entry,
  EntryKind,
  type HardState,
  type LogWrite,
  type Manifest,
  type MemberKey,
} from '@smalti/core';
import { memberId } from '@smalti/core/internal';
import type { GroupStatus } from '@smalti/raft';
import type { ObservedMessage } from '../world/faulty-provider.ts';
import type { AppliedAt, KvCommand, KvResult } from '../world/kv-machine.ts';
import type { HistoryDigest } from '../world/kv-snapshot.ts';
import { type Bounds, DEFAULT_BOUNDS } from '../world/settings.ts';
import type {
  CheckerFactory,
  ClientResponse,
  HealthySince,
  LoadSample,
  SentMessage,
  SettledNode,
} from './checker.ts';
import { checkpointEntriesIn } from './checkpoint-entries.ts';
import { Checkpoints } from './checkpoints.ts';
import { ClientSessions } from './client-sessions.ts';
import { type ConfigurationAt, formatConfiguration, isMajority } from './configurations.ts';
import { collectHooks, type Hooks } from './hooks.ts';
import { type LeaseRequest, Leases, type LeaseTerms } from './leases.ts';
import { LogMirror, type StoredLog } from './log-mirror.ts';
import { batchEnd, type Position, Skips } from './skips.ts';

const SKIP_INVARIANT = 'no node has applied a skipped command';

/** A violated invariant. */
export interface Violation {
  readonly invariant: string;
  readonly what: string;
  readonly at: number;
}

/** An action that a leader has just taken. */
export interface LeaderEvent {
  readonly node: string;
  readonly term: number;
  /** The configuration that the leader wrote, or null if the node has just become leader. */
  readonly change: ConfigurationAt | null;
}

/**
 * The test oracle of a run: every node's log as submitted to its store, the messages of leaders, and the
 * committed entries. All observed events pass through here in order.
 */
export class Oracle {
  readonly mirrors = new Map<string, LogMirror>();
  readonly leases = new Leases();
  readonly skips = new Skips({
    isCommitted: ({ index, term }) => this.committed[index] === term,
    has: (node, at) => this.mirror(node).has(at),
    keyOf: (node) => this.mirror(node).key,
  });
  readonly checkpoints = new Checkpoints((node) => this.skips.pendingPoisonOf(node));
  readonly clientSessions = new ClientSessions();
  /** The newest state machine version that each node's latest program supports. */
  readonly supportedVersions = new Map<string, number>();
  /** The leader of each term. */
  readonly leaders = new Map<number, string>();
  /** The term of each entry that any node considers committed, by index. */
  readonly committed: number[] = [0];
  /**
   * For each index, the highest term with an elected leader at the moment when that entry was first
   * considered committed. The values never decrease.
   */
  readonly committedIn: number[] = [0];
  #newestTerm = 0;
  /** The commit index that each running process has revealed. */
  readonly commitIndexes = new Map<string, number>();
  /** The nodes that have deferred their load, until they have a state or their `join` settles. */
  readonly loadingNodes = new Set<string>();
  /** The number of entries overwritten by entries from another leader. */
  truncations = 0;
  /** The number of configuration entries that leaders have written. */
  configurationCount = 0;
  /** The number of messages rejected because their lane was full. */
  laneOverflows = 0;
  violation: Violation | null = null;
  /**
   * Called synchronously when a node becomes leader or a leader writes a configuration, for faults that
   * target that moment.
   */
  readonly leaderListeners = new Set<(news: LeaderEvent) => void>();
  /** The limits that the nodes were configured with. */
  bounds: Bounds = DEFAULT_BOUNDS;
  /** True if the run's state machine is the one that can be paged. */
  hasPaging = false;
  /** The number of records with which the state machines of such a run are created. */
  initialRecords = 0;
  readonly #now: () => number;
  readonly #addToTimeline: (what: string) => void;
  readonly #hooks: Hooks;

  /** @param report receives the events that belong in the timeline. */
  constructor(
    nodes: readonly string[],
    now: () => number,
    makers: readonly CheckerFactory[],
    report: (what: string) => void,
  ) {
    this.#now = now;
    this.#addToTimeline = report;
    for (const node of nodes) this.mirrors.set(node, new LogMirror(this.committed));
    this.#hooks = collectHooks(makers.map((make) => make(this)));
  }

  get nodes(): readonly string[] {
    return [...this.mirrors.keys()];
  }

  get now(): number {
    return this.#now();
  }

  mirror(node: string): LogMirror {
    const mirror = this.mirrors.get(node);
    if (mirror === undefined) throw new Error(`no node ${node}`);
    return mirror;
  }

  /** The last index that is committed. */
  get commitIndex(): number {
    return this.committed.length - 1;
  }

  /**
   * Returns true if a majority of voters (of both sets if joint) has the entry on disk, or had it before
   * losing a disk.
   */
  isOnMajority(of: Configuration | null, index: number, term: number): boolean {
    const holds = (key: MemberKey): boolean =>
      this.mirrors.get(memberId(key))?.durableTermAt(key, index) === term;
    return of !== null && isMajority(of, holds);
  }

  /**
   * Returns true if the entry may have been committed: some log has the entry, and a majority of voters has
   * it on disk. Any configuration in that log from the entry's index onward may define the majority, because
   * the leader may have committed the entry under a later configuration that other nodes do not have yet.
   */
  mayBeCommitted(index: number, term: number): boolean {
    return [...this.mirrors.values()].some(
      (mirror) =>
        mirror.terms[index] === term &&
        mirror.configurationsSince(index).some((of) => this.isOnMajority(of, index, term)),
    );
  }

  /** The configurations that may be in effect: the newest committed one, and any later one in any log. */
  get activeConfigurations(): readonly ConfigurationAt[] {
    const all = [...this.mirrors.values()].flatMap(({ configurations }) => configurations);
    const agreed = all.filter(({ index, term }) => this.committed[index] === term);
    const since = Math.max(0, ...agreed.map(({ index }) => index));
    const found = new Map<string, ConfigurationAt>();
    for (const at of all) {
      if (at.index < since || (at.index === since && this.committed[since] !== at.term)) continue;
      found.set(`${at.index} ${at.term}`, at);
    }
    return [...found.values()];
  }

  /**
   * Returns true if the entry can never be committed, because the committed log has another entry at its
   * index or ends in a later term.
   */
  isSuperseded({ index, term }: Position): boolean {
    return index <= this.commitIndex
      ? this.committed[index] !== term
      : (this.committed[this.commitIndex] ?? 0) > term;
  }

  /** Returns true if the node believes that it is the leader. */
  isLeader(node: string): boolean {
    return this.leaders.get(this.mirror(node).hard.term) === node;
  }

  /** Records a violation. Only the first of a run is kept. */
  violate(invariant: string, what: string): void {
    if (this.violation !== null) return;
    this.violation = { invariant, what, at: this.now };
    this.#addToTimeline(`violated: ${invariant}`);
  }

  opened(node: string, opened: StoredLog): void {
    for (const hook of this.#hooks.opening) hook(node, opened);
    this.mirror(node).recovered(opened);
  }

  wrote(node: string, write: LogWrite): void {
    const mirror = this.mirror(node);
    const before = mirror.last;
    if (write.truncateFrom !== undefined && write.truncateFrom <= before) {
      this.truncations += 1;
      this.#addToTimeline(`${node} cuts its log from ${write.truncateFrom}, it ended at ${before}`);
    }
    const cutTerm = write.truncateFrom === undefined ? undefined : mirror.terms[write.truncateFrom];
    // Take the commit index from the hard state too. Followers learn the commit index with this write's
    // entries or later, and a leader whose state machine failed applies nothing.
    if (write.hardState !== undefined) this.recordCommit(node, write.hardState.commit);
    mirror.submitted(write);
    this.#noteLeader(node, write);
    this.#noteSkips(node, write);
    this.clientSessions.wrote(write.entries ?? []);
    for (const hook of this.#hooks.wrote) hook(node, write, before, cutTerm);
  }

  /** Records that a node compacts its log through this index. */
  pruning(node: string, through: number): void {
    const mirror = this.mirror(node);
    for (const hook of this.#hooks.pruning) hook(node, through);
    this.checkpoints.counts.pruned += Math.max(0, through - mirror.base.index);
    mirror.base = { index: through, term: mirror.terms[through] ?? 0 } as Cursor;
  }

  /**
   * Records that a node resets its log to start after this entry.
   * @param now the log as the store reports it.
   */
  resetting(node: string, to: Cursor, now: StoredLog): void {
    const mirror = this.mirror(node);
    const reset = { to, hadEntry: mirror.has(to), before: mirror.last, after: now.last };
    mirror.reset(now);
    this.#addToTimeline(`${node} begins its log after ${to.index}, and it ends at ${now.last}`);
    for (const hook of this.#hooks.reset) hook(node, reset);
  }

  resetCompleted(node: string, to: Cursor, hard: HardState): void {
    this.mirror(node).resetCompleted(to, hard);
    this.checkpoints.installed(node);
  }

  checkpointStored(node: string, manifest: Manifest): void {
    const { checkpoints } = this;
    checkpoints.committed(node, manifest);
    const { anchor, root, agreed } = manifest;
    this.#addToTimeline(
      `${node} has ${agreed ? 'the agreed' : 'a'} checkpoint ${root.slice(0, 6)} at ${anchor.index}`,
    );
    const doubtful = agreed ? checkpoints.skippableRoots.get(root) : undefined;
    if (doubtful !== undefined) this.#relyOnEntry(node, doubtful);
    for (const hook of this.#hooks.checkpointStored) hook(node, manifest);
  }

  pinned(node: string, root: ChunkName): void {
    for (const hook of this.#hooks.pinned) hook(node, root);
  }

  dropping(node: string, anchor: Cursor): void {
    for (const hook of this.#hooks.dropping) hook(node, anchor);
    this.checkpoints.dropped(node, anchor);
  }

  /** @param isInitial true if a paged node has installed the view of the initial state. */
  restored(node: string, values: Iterable<[string, string]>, trail: HistoryDigest, isInitial = false): void {
    this.loadingNodes.delete(node);
    this.checkpoints.restored(node);
    this.skips.restored(node);
    this.#addToTimeline(`${node} has the state of a checkpoint, after ${trail.last}`);
    for (const hook of this.#hooks.restored) hook(node, values, trail, isInitial);
  }

  /**
   * Only a term's leader creates its entries. This also detects a leader that has no peer to send them to.
   */
  #noteLeader(node: string, { entries = [] }: LogWrite): void {
    const { hard, configurations } = this.mirror(node);
    for (const { index, term, kind } of entries) {
      if (kind === EntryKind.genesis) continue;
      if (term === hard.term) this.#recordLeader(node, term);
      if (kind !== EntryKind.configuration || term !== hard.term || this.leaders.get(term) !== node) continue;
      this.configurationCount += 1;
      const at = configurations.find((each) => each.index === index);
      if (at === undefined) continue;
      this.#addToTimeline(
        `${node} writes of the members, ${index}: ${formatConfiguration(at.configuration)}`,
      );
      for (const listener of this.leaderListeners) listener({ node, term, change: at });
    }
    for (const { index, term, outcome } of checkpointEntriesIn(entries)) {
      if (term !== hard.term || this.leaders.get(term) !== node) continue;
      this.checkpoints.counts[outcome?.verdict ?? 'markers'] += 1;
      if (outcome?.verdict === 'agreed') this.checkpoints.agreedAt = this.now;
      const what = outcome === null ? 'marker' : `${outcome.verdict}, ${outcome.marker}:`;
      this.#addToTimeline(`${node} writes of checkpoints, ${what} ${index}`);
    }
  }

  #noteSkips(node: string, { entries = [] }: LogWrite): void {
    for (const { at, entry } of this.skips.wrote(entries)) {
      if (at.term === this.mirror(node).hard.term && this.isLeader(node))
        this.#addToTimeline(`${node} writes that ${entry.index} is skipped: ${at.index}`);
    }
  }

  #recordLeader(node: string, term: number): void {
    if (this.leaders.has(term)) return;
    this.leaders.set(term, node);
    this.#newestTerm = Math.max(this.#newestTerm, term);
    this.#addToTimeline(`${node} leads term ${term}`);
    for (const listener of this.leaderListeners) listener({ node, term, change: null });
  }

  persisted(node: string, write: LogWrite): void {
    this.mirror(node).completed(write);
    for (const hook of this.#hooks.persisted) hook(node, write);
  }

  /** Records an operator's request to add this member, which overrides earlier requests. */
  addRequested(key: MemberKey): void {
    for (const hook of this.#hooks.addRequested) hook(key);
  }

  sent(message: SentMessage): void {
    const { from, body } = message;
    const { type } = body;
    const leads = type === 'append' || type === 'heartbeat' || type === 'catch-up';
    if (leads) this.#recordLeader(from, body.term);
    for (const hook of this.#hooks.sent) hook(message);
    if (type === 'append') this.recordCommit(from, body.commit);
    if (type === 'heartbeat' || type === 'catch-up') this.recordCommit(from, body.leaderCommit);
  }

  /** Records that a node considers everything through this index committed. */
  recordCommit(node: string, index: number): void {
    if (index <= (this.commitIndexes.get(node) ?? 0)) return;
    for (const hook of this.#hooks.commitSeen) hook(node, index);
    this.commitIndexes.set(node, index);
    const { terms } = this.mirror(node);
    for (let i = this.committed.length; i <= index; i++) {
      this.committed[i] = terms[i] ?? -1;
      this.committedIn[i] = this.#newestTerm;
      this.clientSessions.committed(i, this.committed[i] ?? -1);
    }
    for (const { index: at } of this.skips.wronglySkipped)
      this.violate(SKIP_INVARIANT, `entry ${at} is skipped, although a state that applied it is relied on`);
  }

  applied(node: string, at: AppliedAt, command: KvCommand, result: KvResult): void {
    const last = batchEnd(at, command);
    this.recordCommit(node, at.index);
    if (command.op === 'poison') {
      this.#addToTimeline(`${node} applies ${last.index}, which is poison`);
      this.skips.recordApplied(node, last);
      for (const hook of this.#hooks.poisonReached) hook(node, last);
    }
    for (const hook of this.#hooks.applying) hook(node, at.index);
    this.#onApplied(node, at, command, result);
  }

  #onApplied(node: string, at: AppliedAt, command: KvCommand, result: KvResult): void {
    const { skips } = this;
    const last = batchEnd(at, command);
    if (skips.pendingPoisonOf(node) === null && command.op === 'poison' && !skips.isReliedOn(last))
      skips.setPendingPoison(node, last);
    if (skips.pendingPoisonOf(node) !== null)
      skips.deferUntilReliedOn(node, () => this.#onApplied(node, at, command, result));
    else for (const hook of this.#hooks.applied) hook(node, at, command, result);
  }

  /**
   * Records that a process gave a linearizable response, so everything it has applied must match all other
   * nodes.
   */
  recordReliance(node: string): void {
    for (let held = this.skips.pendingPoisonOf(node); held !== null; held = this.skips.pendingPoisonOf(node))
      this.#relyOnEntry(node, held);
  }

  #relyOnEntry(node: string, entry: Position): void {
    if (this.skips.isSkipped(entry))
      this.violate(SKIP_INVARIANT, `${node} is relied on with entry ${entry.index}, which is skipped`);
    for (const report of this.skips.reliedOn(entry)) report();
  }

  /** Records that a node's state machine failed on a command. */
  machineFails(node: string, at: AppliedAt, command: KvCommand): void {
    const last = batchEnd(at, command);
    this.recordCommit(node, last.index);
    this.#addToTimeline(`the machine of ${node} fails at ${last.index}`);
    this.skips.recordFailure(node, last);
    for (const hook of this.#hooks.poisonReached) hook(node, last);
  }

  acknowledged(node: string, reported: ClientResponse): void {
    this.recordReliance(node);
    for (const hook of this.#hooks.acknowledged) hook(node, reported);
  }

  refused(node: string, command: KvCommand): void {
    for (const hook of this.#hooks.refused) hook(node, command);
  }

  staleRead(node: string, key: string, value: string | null, index: number, ageMs: number): void {
    // As the operations guide documents, a node that has applied a poison command may expose its effect, even
    // though other nodes skip it.
    if (this.skips.pendingPoisonOf(node) !== null) return;
    for (const hook of this.#hooks.staleRead) hook(node, key, value, index, ageMs);
  }

  /** Records a message that a node's sync provider received from a peer's sync session. */
  providerReceived(
    node: string,
    peer: string,
    { type, nonce, at, root, release = false }: ObservedMessage,
  ): void {
    if (type !== 'lease' || nonce === undefined || at === undefined || root === undefined) return;
    this.leased(node, { peer, nonce, at, root }, release);
  }

  /** Records that a sync session requested or released a checkpoint lease. */
  leased(node: string, lease: LeaseRequest, release: boolean): void {
    if (release) this.leases.released(node, lease);
    else {
      const shows = this.checkpoints.offeredBy(node).some(({ root }) => root === lease.root);
      this.leases.requested(node, lease, shows, this.now, this.#leaseTerms);
    }
  }

  /**
   * Snapshot sync's default lease is one minute. If the run limits the total size or duration of leases, they
   * are not guaranteed.
   */
  get #leaseTerms(): LeaseTerms {
    const { leaseMs = 60_000, maxLeaseMs, leasedBytes } = this.bounds.snapshots;
    return { leaseMs, isGuaranteed: maxLeaseMs === undefined && leasedBytes === undefined };
  }

  chunksPolled(node: string, has: (chunk: ChunkName) => boolean): void {
    for (const hook of this.#hooks.chunksPolled) hook(node, has);
  }

  statusPolled(node: string, status: GroupStatus, sound: HealthySince, ready: boolean | null = null): void {
    for (const hook of this.#hooks.statusPolled) hook(node, status, sound, ready);
  }

  loading(node: string, sample: LoadSample): void {
    this.loadingNodes.add(node);
    for (const hook of this.#hooks.loading) hook(node, sample);
  }

  joinSettled(node: string): void {
    this.loadingNodes.delete(node);
    for (const hook of this.#hooks.joinSettled) hook(node);
  }

  answered(node: string): void {
    for (const hook of this.#hooks.answered) hook(node);
  }

  online(node: string, status: GroupStatus): void {
    for (const hook of this.#hooks.online) hook(node, status);
  }

  runEnded(node: string, rest: SettledNode): void {
    for (const hook of this.#hooks.runEnded) hook(node, rest);
  }

  /** Records that a write and all later ones were rejected. The log reverts to what the store reports. */
  refusedWrite(node: string, now: StoredLog): void {
    this.mirror(node).refused(now);
    for (const hook of this.#hooks.outOfSpace) hook(node);
  }

  /** Records that a log which rejected a write has space again. */
  spaceFreed(node: string): void {
    for (const hook of this.#hooks.spaceFreed) hook(node);
  }

  processEnded(node: string): void {
    this.leases.processEnded(node);
    this.checkpoints.processEnded(node);
    this.skips.processEnded(node);
    this.commitIndexes.delete(node);
    this.loadingNodes.delete(node);
    for (const hook of this.#hooks.ended) hook(node);
  }
}

/** Packs an entry's index and term into one number, which is faster to build and look up than a string. */
export function entryKey(index: number, term = Number.NaN): number {
  return term * 2 ** 32 + index;
}

/** The checksum that an entry carries. */
export function checksumOf({ frame }: Entry): number {
  return ((frame[4] ?? 0) | ((frame[5] ?? 0) << 8) | ((frame[6] ?? 0) << 16) | ((frame[7] ?? 0) << 24)) >>> 0;
}
