import { type Manifest, SmaltiError } from '@smalti/core';
import type { EpochKeeper } from '../ancestry/epoch-keeper.ts';
import {
  bridgeKey,
  endKey,
  listObjects,
  PLACEHOLDER_BODY,
  type Position,
} from '../ancestry/epoch-objects.ts';
import type { GroupAccess } from '../ancestry/group-access.ts';
import { Line } from '../ancestry/lines.ts';
import type { ArchiveClient } from '../archive/archive-client.ts';
import {
  byIndex,
  type Generation,
  generationName,
  generationNumber,
  manifestKey,
} from '../archive/layout.ts';
import { shortName } from '../archive/log-layout.ts';
import type { HistoryPart } from '../download/history-part.ts';
import { DAY_MS, expiredObjects, type Retention } from '../upload/retention.ts';
import { listOldObjects, requireRefusal } from './location.ts';
import { surveyCluster } from './reader.ts';

/** How often a leader lists both layouts while old objects remain after their retention period. */
const SURVEY_EVERY_MS = 3_600_000;

interface RetentionRules {
  readonly retention: Retention;
  readonly maxGapMs: number;
}

/**
 * Moves a cluster's backups from layout 1 of the archive to layout 2, without a moment that cannot be
 * restored. The leader keeps uploading its log in layout 1 until layout 2 has a verified checkpoint and the
 * log after it.
 *
 * Two kinds of object record the move. A *bridge* names a checkpoint that both layouts know, so that a reader
 * can join them. An *end* names the entry after which nothing was written in layout 1. A new leader that
 * finds no end repeats the move. This class also reports when the old objects may be deleted.
 */
export class Handover {
  /** True while the log must also be uploaded in layout 1. */
  writesOldLog = false;
  /** True until a checkpoint of layout 2 has been read back. */
  needsCheckpoint = false;
  readonly #client: ArchiveClient;
  readonly #keeper: EpochKeeper;
  readonly #group: GroupAccess;
  /** The commit index when the old log stopped, until the archive records that. */
  #stoppedAt: number | null = null;
  /** The calendar time of the recorded end, while old objects may remain. */
  #endedAt: number | null = null;
  #nextSurveyAt = 0;
  /** The index of a recorded end that descended from the applied entry at the last inspection, or 0. */
  #endAhead = 0;
  /** The key of a manifest that `smalti forget --old-layout` would delete. */
  #expiredKey: string | null = null;

  constructor(client: ArchiveClient, keeper: EpochKeeper, group: GroupAccess) {
    this.#client = client;
    this.#keeper = keeper;
    this.#group = group;
  }

  get mayForgetOld(): boolean {
    return this.#expiredKey !== null;
  }

