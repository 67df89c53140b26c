import { encodeManifest } from '../checkpoint/manifest.ts';
import { type BackupContent, reachableChunks, requireAgreed } from '../checkpoint/reachable-chunks.ts';
import { encodeMagic, encodeRecordHead, encodeTrailer, HashChain } from './format.ts';

/** The approximate size of each yielded piece, in bytes. */
const PIECE_BYTES = 64 * 1024;

/**
 * Streams a backup in pieces of about 64 KiB, which the caller owns. Chunks are read on demand, so the
 * consumer sets the pace and memory does not grow with the checkpoint.
 *
 * @throws SmaltiError `STORAGE_RANGE` if the checkpoint is not agreed, or `STORAGE_CORRUPT` with
 *   `details.part` if a chunk is missing or corrupt. The output so far is then not a valid backup. Errors of
 *   `parts` are passed on.
 */
export async function* writeBackup(content: BackupContent): AsyncGenerator<Uint8Array, void> {
  const { manifest, hasher } = content;
  requireAgreed(manifest);
  const head = encodeManifest(manifest);
  const seal = new HashChain(head, hasher);
  const pieces = new PieceBuffer();
  pieces.add(encodeMagic());
  pieces.add(encodeRecordHead(head, hasher));
  pieces.add(head);
  let [records, bytes] = [0, 0];
  for await (const batch of reachableChunks(content)) {
    for (const [name, chunk] of batch) {
      pieces.add(encodeRecordHead(chunk, hasher));
      pieces.add(chunk);
      seal.add(name);
      records += 1;
      bytes += chunk.length;
      if (pieces.length >= PIECE_BYTES) yield pieces.take();
    }
  }
  pieces.add(encodeTrailer({ records, bytes, seal: seal.bytes }, hasher));
  yield pieces.take();
}

/** Joins small arrays into larger pieces, so that the consumer gets fewer of them. */
class PieceBuffer {
  #buffers: Uint8Array[] = [];
  #length = 0;

  get length(): number {
    return this.#length;
  }

  add(bytes: Uint8Array): void {
    this.#buffers.push(bytes);
    this.#length += bytes.length;
  }

  take(): Uint8Array {
    const whole = new Uint8Array(this.#length);
    let at = 0;
    for (const bytes of this.#buffers) {
      whole.set(bytes, at);
      at += bytes.length;
    }
    this.#buffers = [];
    this.#length = 0;
    return whole;
  }
}
