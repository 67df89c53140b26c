import { PackedReader, packedText } from './packed-text.ts';
import type { StoredPart } from './stored-part.ts';

export interface QueueSettings {
  readonly isPaused: boolean;
  readonly recordsEvents: boolean;
  /** How many jobs of one key may be ready or running at a time. */
  readonly keyConcurrency: number;
  /** At most this many jobs start in any `rateWindowMs`. 0 means no limit. */
  readonly rateLimit: number;
  readonly rateWindowMs: number;
  /** At most this many jobs run at a time. 0 means no limit. */
  readonly queueConcurrency: number;
  /** At most this many jobs of one key start in any `keyRateWindowMs`. 0 means no limit. */
  readonly keyRateLimit: number;
  readonly keyRateWindowMs: number;
  /** A dead job is removed at this age. 0 means never. */
  readonly deadMaxAgeMs: number;
  /** Only this many of the newest dead jobs are retained. -1 means all. */
  readonly deadMaxJobs: number;
  /** The end of a timed pause; 0 if there is none, or if the queue is paused until it is resumed. */
  readonly pausedUntil: number;
}

/**
 * The default of each packed setting. The order is the stored format, so a new setting goes at the end. A
 * setting is stored as the amount by which it exceeds its default.
 */
const DEFAULTS: Omit<QueueSettings, 'pausedUntil'> = {
  isPaused: false,
  recordsEvents: false,
  keyConcurrency: 1,
  rateLimit: 0,
  rateWindowMs: 0,
  queueConcurrency: 0,
  keyRateLimit: 0,
  keyRateWindowMs: 0,
  deadMaxAgeMs: 0,
  deadMaxJobs: -1,
};

/**
 * Defaults at the end are not stored, except that the five settings of version 4, and the five of version 5,
 * are each stored together.
 */
const VERSION_BOUNDARIES = [0, 5, 10];
/** The settings are packed into this field, which is absent while they all have their defaults. */
const SETTINGS_FIELD = '';
/** This field holds the end of a timed pause, and expires then. */
const PAUSE_FIELD = 'pause';

export function readSettings(part: StoredPart): QueueSettings {
  const settings = { ...DEFAULTS, pausedUntil: Number(part.text(PAUSE_FIELD) ?? 0) };
  const text = part.text(SETTINGS_FIELD);
  if (text === undefined) return settings;
  const [reader, values] = [new PackedReader(text), settings as Record<string, number | boolean>];
  for (const name in DEFAULTS) {
    const [initial, stored] = [values[name], reader.number()];
    if (stored > 0) values[name] = typeof initial === 'number' ? initial + stored : true;
  }
  return settings;
}

/** Returns false if the settings are unchanged. */
export function writeSettings(part: StoredPart, before: QueueSettings, settings: QueueSettings): boolean {
  const { pausedUntil } = settings;
  const numbers = Object.entries(DEFAULTS).map(
    ([name, initial]) => Number(settings[name as keyof QueueSettings]) - Number(initial),
  );
  const needed = numbers.findLastIndex((each) => each > 0) + 1;
  const length = VERSION_BOUNDARIES.find((end) => end >= needed) ?? needed;
  const text = length === 0 ? undefined : packedText(...numbers.slice(0, length));
  if (text === part.text(SETTINGS_FIELD) && pausedUntil === before.pausedUntil) return false;
  if (text === undefined) part.delete(SETTINGS_FIELD);
  else part.set(SETTINGS_FIELD, text);
  if (pausedUntil === 0) part.delete(PAUSE_FIELD);
  else part.set(PAUSE_FIELD, { value: String(pausedUntil), at: pausedUntil });
  return true;
}

export interface Rate {
  readonly limit: number;
  readonly windowMs: number;
}

/**
 * A queue's limits under the names of their options, for `stats()`, the admin API, the dashboard and the CLI.
 * A limit that is not set is null.
 */
export interface QueueLimitsView {
  readonly rateLimit: { readonly limit: number; readonly windowMs: number } | null;
  readonly keyConcurrency: number;
  readonly queueConcurrency: number | null;
  readonly keyRateLimit: Rate | null;
  /** The limits on dead jobs; null if all are retained. */
  readonly keepDead: { readonly maxAgeMs: number | null; readonly maxJobs: number | null } | null;
}

export function queueLimitsView(settings: Omit<QueueSettings, 'pausedUntil'>): QueueLimitsView {
  const rate = (limit: number, windowMs: number): Rate | null => (limit ? { limit, windowMs } : null);
  const { deadMaxAgeMs, deadMaxJobs } = settings;
  const keepDead = { maxAgeMs: deadMaxAgeMs || null, maxJobs: deadMaxJobs < 0 ? null : deadMaxJobs };
  return {
    rateLimit: rate(settings.rateLimit, settings.rateWindowMs),
    keyConcurrency: settings.keyConcurrency,
    queueConcurrency: settings.queueConcurrency || null,
    keyRateLimit: rate(settings.keyRateLimit, settings.keyRateWindowMs),
    keepDead: deadMaxAgeMs || deadMaxJobs >= 0 ? keepDead : null,
  };
}

export const DEFAULT_QUEUE_LIMITS: QueueLimitsView = /* @__PURE__ */ queueLimitsView(DEFAULTS);
