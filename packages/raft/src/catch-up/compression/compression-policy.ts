/** A smaller message fits into one packet, so compression would not make it arrive sooner. */
const MIN_COMPRESSED_BYTES = 1024;
/** A compressed message is sent only if it has at most this fraction of its plain size. */
const MAX_COMPRESSED_FRACTION = 0.9;
/**
 * After a message that did not shrink, this multiple of its size is sent uncompressed, including the message
 * itself.
 */
const INCOMPRESSIBLE_FACTOR = 4;
/** The delay of a smaller message shows the link's latency, and not its rate. */
const MIN_TIMED_BYTES = 32 * 1024;
/**
 * A rate limiter lets a burst pass at full speed after an idle moment, and a slow CPU leaves the link idle
 * before every message. The policy allows for bursts of this size. A link with larger ones can be mistaken
 * for a fast link.
 */
const MAX_BURST_BYTES = 256 * 1024;
/**
 * From this rate, 320 Mbit/s, a link is about as fast as a node that decompresses, verifies and stores what
 * it receives.
 */
const FAST_BYTES_PER_MS = 40_000;
/** A burst can carry fewer bytes at that rate over a link of 100 Mbit/s. */
const MIN_FAST_BYTES = 1.5 * MAX_BURST_BYTES;
/**
 * After a message that arrived fast, this multiple of its size is sent uncompressed. A busy receiver delays
 * most receipts, so one fast message must outweigh many slow ones.
 */
const FAST_LINK_PAUSE_FACTOR = 32;
/**
 * Compressed messages are too small and too rare to show that a link is fast. So after `MIN_PROMISING_BYTES`
 * have arrived at this rate, 120 Mbit/s, plain messages are tried for `MIN_PROBE_BYTES`. The probe extends to
 * `MAX_PROBE_BYTES` if the link keeps that rate beyond a burst. The next probe follows after
 * `MIN_PROBE_EVERY_BYTES` on the wire. That distance doubles until a message arrives fast, because each probe
 * slows a link that is not.
 */
const PROMISING_BYTES_PER_MS = 15_000;
const MIN_PROMISING_BYTES = 192 * 1024;
const MIN_PROBE_BYTES = 3 * MAX_BURST_BYTES;
const MAX_PROBE_BYTES = 6 * 1024 * 1024;
const MIN_PROBE_EVERY_BYTES = 16 * 1024 * 1024;
/** The number of timed messages that are remembered. */
const MAX_TIMED_MESSAGES = 64;
const MAX_RECEIPT_ID = 0xffff_ffff;

/**
 * Decides which messages to one peer are compressed. All large messages are, unless recent ones did not
 * shrink, or their receipts showed that the link is fast. Both findings expire after a number of bytes, so
 * the policy follows changes of the data and the link.
 */
export class CompressionPolicy {
  /** The bytes that remain to be sent before compression resumes. */
  #bytesUntilResume = 0;
  /**
   * The last messages that asked for a receipt, oldest first. `offset` is the value of `#sentBytes` before
   * each.
   */
  readonly #awaitingReceipt: { id: number; bytes: number; offset: number; sentAt: number }[] = [];
  #sentBytes = 0;
  /** The value of `#sentBytes` up to which the last probe may extend. */
  #probeEndOffset = 0;
  #nextProbeOffset = 0;
  #probeEveryBytes = MIN_PROBE_EVERY_BYTES;
  /** The rate that starts a probe. */
  #probeBytesPerMs = PROMISING_BYTES_PER_MS;
  #nextReceiptId = 1;

  /**
   * Records that the receiver has declined compression. It asks again if plain messages are too slow, so a
   * probe needs more evidence.
   */
  recordDeclined(): void {
    this.#probeBytesPerMs = FAST_BYTES_PER_MS;
  }

  shouldCompress(bytes: number): boolean {
    return bytes >= MIN_COMPRESSED_BYTES && this.#bytesUntilResume <= 0;
  }

  /** Records the result of a compression, and returns true if it is worth sending. */
  recordCompression(plainBytes: number, compressedBytes: number): boolean {
    const hasShrunk = compressedBytes <= plainBytes * MAX_COMPRESSED_FRACTION;
    if (!hasShrunk) this.#pauseForBytes(plainBytes * INCOMPRESSIBLE_FACTOR);
    return hasShrunk;
  }

  /** Returns the id of the receipt that the next message asks for, if it has this size on the wire. */
  receiptFor(bytes: number): number | undefined {
    return bytes >= MIN_TIMED_BYTES ? this.#nextReceiptId : undefined;
  }

  /** Records that the transport has accepted a message of this size. */
  sent(bytes: number, now: number): void {
    this.#bytesUntilResume = Math.max(0, this.#bytesUntilResume - bytes);
    const offset = this.#sentBytes;
    this.#sentBytes += bytes;
    const id = this.receiptFor(bytes);
    if (id === undefined) return;
    this.#nextReceiptId = (id % MAX_RECEIPT_ID) + 1;
    if (this.#awaitingReceipt.push({ id, bytes, offset, sentAt: now }) > MAX_TIMED_MESSAGES)
      this.#awaitingReceipt.shift();
  }

  /** Records a receipt, which covers all earlier messages too. An unknown id is ignored. */
  recordReceipt(id: number, now: number): void {
    const message = this.#awaitingReceipt.find((each) => each.id === id);
    if (message === undefined) return;
    const end = message.offset + message.bytes;
    const reaches = (bytesPerMs: number, minBytes: number, burstBytes = 0): boolean =>
      this.#awaitingReceipt.some(
        ({ offset, sentAt }) => end - offset >= Math.max(minBytes, burstBytes + (now - sentAt) * bytesPerMs),
      );
    if (reaches(FAST_BYTES_PER_MS, MIN_FAST_BYTES)) {
      this.#pauseForBytes(message.bytes * FAST_LINK_PAUSE_FACTOR);
      this.#probeEveryBytes = MIN_PROBE_EVERY_BYTES;
    } else if (
      this.#sentBytes >= this.#nextProbeOffset &&
      reaches(this.#probeBytesPerMs, MIN_PROMISING_BYTES)
    ) {
      this.#pauseForBytes(MIN_PROBE_BYTES);
      this.#probeEndOffset = this.#sentBytes + MAX_PROBE_BYTES;
      this.#nextProbeOffset = this.#sentBytes + this.#probeEveryBytes;
      this.#probeEveryBytes *= 2;
    }
    if (reaches(PROMISING_BYTES_PER_MS, MIN_PROMISING_BYTES, MAX_BURST_BYTES))
      this.#pauseForBytes(this.#probeEndOffset - this.#sentBytes);
  }

  #pauseForBytes(bytes: number): void {
    this.#bytesUntilResume = Math.max(this.#bytesUntilResume, bytes);
  }
}
