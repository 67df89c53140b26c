import { type Cursor, type Entry, EntryKind, type MemberKey, payloadOf } from '@smalti/core';
import { decodeSkip, type EntryName } from '@smalti/raft/internal';
import type { KvCommand } from '../world/kv-machine.ts';

/** The position of an entry. */
export interface Position {
  readonly index: number;
  readonly term: number;
}

/** An instruction to skip a command, and the log entry that contains it. */
export interface SkipAt {
  readonly at: Cursor;
  readonly entry: EntryName;
}

/** The facts that `Skips` needs from the rest of the simulator. */
export interface SkipsDeps {
  isCommitted(at: Cursor): boolean;
  /** Returns true if the node's log has the entry. */
  has(node: string, at: Cursor): boolean;
  keyOf(node: string): MemberKey | null;
}

/**
 * Returns the last entry of a command's batch. Skip entries and state machine failures refer to that entry.
 */
export function batchEnd({ index, term }: Position, { more }: KvCommand): Position {
  return { index: index + more, term };
}

/**
 * Tracks skipped commands, state machine failures, and the nodes that applied a poison command: one on which
 * other nodes' state machines fail. A process that can apply such a command may reach it before the skip
 * entry arrives. That process stops when the skip entry arrives, and its state must not be relied on in the
 * meantime. Its actions are therefore checked against those of the other nodes only once a client has relied
 * on them.
 */
export class Skips {
  readonly #deps: SkipsDeps;
  /** Every skip entry that was ever written, by index and term. */
  readonly #skipEntries = new Map<string, SkipAt>();
  /** State machine failures, by member and entry. */
  readonly #failureKeys = new Set<string>();
  #repeatedFailures = 0;
  /** The nodes whose state machine has failed in their current process. */
  readonly #failedNodes = new Set<string>();
  readonly #appliers = new Map<string, Set<MemberKey>>();
  /** The poison entries that were applied, and whose effect a client has relied on. */
  readonly #reliedOnEntries = new Map<string, Position>();
  /**
   * For each node: the poison entry that it applied and that no client relies on yet, and the node's events
   * that were deferred since then.
   */
  readonly #pendingPoison = new Map<string, { readonly entry: Position; readonly rest: (() => void)[] }>();

  constructor(port: SkipsDeps) {
    this.#deps = port;
  }

  /** The committed skip entries. */
  get committed(): readonly SkipAt[] {
    return [...this.#skipEntries.values()].filter(({ at }) => this.#deps.isCommitted(at));
  }

  /** The number of state machine failures. Each pair of member and command counts once. */
  get failures(): number {
    return this.#failureKeys.size;
  }

  /** The number of times that a member has failed again on the same command, as it does after a restart. */
  get repeatedFailures(): number {
    return this.#repeatedFailures;
  }

  /**
   * Records entries written to any log.
   * @returns the skip entries among them.
   */
  wrote(entries: readonly Entry[]): readonly SkipAt[] {
    const skips: SkipAt[] = [];
    for (const written of entries) {
      if (written.kind !== EntryKind.skip) continue;
      const { index, term } = written;
      const skip = { at: { index, term }, entry: decodeSkip(payloadOf(written)).entry };
      this.#skipEntries.set(`${index} ${term}`, skip);
      skips.push(skip);
    }
    return skips;
  }

  isSkipped(entry: Position): boolean {
    return this.committed.some((skip) => isSamePosition(skip.entry, entry));
  }

  /** Returns true if the node's log has a skip entry that skips `entry`. */
  isSkippedIn(node: string, entry: Position): boolean {
    return [...this.#skipEntries.values()].some(
      (skip) => isSamePosition(skip.entry, entry) && this.#deps.has(node, skip.at),
    );
  }

  /** Records that a node's state machine failed on this entry's command. */
  recordFailure(node: string, entry: Position): void {
    this.#failedNodes.add(node);
    const key = `${this.#deps.keyOf(node)} ${positionKey(entry)}`;
    if (this.#failureKeys.has(key)) this.#repeatedFailures += 1;
    this.#failureKeys.add(key);
  }

  hasFailedAt(key: MemberKey, entry: Position): boolean {
    return this.#failureKeys.has(`${key} ${positionKey(entry)}`);
  }

  /** Records that a node applied a poison command on which other nodes fail. */
  recordApplied(node: string, entry: Position): void {
    const key = this.#deps.keyOf(node);
    const those = this.#appliers.get(positionKey(entry)) ?? new Set();
    this.#appliers.set(positionKey(entry), those);
    if (key !== null) those.add(key);
  }

  /** Returns the members, including earlier incarnations, that have ever applied this command. */
  appliersOf(entry: Position): ReadonlySet<MemberKey> {
    return this.#appliers.get(positionKey(entry)) ?? new Set();
  }

  /** Returns true if there is a known reason why the node's state machine has stopped applying. */
  explainsFailure(node: string): boolean {
    return this.#failedNodes.has(node) || this.#pendingPoison.has(node);
  }

  isReliedOn(entry: Position): boolean {
    return this.#reliedOnEntries.has(positionKey(entry));
  }

  /** The entries that were skipped even though a client relies on their having been applied. */
  get wronglySkipped(): readonly Position[] {
    if (this.#reliedOnEntries.size === 0) return [];
    return this.committed.flatMap(({ entry }) => (this.isReliedOn(entry) ? [entry] : []));
  }

  /** Returns the poison entry that the process applied and no client relies on yet, or null. */
  pendingPoisonOf(node: string): Position | null {
    return this.#pendingPoison.get(node)?.entry ?? null;
  }

  /**
   * Returns the index at which the node must stop applying: that of the committed skip entry for a poison
   * command that the node has applied. Returns infinity if there is none.
   */
  applyLimitOf(node: string): number {
    const held = this.pendingPoisonOf(node);
    const skips = held === null ? [] : this.committed.filter(({ entry }) => isSamePosition(entry, held));
    return Math.min(...skips.map(({ at }) => at.index));
  }

  setPendingPoison(node: string, entry: Position): void {
    this.#pendingPoison.set(node, { entry, rest: [] });
  }

  /** Defers an event until a client relies on the poison entry that the node has applied. */
  deferUntilReliedOn(node: string, what: () => void): void {
    this.#pendingPoison.get(node)?.rest.push(what);
  }

  /**
   * Records that a client relies on this entry.
   * @returns the deferred events of the nodes that applied it.
   */
  reliedOn(entry: Position): readonly (() => void)[] {
    this.#reliedOnEntries.set(positionKey(entry), entry);
    const found = [...this.#pendingPoison].filter(([, held]) => isSamePosition(held.entry, entry));
    for (const [node] of found) this.#pendingPoison.delete(node);
    return found.flatMap(([, { rest }]) => rest);
  }

  /** Records that a node restored its state from a checkpoint. */
  restored(node: string): void {
    this.#pendingPoison.delete(node);
  }

  processEnded(node: string): void {
    this.#failedNodes.delete(node);
    this.#pendingPoison.delete(node);
  }
}

function positionKey({ index, term }: Position): string {
  return `${index} ${term}`;
}

function isSamePosition(a: Position, b: Position): boolean {
  return a.index === b.index && a.term === b.term;
}
