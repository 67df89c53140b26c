import { type ChunkName, DecodeError, type Hasher, type Manifest } from '@smalti/core';
import { nameOfChunk } from '@smalti/core/checkpoint';
import { decodeManifest } from '../checkpoint/manifest.ts';
import type { ByteSource } from './byte-source.ts';
import { damagedBackup, notABackup, unknownVersion } from './errors.ts';
import {
  decodeTrailer,
  HashChain,
  isKnownVersion,
  MAGIC_LENGTH,
  MAX_RECORD_BYTES,
  matchesChecksum,
  parseVersion,
  RECORD_HEAD_BYTES,
  readLength,
  TRAILER_BYTES,
} from './format.ts';
import { ReadAhead } from './read-ahead.ts';

/** The read-ahead for sequential reading, in bytes. */
const READ_AHEAD_BYTES = 1024 * 1024;

/** A checkpoint chunk read from a backup. */
export interface BackupChunk {
  readonly name: ChunkName;
  readonly bytes: Uint8Array;
  /** The file offset of the chunk's record. */
  readonly offset: number;
}

/** Reads a backup from its beginning to its end, in bounded memory. Errors are those of `verifyBackup`. */
export class BackupReader {
  /** The manifest of the backup's checkpoint. */
  readonly manifest: Manifest;
  readonly #buffer: ReadAhead;
  readonly #source: ByteSource;
  readonly #hasher: Hasher;
  readonly #hashChain: HashChain;
  #offset: number;

  private constructor(buffer: ReadAhead, source: ByteSource, hasher: Hasher, head: Uint8Array, at: number) {
    this.#buffer = buffer;
    this.#source = source;
    this.#hasher = hasher;
    this.#hashChain = new HashChain(head, hasher);
    this.#offset = at;
    try {
      this.manifest = decodeManifest(head);
    } catch (error) {
      if (!(error instanceof DecodeError || error instanceof RangeError)) throw error;
      throw damagedBackup(source, MAGIC_LENGTH, `its manifest is invalid: ${error.message}`, error);
    }
  }

  /**
   * Reads and checks the head of a backup file, and resolves with a reader for the rest.
   *
   * @throws SmaltiError `STORAGE_FOREIGN`, `STORAGE_VERSION`, `STORAGE_CORRUPT`.
   */
  static async open(source: ByteSource, hasher: Hasher): Promise<BackupReader> {
    const buffer = new ReadAhead(source, READ_AHEAD_BYTES);
    const version = parseVersion(await buffer.take(0, MAGIC_LENGTH));
    if (version === null) throw notABackup(source);
    if (!isKnownVersion(version)) throw unknownVersion(source, version);
    const head = await readRecord(buffer, source, MAGIC_LENGTH, hasher);
    if (head === null) throw damagedBackup(source, MAGIC_LENGTH, 'it has no manifest');
    return new BackupReader(buffer, source, hasher, head, MAGIC_LENGTH + RECORD_HEAD_BYTES + head.length);
  }

  /**
   * Yields all chunks in file order. After the last chunk, verifies that no chunk was lost, added or
   * replaced. Call it once.
   */
  async *parts(): AsyncGenerator<BackupChunk, void> {
    let [records, bytes] = [0, 0];
    for (;;) {
      const offset = this.#offset;
      const chunk = await readRecord(this.#buffer, this.#source, offset, this.#hasher);
      if (chunk === null) break;
      const name = nameOfChunk(chunk, this.#hasher);
      this.#hashChain.add(name);
      records += 1;
      bytes += chunk.length;
      this.#offset += RECORD_HEAD_BYTES + chunk.length;
      yield { name, bytes: chunk, offset };
    }
    await this.#checkTrailer(records, bytes);
  }

  async #checkTrailer(records: number, bytes: number): Promise<void> {
    const refuse = (what: string): never => {
      throw damagedBackup(this.#source, this.#offset, what);
    };
    const raw = await this.#buffer.take(this.#offset, TRAILER_BYTES);
    if (raw.length < TRAILER_BYTES) refuse('it is truncated');
    if (!matchesChecksum(raw.subarray(0, RECORD_HEAD_BYTES), raw.subarray(RECORD_HEAD_BYTES), this.#hasher))
      refuse('checksum mismatch in its trailer');
    const end = decodeTrailer(raw.subarray(RECORD_HEAD_BYTES));
    if (end.records !== records || end.bytes !== bytes) {
      refuse(
        `it has ${records} chunks of ${bytes} bytes, but its trailer lists ${end.records} chunks of ${end.bytes} bytes`,
      );
    }
    if (!this.#hasher.equal(end.seal, this.#hashChain.bytes)) refuse('its chunks were changed or reordered');
    if (this.#source.length !== this.#offset + TRAILER_BYTES) refuse('data follows its trailer');
  }
}

/** Returns true if the source begins like a backup of any version. */
export async function isBackup(source: ByteSource): Promise<boolean> {
  return parseVersion(await source.read(0, MAGIC_LENGTH)) !== null;
}

/** Returns the payload of the record at `offset`, or null at the trailer. */
async function readRecord(
  buffer: ReadAhead,
  source: ByteSource,
  offset: number,
  hasher: Hasher,
): Promise<Uint8Array | null> {
  const head = (await buffer.take(offset, RECORD_HEAD_BYTES)).slice();
  if (head.length < RECORD_HEAD_BYTES) throw damagedBackup(source, offset, 'it is truncated');
  const length = readLength(head);
  if (length === 0) return null;
  if (length > MAX_RECORD_BYTES) throw damagedBackup(source, offset, `a record of ${length} bytes`);
  const bytes = await buffer.take(offset + RECORD_HEAD_BYTES, length);
  if (bytes.length < length) throw damagedBackup(source, offset, 'it is truncated within a chunk');
  if (!matchesChecksum(head, bytes, hasher))
    throw damagedBackup(source, offset, 'checksum mismatch in a chunk');
  return bytes;
}
