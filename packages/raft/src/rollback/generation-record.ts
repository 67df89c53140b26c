import {
  ByteReader,
  ByteWriter,
  DecodeError,
  fromHex,
  type GroupId,
  type MemberKey,
  toHex,
} from '@smalti/core';
import { decodeStateDigests, encodeStateDigests, type StateDigests } from '../formats/state-digests.ts';

/**
 * A generation identifies a point in the history of a data directory. A copy of the directory that was made
 * before the generation was stored lacks the generation.
 */
export interface Generation {
  /** Increases with each generation of a directory, from 1, possibly with gaps. */
  readonly number: number;
  /** 16 random hex digits. Two copies that run separately produce the same numbers, but different nonces. */
  readonly nonce: string;
}

/** The generations and genesis entries that a node keeps in its store's node record. */
export interface GenerationRecord {
  /** The newest generations of this node's own directory, ascending. */
  readonly own: readonly Generation[];
  /** The newest known generation of each other directory, with the most recently updated last. */
  readonly known: ReadonlyMap<MemberKey, Generation>;
  /**
   * Null if this directory was never rolled back. Otherwise the groups that have recovered. Any other group
   * may have lost data, whether or not its log is here.
   */
  readonly recoveredGroups: readonly GroupId[] | null;
  /**
   * The groups' genesis entries. They are kept here because a compacted log lacks them, and all checkpoints
   * of a group share a single copy of its genesis entry, which may be damaged.
   */
  readonly genesisFrames: readonly Uint8Array[];
  /**
   * The inputs from which the group ids were derived. A record that release 0.2.0 or older has written
   * lacks this field, so a group may have no inputs.
   */
  readonly groupIdInputs?: readonly GroupIdInputs[];
  /** The most recently updated cluster comes last. Older releases ignore this field, and drop it. */
  readonly digests?: readonly StateDigests[];
}

/** The signatures from which the ids of some groups were derived. */
export interface GroupIdInputs {
  readonly machine: string;
  readonly strategies: readonly string[];
  /** The first 8 bytes of each group's id, in hex. */
  readonly groups: readonly string[];
}

/**
 * The maximum number of this directory's own generations, and the maximum number of other directories whose
 * generation is remembered.
 */
const MAX_OWN_GENERATIONS = 1024;
const MAX_PEER_GENERATIONS = 1024;
/**
 * The maximum total size of the stored genesis entries; the oldest are dropped first. The limit exists
 * because the whole record is rewritten for each generation.
 */
const MAX_GENESIS_BYTES = 64 * 1024;
/** The maximum number of sets of group id inputs, of which the newest are kept. */
const MAX_GROUP_ID_INPUTS = 64;
/** The maximum number of clusters with digests, of which the most recently updated are kept. */
const MAX_DIGESTED_CLUSTERS = 256;
const GROUP_ID_PREFIX_BYTES = 8;
const VERSION = 1;
const NONCE_BYTES = 8;
const GROUP_ID_BYTES = 32;

export const EMPTY_RECORD: GenerationRecord = {
  own: [],
  known: new Map(),
  recoveredGroups: null,
  genesisFrames: [],
};

/** Appends a genesis entry, and drops the oldest ones that no longer fit. */
export function withGenesisFrame(
  genesisFrames: readonly Uint8Array[],
  genesisFrame: Uint8Array,
): readonly Uint8Array[] {
  const kept = [genesisFrame];
  let bytes = genesisFrame.length;
  for (const each of genesisFrames.toReversed()) {
    bytes += each.length;
    if (bytes > MAX_GENESIS_BYTES) break;
    kept.unshift(each);
  }
  return kept;
}

export function coversGroup({ groups }: GroupIdInputs, group: GroupId): boolean {
  return groups.includes(group.slice(0, 2 * GROUP_ID_PREFIX_BYTES));
}

/** Adds a group to the inputs with these signatures, which are created if necessary. */
export function withGroupIdInputs(
  groupIdInputs: readonly GroupIdInputs[],
  group: GroupId,
  signatures: Omit<GroupIdInputs, 'groups'>,
): readonly GroupIdInputs[] {
  const keyOf = ({ machine, strategies }: typeof signatures) => JSON.stringify([machine, strategies]);
  const same = groupIdInputs.find((inputs) => keyOf(inputs) === keyOf(signatures));
  const groups = [...(same?.groups ?? []), group.slice(0, 2 * GROUP_ID_PREFIX_BYTES)];
  return [...groupIdInputs.filter((inputs) => inputs !== same), { ...signatures, groups }].slice(
    -MAX_GROUP_ID_INPUTS,
  );
}

