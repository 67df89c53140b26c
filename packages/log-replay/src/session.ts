import { EntrySession } from '@smalti/sync-kit';

/**
 * Fetches the entries after `verified`, up to the ceiling, from all peers that have them, and appends them in order. Verified entries stay
 * valid across leader changes.
 */
export class LogReplaySession extends EntrySession {}
