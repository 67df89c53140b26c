import { type Anchor, backoffMs, type Index, type MemberKey, toHex } from '@smalti/core';
import type { CheckpointFormat } from '@smalti/core/checkpoint';
import {
  keyOf,
  MAX_FRONTIER_BYTES,
  memberId,
  membersOf,
  NEWEST_CHECKPOINT_VERSION,
} from '@smalti/core/internal';
import { storeCheckpointVersion } from '@smalti/core-internal';
import type { CheckpointReport } from '@smalti/wire/internal';
import { DEFAULT_OVERLAY_BYTES, type ResolvedCheckpointOptions } from '../api/checkpoint-options.ts';
import type { GroupContext } from '../context/context.ts';
import type { MemberReports } from '../members/member-reports.ts';
import type { CapturedState } from './capture.ts';
import type { CheckpointsInLog } from './checkpoints-in-log.ts';
import { ConversionSpace } from './writer/conversion-space.ts';

/**
 * A conversion reduces larger nodes to these sizes, because a paged state reads or rewrites a whole leaf for
 * one item.
 */
const FORMAT_2_SIZES = { minBytes: 2048, targetBytes: 4096 };

/** One checkpoint converts this multiple of `paging.overlayBytes`. */
const STEP_FACTOR = 2;

/**
 * The delay before a failed step is repeated, in milliseconds. It doubles with each failure, up to
 * `fullEveryMs`.
 */
const FIRST_RETRY_MS = 5_000;

/** The values of a report's `convertTo` that are not keys. */
const ALL = 'all';
const HOLD = 'hold';
const HEX_KEY = new RegExp(`^(?:[0-9a-f]{2}){1,${MAX_FRONTIER_BYTES}}$`);

type FormatOptions = Pick<ResolvedCheckpointOptions, 'format' | 'isFormatExplicit'>;
type FormatReport = Pick<CheckpointReport, 'format' | 'convertTo'>;

/** The format of the next checkpoint marker entry. */
export interface ChosenFormat {
  readonly format: CheckpointFormat;
  /**
   * True if the format starts or advances the conversion of an earlier checkpoint. Such a marker is due even
   * in an idle group.
   */
  readonly isStep?: boolean;
  /** Names the member for which the conversion waits, and the reason. */
  readonly waitsFor?: string;
}

/**
 * Chooses the format of the next checkpoint. A group converts to format 2 in steps: each marker carries a
 * frontier key, below which the tree has format 2. The frontier moves only while all members take part, and
 * only as far as the slowest paged member asks, so that no member has to convert more than one step at once.
 *
 * @param last the format of the newest marker, or null.
 * @param reports the current report of each member, learners included, or null for a member without one.
 */
export function chooseFormat(
  own: FormatOptions,
  last: CheckpointFormat | null,
  reports: ReadonlyMap<MemberKey, FormatReport | null>,
): ChosenFormat {
  const format = formatWithoutStep(own, last);
  if (isSettled(own, format)) return { format };
  const requests = [...reports.values()].flatMap((report) => report?.convertTo ?? []);
  if (requests.length === 0 && !own.isFormatExplicit) return { format };
  for (const [key, report] of reports) {
    const reason = reasonToWait(report);
    if (reason === null) continue;
    const isIdShared = [...reports.keys()].filter((other) => memberId(other) === memberId(key)).length > 1;
    return { format, waitsFor: `${isIdShared ? key : memberId(key)}, which ${reason}` };
  }
  const from = last ?? format;
  const target = own.isFormatExplicit ? own.format : targetFormat(from);
  // Hexadecimal keys sort as their bytes do.
  const [fromKey] = requests.filter((request) => request !== ALL).sort();
  const isStep = last !== null;
  if (fromKey === undefined || !sharesChunks(from, target)) return { format: target, isStep };
  if (fromKey <= (from.unconverted?.fromKey ?? '')) return { format };
  const { minBytes, targetBytes } = from.unconverted ?? from;
  return { format: { ...target, unconverted: { fromKey, minBytes, targetBytes } }, isStep };
}

function formatWithoutStep(
  { format, isFormatExplicit }: FormatOptions,
  last: CheckpointFormat | null,
): CheckpointFormat {
  if (last === null) return format.version === 1 ? format : { ...format, version: 1 };
  if (!isFormatExplicit) return last.version === 1 ? format : last;
  return format.version === 1 || isConverted(last) ? format : last;
}

