/*
 * This file defines how the compliance tests of a store inject disk faults, such as a power loss or a
 * failed write. Only this package's own harnesses implement the interface, so it is not public.
 */
import type { StoreCallback } from '@smalti/core';
import type { StoreFiles } from './refusal.ts';

/**
 * The number of syncs that succeed after `failSyncs`, so that the store can open. On a real disk, each thread
 * has its own count.
 */
export const SYNCS_BEFORE_FAILURE = 30;
/** The bytes by which the files may grow before a write fails partway. */
export const PARTIAL_WRITE_BYTES = 5000;

/**
 * The faults and measurements that this package's own harnesses provide, whichever abilities are declared. A
 * method that the system does not support skips the case.
 */
export interface DiskControl extends Required<StoreFiles> {
  /** The real time for which a store may still work in the background after its clock was advanced. */
  readonly backgroundMs: number;
  /** Returns the space that the store's files occupy. */
  usedBytes(): Promise<number>;
  /** Lets the next store that opens be stopped with `losePowerAfter`. */
  preparePowerLoss(): void;
  /**
   * Submits an operation, stops the store when it reports success, and discards the unsynced data.
   *
   * @param prepare runs first. Its unsynced data is discarded too.
   */
  losePowerAfter(submit: (done: StoreCallback) => void, prepare?: () => Promise<void>): Promise<void>;
  /** Makes the open store's writes fail. With `partway`, the disk first accepts a part of one write. */
  failWrites(when: 'at once' | 'partway'): Promise<void>;
  /**
   * Makes the syncs of the next store fail after a while. Returns a function that counts the failed syncs of
   * files.
   */
  failSyncs(): () => number;
  /** Makes the next store fail to read these files. */
  failReads(paths: readonly string[]): void;
  /** Kills the store, and ends all faults. */
  repair(): Promise<void>;
}

/** A symbol keeps the control out of the public interface, and survives a harness being spread or proxied. */
export const DISK_CONTROL: unique symbol = Symbol('disk control');

/** A harness of this package. */
export interface ControlledHarness {
  readonly [DISK_CONTROL]: DiskControl;
}
