import type { SnapshotItem } from '@smalti/core';
import { invariant } from '@smalti/core';
import type { SessionKey } from '@smalti/core-internal';
import type { ItemSource } from '../cutting/item-source.ts';
import type { OpenSession, SessionState } from './open-session.ts';
import type { SessionTableHead } from './session-head.ts';
import { encodeHead, encodeSession } from './session-items.ts';

/** The inputs for a snapshot (capture) of the client session table. */
export interface SessionCaptureOptions {
  readonly head: SessionTableHead;
  /**
   * The snapshot's copy-on-write generation. A session of this generation or an earlier one has not changed
   * since the snapshot was taken.
   */
  readonly era: number;
  /** The table's live sessions, which keep changing. */
  readonly sessions: ReadonlyMap<SessionKey, OpenSession>;
  /** The same sessions, sharded by the first byte of the key. */
  readonly shards: readonly (ReadonlySet<OpenSession> | undefined)[];
  readonly released: (capture: SessionCapture) => void;
}

/**
 * A copy-on-write snapshot of the client session table, read as checkpoint items. Creating it takes constant
 * time: a session is copied when it first changes afterwards, and keys are sorted one shard at a time as
 * items are requested.
 */
export class SessionCapture implements ItemSource {
  /** The copy-on-write generation of the table that this snapshot captures. */
  readonly era: number;
  readonly length: number;
  readonly #deps: SessionCaptureOptions;
  /** The item index of each shard's first session, followed by the total length. */
  readonly #shardStarts: readonly number[];
  /**
   * For each session that has changed since the snapshot was taken, its state at the time of the snapshot.
   */
  readonly #savedStates: (Map<SessionKey, SessionState> | undefined)[] = [];
  /** The most recently read shard, with its sorted keys. */
  #sortedShard: { readonly shard: number; readonly keys: readonly SessionKey[] } | null = null;

  constructor(deps: SessionCaptureOptions) {
    this.#deps = deps;
    this.era = deps.era;
    const starts = [1];
    for (let i = 0; i < deps.shards.length; i++) {
      starts.push((starts[i] as number) + (deps.shards[i]?.size ?? 0));
    }
    this.#shardStarts = starts;
    this.length = starts.at(-1) as number;
  }

  /** Saves a session that is about to change for the first time since the snapshot was taken. */
  save(shard: number, session: SessionState): void {
    this.#savedStates[shard] ??= new Map();
    this.#savedStates[shard].set(session.key, session);
  }

  items(from: number, to: number): readonly SnapshotItem[] {
    const items = from === 0 && to > 0 ? [encodeHead(this.#deps.head)] : [];
    for (let shard = 0; shard + 1 < this.#shardStarts.length; shard++) {
      const [start, end] = [this.#shardStarts[shard] as number, this.#shardStarts[shard + 1] as number];
      if (end <= from || start === end) continue;
      if (start >= to) break;
      const keys = this.#sortedKeys(shard, end - start);
      const some = keys.slice(Math.max(0, from - start), to - start);
      for (const key of some) items.push(encodeSession(this.#getCapturedSession(shard, key)));
    }
    return items;
  }

  /** Releases the snapshot. Call it once. */
  release(): void {
    this.#deps.released(this);
  }

  #sortedKeys(shard: number, count: number): readonly SessionKey[] {
    if (this.#sortedShard?.shard === shard) return this.#sortedShard.keys;
    const keys = [...(this.#savedStates[shard]?.keys() ?? [])];
    for (const session of this.#deps.shards[shard] ?? []) {
      if (session.era <= this.era) keys.push(session.key);
    }
    invariant(keys.length === count, `a captured shard has ${keys.length} sessions of ${count}`);
    keys.sort();
    this.#sortedShard = { shard, keys };
    return keys;
  }

  #getCapturedSession(shard: number, key: SessionKey): SessionState {
    const session = this.#savedStates[shard]?.get(key) ?? this.#deps.sessions.get(key);
    invariant(session !== undefined, 'a captured session exists');
    return session;
  }
}
