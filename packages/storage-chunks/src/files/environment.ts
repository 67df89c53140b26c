import type { Clock, Disk, Hasher, Logger, Meter, Scheduler } from '@smalti/core';
import type { CheckedOptions } from '../options.ts';

/** The time slice of incremental work in one turn of the event loop, in milliseconds. */
export const TURN_MS = 2;

/** The dependencies shared by all components of the store. */
export interface Environment {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly hasher: Hasher;
  readonly logger: Logger;
  readonly meter: Meter;
  readonly options: CheckedOptions;
}
