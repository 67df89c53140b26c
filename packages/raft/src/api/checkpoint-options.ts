import {
  type AnyStateMachine,
  type GroupId,
  type Hasher,
  type Incarnation,
  isSnapshotStateMachine,
  type LogStore,
  type PeerId,
  PluginMismatch,
  SmaltiError,
  type SnapshotStore,
} from '@smalti/core';
import { type CheckpointFormat, checkFormat, DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import { missingMethod, NODE_CHECKPOINT_FORMAT } from '@smalti/core/internal';
import { checkDescriptor, checkOptionsObject } from '@smalti/core-internal';
import type { AnyCheckedMachine } from '../checked/checked-machine.ts';
import { CheckpointViews, type CheckpointViewsDeps } from '../paging/checkpoint-views.ts';
import type { DivergedStateSaver } from './checkpoints.ts';

const MIB = 1024 * 1024;
export const DEFAULT_OVERLAY_BYTES = 16 * MIB;

/** Identifies the node and group whose checkpoints a store holds. */
export interface CheckpointOwner {
  readonly node: PeerId;
  readonly incarnation: Incarnation;
  readonly group: GroupId;
}

/**
 * Options for checkpoints, which allow log compaction, fast restarts and catch-up by snapshot. They require a
 * `SnapshotStateMachine`.
 *
 * These options do not affect the group id, so members may use different values.
 *
 * A member without checkpoints keeps its whole log. A member with its log on disk and its checkpoints in
 * memory also keeps its whole log, and cannot join a group whose log is compacted. The log is compacted only
 * if the sync strategies allow it too. If `logReplay()` is the only strategy, it is never compacted. Entries
 * that a node still needs to catch up are kept.
 *
 * Checkpoints and installs time out only if they stop making progress. But peers keep an outdated checkpoint
 * for a joining node only for a limited time: the `maxLeaseMs` of `snapshotSync`, by default six hours. Raise
 * that option if a transfer takes longer.
 */
export interface CheckpointOptions {
  /**
   * The store, opened for the owner that `SmaltiNode.ownerOf` returns. The group closes the store, unless
   * `join` rejects. Closing it twice is harmless.
   *
   * A store belongs to one group on one node, and needs its own directory.
   */
  readonly store: SnapshotStore;
  /**
   * A checkpoint is due after this many bytes of log. At least 4 KiB. Default 64 MiB, or half the size of the
   * last checkpoint if that is more, which bounds write amplification. By default, a paged node also requests
   * a checkpoint after 8 MiB of log if few keys have changed.
   */
  readonly everyBytes?: number;
  /**
   * A checkpoint is also due after this many entries. By default, it is due once there are 1,000,000 new
   * entries and their total size is at least half that of the last checkpoint.
   */
  readonly everyEntries?: number;
  /**
   * A checkpoint is also due after this many milliseconds, if the state may have changed since the last one.
   * Default one hour.
   */
  readonly everyMs?: number;
  /**
   * Once in each period of this many milliseconds, a checkpoint reads the whole state instead of only the
   * changes, even in an idle group. That finds corrupt data that no command touches. Use the same value on
   * all members. Default six hours.
   */
  readonly fullEveryMs?: number;
  /**
   * How many bytes of log are kept before the newest checkpoint, for slightly lagging followers. The log is
   * always kept back to the second-newest checkpoint, in case the newest is corrupt. Default 16 MiB. If this
   * option is not set, a paged node also keeps at least as many bytes of log as half the size of its state or
   * 256 MiB, whichever is less.
   */
  readonly keepBytes?: number;
  /**
   * A cap on the rate at which the state is split into chunks, in bytes per second. At least 64 KiB. By
   * default there is no cap, and chunking uses the time that the process has to spare.
   */
  readonly cutBytesPerSecond?: number;
  /**
   * A checkpoint is abandoned if it is not agreed, and no voter has made progress on it for this many
   * milliseconds. Default 10 minutes.
   */
  readonly abandonMs?: number;
  /**
   * A replica whose state diverges from the majority's is repaired. If it diverges again within this many
   * checkpoints, the node stops. Default 100.
   */
  readonly divergenceSpan?: number;
  /** Saves a diverged state before it is repaired. By default the state is discarded. */
  readonly saver?: DivergedStateSaver | null;
  /**
   * The format and chunking parameters. The leader's setting applies. Default `DEFAULT_CHECKPOINT_FORMAT`,
   * which a group with a paged member converts to version 2. If any member sets this option to a format of
   * version 1, the group does not convert. A format of version 2 takes effect once every member supports that
   * version.
   *
   * A conversion to version 2 with the same `maxBytes` is spread over many checkpoints. After any other
   * change, one checkpoint rewrites the whole state, and the writes of a paged group may wait for it.
   *
   * Chunks of `DEFAULT_CHECKPOINT_FORMAT` average about 2 KiB. An unpaged node of `openSmalti` uses chunks of
   * about 16 KiB.
   */
  readonly format?: CheckpointFormat;
  /**
   * Makes the state machine read the newest checkpoint on demand. Apart from a cache, the machine holds only
   * the changes since that checkpoint in memory. Paging requires a machine with `openSnapshot`, and a durable
   * store with `getNow`. You can turn paging on or off at any restart, and a group may mix paged and unpaged
   * members. By default the whole state is in memory.
   */
  readonly paging?: PagingOptions;
}

/**
 * These options limit the memory of a paged node. The *cache* holds recently read chunks. The *overlay* holds
 * the changes that no checkpoint has yet, and can reach four times `overlayBytes` while the disk is full. A
 * map's `clear()` needs no memory, whatever it deletes.
 *
 * The *chunk index* has no limit, and takes 68 bytes for each stored chunk. For each GB on disk, that is
 * about 4 MB with chunks of 16 KiB, 17 MB with 4 KiB, and 30 MB with 2 KiB.
 *
 * The [status](docs/reference/status.md#paging) and the metrics `smalti_paging_*` show the cache, the overlay
 * and the cold reads.
 */
export interface PagingOptions {
  /** The limit of the cache of chunks, in bytes. Default 64 MiB. */
  readonly cacheBytes?: number;
  /**
   * The bytes of changes in memory above which the node requests a checkpoint. The node then applies entries
   * more slowly, so that the changes stay within twice this size. While the node catches up, they may reach
   * four times this size. The option must be at least 4 KiB. Default 16 MiB.
   */
  readonly overlayBytes?: number;
}

/** The validated limits of paging, and the views of a group. */
export interface ResolvedPaging extends Required<PagingOptions> {
  readonly views: CheckpointViews;
}

/** Validated checkpoint options, with defaults filled in. */
export interface ResolvedCheckpointOptions extends Required<Omit<CheckpointOptions, 'paging'>> {
  /** Null if the whole state is in memory. */
  readonly paging: ResolvedPaging | null;
  /** False if `format` is a default, which the group may replace with a newer version. */
  readonly isFormatExplicit: boolean;
  /**
   * Whether the log may be compacted. False if the log is durable but the checkpoints might not survive a
   * restart.
   */
  readonly compactsLog: boolean;
  /** Whether the log that is kept grows with the size of the state. */
  readonly keepsLogByState: boolean;
  /** Which thresholds were left at their defaults. These grow with the size of the state. */
  readonly scalesWithState: { readonly bytes: boolean; readonly entries: boolean };
}

/**
 * @throws PluginMismatch `PLUGIN_MISMATCH` if the machine does not support snapshots, or the store is not a
 * snapshot store.
 */
export function checkCheckpointPlugins(machine: AnyStateMachine, { store }: CheckpointOptions): void {
  checkDescriptor(store.descriptor, 'snapshot-store');
  const { name } = machine.descriptor;
  if (isSnapshotStateMachine(machine)) {
    // Otherwise the log would be compacted for checkpoints that no start can load.
    if (typeof machine.emptySnapshot !== 'function') throw missingMethod(`emptySnapshot of ${name}`);
    return;
  }
  throw new PluginMismatch(
    'PLUGIN_MISMATCH',
    `${name} does not support snapshots, and checkpoints need a SnapshotStateMachine: omit checkpoints, or ` +
      'add createSnapshot, emptySnapshot and installSnapshot',
  );
}

/**
 * Returns null without the option `paging`.
 * @throws SmaltiError `BAD_OPTION`, or `PLUGIN_MISMATCH` naming what the state machine or the store lacks.
 */
export function resolvePaging(
  given: CheckpointOptions | undefined,
  machine: AnyCheckedMachine,
  hasher: Hasher,
): ResolvedPaging | null {
  const { name } = machine.descriptor;
  const mismatch = (text: string) =>
    new PluginMismatch('PLUGIN_MISMATCH', text, { details: { option: 'paging' } });
  if (given?.paging === undefined) {
    if (!machine.needsPaging) return null;
    throw mismatch(
      `${name} keeps its state across restarts, so a replay would apply its commands twice: set the option paging`,
    );
  }
  const { store, paging } = given;
  checkOptionsObject('paging', paging, { cacheBytes: true, overlayBytes: true });
  const cacheBytes = checkInteger('paging.cacheBytes', paging.cacheBytes ?? 64 * MIB, 0);
  const overlayBytes = checkInteger(
    'paging.overlayBytes',
    paging.overlayBytes ?? DEFAULT_OVERLAY_BYTES,
    4096,
  );
  const lacks = (what: string) => mismatch(`the option paging needs ${what}: remove the option`);
  if (machine.openSnapshot === undefined)
    throw lacks(`a state machine with openSnapshot, which ${name} lacks`);
  const { getNow, durable, descriptor } = store;
  if (getNow === undefined) throw lacks(`a checkpoint store with getNow, which ${descriptor.name} lacks`);
  if (durable !== true)
    throw mismatch(
      `the option paging needs a durable checkpoint store, which ${descriptor.name} is not: give the node a data directory, or remove the option`,
    );
  const views = new CheckpointViews({ store: store as CheckpointViewsDeps['store'], hasher, cacheBytes });
  return { cacheBytes, overlayBytes, views };
}

/**
 * @param log the node's log store, whose entries the checkpoints replace.
 * @throws SmaltiError `BAD_OPTION`, naming the option, its value and the rule.
 */
export function resolveCheckpointOptions(
  given: CheckpointOptions,
  log: Pick<LogStore, 'durable'>,
  paging: ResolvedPaging | null = null,
): ResolvedCheckpointOptions {
  const { store } = given;
  const checked: ResolvedCheckpointOptions = {
    store,
    paging,
    compactsLog: !log.durable || (store.durable ?? store.manifests().length > 0),
    everyBytes: checkInteger('everyBytes', given.everyBytes ?? 64 * MIB, 4096),
    everyEntries: checkInteger('everyEntries', given.everyEntries ?? 1_000_000, 1),
    everyMs: checkInteger('everyMs', given.everyMs ?? 3_600_000, 1),
    fullEveryMs: checkInteger('fullEveryMs', given.fullEveryMs ?? 21_600_000, 1),
    scalesWithState: { bytes: given.everyBytes === undefined, entries: given.everyEntries === undefined },
    keepsLogByState: paging !== null && given.keepBytes === undefined,
    keepBytes: checkInteger('keepBytes', given.keepBytes ?? 16 * MIB, 0),
    cutBytesPerSecond: checkInteger(
      'cutBytesPerSecond',
      given.cutBytesPerSecond ?? Number.MAX_SAFE_INTEGER,
      64 * 1024,
    ),
    abandonMs: checkInteger('abandonMs', given.abandonMs ?? 600_000, 1),
    divergenceSpan: checkInteger('divergenceSpan', given.divergenceSpan ?? 100, 0),
    saver: given.saver ?? null,
    format: given.format ?? DEFAULT_CHECKPOINT_FORMAT,
    isFormatExplicit: given.format != null && given.format !== NODE_CHECKPOINT_FORMAT,
  };
  try {
    checkFormat(checked.format);
    if (checked.format.unconverted !== undefined)
      throw new RangeError('only the group sets unconverted: remove that field');
  } catch (error) {
    const text = `option checkpoints.format: ${(error as Error).message}`;
    throw new SmaltiError('BAD_OPTION', text, { cause: error });
  }
  return checked;
}

function checkInteger(option: string, value: number, min: number): number {
  if (Number.isSafeInteger(value) && value >= min) return value;
  const text = `option checkpoints.${option} is ${String(value)}, but must be an integer of at least ${min}`;
  throw new SmaltiError('BAD_OPTION', text, { details: { option, value } });
}
