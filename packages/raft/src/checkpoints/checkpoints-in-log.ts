import {
  type Anchor,
  type ChunkName,
  type Configuration,
  type Cursor,
  type Entry,
  EntryKind,
  type Index,
  ORIGIN,
  sameCursor,
} from '@smalti/core';
import type { CheckpointFormat, CheckpointHeader } from '@smalti/core/checkpoint';
import type { CheckpointOutcome } from '@smalti/core-internal';
import type { CheckpointBase } from '../cutting/checkpoint-cutter.ts';
import type { Marker } from '../cutting/marker.ts';
import { decodeEntryConfiguration } from '../engine/log/log.ts';
import { recordOf } from '../engine/log/records.ts';

/** A checkpoint marker entry whose outcome is not applied yet. */
export interface OpenMarker {
  readonly at: Cursor;
  /** Null if this node cannot decode the checkpoint marker entry. */
  readonly marker: Marker | null;
  /** The active configuration at the checkpoint marker entry. Only the reports of its voters count. */
  readonly configuration: Configuration;
}

/** The metadata of a checkpoint that has replaced the state. */
export interface CheckpointStart {
  readonly anchor: Anchor;
  readonly root: Pick<CheckpointHeader, 'time' | 'format'>;
  /** The entry that holds the active configuration at the checkpoint's index. */
  readonly configuration: Entry;
  /** Hands over the base for the next checkpoint, if the load has recorded one. */
  takeBase?(): CheckpointBase | null;
}

/**
 * The number of agreed root hashes to remember, besides those of the checkpoints that this replica is still
 * computing.
 */
const MAX_AGREED_ROOTS = 16;

/** Entry kinds that do not justify a new checkpoint by themselves. */
const HOUSEKEEPING_ENTRY_KINDS: ReadonlySet<EntryKind> = new Set([
  EntryKind.marker,
  EntryKind.outcome,
  EntryKind.empty,
  EntryKind.tick,
]);

/**
 * Tracks the checkpoint markers and outcomes in the log. This state is derived from the applied entries
 * alone, so replicas at the same index agree on it, and a new leader continues where the previous one
 * stopped.
 */
export class CheckpointsInLog {
  #configuration: Configuration | null;
  #format: CheckpointFormat | null;
  #agreedFormat: CheckpointFormat | null;
  #openMarker: OpenMarker | null = null;
  #lastMarker: { readonly index: Index; readonly time: number };
  /** The recent agreed checkpoints, oldest first. */
  #agreedAnchors: readonly Anchor[];
  #disputedIndex: Index | null = null;
  #bytesSinceMarker = 0;
  #entriesSinceMarker = 0;
  #groupTime: number;
  #lastChangeIndex: Index;

  /** @param from the checkpoint from which applying starts, or null if it starts with the first entry. */
  constructor(from: CheckpointStart | null) {
    const { at } = from?.anchor ?? { at: ORIGIN };
    this.#groupTime = from?.root.time ?? 0;
    this.#format = from?.root.format ?? null;
    this.#agreedFormat = this.#format;
    this.#lastChangeIndex = at.index;
    this.#lastMarker = { index: at.index, time: this.#groupTime };
    this.#agreedAnchors = from === null ? [] : [from.anchor];
    this.#configuration = from === null ? null : decodeEntryConfiguration(from.configuration);
    // The checkpoint holds the state at its marker entry, so the outcome entry, which comes later in the log,
    // has yet to be applied.
    const configuration = this.#configuration;
    if (configuration !== null) this.#openMarker = { at, marker: null, configuration };
  }

  /** The checkpoint marker entry that has no outcome yet, or null. */
  get openMarker(): OpenMarker | null {
    return this.#openMarker;
  }

  /**
   * The index of the newest checkpoint marker entry. If there is none, the index at which applying started,
   * which is 0 for the start of the log.
   */
  get markerIndex(): Index {
    return this.#lastMarker.index;
  }

