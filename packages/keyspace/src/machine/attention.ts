import type { Database } from '../operation/database.ts';
import { keysWithPrefix } from '../operation/system/keys-with-prefix.ts';
import { type QueuePart, queueKey } from '../types/jobs/queue-keys.ts';
import { readSettings } from '../types/jobs/queue-settings.ts';
import { queuePart } from '../types/jobs/stored-part.ts';

/**
 * One page reads the settings of at most this many queues. A queue whose settings all have their defaults is
 * not read.
 */
const MAX_SETTINGS_EXAMINED = 5_000;

/**
 * Queues that have dead jobs or are paused, in the order of their names. A short or empty page can still have
 * a next page.
 */
export interface AttentionPage {
  readonly names: readonly string[];
  /** The name after which the next page starts; null on the last page. */
  readonly next: string | null;
}

export function queuesNeedingAttention(system: Database, after: string | null, max: number): AttentionPage {
  function* namesWith(part: QueuePart): Iterable<string> {
    const cursor = after === null ? null : queueKey(part, after);
    for (const key of keysWithPrefix(system, queueKey(part, ''), cursor)) yield key.slice(1);
  }
  const [dead, paused]: [string[], string[]] = [[], []];
  for (const name of namesWith('dead')) if (dead.push(name) > max) break;
  let [examined, end] = [0, null as string | null];
  for (const name of namesWith('settings')) {
    const { isPaused, pausedUntil } = readSettings(queuePart(system, 'settings', name));
    if ((isPaused || pausedUntil > 0) && paused.push(name) > max) break;
    if (++examined < MAX_SETTINGS_EXAMINED) continue;
    end = name;
    break;
  }
  const found = [...new Set([...dead, ...paused])].filter((name) => end === null || name <= end).sort();
  const names = found.slice(0, max);
  return { names, next: found.length > max ? (names.at(-1) ?? null) : end };
}
