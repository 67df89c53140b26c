import { SmaltiError } from '@smalti/core';

/** Tuning options for the checkpoint store. */
export interface ChunksOptions {
  /**
   * The size of a pack (a file of chunks) at which the store starts a new one: 64 KiB to 256 MiB. The default
   * is 16 MiB.
   */
  readonly packBytes?: number;
  /**
   * The approximate maximum number of bytes written with one fsync: 4 KiB to 16 MiB. The default is 4 MiB.
   */
  readonly batchBytes?: number;
  /**
   * How long garbage collection waits after some chunks may have become garbage. By default it waits 1,000
   * ms. A store of more than 16 MiB then waits further, until a collection is worth its cost (for example
   * because an eighth of the store may be garbage) or the disk is full. If you set this option, there is no
   * such further wait.
   */
  readonly collectAfterMs?: number;
  /**
   * The time after opening during which no garbage is collected, so that a checkpoint download interrupted by
   * a restart can resume. The range is 0 to one day, and the default is 60,000 ms.
   */
  readonly graceMs?: number;
  /**
   * A cap on the rate at which garbage collection reads and copies chunks. By default only the scheduler's
   * pacer limits it.
   */
  readonly collectBytesPerSecond?: number;
  /**
   * If true, opening reads and verifies every pack (a file of chunks), and rebuilds the packs' index files.
   * The default is false: damage in a pack that has an index file is found when the chunk is read.
   */
  readonly verifyAtOpen?: boolean;
}

/** Validated options, with the defaults filled in. */
export type CheckedOptions = Required<ChunksOptions> & { readonly mayPostponeCollection: boolean };

/** @throws SmaltiError `BAD_OPTION`. */
export function checkOptions(options: ChunksOptions): CheckedOptions {
  return {
    packBytes: checkInteger('packBytes', options.packBytes ?? 16 * 1024 * 1024, 64 * 1024, 256 * 1024 * 1024),
    batchBytes: checkInteger('batchBytes', options.batchBytes ?? 4 * 1024 * 1024, 4096, 16 * 1024 * 1024),
    collectAfterMs: checkInteger('collectAfterMs', options.collectAfterMs ?? 1000, 0, 86_400_000),
    mayPostponeCollection: options.collectAfterMs === undefined,
    graceMs: checkInteger('graceMs', options.graceMs ?? 60_000, 0, 86_400_000),
    collectBytesPerSecond: checkInteger(
      'collectBytesPerSecond',
      options.collectBytesPerSecond ?? 1e12,
      4096,
      1e12,
    ),
    verifyAtOpen: checkBoolean('verifyAtOpen', options.verifyAtOpen ?? false),
  };
}

function checkInteger(name: string, value: number, min: number, max: number): number {
  if (Number.isSafeInteger(value) && value >= min && value <= max) return value;
  throw new SmaltiError('BAD_OPTION', `${name} must be a whole number from ${min} to ${max}, not ${value}`);
}

function checkBoolean(name: string, value: boolean): boolean {
  if (typeof value === 'boolean') return value;
  throw new SmaltiError('BAD_OPTION', `${name} must be true or false, not ${String(value)}`);
}
