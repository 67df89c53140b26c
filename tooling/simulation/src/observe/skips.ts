import {
  type Cursor,
  decodeSkip,
  type Entry,
  EntryKind,
  type EntryName,
  type MemberKey,
  payloadOf,
} from '@smalti/core';
import type { KvCommand } from '../world/kv-machine.ts';

/** The position of an entry. */
export interface Place {
  readonly index: number;
  readonly term: number;
}

/** A skip and the entry that contains it. */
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

/** Returns the last entry of a command's batch. Skips and machine failures refer to that entry. */
export function lastOf({ index, term }: Place, { more }: KvCommand): Place {
  return { index: index + more, term };
}

/**
 * Tracks skipped commands, machine failures, and the nodes that applied a command that is poison to others. A process
 * that can apply such a command may reach it before the skip entry arrives. It then stops, and until then its state must
 * not be relied on. So its actions are checked against the other nodes' only once a client has relied on them.
 */
export class Skips {
  readonly #port: SkipsPort;
  /** Every skip that was ever written, by index and term. */
  readonly #all = new Map<string, SkipAt>();
  /** Machine failures, by member and entry. */
  readonly #failed = new Set<string>();
  /** The nodes whose machine has failed in their current process. */
  readonly #failing = new Set<string>();
  readonly #appliers = new Map<string, Set<MemberKey>>();
  /** The poison entries whose application a client has relied on. */
  readonly #relied = new Map<string, Place>();
  /** For each node, the poison entry it applied that no client relies on yet, and its deferred events since. */
  readonly #held = new Map<string, { readonly entry: Place; readonly rest: (() => void)[] }>();

  constructor(port: SkipsPort) {
    this.#port = port;
  }

  /** The committed skips. */
  get committed(): readonly SkipAt[] {
    return [...this.#all.values()].filter(({ at }) => this.#port.isCommitted(at));
  }

  /** The number of distinct pairs of failed machine and command. */
  get failures(): number {
    return this.#failed.size;
  }

  /** Records entries written to any log. @returns the skips among them. */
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

  /** Returns true if the node's log has a skip for this entry. */
  isSkippedIn(node: string, entry: Place): boolean {
    return [...this.#all.values()].some((skip) => isSame(skip.entry, entry) && this.#port.has(node, skip.at));
  }

  /** Records that a node's machine failed on this entry's command. */
  fails(node: string, entry: Place): void {
    this.#failing.add(node);
    this.#failed.add(`${this.#port.keyOf(node)} ${nameOf(entry)}`);
  }

  hasFailedAt(key: MemberKey, entry: Place): boolean {
    return this.#failed.has(`${key} ${nameOf(entry)}`);
  }

  /** Records that a node applied a command that is poison to others. */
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

  /** Returns true if there is a known reason why the node's machine has stopped applying. */
  explains(node: string): boolean {
    return this.#failing.has(node) || this.#held.has(node);
  }

  isReliedOn(entry: Place): boolean {
    return this.#relied.has(nameOf(entry));
  }

  /** The entries that were skipped even though a client relies on their application. */
  get broken(): readonly Place[] {
    if (this.#relied.size === 0) return [];
    return this.committed.flatMap(({ entry }) => (this.isReliedOn(entry) ? [entry] : []));
  }

  /** Returns the poison entry that the process applied and no client relies on yet, or null. */
  heldBy(node: string): Place | null {
    return this.#held.get(node)?.entry ?? null;
  }

  /** Returns the index at which the node must stop, as far as is known. */
  limitOf(node: string): number {
    const held = this.heldBy(node);
    const skips = held === null ? [] : this.committed.filter(({ entry }) => isSame(entry, held));
    return Math.min(...skips.map(({ at }) => at.index));
  }

  hold(node: string, entry: Place): void {
    this.#held.set(node, { entry, rest: [] });
  }

  /** Defers an event until a client relies on the process. */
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
