import { join } from 'node:path';
import type { Clock, Timer } from '@smalti/core';
import { examinePath, measureVolume } from '@smalti/platform-node/internal';
import type { DiskUse } from '../view/view.ts';

const MEASURE_EVERY_MS = 10_000;

/**
 * Measures the data directory and its file system in the background, so that a slow disk delays no status
 * request.
 */
export class DiskMeter {
  /** Null before the first measurement, and while the directory cannot be read. */
  use: DiskUse | null = null;
  readonly #directory: string;
  readonly #clock: Pick<Clock, 'setTimer'>;
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(directory: string, clock: Pick<Clock, 'setTimer'>) {
    this.#directory = directory;
    this.#clock = clock;
  }

  /** Measures now, and then periodically until `close`. Never rejects. */
  async start(): Promise<void> {
    this.use = await measureDiskUse(this.#directory).catch(() => null);
    if (!this.#isClosed) this.#timer = this.#clock.setTimer(MEASURE_EVERY_MS, () => void this.start());
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }
}

async function measureDiskUse(directory: string): Promise<DiskUse> {
  const space = await measureVolume(directory);
  return { used: await bytesIn(directory), ...space };
}

/**
 * Examines one file at a time, so that few calls share the log's thread. A file that is deleted meanwhile
 * counts as empty.
 */
async function bytesIn(directory: string): Promise<number> {
  let bytes = 0;
  for (const name of await examinePath('readdir', directory).catch(() => [])) {
    const path = join(directory, name);
    const found = await examinePath('lstat', path).catch(() => null);
    bytes += found?.isDirectory ? await bytesIn(path) : Number(found?.size ?? 0);
  }
  return bytes;
}