  /** The group time of the newest checkpoint marker entry, or of the point at which applying started. */
  get markerTime(): number {
    return this.#lastMarker.time;
  }

  /**
   * The format of the newest marker that this node could decode, or else of the checkpoint at which applying
   * started, or null.
   */
  get format(): CheckpointFormat | null {
    return this.#format;
  }

  /** The value that {@link format} had at the newest agreed checkpoint. */
  get agreedFormat(): CheckpointFormat | null {
    return this.#agreedFormat;
  }

  /** The root hash and log position of the newest agreed checkpoint. */
  get agreed(): Anchor | null {
    return this.#agreedAnchors.at(-1) ?? null;
  }

  /** The index of the newest disputed checkpoint; null if there is none, or if a later one was agreed. */
  get disputed(): Index | null {
    return this.#disputedIndex;
  }

  /** Returns the agreed root hash of a recent checkpoint, or null. */
  agreedAt(at: Cursor): ChunkName | null {
    return this.#agreedAnchors.find((anchor) => sameCursor(anchor.at, at))?.root ?? null;
  }

  /** Bytes and entries since the newest checkpoint marker entry. */
  get bytes(): number {
    return this.#bytesSinceMarker;
  }

  get entries(): number {
    return this.#entriesSinceMarker;
  }

  /** The index of the newest entry that may have changed the state. */
  get lastChangeIndex(): Index {
    return this.#lastChangeIndex;
  }

  /** The configuration at the applied index, or null before the first entry. */
  get configuration(): Configuration | null {
    return this.#configuration;
  }

  /** Records an applied entry. */
  onEntryApplied(entry: Entry): void {
    this.#bytesSinceMarker += entry.frame.length;
    this.#entriesSinceMarker += 1;
    // A genesis entry has no timestamp.
    if (this.#lastMarker.index === 0 && this.#lastMarker.time === 0)
      this.#lastMarker = { index: 0 as Index, time: entry.stamp };
    this.#groupTime = entry.stamp;
    // The archive's layout 2 needs a checkpoint after the switch.
    if (HOUSEKEEPING_ENTRY_KINDS.has(entry.kind) && recordOf(entry)?.type !== 'switch') return;
    this.#lastChangeIndex = entry.index;
    this.#configuration = decodeEntryConfiguration(entry) ?? this.#configuration;
  }

  /**
   * Records an applied checkpoint marker entry. It replaces any open marker (one without an outcome), because
   * the leader that wrote the new marker cannot have known of the open one.
   */
  marker(marker: Marker | null, at: Cursor): void {
    this.#lastMarker = { index: at.index, time: this.#groupTime };
    this.#format = marker?.format ?? this.#format;
    this.#bytesSinceMarker = 0;
    this.#entriesSinceMarker = 0;
    const configuration = this.#configuration;
    this.#openMarker = configuration === null ? null : { at, marker, configuration };
  }

  /**
   * Records an applied checkpoint outcome entry.
   * @param isNeeded returns true for the markers whose agreed root hashes must be remembered however old they
   * are. While this node reads its whole state, the majority can finish any number of incremental
   * checkpoints, and this node's root hash must still be compared.
   * @returns the marker that the outcome closes, or null if that marker is not open.
   */
  recordOutcome(
    outcome: CheckpointOutcome,
    isNeeded: (at: Cursor) => boolean = () => false,
  ): OpenMarker | null {
    const open = this.#openMarker;
    if (open === null || open.at.index !== outcome.marker) return null;
    this.#openMarker = null;
    if (outcome.verdict === 'disputed') this.#disputedIndex = open.at.index;
    if (outcome.verdict === 'agreed') {
      this.#disputedIndex = null;
      this.#agreedFormat = this.#format;
      const all = [...this.#agreedAnchors, { at: open.at, root: outcome.root }];
      this.#agreedAnchors = all.filter(({ at }, i) => i >= all.length - MAX_AGREED_ROOTS || isNeeded(at));
    }
    return open;
  }
}
