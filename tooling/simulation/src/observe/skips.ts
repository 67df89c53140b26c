import { type Cursor, type Entry, EntryKind, type MemberKey, payloadOf } from '@smalti/core';
import { decodeSkip, type EntryName } from '@smalti/core/internal';
import type { KvCommand } from '../world/kv-machine.ts';

/** The position of an entry. */
export interface Place {
  readonly index: number;
  readonly term: number;
}

/** An instruction to skip a command, and the log entry that contains it. */
export interface SkipAt {
  readonly at: Cursor;
  readonly entry: EntryName;
}

/** The facts that `Skips` needs from the rest of the simulator. */
export interface SkipsPort {
  isCommitted(at: Cursor): boolean;
  /** Returns true if the node's log has the entry. */
  has(node: string, at: Cursor): boolean;
  keyOf(node: string): MemberKey | null;
}

/** Returns the last entry of a command's batch. Skip entries and state machine failures refer to that entry. */
export function lastOf({ index, term }: Place, { more }: KvCommand): Place {
  return { index: index + more, term };
}

/**
 * Tracks skipped commands, state machine failures, and the nodes that applied a poison command: one on which other nodes' state machines
 * fail. A process that can apply such a command may reach it before the skip entry arrives. That process stops when the skip entry
 * arrives, and its state must not be relied on in the meantime. Its actions are therefore checked against those of the other nodes only
 * once a client has relied on them.
 */
export class Skips {
  readonly #port: SkipsPort;
  /** Every skip entry that was ever written, by index and term. */
  readonly #all = new Map<string, SkipAt>();
  /** State machine failures, by member and entry. */
  readonly #failed = new Set<string>();
  /** The nodes whose state machine has failed in their current process. */
  readonly #failing = new Set<string>();
  readonly #appliers = new Map<string, Set<MemberKey>>();
  /** The poison entries that were applied, and whose effect a client has relied on. */
  readonly #relied = new Map<string, Place>();
  /**
   * For each node: the poison entry that it applied and that no client relies on yet, and the node's events that were deferred since
   * then.
   */
  readonly #held = new Map<string, { readonly entry: Place; readonly rest: (() => void)[] }>();

  constructor(port: SkipsPort) {
    this.#port = port;
  }

  /** The committed skip entries. */
  get committed(): readonly SkipAt[] {
    return [...this.#all.values()].filter(({ at }) => this.#port.isCommitted(at));
  }

  /** The number of state machine failures. Each pair of member and command counts once. */
  get failures(): number {
    return this.#failed.size;
  }

  /** Records entries written to any log. @returns the skip entries among them. */
  wrote(entries: readonly Entry[]): readonly SkipAt[] {
    const skips: SkipAt[] = [];
    for (const written of entries) {
      if (written.kind !== EntryKind.skip) continue;
      const { index, term } = written;
      const skip = { at: { index, term }, entry: decodeSkip(payloadOf(written)).entry };
      this.#all.set(`${index} ${term}`, skip);
      skips.push(skip);
    }
    return skips;
  }

  isSkipped(entry: Place): boolean {
    return this.committed.some((skip) => isSame(skip.entry, entry));
  }

  /** Returns true if the node's log has a skip entry that skips `entry`. */
  isSkippedIn(node: string, entry: Place): boolean {
    return [...this.#all.values()].some((skip) => isSame(skip.entry, entry) && this.#port.has(node, skip.at));
  }

  /** Records that a node's state machine failed on this entry's command. */
  fails(node: string, entry: Place): void {
    this.#failing.add(node);
    this.#failed.add(`${this.#port.keyOf(node)} ${nameOf(entry)}`);
  }

  hasFailedAt(key: MemberKey, entry: Place): boolean {
    return this.#failed.has(`${key} ${nameOf(entry)}`);
  }

  /** Records that a node applied a poison command on which other nodes fail. */
  applies(node: string, entry: Place): void {
    const key = this.#port.keyOf(node);
    const those = this.#appliers.get(nameOf(entry)) ?? new Set();
    this.#appliers.set(nameOf(entry), those);
    if (key !== null) those.add(key);
  }

  /** Returns the members, including earlier incarnations, that have ever applied this command. */
  appliersOf(entry: Place): ReadonlySet<MemberKey> {
    return this.#appliers.get(nameOf(entry)) ?? new Set();
  }

  /** Returns true if there is a known reason why the node's state machine has stopped applying. */
  explains(node: string): boolean {
    return this.#failing.has(node) || this.#held.has(node);
  }

  isReliedOn(entry: Place): boolean {
    return this.#relied.has(nameOf(entry));
  }

  /** The entries that were skipped even though a client relies on their having been applied. */
  get broken(): readonly Place[] {
    if (this.#relied.size === 0) return [];
    return this.committed.flatMap(({ entry }) => (this.isReliedOn(entry) ? [entry] : []));
  }

  /** Returns the poison entry that the process applied and no client relies on yet, or null. */
  heldBy(node: string): Place | null {
    return this.#held.get(node)?.entry ?? null;
  }

  /**
   * Returns the index at which the node must stop applying: that of the committed skip entry for a poison command that the node has
   * applied. Returns infinity if there is none.
   */
  limitOf(node: string): number {
    const held = this.heldBy(node);
    const skips = held === null ? [] : this.committed.filter(({ entry }) => isSame(entry, held));
    return Math.min(...skips.map(({ at }) => at.index));
  }

  hold(node: string, entry: Place): void {
    this.#held.set(node, { entry, rest: [] });
  }

  /** Defers an event until a client relies on the poison entry that the node has applied. */
  later(node: string, what: () => void): void {
    this.#held.get(node)?.rest.push(what);
  }

  /** Records that a client relies on this entry. @returns the deferred events of the nodes that applied it. */
  reliedOn(entry: Place): readonly (() => void)[] {
    this.#relied.set(nameOf(entry), entry);
    const found = [...this.#held].filter(([, held]) => isSame(held.entry, entry));
    for (const [node] of found) this.#held.delete(node);
    return found.flatMap(([, { rest }]) => rest);
  }

  /** Records that a node restored its state from a checkpoint. */
  restored(node: string): void {
    this.#held.delete(node);
  }

  ended(node: string): void {
    this.#failing.delete(node);
    this.#held.delete(node);
  }
}

function nameOf({ index, term }: Place): string {
  return `${index} ${term}`;
}

function isSame(a: Place, b: Place): boolean {
  return a.index === b.index && a.term === b.term;
}
