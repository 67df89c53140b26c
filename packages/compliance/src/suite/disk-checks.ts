/* This file has the checks that the disk cases of log stores and of snapshot stores share. */
import { SYNCS_BEFORE_FAILURE } from './disk-control.ts';
import { ComplianceError, check } from './expect.ts';
import { skip } from './skip.ts';

export const DEFAULT_MAX_UNFREED_BYTES = 256 * 1024 * 1024;
/** A store frees space if its files are smaller than this share of the bytes that were written. */
export const MAX_KEPT_SHARE = 0.75;
/** A store may sync in the background too, and report that failure with a later write. */
const MAX_UNREPORTED_SYNCS = 3;

/**
 * Repeats a write on a disk whose syncs begin to fail, until the store reports an error.
 *
 * @param name names the writes in the message.
 * @param write gets the number of the write, starting at 1.
 */
export async function checkSyncErrors(
  countFailures: () => number,
  name: string,
  write: (count: number) => Promise<void>,
): Promise<void> {
  let unreported = 0;
  for (let count = 1; count <= 6 * SYNCS_BEFORE_FAILURE; count++) {
    const before = countFailures();
    if (!(await isAcknowledged(write(count)))) return;
    if (countFailures() > before) unreported += 1;
    check(
      unreported < MAX_UNREPORTED_SYNCS,
      `the store swallows sync errors: it acknowledged ${unreported} ${name} whose sync had failed. Pass the error on`,
    );
  }
  skip('the store makes no sync calls that could fail, as with O_DSYNC');
}

/** Skips a case whose syncs began to fail before the store was ready. */
export function skipUnopened(error: unknown): never {
  return skip(`the store did not open within ${SYNCS_BEFORE_FAILURE} syncs: ${error}`);
}

/**
 * Returns false if the store reports an error. A native library that ends its process has acknowledged
 * nothing either.
 */
export function isAcknowledged(work: Promise<unknown>): Promise<boolean> {
  return work.then(
    () => true,
    (error: unknown) => (error instanceof ComplianceError ? Promise.reject(error) : false),
  );
}