/** Returns true if no report can change the format. */
function isSettled(own: FormatOptions, format: CheckpointFormat): boolean {
  return isConverted(format) || (own.isFormatExplicit && own.format.version === 1);
}

function isConverted({ version, unconverted }: CheckpointFormat): boolean {
  return version === 2 && unconverted === undefined;
}

function hasOtherFrontier(a: CheckpointFormat, b: CheckpointFormat): boolean {
  return a.version !== b.version || a.unconverted?.fromKey !== b.unconverted?.fromKey;
}

function reasonToWait(report: FormatReport | null): string | null {
  if (report === null) return 'has not reported to this leader';
  if (report.format === 0) return 'keeps no checkpoints';
  if (report.format < /* mark: members-read-format */ 2)
    return 'is limited to format 1 by its release, its free disk space, its checkpoint store or its option checkpoints.format';
  const { convertTo = ALL } = report;
  return convertTo === ALL || HEX_KEY.test(convertTo) ? null : 'is catching up or being repaired';
}

function targetFormat(from: CheckpointFormat): CheckpointFormat {
  const limits = from.version === 1 ? FORMAT_2_SIZES : from;
  return {
    version: 2,
    minBytes: Math.min(from.minBytes, limits.minBytes),
    targetBytes: Math.min(from.targetBytes, limits.targetBytes),
    maxBytes: from.maxBytes,
  };
}

/** Returns false if the sizes of `target` make the next checkpoint read the whole state anyway. */
function sharesChunks(from: CheckpointFormat, target: CheckpointFormat): boolean {
  if (from.maxBytes !== target.maxBytes) return false;
  return from.version === 1 || (from.minBytes === target.minBytes && from.targetBytes === target.targetBytes);
}

/** The dependencies of {@link FormatChoice}. */
export interface FormatChoiceDeps {
  readonly context: Pick<GroupContext, 'consensus' | 'note' | 'wake'>;
  readonly options: FormatOptions & Pick<ResolvedCheckpointOptions, 'store' | 'paging' | 'fullEveryMs'>;
  readonly reports: Pick<MemberReports, 'getCurrent' | 'hasPagedMember'>;
  checkpointsInLog(): Pick<
    CheckpointsInLog,
    'format' | 'agreed' | 'agreedFormat' | 'openMarker' | 'markerIndex'
  >;
  /** Returns true if this node is online, and neither catches up nor is being repaired. */
  isCaughtUp(): boolean;
  isWriterIdle(): boolean;
}

/**
 * Negotiates the checkpoint format: every member reports how far it can convert, and the leader calls
 * {@link chooseFormat}.
 */
export class FormatChoice {
  readonly #deps: FormatChoiceDeps;
  readonly #loggedWaits = new Set<string>();
  readonly #space: ConversionSpace;
  #hasSpans = true;
  #retry: { readonly marker: Index; readonly failures: number; readonly at: number } | null = null;

