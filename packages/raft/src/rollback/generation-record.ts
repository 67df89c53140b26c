import {
  ByteReader,
  ByteWriter,
  DecodeError,
  fromHex,
  type GroupId,
  type MemberKey,
  toHex,
} from '@smalti/core';

/**
 * A rollback-detection mark, which identifies one generation of a data directory. A copy of the directory that was made before the mark
 * was stored lacks the mark.
 */
export interface DirectoryMark {
  /** Increases with each mark of a directory, from 1, possibly with gaps. */
  readonly number: number;
  /** 16 random hex digits. Two copies that run separately produce the same numbers, but different nonces. */
  readonly nonce: string;
}

/** The rollback-detection marks and genesis entries that a node keeps in its store's node record. */
export interface MarkRecord {
  /** The newest rollback-detection marks of this node's own directory, ascending. */
  readonly own: readonly DirectoryMark[];
  /** The newest known rollback-detection mark of each other directory, with the most recently updated last. */
  readonly known: ReadonlyMap<MemberKey, DirectoryMark>;
  /**
   * Null if this directory was never rolled back. Otherwise the groups that have recovered. Any other group may have lost data, whether or
   * not its log is here.
   */
  readonly sure: readonly GroupId[] | null;
  /**
   * The groups' genesis entries. They are kept here because a compacted log lacks them, and all checkpoints of a group share a single
   * copy of its genesis entry, which may be damaged.
   */
  readonly genesisFrames: readonly Uint8Array[];
  /**
   * The inputs from which the group ids were derived. An earlier release drops this field when it rewrites the record, so a group may
   * have no recipe.
   */
  readonly recipes?: readonly Recipe[];
}

/** The signatures from which the ids of some groups were derived. */
export interface Recipe {
  readonly machine: string;
  readonly strategies: readonly string[];
  /** The first 8 bytes of each group's id, in hex. */
  readonly groups: readonly string[];
}

/**
 * The maximum number of this directory's own rollback-detection marks, and the maximum number of other directories whose mark is
 * remembered.
 */
const MAX_OWN_MARKS = 1024;
const MAX_PEER_MARKS = 1024;
/**
 * The maximum total size of the stored genesis entries; the oldest are dropped first. The limit exists because the whole record is
 * rewritten for each rollback-detection mark.
 */
const MAX_GENESIS_BYTES = 64 * 1024;
/** The maximum number of recipes (the inputs from which group ids were derived), of which the newest are kept. */
const MAX_RECIPES = 64;
const PREFIX_BYTES = 8;
const VERSION = 1;
const NONCE_BYTES = 8;
const GROUP_BYTES = 32;

export const NO_MARKS: MarkRecord = { own: [], known: new Map(), sure: null, genesisFrames: [] };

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

export function isRecipeOf({ groups }: Recipe, group: GroupId): boolean {
  return groups.includes(group.slice(0, 2 * PREFIX_BYTES));
}

/** Adds a group to the recipe with these signatures, which is created if necessary. */
export function withRecipe(
  recipes: readonly Recipe[],
  group: GroupId,
  signatures: Omit<Recipe, 'groups'>,
): readonly Recipe[] {
  const keyOf = ({ machine, strategies }: typeof signatures) => JSON.stringify([machine, strategies]);
  const same = recipes.find((recipe) => keyOf(recipe) === keyOf(signatures));
  const groups = [...(same?.groups ?? []), group.slice(0, 2 * PREFIX_BYTES)];
  return [...recipes.filter((recipe) => recipe !== same), { ...signatures, groups }].slice(-MAX_RECIPES);
}

export function encodeMarks({ own, known, sure, genesisFrames, recipes = [] }: MarkRecord): Uint8Array {
  const writer = new ByteWriter(1024);
  writer.varint(VERSION);
  const list = own.slice(-MAX_OWN_MARKS);
  writer.varint(list.length);
  for (const mark of list) writeMark(writer, mark);
  const others = [...known].slice(-MAX_PEER_MARKS);
  writer.varint(others.length);
  for (const [key, mark] of others) writeMark(writer.text(key), mark);
  writer.varint(sure === null ? 0 : 1 + sure.length);
  for (const group of sure ?? []) writer.raw(fromHex(group));
  writer.varint(genesisFrames.length);
  for (const frame of genesisFrames) writer.bytes(frame);
  if (recipes.length > 0) writer.varint(recipes.length);
  for (const { machine, strategies, groups } of recipes) {
    writer.text(machine).varint(strategies.length);
    for (const signature of strategies) writer.text(signature);
    writer.varint(groups.length);
    for (const prefix of groups) writer.raw(fromHex(prefix));
  }
  return writer.finish();
}

/** Empty or unrecognized bytes give an empty record. Peers then report the missing rollback-detection marks. */
export function decodeMarks(bytes: Uint8Array): MarkRecord {
  try {
    const reader = new ByteReader(bytes);
    if (bytes.length === 0 || reader.varint() !== VERSION) return NO_MARKS;
    const own = Array.from({ length: reader.varint() }, () => readMark(reader));
    const known = new Map<MemberKey, DirectoryMark>();
    for (let left = reader.varint(); left > 0; left--) {
      const key = reader.text() as MemberKey;
      known.set(key, readMark(reader));
    }
    const groups = reader.varint();
    const sure = Array.from(
      { length: Math.max(0, groups - 1) },
      () => toHex(reader.raw(GROUP_BYTES)) as GroupId,
    );
    // Records from older releases end here.
    const genesisFrames = Array.from({ length: reader.remaining > 0 ? reader.varint() : 0 }, () =>
      reader.bytes().slice(),
    );
    // Records from release 0.2.0 end here.
    const recipes = Array.from({ length: reader.remaining > 0 ? reader.varint() : 0 }, () =>
      readRecipe(reader),
    );
    return {
      own,
      known,
      sure: groups === 0 ? null : sure,
      genesisFrames,
      ...(recipes.length > 0 ? { recipes } : {}),
    };
  } catch (error) {
    if (error instanceof DecodeError) return NO_MARKS;
    throw error;
  }
}

/**
 * Returns true if the data directory was rolled back and the group has not recovered since.
 *
 * @param record the bytes of the store's `LogStore.record`.
 */
export function isRolledBack(record: Uint8Array, group: GroupId): boolean {
  const { sure } = decodeMarks(record);
  return sure !== null && !sure.includes(group);
}

function readRecipe(reader: ByteReader): Recipe {
  return {
    machine: reader.text(),
    strategies: Array.from({ length: reader.varint() }, () => reader.text()),
    groups: Array.from({ length: reader.varint() }, () => toHex(reader.raw(PREFIX_BYTES))),
  };
}

function writeMark(writer: ByteWriter, { number, nonce }: DirectoryMark): void {
  writer.varint(number).raw(fromHex(nonce));
}

function readMark(reader: ByteReader): DirectoryMark {
  return { number: reader.varint(), nonce: toHex(reader.raw(NONCE_BYTES)) };
}
