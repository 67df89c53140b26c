import { vi } from 'vitest';
import { DATA_AGE_MS } from '../src/recorded-group.ts';
import { clockShiftOption } from '../src/shifted-clock.ts';

const realNow = Date.now;

export function resetClocks(): void {
  Date.now = realNow;
  vi.unstubAllEnvs();
}

/**
 * Sets the clocks of this process and of its children to an hour after some data was recorded, regardless
 * of today's date. Some of the data expires by design, such as the totals of a job queue.
 */
export function setClocksAfter(recordedAt: number): void {
  resetClocks();
  const offsetMs = recordedAt + DATA_AGE_MS - realNow();
  Date.now = () => realNow() + offsetMs;
  vi.stubEnv('NODE_OPTIONS', `${process.env.NODE_OPTIONS ?? ''} ${clockShiftOption(String(offsetMs))}`);
}
