import type { Logger } from '@smalti/core';

/** The maximum number of warnings, per logger, that are logged and remembered. */
const MAX_WARNINGS = 1_000;
/** Matches the text that a template literal or `String` produces for a missing value or an object. */
const ACCIDENTAL_TEXT = /\b(?:undefined|null|NaN)\b|\[object \w+\]/;

const warned = new WeakMap<Logger, Set<string>>();

/** The collection that a warning is about. */
export interface Subject {
  readonly client: { readonly logger: Logger };
  readonly where: string;
}

/**
 * Logs a warning once for each collection and topic. It is for input that is probably a mistake, but that earlier releases accepted.
 *
 * @param describe returns the text, or null if nothing is wrong. It is no longer called once the warning has been logged.
 */
export function warnOnce(
  { client: { logger }, where }: Subject,
  topic: string,
  describe: () => string | null,
): void {
  const logged = warned.get(logger);
  if (logged !== undefined && (logged.size >= MAX_WARNINGS || logged.has(`${topic} ${where}`))) return;
  const text = describe();
  if (text === null) return;
  warned.set(logger, (logged ?? new Set<string>()).add(`${topic} ${where}`));
  logger.warn(`${where}: ${text}. This is logged once for each collection`);
}

/** Warns of a key that was built from a missing value or from an object. @param effect completes "so". */
export function warnOfAccidentalKey(at: Subject, option: string, key: string, effect: string): void {
  const [found] = ACCIDENTAL_TEXT.exec(key) ?? [];
  if (found !== undefined)
    warnOnce(
      at,
      option,
      () => `a ${option} contains "${found}", so ${effect}; check the value that it is built from`,
    );
}
