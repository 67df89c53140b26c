import type { EntryAsk, EntryFetch, EntryMessage, EntryRange, EntryRefusal } from './entry-messages.ts';

export type Ask = EntryAsk;
export type Available = EntryRange;
export type Fetch = EntryFetch;
export type Unavailable = EntryRefusal;

/** The messages between sessions and providers. */
export type LogReplayMessage = EntryMessage;
