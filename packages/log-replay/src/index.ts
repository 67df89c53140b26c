export {
  type EntryAsk,
  type EntryFetch,
  type EntryMessage,
  type EntryRange,
  type EntryRefusal,
  type EntryRun,
  entryCodec,
  RUN_OVERHEAD_BYTES,
} from './entry-messages.ts';
export { EntryServer } from './entry-server.ts';
export { EntrySession } from './entry-session.ts';
export type { EntrySettings } from './entry-settings.ts';
export { logReplay } from './log-replay.ts';
export type { Ask, Available, Fetch, LogReplayMessage, Unavailable } from './messages.ts';
export type { LogReplayOptions } from './options.ts';
