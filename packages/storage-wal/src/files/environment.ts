import type { Clock, Disk, Hasher, Logger, Meter, Random, Scheduler, StoreIdentity } from '@smalti/core';
import type { CheckedOptions } from '../options.ts';

/** The ports of the store. */
export interface StorePorts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly hasher: Hasher;
  readonly logger: Logger;
  readonly meter: Meter;
}

/** The dependencies shared by all components of an open store. */
export interface Environment extends StorePorts {
  readonly options: CheckedOptions;
  readonly identity: StoreIdentity;
}
