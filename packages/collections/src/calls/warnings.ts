import type { Logger } from '@smalti/core';

/** The maximum number of warnings, per logger, that are logged and remembered. */
const MAX_WARNINGS = 1_000;
/** Matches the text that a template literal or `String` produces for a missing value or an object. */
const STRINGIFIED_BY_MISTAKE = /\b(?:undefined|null|NaN)\b|\[object \w+\]/;

const warningsByLogger = new WeakMap<Logger, Set<string>>();

/** The collection that a warning is about. */
export interface WarningSubject {
  readonly client: { readonly logger: Logger };
  readonly where: string;
}

/**
 * Logs a warning once for each collection and topic. It is for an operating condition, and for input that
 * may be a mistake. Input that is certainly wrong is refused.
 *
 * @param describe returns the text, or null if nothing is wrong. It is no longer called once the warning has
 * been logged.
 */
export function warnOnce(
  { client: { logger }, where }: WarningSubject,
  topic: string,
  describe: () => string | null,
): void {
  const logged = warningsByLogger.get(logger);
  if (logged !== undefined && (logged.size >= MAX_WARNINGS || logged.has(`${topic} ${where}`))) return;
  const text = describe();
  if (text === null) return;
  warningsByLogger.set(logger, (logged ?? new Set<string>()).add(`${topic} ${where}`));
  logger.warn(`${where}: ${text}. This is logged once for each collection`);
}

/**
 * Warns of a key that was built from a missing value or from an object.
 * @param effect completes "so".
 */
export function warnOfAccidentalKey(at: WarningSubject, option: string, key: string, effect: string): void {
  const [found] = STRINGIFIED_BY_MISTAKE.exec(key) ?? [];
  if (found !== undefined)
    warnOnce(
      at,
      option,
      () => `a ${option} contains "${found}", so ${effect}; check the value that it is built from`,
    );
}
