import { ByteReader, DecodeError } from '../../codec/byte-reader.ts';
import { ByteWriter } from '../../codec/byte-writer.ts';
import { BASE_ACTIVATION, NEWEST_ACTIVATION } from '../../formats/activation.ts';
import { type Cursor, toIndex, toTerm } from '../../vocabulary/cursor.ts';
import { type ClusterId, type GroupId, toClusterId, toGroupId } from '../../vocabulary/ids.ts';
import { ChunkKind } from './chunk-codec.ts';
import { NAME_BYTES, nameFromBytes, nameToBytes } from './chunk-name.ts';
import { type CheckpointFormat, checkFormat, readFormat, writeFormat } from './format.ts';
import type { Tree } from './tree-builder.ts';

/** The maximum size of a root, in bytes. A root holds the section list and a configuration. */
export const MAX_ROOT_BYTES = 256 * 1024;
/** The maximum number of sections in a checkpoint. */
export const MAX_SECTIONS = 64;

/**
 * A root stores its activation as a suffix of the machine's signature. The suffix of an activation that a
 * release does not know stays in the signature. That release's plugins can therefore still decode the root,
 * while its nodes, restores and dumps all refuse it, and show the suffix.
 */
function suffixOf(activation: number): string {
  return activation > 0 ? ` (activation ${activation}: upgrade Smalti)` : '';
}

/** The metadata of a checkpoint. */
export interface CheckpointHeader {
  /** The format version and the chunking parameters of this checkpoint. */
  readonly format: CheckpointFormat;
  /** The cluster that took the checkpoint. */
  readonly cluster: ClusterId;
  /** The group whose state the checkpoint holds. */
  readonly group: GroupId;
  /** The checkpoint marker entry, at which the state snapshot was taken. */
  readonly anchor: Cursor;
  /** Group time at the checkpoint marker entry (`anchor`), in milliseconds. */
  readonly time: number;
  /** Identifies the state machine that can read the items. */
  readonly machine: {
    /** The {@link StateMachine.signature} of the machine. */
    readonly signature: string;
    /**
     * The state machine version that is active at the checkpoint marker entry (`anchor`). It determines how
     * the items are encoded.
     */
    readonly version: number;
  };
  /**
   * The frame of the configuration entry (or the genesis entry) that is active at the checkpoint marker entry
   * (`anchor`). Only the group's runtime interprets the frame.
   */
  readonly configuration: Uint8Array;
  /** The {@link ApplyContext.activation} at the checkpoint marker entry. It is absent if there is none. */
  readonly activation?: number;
}

/** A named tree of items, such as the state machine's data or the client session table. */
export interface Section extends Tree {
  /** 1 to 64 characters of `a-z 0-9 -`, e.g. `machine`. Unique. */
  readonly name: string;
}

/** The root of a checkpoint's Merkle tree. Its hash identifies the whole state. */
export interface CheckpointRoot extends CheckpointHeader {
  /** Sorted by name. */
  readonly sections: readonly Section[];
}

/**
 * Encodes a root as a chunk.
 *
 * @throws RangeError if the sections are too many, unsorted or badly named, or if the root exceeds 256 KiB.
 */
export function encodeRoot(root: CheckpointRoot): Uint8Array {
  const { format, cluster, group, anchor, time, machine, configuration, activation = 0, sections } = root;
  checkSections(sections);
  const writer = new ByteWriter(1024).u8(ChunkKind.root);
  writeFormat(writer, checkFormat(format));
  writer.text(cluster).text(group).varint(anchor.index).varint(anchor.term).varint(time);
  writer.text(machine.signature + suffixOf(activation));
  writer.varint(machine.version).bytes(configuration).varint(sections.length);
  for (const { name, top, items, bytes } of sections) {
    writer.text(name).varint(items);
    if (top !== null) writer.varint(bytes).raw(nameToBytes(top));
  }
  const bytes = writer.finish();
  if (bytes.length > MAX_ROOT_BYTES) {
    throw new RangeError(`the root has ${bytes.length} bytes, but at most ${MAX_ROOT_BYTES} are allowed`);
  }
  return bytes;
}

/**
 * Decodes the root chunk of a checkpoint, which has its header and lists its sections.
 *
 * @throws DecodeError if the bytes are not a root in a known format.
 */
export function decodeRoot(bytes: Uint8Array): CheckpointRoot {
  if (bytes.length > MAX_ROOT_BYTES) throw new DecodeError(`a root of ${bytes.length} bytes`, 0);
  const reader = new ByteReader(bytes);
  if (reader.u8() !== ChunkKind.root) throw new DecodeError('not a checkpoint root', 0);
  const format = readFormat(reader);
  try {
    const header = {
      format,
      cluster: toClusterId(reader.text(32)),
      group: toGroupId(reader.text(64)),
      anchor: readAnchor(reader),
      time: reader.varint(),
      ...readMachineAndActivation(reader),
      configuration: reader.bytes(),
    };
    const root = { ...header, sections: readSections(reader) };
    reader.end();
    return root;
  } catch (error) {
    if (error instanceof RangeError) throw new DecodeError(error.message, reader.offset);
    throw error;
  }
}

/**
 * Returns the format version of a root, even of one that this release cannot decode, or 0 if the bytes are
 * not a root.
 */
export function rootVersionOf(bytes: Uint8Array): number {
  return bytes[0] === ChunkKind.root ? (bytes[1] ?? 0) : 0;
}

function readMachineAndActivation(reader: ByteReader): Pick<CheckpointHeader, 'machine' | 'activation'> {
  const [signature, version] = [reader.text(), reader.varint()];
  for (let activation = BASE_ACTIVATION; activation <= NEWEST_ACTIVATION; activation++) {
    const suffix = suffixOf(activation);
    if (signature.endsWith(suffix))
      return { machine: { signature: signature.slice(0, -suffix.length), version }, activation };
  }
  return { machine: { signature, version } };
}

function readAnchor(reader: ByteReader): Cursor {
  const index = toIndex(reader.varint());
  return { index, term: toTerm(reader.varint()) };
}

function readSections(reader: ByteReader): Section[] {
  const count = reader.varint();
  if (count > MAX_SECTIONS) throw new DecodeError(`${count} sections`, reader.offset);
  const sections: Section[] = [];
  for (let i = 0; i < count; i++) {
    const [name, items] = [reader.text(64), reader.varint()];
    const empty = items === 0;
    const bytes = empty ? 0 : reader.varint();
    sections.push({ name, items, bytes, top: empty ? null : nameFromBytes(reader.raw(NAME_BYTES)) });
  }
  checkSections(sections);
  return sections;
}

function checkSections(sections: readonly Section[]): void {
  if (sections.length > MAX_SECTIONS) throw new RangeError(`${sections.length} sections`);
  for (const [i, { name, top, items }] of sections.entries()) {
    if (!/^[a-z0-9-]{1,64}$/.test(name)) throw new RangeError(`invalid section name ${JSON.stringify(name)}`);
    const before = sections[i - 1]?.name;
    if (before !== undefined && before >= name) throw new RangeError(`section ${name} comes after ${before}`);
    if ((top === null) !== (items === 0))
      throw new RangeError(`section ${name} has ${items} items, but no top node`);
  }
}
