import { type GroupId, type HardState, type Index, NO_HARD_STATE, type SmaltiError } from '@smalti/core';
import {
  close,
  nextTurn,
  open,
  read,
  type Steps,
  syncDirectory,
  unlink,
  writeAndSync,
} from '@smalti/core/steps';
import { corrupt } from '../errors.ts';
import type { Environment } from '../files/environment.ts';
import {
  HARD_STATE_FILE,
  HardStateFile,
  type HardStateSlot,
  type TruncationPoint,
} from '../files/hard-state-file.ts';
import { createSegment, type Segment, SegmentFiles } from '../files/segment-files.ts';
import { type ChainEnd, EMPTY_CHAIN, encodeBatch, readBatch } from '../format/batch.ts';
import { SECTOR_BYTES, SectorReader } from '../format/sector.ts';
import { segmentName, segmentNumber } from '../format/segment-name.ts';
import { GroupState } from '../group/group-state.ts';
import { SegmentUse } from '../group/segment-use.ts';
import { segmentBytesOf } from '../options.ts';
import type { JournalDeps } from '../writing/journal.ts';
import { encodeSegmentHead, headSectors } from '../writing/segment-head.ts';
import { corruptError, Replay } from './replay.ts';
import { openSegments, type SegmentChain, type StartedSegment } from './segment-chain.ts';
import { classifyTail, type Tail } from './tail.ts';

/** The state of a store after recovery. */
export interface Recovered extends JournalDeps {
  readonly use: SegmentUse;
  readonly groups: Map<GroupId, GroupState>;
}

/** Where the log ends. */
interface LogEnd {
  readonly segment: Segment;
  readonly end: ChainEnd;
  readonly tail: Tail;
  /** The first sector of the last valid batch in `segment`. */
  readonly lastBatch: number;
}

/**
 * Reads and verifies the whole store, and prepares it for writing. Nothing is changed until the store is
 * known to be usable, and after that a crash is safe at every step.
 *
 * @param accept called after verification and before any change. If it throws, recovery is aborted.
 * @throws SmaltiError `STORAGE_CORRUPT`, `STORAGE_FULL`; DiskError.
 */
export function* recover(
  env: Environment,
  names: readonly string[],
  accept: (groups: readonly GroupId[]) => void = () => {},
  progress: (done: number, all: number) => void = () => {},
): Steps<Recovered> {
  const { location } = env.disk;
  if (!names.includes(HARD_STATE_FILE)) {
    throw corrupt(location, HARD_STATE_FILE, 0, 'the file with the terms and votes is missing');
  }
  const opened = yield* open(env.disk, HARD_STATE_FILE, 'existing');
  const { file: hardStateFile, slot: second } = yield* HardStateFile.open(opened, env);
  const numbers = names.map(segmentNumber).filter((number) => number !== null);
  const found = yield* openSegments(env, numbers, second.segment);

  const use = new SegmentUse();
  const replay = new Replay(use);
  const logEnd = yield* replaySegments(env, found.chain, replay, second, progress);
  yield* checkHeaderlessSegments(env, found, logEnd, second.cut);
  const { groups } = replay;
  checkNoEntryMissing(env, groups, found);
  const doubtful = doubtfulGroups(logEnd.tail, [...groups.keys(), ...second.groups.keys()]);
  const states = mergeHardStates(env, groups, second, use, doubtful);
  checkTailUncommitted(env, groups, second, logEnd);
  accept([...states.keys()]);
  for (const state of groups.values()) state.hardState = states.get(state.group) ?? state.hardState;

  const { segment, end, tail } = logEnd;
  const isClean = tail.kind === 'clean';
  const cut = isClean ? null : { segment: segment.number, sectors: segment.sectors };
  // Sync the data before recording it as synced. Otherwise a crash in between would make unsynced data look
  // like synced data that was lost.
  yield* makeLastBatchDurable(logEnd);
  yield* syncDirectory(env.disk);
  yield* hardStateFile.makeDurable();
  const reached = { sequence: Math.max(second.sequence, end.sequence), segment: segment.number };
  yield* hardStateFile.write(reached, states, cut);
  yield* removeUnused(env, found);
  const highest = Math.max(...numbers);
  const kept = found.chain.map(({ segment: one }) => one);
  const common = { env, hardStateFile, groups, use };
  if (isClean) return { ...common, segments: new SegmentFiles(env, kept, highest + 1), end };

  env.logger.warn('the end of the log was damaged and is discarded', {
    file: segmentName(segment.number),
    offset: segment.sectors * SECTOR_BYTES,
    tail: tail.kind,
    doubtful: [...doubtful],
  });
  const continued = { previous: segment.number, previousSectors: segment.sectors };
  const fresh = yield* beginSegment(env, highest + 1, end, continued, groups);
  // The sequence number in the hard-state file is a lower bound on what is synced. Batch numbering continues
  // from the point where the damaged tail was cut off, so update the file.
  yield* hardStateFile.write({ sequence: fresh.end.sequence, segment: fresh.segment.number }, states, null);
  return {
    ...common,
    segments: new SegmentFiles(env, [...kept, fresh.segment], highest + 2),
    end: fresh.end,
  };
}

