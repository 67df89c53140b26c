/** A smaller message fits into one packet, so compression would not make it arrive sooner. */
const MIN_COMPRESSED_BYTES = 1024;
/** A compressed message is sent only if it has at most this fraction of its plain size. */
const MAX_COMPRESSED_FRACTION = 0.9;
/** After a message that did not shrink, this multiple of its size is sent uncompressed, including the message itself. */
const INCOMPRESSIBLE_FACTOR = 4;
/** The delay of a smaller message shows the link's latency, and not its rate. */
const MIN_TIMED_BYTES = 32 * 1024;
/** From this rate, 400 Mbit/s, a link is about as fast as deflate, and as a node that verifies and stores what it receives. */
const FAST_BYTES_PER_MS = 50_000;
/**
 * After a message that arrived fast, this multiple of its size is sent uncompressed. A busy receiver delays most receipts, so one fast
 * message must outweigh many slow ones. A slow link may let a small burst pass, so the effect is proportional to the size.
 */
const FAST_FACTOR = 32;
/** The maximum number of awaited receipts. The oldest is forgotten first. */
const MAX_AWAITED_RECEIPTS = 64;
const MAX_RECEIPT_ID = 0xffff_ffff;

/**
 * Decides which messages to one peer are compressed. All large messages are, unless recent ones did not shrink, or their receipts
 * showed that the link is fast. Both findings expire after a number of bytes, so the policy follows changes of the data and the link.
 */
export class CompressionPolicy {
  /** The bytes that remain to be sent before compression resumes. */
  #plainBytes = 0;
  readonly #awaited = new Map<number, { readonly bytes: number; readonly sentAt: number }>();
  #nextId = 1;

  shouldCompress(bytes: number): boolean {
    return bytes >= MIN_COMPRESSED_BYTES && this.#plainBytes <= 0;
  }

  /** Records the result of a compression, and returns true if it is worth sending. */
  compressed(plainBytes: number, compressedBytes: number): boolean {
    const hasShrunk = compressedBytes <= plainBytes * MAX_COMPRESSED_FRACTION;
    if (!hasShrunk) this.#pauseFor(plainBytes * INCOMPRESSIBLE_FACTOR);
    return hasShrunk;
  }

  /** Returns the id of the receipt that the next message asks for, if it has this size on the wire. */
  receiptFor(bytes: number): number | undefined {
    return bytes >= MIN_TIMED_BYTES ? this.#nextId : undefined;
  }

  /** Records that the transport has accepted a message of this size. */
  sent(bytes: number, now: number): void {
    this.#plainBytes = Math.max(0, this.#plainBytes - bytes);
    const id = this.receiptFor(bytes);
    if (id === undefined) return;
    this.#nextId = (id % MAX_RECEIPT_ID) + 1;
    this.#awaited.set(id, { bytes, sentAt: now });
    if (this.#awaited.size > MAX_AWAITED_RECEIPTS)
      this.#awaited.delete(this.#awaited.keys().next().value as number);
  }

  /** Records a receipt. An unknown id is ignored. */
  receipted(id: number, now: number): void {
    const message = this.#awaited.get(id);
    this.#awaited.delete(id);
    if (message !== undefined && message.bytes >= (now - message.sentAt) * FAST_BYTES_PER_MS)
      this.#pauseFor(message.bytes * FAST_FACTOR);
  }

  #pauseFor(bytes: number): void {
    this.#plainBytes = Math.max(this.#plainBytes, bytes);
  }
}
