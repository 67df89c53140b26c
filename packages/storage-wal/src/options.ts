import { SmaltiError } from '@smalti/core';

/** Tuning options for the write-ahead log. */
export interface WalOptions {
  /**
   * The size of a segment, which is one preallocated file of the log: 8 KiB to 256 MiB, 16 MiB by default. At
   * least two segments exist at any time. A write that is larger than a segment gets a segment of its own.
   */
  readonly segmentBytes?: number;
  /**
   * The size of a new directory's first segment: 8 KiB to `segmentBytes`. The default is `segmentBytes`. Each
   * further segment is twice as large as the one before, up to `segmentBytes`, so a small log takes little
   * space.
   */
  readonly firstSegmentBytes?: number;
  /**
   * The maximum bytes of a batch, which is the writes that share one fsync. A batch exceeds this size only if
   * it consists of one larger write. The default is 8 MiB.
   */
  readonly maxBatchBytes?: number;
}

/** Validated options, with the defaults filled in. */
export type CheckedOptions = Required<WalOptions>;

const MIN_SEGMENT = 8 * 1024;
const MAX_SEGMENT = 256 * 1024 * 1024;

/** @throws SmaltiError `BAD_OPTION`. */
export function checkOptions(options: WalOptions): CheckedOptions {
  const { segmentBytes = 16 * 1024 * 1024, maxBatchBytes = 8 * 1024 * 1024 } = options;
  if (!Number.isInteger(segmentBytes) || segmentBytes < MIN_SEGMENT || segmentBytes > MAX_SEGMENT) {
    throw new SmaltiError(
      'BAD_OPTION',
      `segmentBytes must be ${MIN_SEGMENT} to ${MAX_SEGMENT}, not ${segmentBytes}`,
    );
  }
  if (!Number.isInteger(maxBatchBytes) || maxBatchBytes < 1) {
    throw new SmaltiError('BAD_OPTION', `maxBatchBytes must be at least 1, not ${maxBatchBytes}`);
  }
  const { firstSegmentBytes = segmentBytes } = options;
  if (
    !Number.isInteger(firstSegmentBytes) ||
    firstSegmentBytes < MIN_SEGMENT ||
    firstSegmentBytes > segmentBytes
  ) {
    throw new SmaltiError(
      'BAD_OPTION',
      `firstSegmentBytes must be ${MIN_SEGMENT} to ${segmentBytes}, not ${firstSegmentBytes}`,
    );
  }
  const whole = (bytes: number): number => bytes - (bytes % 512);
  return { segmentBytes: whole(segmentBytes), firstSegmentBytes: whole(firstSegmentBytes), maxBatchBytes };
}

/** Returns the size to preallocate for the segment with the given number. Numbers start at 1. */
export function segmentBytesOf({ segmentBytes, firstSegmentBytes }: CheckedOptions, number: number): number {
  return Math.min(segmentBytes, firstSegmentBytes * 2 ** (number - 1));
}