/**
 * Makes the last batch durable: after a process crash it may exist only in the page cache. The batch is
 * rewritten because, after a failed fsync, the next fsync succeeds without writing the lost data.
 */
function* makeLastBatchDurable({ segment, lastBatch }: LogEnd): Steps<void> {
  const offset = lastBatch * SECTOR_BYTES;
  const bytes = yield* read(segment.file, offset, (segment.sectors - lastBatch) * SECTOR_BYTES);
  yield* writeAndSync(segment.file, offset, bytes);
}

/**
 * Creates the first segment and the hard-state file of a new directory. The caller must sync the directory.
 */
export function* makeFiles(env: Environment): Steps<Recovered> {
  const file = yield* open(env.disk, HARD_STATE_FILE, 'create');
  const hardStateFile = yield* HardStateFile.create(file, env);
  const groups = new Map<GroupId, GroupState>();
  const first = yield* beginSegment(env, 1, EMPTY_CHAIN, { previous: 0, previousSectors: 0 }, groups);
  const segments = new SegmentFiles(env, [first.segment], 2);
  return { env, hardStateFile, groups, use: new SegmentUse(), segments, end: first.end };
}

function* beginSegment(
  env: Environment,
  number: number,
  before: ChainEnd,
  continued: { readonly previous: number; readonly previousSectors: number },
  groups: ReadonlyMap<GroupId, GroupState>,
): Steps<{ readonly segment: Segment; readonly end: ChainEnd }> {
  const neededBytes = (headSectors(env.identity, groups.values()) + 8) * SECTOR_BYTES;
  const segment = yield* createSegment(
    env,
    number,
    Math.max(segmentBytesOf(env.options, number), neededBytes),
  );
  const table = encodeSegmentHead(env.identity, segment, continued, groups.values());
  const { bytes, end } = encodeBatch(before, table, [], 0, segment.salt, env.hasher);
  yield* writeAndSync(segment.file, 0, bytes);
  segment.sectors = bytes.length / SECTOR_BYTES;
  return { segment, end };
}

/** Reads every batch, in order. */
function* replaySegments(
  env: Environment,
  chain: readonly StartedSegment[],
  replay: Replay,
  second: HardStateSlot,
  progress: (done: number, all: number) => void,
): Steps<LogEnd> {
  const { location } = env.disk;
  const all = chain.reduce((sum, { segment }) => sum + segment.bytes, 0);
  let done = 0;
  let end = EMPTY_CHAIN;
  let result: LogEnd | null = null;
  for (const [i, { segment, head, record }] of chain.entries()) {
    const start = { location, segment: segment.number, offset: 0 };
    const before = chain[i - 1]?.segment;
    if (before === undefined) replay.begin(head, start);
    else {
      const follows = head.head.sequence === end.sequence + 1 && head.head.before === end.digest;
      if (!follows || record.previousSectors !== before.sectors) {
        const at = before.sectors * SECTOR_BYTES;
        throw corruptError(
          { location, segment: before.number, offset: at },
          'a batch is damaged, and later batches exist',
        );
      }
      replay.continueWith(head, start);
    }
    end = head.end;
    segment.sectors = head.head.sectors;
    if (segment.bytes < record.bytes) {
      throw corruptError(
        { ...start, offset: segment.bytes },
        `the file is truncated: it had ${record.bytes} bytes`,
      );
    }
    const bytes = yield* read(segment.file, 0, segment.bytes);
    const sectors = new SectorReader(bytes, segment.salt, env.hasher);
    const limit = chain[i + 1]?.record.previousSectors ?? sectors.count;
    let lastBatch = 0;
    while (segment.sectors < limit) {
      const batch = readBatch(sectors, segment.sectors, env.hasher);
      if (batch === null || batch.head.sequence !== end.sequence + 1 || batch.head.before !== end.digest)
        break;
      replay.apply(batch, { ...start, offset: segment.sectors * SECTOR_BYTES });
      end = batch.end;
      lastBatch = segment.sectors;
      segment.sectors += batch.head.sectors;
    }
    if (chain[i + 1] === undefined) {
      const tail = classifyTail(sectors, segment.sectors, end, second.sequence);
      if (tail.kind === 'corrupt') {
        const at = { ...start, offset: segment.sectors * SECTOR_BYTES };
        throw corruptError(
          at,
          `a batch is damaged, but a later batch exists at byte ${tail.sector * SECTOR_BYTES}`,
        );
      }
      result = { segment, end, tail, lastBatch };
    }
    done += segment.bytes;
    progress(done, all);
    yield* nextTurn(env.scheduler);
  }
  if (result === null) throw corrupt(location, segmentName(1), 0, 'there is no segment');
  return result;
}

