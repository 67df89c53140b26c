import type { EntrySettings } from '../src/entry-settings.ts';

export const SETTINGS: EntrySettings = {
  batchEntries: 100,
  batchBytes: 10_000,
  windowBytes: 1_000_000,
  requestsPerPeer: 4,
  fetchTimeoutMs: 10_000,
  busyBytesPerSecond: 0,
  servedBytes: 100_000,
};
