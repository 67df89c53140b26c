import {
  type Clock,
  type ClusterId,
  type Cursor,
  type Entry,
  EntryKind,
  ORIGIN,
  sameCursor,
  type Timer,
} from '@smalti/core';
import type { HandlerDigest } from '@smalti/core-internal';
import { DigestKind, type DigestPoint } from '../formats/state-digests.ts';
import type { RollbackDetector } from '../rollback/rollback-detector.ts';
import type { SkipsInLog } from './skips-in-log.ts';

/** A run of a handler is recorded within this time. Each record costs a synced write. */
const RECORD_DELAY_MS = 1_000;
/** A replay starts at an agreed checkpoint, which is nearly always at one of the newest markers. */
const MAX_STARTING_POINTS = 8;

export interface ReplayCheckDeps {
  readonly digest: HandlerDigest;
  readonly cluster: ClusterId;
  readonly isPaged: boolean;
  readonly clock: Pick<Clock, 'setTimer'>;
  readonly record: Pick<RollbackDetector, 'digestsOf' | 'storeDigests'>;
  readonly skipsInLog: Pick<SkipsInLog, 'skipsAcross'>;
  /**
   * Called right after the entry at which the state differs from the recorded one. Returns true to take the
   * replayed state. Otherwise the record stays as it is until an install.
   */
  onMismatch(at: Cursor): boolean;
}

/**
 * Notices if a replay of the log gives another state than this node had before its restart, as after an edit
 * of a handler. The vote on checkpoints cannot, if all replicas replay the same edit.
 *
 * The node records the digest of its state at the points from which a replay can start, and at the last
 * command that it has applied. A replay continues the digest of its starting point, and must reach those of
 * the later points. Markers are compared too, because a checkpoint would make the wrong state permanent.
 */
export class ReplayCheck {
  readonly #deps: ReplayCheckDeps;
  readonly #kind: number;
  /** The points of the previous process. They are dropped when the last one has been reached. */
  #recorded: readonly DigestPoint[];
  /** The recorded points that are still ahead. */
  #expected: readonly DigestPoint[] = [];
  /** False while the replay has started at no recorded point, and has reached none. */
  #isComparable = false;
  /** A digest is the machine's sum plus this offset. */
  #offset = 0n;
  #startingPoints: readonly DigestPoint[] = [];
  /** The point after the last command. It is null if that precedes the last starting point. */
  #lastPoint: DigestPoint | null = null;
  #recordedRuns = 0;
  #isStateWrong = false;
  #timer: Timer | null = null;

  constructor(deps: ReplayCheckDeps) {
    this.#deps = deps;
    this.#kind = deps.isPaged ? DigestKind.paged : DigestKind.inMemory;
    const stored = deps.record.digestsOf(deps.cluster);
    this.#recorded = stored?.kind === this.#kind ? stored.points : [];
    this.onInstalled(ORIGIN);
  }

  /** True until the replay has reached the last recorded point. */
  get isChecking(): boolean {
    return this.#expected.length > 0;
  }

  /** Called when the state of this position has replaced the machine's. */
  onInstalled(at: Cursor): void {
    this.#save();
    const start = this.#recorded.find((point) => sameCursor(point.at, at));
    this.#expect(this.#recorded.filter((point) => point.at.index > at.index));
    this.#isStateWrong = false;
    this.#recordedRuns = this.#deps.digest.runs;
    this.#restartAt(/* mark: replay-continues-digest */ start ?? this.#pointAt(at));
    this.#isComparable = start !== undefined;
  }

  onEntryApplied(entry: Entry): void {
    const next = this.#expected[0];
    if (next?.at.index === entry.index) this.#compare(next, entry);
    if (entry.kind !== EntryKind.marker) return;
    const earlier = this.#startingPoints.filter(({ at }) => at.index < entry.index);
    this.#startingPoints = [...earlier, this.#pointAt(entry)].slice(-MAX_STARTING_POINTS);
    this.#lastPoint = null;
  }

  /** Called after a batch of entries. The state must be complete and readable. */
  onApplied(at: Cursor): void {
    const { digest, clock } = this.#deps;
    const keepsRecord = this.isChecking || this.#isStateWrong;
    if (digest.runs === this.#recordedRuns || /* mark: replay-keeps-record */ keepsRecord) return;
    this.#recordedRuns = digest.runs;
    if (at.index > (this.#startingPoints.at(-1)?.at.index ?? 0)) this.#lastPoint = this.#pointAt(at);
    this.#timer ??= clock.setTimer(RECORD_DELAY_MS, () => this.#save());
  }

  /** Drops the record, because the majority has another state, which a replay may well reach. */
  onDiverged(): void {
    this.#cancelTimer();
    this.#expect([]);
    this.#isStateWrong = true;
    this.#store([]);
  }

  close(): void {
    this.#save();
  }

  #compare(expected: DigestPoint, { index, term }: Entry): void {
    const actual = this.#pointAt({ index, term });
    // A single node may lose the end of its log, and an operator may skip a command that this node had
    // applied.
    const isVoid = term !== expected.at.term || this.#deps.skipsInLog.skipsAcross(index);
    const isEqual = actual.digest === expected.digest;
    if (isVoid) this.#expect([]);
    else if (!this.#isComparable || /* mark: replay-is-compared */ isEqual) {
      if (!this.#isComparable) this.#restartAt(expected);
      this.#isComparable = true;
      this.#expect(this.#expected.slice(1));
    } else {
      this.#expect([]);
      this.#isStateWrong = !this.#deps.onMismatch(actual.at);
    }
  }

  #expect(points: readonly DigestPoint[]): void {
    this.#expected = points;
    if (points.length === 0) this.#recorded = [];
  }

  /** Lets the current state have this point's digest. */
  #restartAt(point: DigestPoint): void {
    this.#offset = point.digest - this.#deps.digest.sum;
    this.#startingPoints = [point];
    this.#lastPoint = null;
  }

  #pointAt({ index, term }: Cursor): DigestPoint {
    return { at: { index, term }, digest: BigInt.asUintN(64, this.#deps.digest.sum + this.#offset) };
  }

  /** Writes the record if a write is due. */
  #save(): void {
    if (this.#timer === null) return;
    this.#cancelTimer();
    this.#store([...this.#startingPoints, ...(this.#lastPoint === null ? [] : [this.#lastPoint])]);
  }

  #store(points: readonly DigestPoint[]): void {
    const { record, cluster } = this.#deps;
    record.storeDigests({ cluster, kind: this.#kind, points });
  }

  #cancelTimer(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }
}