/**
 * Checks the segments that have no valid header. A segment is started only after the previous segment's last
 * batch was synced, or after a truncation of that segment's tail was recorded. So a non-blank segment may
 * hold no more than a torn header. Such a segment may follow a damaged batch only if the truncation was
 * recorded.
 */
function* checkHeaderlessSegments(
  env: Environment,
  found: SegmentChain,
  logEnd: LogEnd,
  cut: TruncationPoint | null,
): Steps<void> {
  const { segment: last, tail, end } = logEnd;
  const noted = cut !== null && cut.segment === last.number && cut.sectors === last.sectors;
  for (const segment of found.notBegun) {
    const bytes = yield* read(segment.file, 0, segment.bytes);
    const sectors = new SectorReader(bytes, segment.salt, env.hasher);
    if (sectors.isBlankFrom(0)) continue;
    const where = { location: env.disk.location, segment: segment.number, offset: 0 };
    const judged = classifyTail(sectors, 0, end, 0);
    if (judged.kind === 'corrupt') {
      throw corruptError(
        where,
        `the beginning of the segment is damaged, but a batch exists at byte ${judged.sector * SECTOR_BYTES}`,
      );
    }
    if (tail.kind !== 'clean' && !noted) {
      const at = { ...where, segment: last.number, offset: last.sectors * SECTOR_BYTES };
      throw corruptError(
        at,
        `a batch is damaged, and a later segment, ${segmentName(segment.number)}, exists`,
      );
    }
  }
}

function checkNoEntryMissing(
  env: Environment,
  groups: ReadonlyMap<GroupId, GroupState>,
  found: SegmentChain,
): void {
  for (const state of groups.values()) {
    const missing = state.firstMissing();
    if (missing === null) continue;
    const name = segmentName((found.chain[0]?.record.previous ?? 0) || 1);
    throw corrupt(
      env.disk.location,
      name,
      0,
      `the file that held entry ${missing} of group ${state.group} is missing`,
    );
  }
}

/** Checks that discarding the tail loses no entry that is known to be committed. */
function checkTailUncommitted(
  env: Environment,
  groups: ReadonlyMap<GroupId, GroupState>,
  second: HardStateSlot,
  { segment, tail }: LogEnd,
): void {
  if (tail.kind === 'clean') return;
  for (const { group, hardState, log } of groups.values()) {
    const commit = Math.max(hardState.commit, second.groups.get(group)?.commit ?? 0) as Index;
    if (commit <= log.last.index) continue;
    const where = {
      location: env.disk.location,
      segment: segment.number,
      offset: segment.sectors * SECTOR_BYTES,
    };
    throw corruptError(where, `a damaged batch held committed entries of group ${group}, up to ${commit}`);
  }
}

function doubtfulGroups(tail: Tail, all: readonly GroupId[]): Set<GroupId> {
  return new Set(tail.kind === 'doubtful' ? (tail.groups ?? all) : []);
}

/**
 * Returns each group's hard state, which is the newer of its copies in the log and in the hard-state file.
 * The doubt flag (possible log loss) is set if either copy has it. Adds missing groups to `groups`.
 */
function mergeHardStates(
  env: Environment,
  groups: Map<GroupId, GroupState>,
  second: HardStateSlot,
  use: SegmentUse,
  doubtful: ReadonlySet<GroupId>,
): Map<GroupId, HardState> {
  const states = new Map<GroupId, HardState>();
  for (const group of new Set([...groups.keys(), ...second.groups.keys(), ...doubtful])) {
    const state = groups.get(group) ?? new GroupState(group, use);
    groups.set(group, state);
    const merged = mergeHardState(state.hardState, second.groups.get(group) ?? NO_HARD_STATE);
    if (merged === null) throw voteConflictError(env, group);
    states.set(group, doubtful.has(group) ? { ...merged, doubt: true } : merged);
  }
  return states;
}

function voteConflictError(env: Environment, group: GroupId): SmaltiError {
  const what = `this file and the log record different votes in one term of group ${group}`;
  return corrupt(env.disk.location, HARD_STATE_FILE, 0, what);
}

function* removeUnused(env: Environment, { leftOver, notBegun }: SegmentChain): Steps<void> {
  const unused = [...leftOver, ...notBegun];
  for (const { file, number } of unused) {
    yield* close(file);
    yield* unlink(env.disk, segmentName(number));
  }
  if (unused.length > 0) yield* syncDirectory(env.disk);
}

/**
 * Merges the two copies of a hard state. Term and vote come from the newer copy. The commit index comes from
 * the log's copy, which is never behind the hard-state file's. Returns null if the copies hold different
 * votes in one term, which no crash can cause.
 */
function mergeHardState(log: HardState, second: HardState): HardState | null {
  const doubt = log.doubt || second.doubt;
  if (second.term > log.term) return { ...log, term: second.term, vote: second.vote, doubt };
  if (second.term < log.term || second.vote === null) return { ...log, doubt };
  if (log.vote !== null && log.vote !== second.vote) return null;
  return { ...log, vote: second.vote, doubt };
}
