import { DecodeError, type Hasher, type Manifest, nameOfPart, type PartName } from '@smalti/core';
import type { ByteSource } from './byte-source.ts';
import { damagedArchive, noArchive, unknownVersion } from './damage.ts';
import {
  decodeEnd,
  decodeManifest,
  END_BYTES,
  isKnownVersion,
  lengthIn,
  MAGIC_BYTES,
  MAX_RECORD_BYTES,
  matchesHead,
  RECORD_HEAD,
  versionOf,
} from './format.ts';
import { Seal } from './seal.ts';
import { Window } from './window.ts';

/** The read-ahead for sequential reading, in bytes. */
const AHEAD_BYTES = 1024 * 1024;

/** A checkpoint chunk (part) read from an archive. */
export interface ArchivedPart {
  readonly name: PartName;
  readonly bytes: Uint8Array;
  /** The file offset of the part's record. */
  readonly offset: number;
}

/** Reads an archive from its beginning to its end, in bounded memory. Errors are those of `verifyArchive`. */
export class ArchiveReader {
  readonly manifest: Manifest;
  readonly #window: Window;
  readonly #source: ByteSource;
  readonly #hasher: Hasher;
  readonly #seal: Seal;
  #at: number;

  private constructor(window: Window, source: ByteSource, hasher: Hasher, head: Uint8Array, at: number) {
    this.#window = window;
    this.#source = source;
    this.#hasher = hasher;
    this.#seal = new Seal(head, hasher);
    this.#at = at;
    try {
      this.manifest = decodeManifest(head);
    } catch (error) {
      if (!(error instanceof DecodeError || error instanceof RangeError)) throw error;
      throw damagedArchive(source, MAGIC_BYTES, `its manifest is invalid: ${error.message}`, error);
    }
  }

  /** @throws SmaltiError `STORAGE_FOREIGN`, `STORAGE_VERSION`, `STORAGE_CORRUPT`. */
  static async open(source: ByteSource, hasher: Hasher): Promise<ArchiveReader> {
    const window = new Window(source, AHEAD_BYTES);
    const version = versionOf(await window.take(0, MAGIC_BYTES));
    if (version === null) throw noArchive(source);
    if (!isKnownVersion(version)) throw unknownVersion(source, version);
    const head = await readRecord(window, source, MAGIC_BYTES, hasher);
    if (head === null) throw damagedArchive(source, MAGIC_BYTES, 'it has no manifest');
    return new ArchiveReader(window, source, hasher, head, MAGIC_BYTES + RECORD_HEAD + head.length);
  }

  /** Yields all chunks in file order. After the last chunk, verifies that no chunk was lost, added or replaced. Call it once. */
  async *parts(): AsyncGenerator<ArchivedPart, void> {
    let [records, bytes] = [0, 0];
    for (;;) {
      const offset = this.#at;
      const part = await readRecord(this.#window, this.#source, offset, this.#hasher);
      if (part === null) break;
      const name = nameOfPart(part, this.#hasher);
      this.#seal.add(name);
      records += 1;
      bytes += part.length;
      this.#at += RECORD_HEAD + part.length;
      yield { name, bytes: part, offset };
    }
    await this.#end(records, bytes);
  }

  async #end(records: number, bytes: number): Promise<void> {
    const refuse = (what: string): never => {
      throw damagedArchive(this.#source, this.#at, what);
    };
    const raw = await this.#window.take(this.#at, END_BYTES);
    if (raw.length < END_BYTES) refuse('it is truncated');
    if (!matchesHead(raw.subarray(0, RECORD_HEAD), raw.subarray(RECORD_HEAD), this.#hasher))
      refuse('checksum mismatch in its trailer');
    const end = decodeEnd(raw.subarray(RECORD_HEAD));
    if (end.records !== records || end.bytes !== bytes) {
      refuse(
        `it has ${records} chunks of ${bytes} bytes, but its trailer lists ${end.records} chunks of ${end.bytes} bytes`,
      );
    }
    if (!this.#hasher.equal(end.seal, this.#seal.bytes)) refuse('its chunks were changed or reordered');
    if (this.#source.length !== this.#at + END_BYTES) refuse('data follows its trailer');
  }
}

/** Returns the payload of the record at `offset`, or null at the trailer. */
async function readRecord(
  window: Window,
  source: ByteSource,
  offset: number,
  hasher: Hasher,
): Promise<Uint8Array | null> {
  const head = (await window.take(offset, RECORD_HEAD)).slice();
  if (head.length < RECORD_HEAD) throw damagedArchive(source, offset, 'it is truncated');
  const length = lengthIn(head);
  if (length === 0) return null;
  if (length > MAX_RECORD_BYTES) throw damagedArchive(source, offset, `a record of ${length} bytes`);
  const bytes = await window.take(offset + RECORD_HEAD, length);
  if (bytes.length < length) throw damagedArchive(source, offset, 'it is truncated within a chunk');
  if (!matchesHead(head, bytes, hasher)) throw damagedArchive(source, offset, 'checksum mismatch in a chunk');
  return bytes;
}
