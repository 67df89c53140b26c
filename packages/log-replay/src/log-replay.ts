import { type AnyStateMachine, type Index, type StateSync, withoutCopies } from '@smalti/core';
import { entryCodec } from './entry-messages.ts';
import { EntryServer } from './entry-server.ts';
import { EntrySession } from './entry-session.ts';
import type { LogReplayMessage } from './messages.ts';
import { type LogReplayOptions, resolveSettings } from './options.ts';

/**
 * Creates a sync strategy that fetches the missing committed entries and applies them in order. It fetches
 * from all peers in parallel, and prefers followers to the leader.
 *
 * It works with any state machine, as long as some peer's log still has the entries. If all peers have
 * compacted them, the session fails with `CANNOT_SYNC`. On its own, this strategy never allows log
 * compaction.
 *
 * @throws SmaltiError `BAD_OPTION` naming an option that is out of range.
 *
 * @example
 * ```ts
 * import { logReplay } from 'smalti/toolkit';
 *
 * export const sync = [logReplay({ batchEntries: 500 })];
 * ```
 */
export function logReplay(options: LogReplayOptions = {}): StateSync<AnyStateMachine, LogReplayMessage> {
  const settings = resolveSettings(options);
  return {
    descriptor: {
      name: '@smalti/log-replay',
      version: '0.10.0-dev',
      contract: 'state-sync',
      contractVersion: 1,
    },
    name: 'log-replay',
    wireVersions: { min: 1, max: 1 },
    signature: 'smalti/log-replay/1',
    installs: false,
    messages: () => withoutCopies(entryCodec),
    createProvider: () => new LogReplayProvider(settings),
    createSession: (context) => new LogReplaySession(settings, context),
  };
}

/** Serves committed entries from the log, in their stored encoding. */
class LogReplayProvider extends EntryServer {
  /** Returns null (no opinion), which leaves log compaction to strategies that have checkpoints. */
  safeToPrunePrefix(): Index | null {
    return null;
  }
}

/**
 * Fetches the entries after `verified`, up to `ceiling` (the highest index that may be fetched), from all
 * peers that have them, and appends them in order. Verified entries stay valid across leader changes.
 */
class LogReplaySession extends EntrySession {}
