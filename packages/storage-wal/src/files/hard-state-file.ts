import {
  ByteReader,
  ByteWriter,
  DecodeError,
  DiskError,
  type DiskFile,
  type GroupId,
  type HardState,
  type Hasher,
  invariant,
  toHex,
} from '@smalti/core';
import { allocate, read, type Steps, size, sync, writeAndSync } from '@smalti/core/steps';
import { corrupt } from '../errors.ts';
import { encodeGroupId, readHardState, writeHardState } from '../format/records.ts';
import type { Environment } from './environment.ts';

/**
 * The name of the file that holds the second copy of each group's hard state. The first copy is in the log.
 */
export const HARD_STATE_FILE = 'hard-state';
/** The maximum encoded size of a group's id, term, vote and flags. */
const GROUP_BYTES = 192;
/** The number of groups that a new file can hold. */
export const MAX_GROUPS_IN_NEW_FILE = 2048;
const MAGIC = 0x616d_5332;
const HEAD_BYTES = 12;

/**
 * A position in a segment. The rest of the segment after this position has been abandoned, or is about to be.
 */
export interface TruncationPoint {
  readonly segment: number;
  readonly sectors: number;
}

/** The log's durable position when the hard-state file was written. */
export interface DurablePosition {
  /** The sequence number of a batch that was already durable. */
  readonly sequence: number;
  /**
   * The segment that was being written at that time. That segment is removed only after this field names a
   * later segment.
   */
  readonly segment: number;
}

/** The contents of the hard-state file. */
export interface HardStateSlot extends DurablePosition {
  /** Counts the writes of this file. */
  readonly version: number;
  readonly groups: ReadonlyMap<GroupId, HardState>;
  /**
   * Recorded before a damaged tail is abandoned, so that recovery can recognize a crash in the middle of that
   * step.
   */
  readonly cut: TruncationPoint | null;
}

/*
 * The file has two slots of equal size, and its length never changes. Each slot, little-endian:
 *   0  u32  magic
 *   4  u32  number of bytes after the header
 *   8  u32  CRC-32 of the rest of the slot
 *  12       version, sequence, segment, cut, groups
 *
 * Writes alternate between the slots, so that a torn write leaves the previous one intact.
 */

/** The file with the second copy of each group's term, vote and doubt flag (possible log loss). */
export class HardStateFile {
  readonly #file: DiskFile;
  readonly #hasher: Hasher;
  readonly #slotBytes: number;
  #version: number;

  private constructor(file: DiskFile, hasher: Hasher, slotBytes: number, version: number) {
    this.#file = file;
    this.#hasher = hasher;
    this.#slotBytes = slotBytes;
    this.#version = version;
  }

