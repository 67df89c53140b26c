import { PackedReader, packedText } from './packed-text.ts';
import type { StoredPart } from './stored-part.ts';
import type { QueueSettings } from './views.ts';

export type Settings = Required<QueueSettings>;

/** The settings are packed into this field, which is absent while they all have their defaults. */
const SETTINGS_FIELD = '';
/** This field holds the end of a timed pause, and expires then. */
const PAUSE_FIELD = 'pause';

export function readSettings(part: StoredPart): Settings {
  const reader = new PackedReader(part.text(SETTINGS_FIELD) ?? '');
  // The properties are evaluated in the order in which they are stored.
  return {
    isPaused: reader.number() === 1,
    recordsEvents: reader.number() === 1,
    keyConcurrency: reader.number() + 1,
    rateLimit: reader.number(),
    rateWindowMs: reader.number(),
    queueConcurrency: reader.number(),
    keyRateLimit: reader.number(),
    keyRateWindowMs: reader.number(),
    deadMaxAgeMs: reader.number(),
    deadMaxJobs: reader.number() - 1,
    pausedUntil: Number(part.text(PAUSE_FIELD) ?? 0),
  };
}

/** Returns false if the settings are unchanged. Those of version 5 are left out unless one is set, so version 4 writes what it always did. */
export function writeSettings(part: StoredPart, before: Settings, settings: Settings): boolean {
  const { isPaused, recordsEvents, keyConcurrency, rateLimit, rateWindowMs, pausedUntil } = settings;
  const { queueConcurrency, keyRateLimit, keyRateWindowMs, deadMaxAgeMs, deadMaxJobs } = settings;
  const isSet = (numbers: readonly number[]): boolean => numbers.some((each) => each > 0);
  const numbers = [Number(isPaused), Number(recordsEvents), keyConcurrency - 1, rateLimit, rateWindowMs];
  const added = [queueConcurrency, keyRateLimit, keyRateWindowMs, deadMaxAgeMs, deadMaxJobs + 1];
  if (isSet(added)) numbers.push(...added);
  const text = isSet(numbers) ? packedText(...numbers) : undefined;
  if (text === part.text(SETTINGS_FIELD) && pausedUntil === before.pausedUntil) return false;
  if (text === undefined) part.delete(SETTINGS_FIELD);
  else part.set(SETTINGS_FIELD, text);
  if (pausedUntil === 0) part.delete(PAUSE_FIELD);
  else part.set(PAUSE_FIELD, { value: String(pausedUntil), at: pausedUntil });
  return true;
}
