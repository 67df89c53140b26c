import { type Cursor, type MemberKey, ORIGIN, type PeerId, type Term } from '@smalti/core';
import { memberId } from '@smalti/core/internal';
import type { Role } from '../api/options.ts';
import type { Position } from '../api/when.ts';
import type { EngineView } from '../engine/view.ts';
import type { GroupEvents } from './events.ts';

/** Tracks a node's leader, role, log positions and online state, and emits an event for each change. */
export class NodeState {
  readonly #events: GroupEvents;
  #leader: { readonly key: MemberKey | null; readonly term: Term } = { key: null, term: 0 as Term };
  /** The last known leader. */
  #lastKnownLeader = this.#leader;
  #role: { readonly role: Role; readonly term: Term } = { role: 'blank', term: 0 as Term };
  #online = false;
  readonly #positions: Record<Position, Cursor>;

  constructor(events: GroupEvents, log: Cursor) {
    this.#events = events;
    this.#positions = { log, committed: ORIGIN, applied: ORIGIN };
  }

  get leader(): PeerId | null {
    return this.#leader.key === null ? null : memberId(this.#leader.key);
  }

  get leaderKey(): MemberKey | null {
    return this.#leader.key;
  }

  /** The id of the last known leader, even if there is none now. */
  get lastLeader(): PeerId | null {
    return this.#lastKnownLeader.key === null ? null : memberId(this.#lastKnownLeader.key);
  }

  get term(): Term {
    return this.#leader.term;
  }

  /** The key of the last known leader, even if there is none now. */
  get lastLeaderKey(): MemberKey | null {
    return this.#lastKnownLeader.key;
  }

  get online(): boolean {
    return this.#online;
  }

  position(position: Position): Cursor {
    return this.#positions[position];
  }

  /** Updates the log, committed or applied position. */
  setPosition(position: Position, to: Cursor): void {
    const from = this.#positions[position];
    this.#positions[position] = to;
    if (this.#events.hasListeners) this.#events.emit({ type: 'position', position, from, to });
  }

  /** Updates this node's role. */
  setRole(role: Role, term: Term): void {
    if (role === this.#role.role && term === this.#role.term) return;
    this.#role = { role, term };
    this.#events.emit({ type: 'role', role, term });
  }

  /** @returns true for a new leader, or a new term of the same leader. */
  setLeader(leader: MemberKey | null, term: Term): boolean {
    const before = this.#leader.key;
    this.#leader = { key: leader, term };
    // A leader that reappears in the same term still has the commands that were sent to it.
    const another =
      leader !== null && (leader !== this.#lastKnownLeader.key || term !== this.#lastKnownLeader.term);
    if (another) this.#lastKnownLeader = this.#leader;
    if (leader === null) this.setOnline(false);
    if (leader !== before) this.#events.emit({ type: 'leader', leader: this.leader, term });
    return another;
  }

  /**
   * Sets the node online once it has applied the leader's announced commit index. The node stays online until
   * it loses its leader. To go online, it must also have applied an entry of the leader's term, because the
   * commit index may be stale before then (Raft §8).
   */
  goOnlineIfCaughtUp(view: EngineView): void {
    if (this.#online || this.#leader.key === null) return;
    const reached = view.role === 'leader' ? view.commit : view.leaderCommit;
    const { index, term } = this.#positions.applied;
    if (reached > 0 && index >= reached && term >= this.#leader.term) this.setOnline(true);
  }

  setOnline(online: boolean): void {
    if (this.#online === online) return;
    this.#online = online;
    this.#events.emit({ type: 'online', online });
  }
}
