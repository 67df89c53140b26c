import { type KvCommand, KvMachine, type KvResult } from '@smalti/collections';
import type { Snapshot } from '@smalti/core';
import type { Changes, KvContext } from '@smalti/keyspace/internal';
import { CopyingCursor } from './copying-cursor.ts';

/** A real node always has spare heap, with which its loads leave values undecoded. */
const SPARE_HEAP_BYTES = 256 * 1024;

/** A command of a committed log entry. A tick has no command. */
export interface Entry {
  readonly index: number;
  /** The state machine that has just applied the command. */
  readonly machine: KvMachine;
  /** Group time. */
  readonly time: number;
  /** How far group time is ahead of calendar time. */
  readonly leadMs?: number;
  /** The active state machine version. */
  readonly version: number;
  /** The activation that is in force, if any. */
  readonly activation?: number | undefined;
  readonly command?: KvCommand;
  readonly result?: KvResult;
  /**
   * The forward jump of group time since the previous entry. It does not count towards the expiry of leases.
   */
  readonly jumpMs?: number;
}

/** A state machine that reports every entry that it applies, and records who follows its changes. */
export class ObservedMachine extends KvMachine {
  /**
   * The machine has kept the changes of all entries from this index on. After a snapshot, it is infinite
   * until the next entry is applied.
   */
  keptFrom = Number.POSITIVE_INFINITY;
  /**
   * The subscriptions to changes: watches, mirrors, and the observations of workers, waiters and readers of
   * job events.
   */
  readonly followers = new Set<{ readonly key: string }>();
  readonly #observe: (entry: Entry) => void;
  readonly #feeds = new Set<Changes>();
  #jumpMs = 0;

  constructor(observe: (entry: Entry) => void) {
    super();
    this.#observe = observe;
    this.allowHeap(SPARE_HEAP_BYTES);
  }

  override apply(...[command, context, evaluate]: Parameters<KvMachine['apply']>): KvResult {
    const result = super.apply(command, context, evaluate);
    this.#reportApplied(context, { command, result });
    return result;
  }

  override timeJumped(ms: number, context: KvContext & { readonly version: number }): void {
    if (context.version >= 4) this.#jumpMs = Math.min(ms, context.time - this.time + 100);
    super.timeJumped(ms, context);
  }

  override tick(context: KvContext): void {
    super.tick(context);
    this.#reportApplied(context, { jumpMs: this.#jumpMs });
    this.#jumpMs = 0;
  }

  /**
   * Returns a snapshot that reads copies of the chunks, which are overwritten after each append. The contract
   * lets the runtime reuse those bytes. A store may not, so the overwriting cannot happen there.
   */
  override emptySnapshot(version: number, bytes?: number): Snapshot {
    const snapshot = super.emptySnapshot(version, bytes);
    const appendFrom = snapshot.appendFrom?.bind(snapshot);
    // The keyspace's `append` calls this method too.
    snapshot.appendFrom = (items) => {
      const cursor = new CopyingCursor(items);
      appendFrom?.(cursor);
      cursor.overwriteCopies();
    };
    return snapshot;
  }

  override installSnapshot(snapshot: Snapshot): void {
    super.installSnapshot(snapshot);
    this.keptFrom = Number.POSITIVE_INFINITY;
  }

  override changesAt(db: number): Changes {
    const feed = super.changesAt(db);
    // Until its first watch, a node keeps only a few recent changes.
    if (db === 0 && !this.#feeds.has(feed) && !feed.keepsAllAfter(0))
      this.keptFrom = Number.POSITIVE_INFINITY;
    return this.#trackFeed(feed);
  }

  override get systemChanges(): Changes {
    return this.#trackFeed(super.systemChanges);
  }

  #trackFeed(feed: Changes): Changes {
    if (this.#feeds.has(feed)) return feed;
    this.#feeds.add(feed);
    const follow = feed.follow.bind(feed);
    feed.follow = (key, wake) => {
      const [follower, unfollow] = [{ key }, follow(key, wake)];
      this.followers.add(follower);
      return () => {
        this.followers.delete(follower);
        unfollow();
      };
    };
    return feed;
  }

  #reportApplied(
    { at, time, version = 1, activation }: KvContext,
    rest: Pick<Entry, 'command' | 'result' | 'jumpMs'>,
  ): void {
    const index = at?.index ?? 0;
    this.keptFrom = Math.min(this.keptFrom, index);
    this.#observe({
      index,
      machine: this,
      time,
      version,
      activation,
      leadMs: this.calendarLead(version) ?? 0,
      ...rest,
    });
  }
}