  /** The number of groups that the file can hold. */
  get capacity(): number {
    return Math.floor(this.#slotBytes / GROUP_BYTES);
  }

  /** Initializes a new file and syncs its contents. The caller must sync the directory. */
  static *create(file: DiskFile, env: Pick<Environment, 'hasher'>): Steps<HardStateFile> {
    const slotBytes = MAX_GROUPS_IN_NEW_FILE * GROUP_BYTES;
    yield* allocate(file, 2 * slotBytes);
    yield* sync(file);
    const made = new HardStateFile(file, env.hasher, slotBytes, 0);
    // Write both slots, so that neither is empty.
    yield* made.write({ sequence: 0, segment: 0 }, new Map(), null);
    yield* made.write({ sequence: 0, segment: 0 }, new Map(), null);
    return made;
  }

  /**
   * @throws SmaltiError `STORAGE_CORRUPT` if both slots are damaged; DiskError if no slot is valid and one
   * could not be read.
   */
  static *open(file: DiskFile, env: Environment): Steps<{ file: HardStateFile; slot: HardStateSlot }> {
    const slotBytes = Math.floor((yield* size(file)) / 2);
    const slots: HardStateSlot[] = [];
    let unreadable: DiskError | null = null;
    for (const at of [0, slotBytes]) {
      try {
        const slot = readSlot(yield* readUsedSlotBytes(file, at, slotBytes), env.hasher);
        if (slot !== null) slots.push(slot);
      } catch (error) {
        // Treat an unreadable slot like a damaged one: the other slot and the log remain.
        if (!(error instanceof DiskError) || error.code !== 'io') throw error;
        unreadable = error;
        env.logger.warn('a copy of the terms and votes cannot be read', {
          file: HARD_STATE_FILE,
          offset: at,
          error,
        });
      }
    }
    const [newest] = slots.sort((a, b) => b.version - a.version);
    if (newest === undefined) {
      // A read error may be temporary. Reporting it as corruption would lead the operator to delete the
      // directory.
      if (unreadable !== null) throw unreadable;
      throw corrupt(env.disk.location, HARD_STATE_FILE, 0, 'both copies of the terms and votes are damaged');
    }
    return { file: new HardStateFile(file, env.hasher, slotBytes, newest.version), slot: newest };
  }

  /**
   * Makes the slot that was read durable. A killed process may have left that slot only in the page cache,
   * and the next write overwrites the other slot, so a power loss could destroy both. The slot is rewritten
   * because, after a failed fsync, the next fsync succeeds without writing the lost data.
   */
  *makeDurable(): Steps<void> {
    const at = (this.#version % 2) * this.#slotBytes;
    yield* writeAndSync(this.#file, at, (yield* readUsedSlotBytes(this.#file, at, this.#slotBytes)).slice());
  }

  /** Makes the hard states of all groups durable. Calls must not overlap. */
  *write(
    reached: DurablePosition,
    groups: ReadonlyMap<GroupId, HardState>,
    cut: TruncationPoint | null,
  ): Steps<void> {
    const version = this.#version + 1;
    const bytes = encodeSlot({ version, ...reached, groups, cut }, this.#hasher);
    invariant(bytes.length <= this.#slotBytes, `${groups.size} groups fit into the hard-state file`);
    yield* writeAndSync(this.#file, (version % 2) * this.#slotBytes, bytes);
    this.#version = version;
  }

  close(done: () => void): void {
    this.#file.close(() => done());
  }
}

/**
 * Reads only the used bytes of a slot, according to its unverified header. Most of a slot is space for more
 * groups.
 */
function* readUsedSlotBytes(file: DiskFile, at: number, slotBytes: number): Steps<Uint8Array> {
  const head = yield* read(file, at, Math.min(HEAD_BYTES, slotBytes));
  if (head.length < HEAD_BYTES) return head;
  const length = new DataView(head.buffer, head.byteOffset, head.byteLength).getUint32(4, true);
  return yield* read(file, at, Math.min(HEAD_BYTES + length, slotBytes));
}

function encodeSlot(slot: HardStateSlot, hasher: Hasher): Uint8Array {
  const writer = new ByteWriter(512);
  writer.u64(slot.version).u64(slot.sequence).u64(slot.segment);
  writer.varint(slot.cut?.segment ?? 0).varint(slot.cut?.sectors ?? 0);
  writer.varint(slot.groups.size);
  for (const [group, state] of slot.groups) writeHardState(writer.raw(encodeGroupId(group)), state);
  const body = writer.finish();
  const bytes = new Uint8Array(HEAD_BYTES + body.length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, MAGIC, true);
  view.setUint32(4, body.length, true);
  view.setUint32(8, hasher.crc32(body, hasher.crc32(bytes.subarray(0, 8))), true);
  bytes.set(body, HEAD_BYTES);
  return bytes;
}

function readSlot(bytes: Uint8Array, hasher: Hasher): HardStateSlot | null {
  if (bytes.length < HEAD_BYTES) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const length = view.getUint32(4, true);
  if (view.getUint32(0, true) !== MAGIC || length > bytes.length - HEAD_BYTES) return null;
  const body = bytes.subarray(HEAD_BYTES, HEAD_BYTES + length);
  if (view.getUint32(8, true) !== hasher.crc32(body, hasher.crc32(bytes.subarray(0, 8)))) return null;
  try {
    const reader = new ByteReader(body);
    const [version, sequence, segment] = [reader.u64(), reader.u64(), reader.u64()];
    const cut = { segment: reader.varint(), sectors: reader.varint() };
    const groups = new Map<GroupId, HardState>();
    for (let left = reader.varint(); left > 0; left--) {
      groups.set(toHex(reader.raw(32)) as GroupId, readHardState(reader));
    }
    return { version, sequence, segment, groups, cut: cut.segment === 0 ? null : cut };
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}