  /**
   * Finds out from the archive whether a handover is needed. Returns false if the leader must first apply
   * more of its log, which shows whether a recorded end is its own or a copy's.
   */
  async inspect(signal: AbortSignal): Promise<boolean> {
    const [client, { cluster }] = [this.#client, this.#group.source];
    const index = this.#group.ancestry.current()?.index ?? 0;
    const isInTerm = await this.#group.isInTerm({ index });
    if (!isInTerm && index < this.#endAhead) return false;
    // The credentials need not cover layout 1 if layout 2 shows that no handover is needed.
    const old = await listOldObjects(client, cluster, signal).catch(requireRefusal);
    this.#keeper.hasOldObjects = old instanceof SmaltiError || old.length > 0;
    if (!this.#keeper.hasOldObjects) return true;
    const { checkpoints, bridges, ends } = await listObjects(client, cluster, signal);
    const line = this.#keeper.ownLine();
    const end = ends.findLast((each) => line?.contains(each));
    if (end !== undefined) {
      this.#noteEnd(end);
      return true;
    }
    if (!isInTerm && line !== null) {
      const { epochs } = await this.#keeper.listEpochs(signal);
      const known = new Map(epochs.map((each) => [each.id, each]));
      this.#endAhead = ends.find((each) => new Line(each, known).contains(line.tip))?.index ?? 0;
      if (this.#endAhead > 0) return false;
    }
    // A history that has a checkpoint but no bridge began in layout 2, so the old objects are not its past.
    const isNeeded =
      bridges.some((each) => line?.contains(each)) || !checkpoints.some((each) => line?.contains(each));
    if (isNeeded && old instanceof SmaltiError) throw old;
    [this.needsCheckpoint, this.writesOldLog] = [isNeeded, isNeeded];
    return true;
  }

  /**
   * Stores a bridge for this checkpoint. Call it after an upload of the log in layout 1. Later checkpoints
   * get a bridge too, because after a gap that log names only those.
   */
  async storeBridges(manifest: Manifest, signal: AbortSignal): Promise<void> {
    const { source } = this.#group;
    const later = source.checkpoints().filter(({ anchor }) => anchor.index > manifest.anchor.index);
    const line = await this.#keeper.storeEpochs(signal);
    for (const each of [manifest, ...later]) {
      const { index } = each.anchor;
      const epoch = line?.epochAt(index)?.id;
      if (epoch !== undefined)
        await this.#client.put(
          bridgeKey(source.cluster, { epoch, index }, shortName(each)),
          PLACEHOLDER_BODY,
          signal,
        );
    }
  }

  /**
   * Stops the old log once layout 2 can replace it, and records the end once layout 2 has all its entries. No
   * upload of the old log may be running.
   * @param restorableIndex the last entry that a restore from layout 2 reaches.
   */
  async advance(restorableIndex: number | null, signal: AbortSignal): Promise<void> {
    const { source } = this.#group;
    if (this.needsCheckpoint || restorableIndex === null) return;
    if (this.writesOldLog && (await this.#group.isInTerm({ index: restorableIndex })))
      [this.writesOldLog, this.#stoppedAt] = [false, source.log.commit];
    if (this.#stoppedAt === null || restorableIndex < this.#stoppedAt) return;
    const line = await this.#keeper.storeEpochs(signal);
    if (line === null) return;
    const end = line.tip as Required<Position>;
    await this.#client.put(endKey(source.cluster, end), PLACEHOLDER_BODY, signal);
    this.#stoppedAt = null;
    this.#noteEnd(end);
  }

  /**
   * Updates `mayForgetOld`. Retention must keep none of the old checkpoints, and the end must be older than
   * the retention's days, by this node's clock and by the store's.
   */
  async checkOldObjects(rules: RetentionRules, signal: AbortSignal): Promise<void> {
    try {
      await this.#surveyOldObjects(rules, signal);
    } catch (error) {
      // No backup depends on the old objects any longer, so the nodes may have lost their access to them.
      requireRefusal(error);
      this.#expiredKey = null;
      this.#nextSurveyAt = this.#client.ports.clock.now() + SURVEY_EVERY_MS;
    }
  }

  async #surveyOldObjects(rules: RetentionRules, signal: AbortSignal): Promise<void> {
    const client = this.#client;
    const { clock } = client.ports;
    const retentionMs = rules.retention.days * DAY_MS;
    if (this.#expiredKey !== null && !(await client.has(this.#expiredKey, signal))) this.#expiredKey = null;
    if (
      this.#endedAt === null ||
      clock.wallNow() - this.#endedAt < retentionMs ||
      clock.now() < this.#nextSurveyAt
    )
      return;
    const { old } = await surveyCluster(client, this.#group.source.cluster, signal);
    this.#nextSurveyAt = clock.now() + SURVEY_EVERY_MS;
    const line = this.#keeper.ownLine();
    const past = old.filter(({ heirs }) => heirs.some((each) => line?.contains(each.line.tip)));
    const own = past[0]?.heirs.find((each) => line?.contains(each.line.tip));
    const endStoredAt = own?.ends.at(-1)?.storedAt;
    const uploadTimes = own?.generations.flatMap(({ storedAt }) => [...storedAt.values()]) ?? [];
    const isExpired =
      endStoredAt === undefined ||
      [endStoredAt, ...uploadTimes].some((time) => time - endStoredAt >= retentionMs);
    const newest = past[0]?.history.checkpoints.at(-1);
    const isReplaced =
      own !== undefined &&
      past.every(
        ({ history, hasEnded }) => hasEnded && !keepsOldBackup(history, own, rules, clock.wallNow()),
      );
    this.#expiredKey = newest && isExpired && isReplaced ? manifestKey(newest) : null;
    if (old.length === 0) this.#endedAt = null;
  }

  #noteEnd({ index, time }: Required<Position>): void {
    this.#endedAt = time - (this.#keeper.ownLine()?.epochAt(index)?.leadMs ?? 0);
  }
}

/** Returns true if retention would keep a generation of layout 1, if it treated both layouts as one. */
function keepsOldBackup(
  old: HistoryPart,
  current: HistoryPart,
  { retention, maxGapMs }: RetentionRules,
  now: number,
): boolean {
  const before = generationsOf(old, 0).filter(({ checkpoints }) => checkpoints.length > 0);
  const after = generationsOf(current, Math.max(0, ...before.map(generationNumber)));
  const uploaded = after
    .flatMap(({ checkpoints }) => checkpoints)
    .sort(byIndex)
    .at(-1);
  if (uploaded === undefined) return true;
  const generations = [...before, ...after];
  // Without sizes, retention thins out nothing. It also sees no drop in size, for which the days suffice.
  const objects = { generations, uploaded, segments: [], sizeOf: () => 0, minBudgetBytes: Infinity };
  const dates = [now, current.pointOf(uploaded).time];
  const expired = expiredObjects(objects, retention, { dates, maxGapMs }).generations;
  return before.some((each) => !expired.includes(each));
}

/** Returns the generations with only the part's own checkpoints, and adds `offset` to their numbers. */
function generationsOf(part: HistoryPart, offset: number): Generation[] {
  const own = new Set(part.checkpoints);
  return part.generations.map((each) => {
    const generation = generationName(generationNumber(each) + offset, each.generation.slice(-8));
    const renamed: Generation = { ...each, generation, checkpoints: [], storedAt: new Map() };
    for (const checkpoint of each.checkpoints.filter((listed) => own.has(listed))) {
      const [copy, time] = [{ ...checkpoint, generation }, each.storedAt.get(manifestKey(checkpoint))];
      renamed.checkpoints.push(copy);
      if (time !== undefined) renamed.storedAt.set(manifestKey(copy), time);
    }
    return renamed;
  });
}
