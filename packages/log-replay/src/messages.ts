import type { EntryAsk, EntryFetch, EntryMessage, EntryRange, EntryRefusal } from '@smalti/sync-kit';

export type { EntryRun } from '@smalti/sync-kit';
export type Ask = EntryAsk;
export type Available = EntryRange;
export type Fetch = EntryFetch;
export type Unavailable = EntryRefusal;

/** The messages between sessions and providers. */
export type LogReplayMessage = EntryMessage;