  constructor(deps: FormatChoiceDeps) {
    this.#deps = deps;
    const { store, paging, isFormatExplicit } = deps.options;
    this.#space = new ConversionSpace({
      context: deps.context,
      store,
      stepBytes: STEP_FACTOR * (paging?.overlayBytes ?? DEFAULT_OVERLAY_BYTES),
      isRequested: paging !== null || isFormatExplicit,
    });
  }

  /**
   * The format of a private checkpoint. With the view's format, the checkpoint can reuse the view's chunks.
   */
  get privateFormat(): CheckpointFormat {
    const { options } = this.#deps;
    const format = options.paging?.views.format ?? this.#deps.checkpointsInLog().format;
    const isUsable = format !== null && format.version <= storeCheckpointVersion(options.store);
    return isUsable ? format : formatWithoutStep(options, null);
  }

  /** Called with the snapshot for a marker. */
  onCaptured({ machine }: CapturedState): void {
    this.#hasSpans = machine?.spans !== undefined;
  }

  /**
   * Keeps the measurement of free space current for {@link report}. Returns the milliseconds until the next
   * call is needed.
   */
  pollSpace(now: number, newestCheckpoint: Anchor | null): number {
    if (!this.#mayConvert()) return Number.POSITIVE_INFINITY;
    return this.#space.poll(
      now,
      newestCheckpoint,
      this.#deps.checkpointsInLog().format?.version === 2 ? 'during' : 'before',
    );
  }

  #mayConvert(): boolean {
    const { format } = this.#deps.checkpointsInLog();
    return this.#supportedVersion() > 1 && (format === null || !isConverted(format));
  }

  #supportedVersion(): number {
    const { store, format, isFormatExplicit } = this.#deps.options;
    return Math.min(
      isFormatExplicit ? format.version : NEWEST_CHECKPOINT_VERSION,
      storeCheckpointVersion(store),
    );
  }

  /** Returns the fields of this node's report that concern the format. */
  report(): FormatReport {
    const { paging } = this.#deps.options;
    // A report of format 1 makes a leader of any release wait, whether or not this node pages.
    const format = this.#space.verdict !== 'enough' && this.#mayConvert() ? 1 : this.#supportedVersion();
    if (paging === null) return { format };
    if (!this.#deps.isCaughtUp()) return { format, convertTo: HOLD };
    // Format 1 prevents any step. Without spans, every checkpoint reads the whole state.
    if (format === 1 || !this.#hasSpans) return { format, convertTo: ALL };
    if (paging.views.format === null)
      return { format, convertTo: this.#deps.checkpointsInLog().agreed === null ? ALL : HOLD };
    const frontier = paging.views.nextFrontier(STEP_FACTOR * paging.overlayBytes) ?? HOLD;
    return { format, convertTo: typeof frontier === 'string' ? frontier : toHex(frontier) };
  }

  /**
   * Returns the milliseconds until this node should request a marker that repeats a failed step, or 0 if it
   * should now. The frontier cannot move before that checkpoint, and an idle group has no other reason to
   * take one.
   */
  msUntilRetry(now: number): number {
    const deps = this.#deps;
    const { format, openMarker, markerIndex } = deps.checkpointsInLog();
    const { paging, fullEveryMs } = deps.options;
    if (paging === null || format?.version !== 2) return Number.POSITIVE_INFINITY;
    if (openMarker !== null || !deps.isWriterIdle() || !deps.isCaughtUp()) return Number.POSITIVE_INFINITY;
    if (!this.#hasStepFailed(format)) {
      this.#retry = null;
      return Number.POSITIVE_INFINITY;
    }
    if (this.#retry?.marker !== markerIndex) {
      const failures = this.#retry?.failures ?? 0;
      const at = now + backoffMs(FIRST_RETRY_MS, failures, fullEveryMs);
      this.#retry = { marker: markerIndex, failures: failures + 1, at };
    }
    return Math.max(0, this.#retry.at - now);
  }

  /**
   * Returns true if the group or this node's view has not reached the format of the newest marker, or if the
   * view yields no next frontier.
   */
  #hasStepFailed(last: CheckpointFormat): boolean {
    return (
      hasOtherFrontier(this.#deps.checkpointsInLog().agreedFormat ?? last, last) ||
      hasOtherFrontier(this.#deps.options.paging?.views.format ?? last, last) ||
      (!isConverted(last) && this.report().convertTo === HOLD)
    );
  }

  /** Leader only: returns the format of the next marker. */
  choose(): ChosenFormat {
    const { context, options, reports } = this.#deps;
    const last = this.#deps.checkpointsInLog().format;
    // A leader asks in every event loop turn, so the usual cases must not list the members.
    const format = formatWithoutStep(options, last);
    if (isSettled(options, format) || !(options.isFormatExplicit || reports.hasPagedMember))
      return { format };
    const members = membersOf(context.consensus.configuration).map(keyOf);
    const chosen = chooseFormat(options, last, new Map(members.map((key) => [key, reports.getCurrent(key)])));
    if (last !== null && chosen.waitsFor !== undefined && !this.#loggedWaits.has(chosen.waitsFor)) {
      this.#loggedWaits.add(chosen.waitsFor);
      context.note('info', `the conversion to checkpoint format 2 waits for ${chosen.waitsFor}`);
    }
    return chosen;
  }

  /** Leader only: called when a marker with the chosen format has been proposed. */
  onProposed({ format, isStep }: ChosenFormat): void {
    if (isStep !== true) return;
    const { context } = this.#deps;
    this.#loggedWaits.clear();
    if (this.#deps.checkpointsInLog().format?.version === 1)
      context.note('info', 'every member supports checkpoint format 2: starting the conversion');
    if (isConverted(format)) context.note('info', 'the next checkpoint completes the conversion to format 2');
  }
}
