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
import type { AppliedAt, KvCommand, KvResult } from '../world/kv-machine.ts';
import type { Trail } from '../world/kv-snapshot.ts';
import type { ObservedMessage } from '../world/liar.ts';
import { BOUNDS, type Bounds } from '../world/settings.ts';
import { Checkpoints } from './checkpoints.ts';
import { ClientSessions } from './client-sessions.ts';
import { type ConfigurationAt, describe, isMajority } from './configurations.ts';
import { type Hooks, hooksOf } from './hooks.ts';
import { type Asked, Leases, type LeaseTerms } from './leases.ts';
import { marksIn } from './marks.ts';
import { type LogNow, Mirror } from './mirror.ts';
import { lastOf, type Place, Skips } from './skips.ts';
import type { ClientResponse, HealthySince, Sent, SettledNode, WatchMaker } from './watch.ts';

const SKIPPED = 'no node has applied a skipped command';

/** A violated invariant. */
export interface Violation {
  readonly invariant: string;
  readonly what: string;
  readonly at: number;
}

/** An action that a leader has just taken. */
export interface LeaderContact {
  readonly node: string;
  readonly term: number;
  /** The configuration that the leader wrote, or null if the node has just become leader. */
  readonly change: ConfigurationAt | null;
}

/**
 * The simulator's ground truth for a run: every node's log as submitted to its store, the messages of leaders, and the
 * committed entries. All observed events pass through here in order.
 */
export class Truth {
  readonly mirrors = new Map<string, Mirror>();
  readonly leases = new Leases();
  readonly skips = new Skips({
    isCommitted: ({ index, term }) => this.committed[index] === term,
    has: (node, at) => this.mirror(node).has(at),
    keyOf: (node) => this.mirror(node).key,
  });
  readonly checkpoints = new Checkpoints((node) => this.skips.heldBy(node));
  readonly clientSessions = new ClientSessions();
  /** The newest state machine version that each node's latest program supports. */
  readonly programs = new Map<string, number>();
  /** The leader of each term. */
  readonly leaders = new Map<number, string>();
  /** The term of each entry that any node considers committed, by index. */
  readonly committed: number[] = [0];
  /**
   * For each index, the highest term with an elected leader at the moment when that entry was first considered committed. The values
   * never decrease.
   */
  readonly committedIn: number[] = [0];
  #newestTerm = 0;
  /** The commit index that each running process has revealed. */
  readonly claims = new Map<string, number>();
  /** The number of entries overwritten by entries from another leader. */
  truncations = 0;
  /** The number of configuration entries that leaders have written. */
  configurations = 0;
  /** The number of messages rejected because their lane was full. */
  withoutRoom = 0;
  violation: Violation | null = null;
  /** Called synchronously when a node becomes leader or a leader writes a configuration, for faults that target that moment. */
  readonly listeners = new Set<(news: LeaderContact) => void>();
  /** The limits that the nodes were configured with. */
  bounds: Bounds = BOUNDS;
  /** True if the run's state machine is the one that can be paged. */
  hasPaging = false;
  readonly #now: () => number;
  readonly #tell: (what: string) => void;
  readonly #hooks: Hooks;

  /** @param report receives the events that belong in the timeline. */
  constructor(
    nodes: readonly string[],
    now: () => number,
    makers: readonly WatchMaker[],
    report: (what: string) => void,
  ) {
    this.#now = now;
    this.#tell = report;
    for (const node of nodes) this.mirrors.set(node, new Mirror(this.committed));
    this.#hooks = hooksOf(makers.map((make) => make(this)));
  }

  get nodes(): readonly string[] {
    return [...this.mirrors.keys()];
  }

  get now(): number {
    return this.#now();
  }

  mirror(node: string): Mirror {
    const mirror = this.mirrors.get(node);
    if (mirror === undefined) throw new Error(`no node ${node}`);
    return mirror;
  }

  /** The last index that is committed. */
  get end(): number {
    return this.committed.length - 1;
  }

  /** Returns true if a majority of voters (of both sets if joint) has the entry on disk, or had it before losing a disk. */
  isOnMajority(of: Configuration | null, index: number, term: number): boolean {
    const holds = (key: MemberKey): boolean => this.mirrors.get(memberId(key))?.heldBy(key, index) === term;
    return of !== null && isMajority(of, holds);
  }