export function encodeGenerationRecord({
  own,
  known,
  recoveredGroups,
  genesisFrames,
  groupIdInputs = [],
  digests = [],
}: GenerationRecord): Uint8Array {
  const writer = new ByteWriter(1024);
  writer.varint(VERSION);
  const list = own.slice(-MAX_OWN_GENERATIONS);
  writer.varint(list.length);
  for (const generation of list) writeGeneration(writer, generation);
  const others = [...known].slice(-MAX_PEER_GENERATIONS);
  writer.varint(others.length);
  for (const [key, generation] of others) writeGeneration(writer.text(key), generation);
  writer.varint(recoveredGroups === null ? 0 : 1 + recoveredGroups.length);
  for (const group of recoveredGroups ?? []) writer.raw(fromHex(group));
  writer.varint(genesisFrames.length);
  for (const frame of genesisFrames) writer.bytes(frame);
  if (groupIdInputs.length + digests.length > 0) writer.varint(groupIdInputs.length);
  for (const { machine, strategies, groups } of groupIdInputs) {
    writer.text(machine).varint(strategies.length);
    for (const signature of strategies) writer.text(signature);
    writer.varint(groups.length);
    for (const prefix of groups) writer.raw(fromHex(prefix));
  }
  if (digests.length > 0) writer.bytes(encodeStateDigests(digests.slice(-MAX_DIGESTED_CLUSTERS)));
  return writer.finish();
}

/** Empty or unrecognized bytes give an empty record. Peers then report the missing generations. */
export function decodeGenerationRecord(bytes: Uint8Array): GenerationRecord {
  try {
    const reader = new ByteReader(bytes);
    if (bytes.length === 0 || reader.varint() !== VERSION) return EMPTY_RECORD;
    const own = Array.from({ length: reader.varint() }, () => readGeneration(reader));
    const known = new Map<MemberKey, Generation>();
    for (let left = reader.varint(); left > 0; left--) {
      const key = reader.text() as MemberKey;
      known.set(key, readGeneration(reader));
    }
    const groups = reader.varint();
    const sure = Array.from(
      { length: Math.max(0, groups - 1) },
      () => toHex(reader.raw(GROUP_ID_BYTES)) as GroupId,
    );
    // Records from older releases end here.
    const genesisFrames = Array.from({ length: reader.remaining > 0 ? reader.varint() : 0 }, () =>
      reader.bytes().slice(),
    );
    // Records from release 0.2.0 end here.
    const groupIdInputs = Array.from({ length: reader.remaining > 0 ? reader.varint() : 0 }, () =>
      readGroupIdInputs(reader),
    );
    // Records from release 0.9.0 end here.
    const digests = reader.remaining > 0 ? decodeStateDigests(reader.bytes()) : [];
    return {
      own,
      known,
      recoveredGroups: groups === 0 ? null : sure,
      genesisFrames,
      ...(groupIdInputs.length > 0 ? { groupIdInputs } : {}),
      ...(digests.length > 0 ? { digests } : {}),
    };
  } catch (error) {
    if (error instanceof DecodeError) return EMPTY_RECORD;
    throw error;
  }
}

/**
 * Returns true if the data directory was rolled back and the group has not recovered since.
 *
 * @param record the bytes of the store's `LogStore.record`.
 */
export function isRolledBack(record: Uint8Array, group: GroupId): boolean {
  const { recoveredGroups } = decodeGenerationRecord(record);
  return recoveredGroups !== null && !recoveredGroups.includes(group);
}

function readGroupIdInputs(reader: ByteReader): GroupIdInputs {
  return {
    machine: reader.text(),
    strategies: Array.from({ length: reader.varint() }, () => reader.text()),
    groups: Array.from({ length: reader.varint() }, () => toHex(reader.raw(GROUP_ID_PREFIX_BYTES))),
  };
}

function writeGeneration(writer: ByteWriter, { number, nonce }: Generation): void {
  writer.varint(number).raw(fromHex(nonce));
}

function readGeneration(reader: ByteReader): Generation {
  return { number: reader.varint(), nonce: toHex(reader.raw(NONCE_BYTES)) };
}