  /**
   * Returns true if the entry may have been committed: some log has the entry, and a majority of voters has it on disk. Any
   * configuration in that log from the entry's index onward may define the majority, because the leader may have committed the entry
   * under a later configuration that other nodes do not have yet.
   */
  mayBeCommitted(index: number, term: number): boolean {
    return [...this.mirrors.values()].some(
      (mirror) =>
        mirror.terms[index] === term &&
        mirror.configurationsSince(index).some((of) => this.isOnMajority(of, index, term)),
    );
  }

  /** The configurations that may be in effect: the newest committed one, and any later one in any log. */
  get inForce(): readonly ConfigurationAt[] {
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

  /** Returns true if the entry can never be committed, because the committed log has another entry at its index or ends in a later term. */
  isSuperseded({ index, term }: Place): boolean {
    return index <= this.end ? this.committed[index] !== term : (this.committed[this.end] ?? 0) > term;
  }

  /** Returns true if the node believes that it is the leader. */
  isLeader(node: string): boolean {
    return this.leaders.get(this.mirror(node).hard.term) === node;
  }

  /** Records a violation. Only the first of a run is kept. */
  violate(invariant: string, what: string): void {
    if (this.violation !== null) return;
    this.violation = { invariant, what, at: this.now };
    this.#tell(`violated: ${invariant}`);
  }

  opened(node: string, opened: LogNow): void {
    for (const hook of this.#hooks.opening) hook(node, opened);
    this.mirror(node).recovered(opened);
  }

  wrote(node: string, write: LogWrite): void {
    const mirror = this.mirror(node);
    const before = mirror.last;
    if (write.truncateFrom !== undefined && write.truncateFrom <= before) {
      this.truncations += 1;
      this.#tell(`${node} cuts its log from ${write.truncateFrom}, it ended at ${before}`);
    }
    const cutTerm = write.truncateFrom === undefined ? undefined : mirror.terms[write.truncateFrom];
    // Take the commit index from the hard state too. Followers learn the commit index with this write's entries or later, and a leader
    // whose state machine failed applies nothing.
    if (write.hardState !== undefined) this.claim(node, write.hardState.commit);
    mirror.submitted(write);
    this.#noteLeader(node, write);
    this.#noteSkips(node, write);
    this.clientSessions.wrote(write.entries ?? []);
    for (const hook of this.#hooks.wrote) hook(node, write, before, cutTerm);
  }

  /** Records that a node compacts its log through this index. */
  prunes(node: string, through: number): void {
    const mirror = this.mirror(node);
    for (const hook of this.#hooks.pruning) hook(node, through);
    this.checkpoints.counts.pruned += Math.max(0, through - mirror.base.index);
    mirror.base = { index: through, term: mirror.terms[through] ?? 0 } as Cursor;
  }

  /** Records that a node resets its log to start after this entry. @param now the log as the store reports it. */
  resets(node: string, to: Cursor, now: LogNow): void {
    const mirror = this.mirror(node);
    const reset = { to, had: mirror.has(to), before: mirror.last, after: now.last };
    mirror.reset(now);
    this.#tell(`${node} begins its log after ${to.index}, and it ends at ${now.last}`);
    for (const hook of this.#hooks.reset) hook(node, reset);
  }

  resetCompleted(node: string, to: Cursor, hard: HardState): void {
    this.mirror(node).resetCompleted(to, hard);
    this.checkpoints.installed(node);
  }

  keeps(node: string, manifest: Manifest): void {
    const { checkpoints } = this;
    checkpoints.kept(node, manifest);
    const { anchor, root, agreed } = manifest;
    this.#tell(
      `${node} has ${agreed ? 'the agreed' : 'a'} checkpoint ${root.slice(0, 6)} at ${anchor.index}`,
    );
    const doubtful = agreed ? checkpoints.doubtful.get(root) : undefined;
    if (doubtful !== undefined) this.#rely(node, doubtful);
    for (const hook of this.#hooks.kept) hook(node, manifest);
  }

  pins(node: string, root: ChunkName): void {
    for (const hook of this.#hooks.pinned) hook(node, root);
  }

  drops(node: string, anchor: Cursor): void {
    for (const hook of this.#hooks.dropping) hook(node, anchor);
    this.checkpoints.dropped(node, anchor);
  }

  /** @param isInitial true if a paged node has installed the empty view. */
  restored(node: string, values: Iterable<[string, string]>, trail: Trail, isInitial = false): void {
    this.checkpoints.restored(node);
    this.skips.restored(node);
    this.#tell(`${node} has the state of a checkpoint, after ${trail.last}`);
    for (const hook of this.#hooks.restored) hook(node, values, trail, isInitial);
  }

  /** Only a term's leader creates its entries. This also detects a leader that has no peer to send them to. */
  #noteLeader(node: string, { entries = [] }: LogWrite): void {
    const { hard, configurations } = this.mirror(node);
    for (const { index, term, kind } of entries) {
      if (kind === EntryKind.genesis) continue;
      if (term === hard.term) this.#leads(node, term);
      if (kind !== EntryKind.configuration || term !== hard.term || this.leaders.get(term) !== node) continue;
      this.configurations += 1;
      const at = configurations.find((each) => each.index === index);
      if (at === undefined) continue;
      this.#tell(`${node} writes of the members, ${index}: ${describe(at.configuration)}`);
      for (const listener of this.listeners) listener({ node, term, change: at });
    }
    for (const { index, term, outcome } of marksIn(entries)) {
      if (term !== hard.term || this.leaders.get(term) !== node) continue;
      this.checkpoints.counts[outcome?.verdict ?? 'markers'] += 1;
      if (outcome?.verdict === 'agreed') this.checkpoints.agreedAt = this.now;
      const what = outcome === null ? 'marker' : `${outcome.verdict}, ${outcome.marker}:`;
      this.#tell(`${node} writes of checkpoints, ${what} ${index}`);
    }
  }

  #noteSkips(node: string, { entries = [] }: LogWrite): void {
    for (const { at, entry } of this.skips.wrote(entries)) {
      if (at.term === this.mirror(node).hard.term && this.isLeader(node))
        this.#tell(`${node} writes that ${entry.index} is skipped: ${at.index}`);
    }
  }

  #leads(node: string, term: number): void {
    if (this.leaders.has(term)) return;
    this.leaders.set(term, node);
    this.#newestTerm = Math.max(this.#newestTerm, term);
    this.#tell(`${node} leads term ${term}`);
    for (const listener of this.listeners) listener({ node, term, change: null });
  }

  persisted(node: string, write: LogWrite): void {
    this.mirror(node).completed(write);
    for (const hook of this.#hooks.persisted) hook(node, write);
  }

  /** Records an operator's request to add this member, which overrides earlier requests. */
  wants(key: MemberKey): void {
    for (const hook of this.#hooks.wanted) hook(key);
  }

  sent(message: Sent): void {
    const { from, body } = message;
    const { type } = body;
    const leads = type === 'append' || type === 'heartbeat' || type === 'catch-up';
    if (leads) this.#leads(from, body.term);
    for (const hook of this.#hooks.sent) hook(message);
    if (type === 'append') this.claim(from, body.commit);
    if (type === 'heartbeat' || type === 'catch-up') this.claim(from, body.leaderCommit);
  }

  /** Records that a node considers everything through this index committed. */
  claim(node: string, index: number): void {
    if (index <= (this.claims.get(node) ?? 0)) return;
    for (const hook of this.#hooks.claimed) hook(node, index);
    this.claims.set(node, index);
    const { terms } = this.mirror(node);
    for (let i = this.committed.length; i <= index; i++) {
      this.committed[i] = terms[i] ?? -1;
      this.committedIn[i] = this.#newestTerm;
      this.clientSessions.committed(i, this.committed[i] ?? -1);
    }
    for (const { index: at } of this.skips.broken)
      this.violate(SKIPPED, `entry ${at} is skipped, although a state that applied it is relied on`);
  }

  applied(node: string, at: AppliedAt, command: KvCommand, result: KvResult): void {
    const last = lastOf(at, command);
    this.claim(node, at.index);
    if (command.op === 'poison') {
      this.#tell(`${node} applies ${last.index}, which is poison`);
      this.skips.applies(node, last);
      for (const hook of this.#hooks.meets) hook(node, last);
    }
    for (const hook of this.#hooks.applying) hook(node, at.index);
    this.#applied(node, at, command, result);
  }

  #applied(node: string, at: AppliedAt, command: KvCommand, result: KvResult): void {
    const { skips } = this;
    const last = lastOf(at, command);
    if (skips.heldBy(node) === null && command.op === 'poison' && !skips.isReliedOn(last))
      skips.hold(node, last);
    if (skips.heldBy(node) !== null) skips.later(node, () => this.#applied(node, at, command, result));
    else for (const hook of this.#hooks.applied) hook(node, at, command, result);
  }

  /** Records that a process gave a linearizable response, so everything it has applied must match all other nodes. */
  reliesOn(node: string): void {
    for (let held = this.skips.heldBy(node); held !== null; held = this.skips.heldBy(node))
      this.#rely(node, held);
  }

  #rely(node: string, entry: Place): void {
    if (this.skips.isSkipped(entry))
      this.violate(SKIPPED, `${node} is relied on with entry ${entry.index}, which is skipped`);
    for (const report of this.skips.reliedOn(entry)) report();
  }

  /** Records that a node's state machine failed on a command. */
  machineFails(node: string, at: AppliedAt, command: KvCommand): void {
    const last = lastOf(at, command);
    this.claim(node, last.index);
    this.#tell(`the machine of ${node} fails at ${last.index}`);
    this.skips.fails(node, last);
    for (const hook of this.#hooks.meets) hook(node, last);
  }

  acknowledged(node: string, reported: ClientResponse): void {
    this.reliesOn(node);
    for (const hook of this.#hooks.acknowledged) hook(node, reported);
  }

  refused(node: string, command: KvCommand): void {
    for (const hook of this.#hooks.refused) hook(node, command);
  }

  weakly(node: string, key: string, value: string | null, index: number, ageMs: number): void {
    // As the operations guide documents, a node that has applied a poison command may expose its effect, even though other nodes skip
    // it.
    if (this.skips.heldBy(node) !== null) return;
    for (const hook of this.#hooks.weakly) hook(node, key, value, index, ageMs);
  }

  /** Records a message that a node's sync provider received from a peer's sync session. */
  heard(node: string, peer: string, { type, nonce, at, root, release = false }: ObservedMessage): void {
    if (type !== 'lease' || nonce === undefined || at === undefined || root === undefined) return;
    this.leased(node, { peer, nonce, at, root }, release);
  }

  /** Records that a sync session requested or released a checkpoint lease. */
  leased(node: string, lease: Asked, release: boolean): void {
    if (release) this.leases.released(node, lease);
    else {
      const shows = this.checkpoints.shownBy(node).some(({ root }) => root === lease.root);
      this.leases.asked(node, lease, shows, this.now, this.#leaseTerms);
    }
  }

  /** Snapshot sync's default lease is one minute. If the run limits the total size or duration of leases, they are not guaranteed. */
  get #leaseTerms(): LeaseTerms {
    const { leaseMs = 60_000, maxLeaseMs, leasedBytes } = this.bounds.snapshots;
    return { leaseMs, promised: maxLeaseMs === undefined && leasedBytes === undefined };
  }

  looked(node: string, has: (chunk: ChunkName) => boolean): void {
    for (const hook of this.#hooks.looked) hook(node, has);
  }

  stands(node: string, status: GroupStatus, sound: HealthySince, ready: boolean | null = null): void {
    for (const hook of this.#hooks.stands) hook(node, status, sound, ready);
  }

  online(node: string, status: GroupStatus): void {
    for (const hook of this.#hooks.online) hook(node, status);
  }

  rests(node: string, rest: SettledNode): void {
    for (const hook of this.#hooks.rests) hook(node, rest);
  }

  /** Records that a write and all later ones were rejected. The log reverts to what the store reports. */
  refusedWrite(node: string, now: LogNow): void {
    this.mirror(node).refused(now);
    for (const hook of this.#hooks.refusedRoom) hook(node);
  }

  /** Records that a log which rejected a write has space again. */
  foundRoom(node: string): void {
    for (const hook of this.#hooks.foundRoom) hook(node);
  }

  ended(node: string): void {
    this.leases.ended(node);
    this.checkpoints.ended(node);
    this.skips.ended(node);
    this.claims.delete(node);
    for (const hook of this.#hooks.ended) hook(node);
  }
}

/** Packs an entry's index and term into one number, which is faster to build and look up than a string. */
export function entryName(index: number, term = Number.NaN): number {
  return term * 2 ** 32 + index;
}

/** The checksum that an entry carries. */
export function checksumOf({ frame }: Entry): number {
  return ((frame[4] ?? 0) | ((frame[5] ?? 0) << 8) | ((frame[6] ?? 0) << 16) | ((frame[7] ?? 0) << 24)) >>> 0;
}
